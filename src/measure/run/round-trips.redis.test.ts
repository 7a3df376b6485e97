// @module-tag long
import { afterAll, describe, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import { runBenchmark } from './benchmark.js';
import { planOf } from './testing.js';

afterAll(removeTempFolders);

describe('the round trips of a benchmark', { timeout: 120_000 }, () => {
  it('and the commands are counted for a full strategy with its own client', async () => {
    const plan = await planOf({ strategy: './test-data/round-trips/like-single-full.mjs', duration: '2s' });
    const { runs } = await runBenchmark(plan, { out: makeTempFolder(), control: false });
    expect(runs[0].freeKey).toMatchObject({ acquireWaits: 1, releaseWaits: 1 });
    expect(runs[0].freeKey?.commandsPerGrant).toBeCloseTo(2, 0);
  });

  it('are waits for a server, for built-in locks and for lock files', async () => {
    const strategy = 'single@client=pipelined,redlock,./test-data/round-trips/three-at-once.mjs';
    const plan = await planOf({ strategy, duration: '1s' });
    const { runs } = await runBenchmark(plan, { out: makeTempFolder(), control: false });
    expect(runs.map(({ freeKey }) => freeKey?.acquireWaits)).toEqual([1, 1, 1]);
    expect(runs.map(({ freeKey }) => freeKey?.releaseWaits)).toEqual([1, 1, 1]);
    expect(runs[2].freeKey?.acquireRoundTrips).toBe(3);
  });
});
