// Each job takes two leases of etcd. One expires, and the other one is renewed for ever. It excludes nobody.
// A second after its last job, the process stands still for 2.5 s, as it can on a busy machine.
import { openEtcdAdmin } from '../../dist/src/backends/etcd/etcd-admin.js';

export default async ({ urls }) => {
  const { hostname, port } = new URL(urls[0]);
  const etcd = await openEtcdAdmin({ host: hostname, port: Number(port) }, 10_000);
  let pause;
  return {
    async acquire(key, ttlMs) {
      clearTimeout(pause);
      const [{ lease }] = await Promise.all([etcd.grant(ttlMs / 1000), etcd.grant(ttlMs / 1000)]);
      setInterval(() => void etcd.renew(lease), ttlMs / 3);
      await etcd.createKey(key, lease);
      return { key };
    },
    async release({ key }) {
      await etcd.removeKeysWith(key);
      pause = setTimeout(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2500), 1000);
    },
  };
};
