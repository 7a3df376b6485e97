// @module-tag long
import { afterAll, describe, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import type { RunResult } from '../../contract/index.js';
import type { RawOptions } from '../../plan/options.js';
import { runBenchmark } from './benchmark.js';
import { planOf } from './testing.js';

afterAll(removeTempFolders);

async function runOf(raw: RawOptions): Promise<RunResult> {
  const plan = await planOf({ strategy: 'single', workers: 2, duration: '1s', ...raw });
  return (await runBenchmark(plan, { out: makeTempFolder(), control: false })).runs[0];
}

describe('the load of a run', { timeout: 60_000 }, () => {
  it('keeps the requests of a killed worker', async () => {
    const run = await runOf({ rate: 100, keys: 1000, fault: 'crash-holder@100ms', warmup: '1s', ttl: '200ms' });
    expect(run.faults[0].effective).toBe(true);
    expect(run.attempts).toBe(100);
  });

  it('has a free lock with zones and a rate, and suggests the missing clients', async () => {
    const run = await runOf({ zones: '1ms,2ms', rate: 30, keys: 1000, hold: '100ms', clients: 2 });
    expect(run.freeLockUs).toEqual(expect.any(Number));
    expect(run.load.suggestedClients).toBeGreaterThan(3);
  });

  it("has a free lock under a light load, also for a user's lock that retries", async () => {
    const run = await runOf({ strategy: './docs/our-lock.mjs', warmup: '300ms' });
    expect(run.freeKey).toMatchObject({ acquireRoundTrips: 1, acquireWaits: 1, releaseWaits: 1 });
    expect(run.freeLockUs).toEqual(expect.any(Number));
    expect(run.load.suggestedClients).toBeUndefined();
  });
});
