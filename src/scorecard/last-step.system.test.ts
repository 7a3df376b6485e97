/** The last step of a scorecard with a load. A scripted lock runs in place of each lock, for a shorter time. */
import { afterAll, expect, it } from 'vitest';
import { silent } from '../base/observer.js';
import { makeTempFolder, removeTempFolders } from '../cli/testing.js';
import type { Load, Plan } from '../contract/index.js';
import { runScripted, scriptedPlan } from '../measure/run/scripted.testing.js';
import { choose } from './choice.js';
import { confirmChoice } from './last-step.js';
import { confirm, evaluateLastRun, type LoadOptions } from './load.js';
import type { ScorecardRow } from './row.js';

afterAll(removeTempFolders);

const usual: Load = { clients: 1, holdMs: 1, rateHz: 100, keys: 8, latencyMs: [] };
const settings = { ttlMs: 3000, retryMs: 20, waitMs: 7000 };
const short = { duration: '300ms', warmup: '0' };

function optionsFor(load: Partial<Load>, plans: Plan[] = []): LoadOptions {
  return {
    load: { ...usual, ...load },
    writeCode: () => Promise.resolve(null),
    resolve(options) {
      plans.push(scriptedPlan(options));
      return scriptedPlan({ ...options, ...short });
    },
    lockTests: new Map(),
    out: makeTempFolder(),
    signal: new AbortController().signal,
  };
}

it.each<[Partial<Load>, Partial<Plan>, jobs: number]>([
  [{}, { load: 'rate', rateHz: 100, durationMs: 11_000, keyChoice: 'uniform' }, 30],
  [
    { clients: 6, rateHz: 240, shape: 'bursts', burstMs: 100, keyChoice: 'zipf', holdMs: 3 },
    { load: 'bursts', rateHz: 240, thinkMs: 100, durationMs: 8000, keyChoice: 'zipf', holdMs: 3 },
    72,
  ],
])("runs the user's load with the chosen settings: %j", async (load, expected, jobs) => {
  const plans: Plan[] = [];
  const confirmation = await confirm('single', optionsFor(load, plans), settings);
  const [plan] = plans.slice(-1);
  const strategies = [{ retry: { minMs: 10, maxMs: 30 } }];
  expect(plan).toMatchObject({ ...expected, keys: 8, ttlMs: 3000, waitMs: 7000, strategies });
  expect([plan.workers * plan.contenders, confirmation.jobs]).toEqual([load.clients ?? 1, [jobs, 0]]);
});

it('does not confirm jobs that are too long for its run', async () => {
  const confirmation = await confirm('single', optionsFor({ holdMs: 10_001 }), settings);
  expect(confirmation).toMatchObject({ carries: null, why: 'this load needs a run of more than 30 s' });
});

it.each([
  ['busy-on-odd', [100, 50], '50 of 100 jobs did not get their lock'],
  ['silent', [100, 0], 'only 0 of 100 jobs had run at its end'],
])('fails the lock %s, unless the machine was the limit', async (script, jobs, why) => {
  const load = { rate: 250, contenders: 1, keys: undefined, 'key-choice': 'own', wait: '10ms', ttl: '500ms' };
  const { run } = await runScripted(load, script);
  const limitedBy = (limit: 'lock' | 'machine') =>
    evaluateLastRun({ ...run, resources: { ...run.resources, limitedBy: limit } });
  expect(limitedBy('lock')).toMatchObject({ carries: false, jobs, why });
  expect(limitedBy('machine')).not.toHaveProperty('carries');
});

it('rejects a lock whose code fails, and tests the next one', async () => {
  const row = (strategy: string): ScorecardRow => ({
    strategy,
    backend: 'redis',
    servers: 1,
    topology: 'single',
    setUp: null,
    hasTokens: false,
    hasMistake: false,
    freeLockUs: 300,
    cells: [],
  });
  // The scripted lock excludes nobody, so it fails with several clients.
  const resolve = (): Plan => scriptedPlan({ ...short, rate: 100, workers: 1, contenders: 4, keys: 1, hold: '30ms' });
  const code = { command: 'init', file: 'lock.mjs', options: {}, resolve };
  const options = { ...optionsFor({}), writeCode: async (design: string) => (design === 'first' ? code : null) };
  const { rows } = await confirmChoice(['first', 'second', 'third'].map(row), options, silent);
  expect(rows.map(({ confirmation }) => confirmation?.carries)).toEqual([false, true, undefined]);
  expect(rows[0].confirmation).toMatchObject({ code: 'init', why: expect.stringMatching(/^the check .* failed$/) });
  expect(choose(rows).simplest?.strategy).toBe('second');
});
