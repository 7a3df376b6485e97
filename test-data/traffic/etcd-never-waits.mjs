// Joins a queue on etcd, but does not wait for its turn.
import { openEtcdAdmin } from '../../dist/src/backends/etcd/etcd-admin.js';

export default async ({ urls }) => {
  const { hostname, port } = new URL(urls[0]);
  const etcd = await openEtcdAdmin({ host: hostname, port: Number(port) }, 10_000);
  return {
    async acquire(key) {
      const { lease } = await etcd.grant(5);
      const entry = `${key}/${lease}`;
      await etcd.createKey(entry, lease);
      return { entry };
    },
    release: ({ entry }) => etcd.removeKeysWith(entry),
  };
};
