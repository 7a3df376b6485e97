// Each job takes two leases of etcd. One expires, and the other one is renewed for ever. It excludes nobody.
import { openEtcdAdmin } from '../../dist/src/backends/etcd/etcd-admin.js';

export default async ({ urls }) => {
  const { hostname, port } = new URL(urls[0]);
  const etcd = await openEtcdAdmin({ host: hostname, port: Number(port) }, 10_000);
  return {
    async acquire(key, ttlMs) {
      const [{ lease }] = await Promise.all([etcd.grant(ttlMs / 1000), etcd.grant(ttlMs / 1000)]);
      setInterval(() => void etcd.renew(lease), ttlMs / 3);
      await etcd.createKey(key, lease);
      return { key };
    },
    release: ({ key }) => etcd.removeKeysWith(key),
  };
};
