import { afterAll, describe, expect, it } from 'vitest';
import { skipped } from '../../backends/postgres/postgres.testing.js';
import type { Result } from '../../contract/index.js';
import { bench, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

describe.skipIf(skipped !== '')('the load on the servers', () => {
  it('counts the connections of each lock, without those of other locks, sentinels, replicas and lockbench', async () => {
    const locks = 'single,redlock@nodes=3,failover-sentinel,postgres';
    const command = `--strategy ${locks} --keys 1 --workers 2 --contenders 3 --think 0 --duration 1s --warmup 300ms --json`;
    const { runs } = JSON.parse((await bench(command.split(' ')).ended).out) as Result;
    // A worker has one connection to each Redis server. An advisory lock needs a session for each client.
    expect(runs.map(({ serverLoad }) => serverLoad?.peakConnections)).toEqual([2, 2, 2, 6]);
    for (const { serverLoad } of runs) expect(serverLoad?.cpuRatio).toBeGreaterThan(0);
  });
});
