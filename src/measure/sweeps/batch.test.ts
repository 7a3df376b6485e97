import { expect, it } from 'vitest';
import { silent } from '../../base/observer.js';
import type { LockTest, Plan, Result } from '../../contract/index.js';
import { openCatalogue } from '../../plan/catalogue.js';
import { resolvePlan } from '../../plan/resolve.js';
import type { BenchmarkOptions } from '../run/benchmark.js';
import { Batches, type SweepTools } from './batch.js';
import type { PlannedRun } from './runs.js';

const plan = resolvePlan({ strategy: 'single' }, await openCatalogue(), 1);

function runWith(retryMs: string): PlannedRun {
  const lock = { ...plan.strategies[0], file: '/lock.mjs', env: [], envValues: { RETRY_MS: retryMs } };
  return { settings: { RETRY_MS: retryMs }, plan: { ...plan, strategies: [lock] } };
}

const settingOf = ({ strategies }: Plan): string | undefined => strategies[0].envValues?.['RETRY_MS'];

it('gives each value of a variable its own simulation, and reuses it for the same value', async () => {
  const simulated = new Map<LockTest | undefined, string | undefined>();
  const used: unknown[] = [];
  const tools: SweepTools = {
    async testAdapters(given) {
      const test = {} as LockTest;
      simulated.set(test, settingOf(given));
      return new Map([['single', test]]);
    },
    async benchmark(_, { lockTests }) {
      used.push(simulated.get(lockTests?.get('single')));
      return { exitCode: 0, runs: [] } as unknown as Result;
    },
  };
  const batches = new Batches(tools, {} as BenchmarkOptions, []);
  const runs = ['5', '50', '5'].map(runWith);
  await batches.testAdapters(runs, silent);
  for (const run of runs) await batches.measure([run], silent);
  expect([...simulated.values()]).toEqual(['5', '50']);
  expect(used).toEqual(['5', '50', '5']);
});
