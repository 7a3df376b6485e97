import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { runsEtcd, skipped } from '../../backends/etcd/etcd.testing.js';
import { bench, removeTempFolders } from '../testing.js';

const file = fileURLToPath(new URL('../../../../test-data/traffic/etcd-never-waits.mjs', import.meta.url));

afterAll(removeTempFolders);

describe.runIf(runsEtcd)(`simulate on etcd${skipped}`, { timeout: 120_000 }, () => {
  it('shows the requests of two holders in the trace', async () => {
    const args = ['--backend', 'etcd', '--nodes', '1', '--story', 'ttl=1000,p1@0+2000,p2@300+2000'];
    const { code, out, err } = await bench(['simulate', file, ...args]).ended;
    expect(code, err).toBe(5);
    for (const line of [/A sends LeaseGrant → TTL \d+s/, /B sends Txn\(Put, Range\) the-lock\/<\d> → OK/])
      expect(out).toMatch(line);
  });
});
