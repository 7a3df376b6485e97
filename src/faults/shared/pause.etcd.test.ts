import { describe, expect, it } from 'vitest';
import { etcdServers } from '../../backends/etcd/etcd-servers.js';
import { runsEtcd, skipped } from '../../backends/etcd/etcd.testing.js';
import { changedServers } from '../../servers/private.testing.js';
import { pauseMs } from './pause.js';

describe.skipIf(!runsEtcd)(`the pause of a client of etcd${skipped}`, () => {
  it('is longer than the shortest lease of the servers', async () => {
    // The shortest lease of etcd is 1.5 election timeouts.
    const own = await changedServers(etcdServers, { kind: 'cluster', nodes: 1, replicas: 0 }, (program) => ({
      ...program,
      args: (place) =>
        program.args(place).map((arg) => arg.replace(/^--election-timeout=.*/, '--election-timeout=2000')),
    }));
    try {
      const lease = own.servers.leaseFor(1_000);
      expect(lease).toEqual({ grantedMs: 3_000, longestMs: 3_500 });
      expect(pauseMs({ fault: { durationMs: null }, lease })).toBeGreaterThan(3_500);
    } finally {
      await own.close();
    }
  });
});
