// Joins a queue on ZooKeeper, but does not wait for its turn.
import { openZookeeperAdmin } from '../../dist/src/backends/zookeeper/zookeeper-admin.js';

export default async ({ urls }) => {
  const [host, port] = urls[0].replace(/^\w+:\/\//, '').split(':');
  const zookeeper = await openZookeeperAdmin({ host, port: Number(port) }, 10_000);
  return {
    async acquire(key) {
      const path = await zookeeper.call('CREATE', `/${encodeURIComponent(key)}-`);
      return { path };
    },
    release() {},
  };
};
