import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { runsZookeeper, skipped } from '../../backends/zookeeper/zookeeper.testing.js';
import { bench, removeTempFolders } from '../testing.js';

const file = fileURLToPath(new URL('../../../../test-data/traffic/zookeeper-never-waits.mjs', import.meta.url));

afterAll(removeTempFolders);

describe.runIf(runsZookeeper)(`simulate on ZooKeeper${skipped}`, { timeout: 120_000 }, () => {
  it('shows the requests of two holders in the trace', async () => {
    const args = ['--backend', 'zookeeper', '--nodes', '1', '--story', 'ttl=1000,p1@0+2000,p2@300+2000'];
    const { code, out, err } = await bench(['simulate', file, ...args]).ended;
    expect(code, err).toBe(5);
    for (const line of [/A sends create \/the-lock- → the-lock-\d+/, /B sends create \/the-lock- → the-lock-\d+/])
      expect(out).toMatch(line);
  });
});
