/** Whose retries a run measures: from the options to the workers, the heading and a stored plan. */
import { fileURLToPath } from 'node:url';
import { shownNames } from '../../base/outside-data.js';
import { describe, expect, it } from 'vitest';
import { openCatalogue } from '../../plan/catalogue.js';
import type { RawOptions } from '../../plan/options.js';
import { resolvePlan } from '../../plan/resolve.js';
import { restorePlan } from '../../plan/stored-plan.js';
import { defaultRetry, usualBackoff, type LockTest, type RetryPlan, type StrategyPlan } from '../../contract/index.js';
import { retryHeading } from '../../reports/benchmark/loads.js';
import { run } from '../../reports/benchmark/testing.js';
import { optionChanges } from '../compare/option-changes.js';
import { realEnv } from '../worker/worker-context.js';
import { withTest } from './own-locks.js';

const usual: RetryPlan = { ...defaultRetry, onlyIfSingleAttempt: true };
const testOf = (waits: boolean) =>
  ({ findings: [], untested: [], ...(waits && { waitsByItself: true }) }) as unknown as LockTest;
const runOf = (retry: RetryPlan, waits: boolean, tries = 20) =>
  run('ours', { file: './ours.mjs', retry, lockTest: testOf(waits), attempts: 10, tries });

it.each<[RetryPlan, boolean, boolean, string]>([
  [usual, true, false, ", the lock's own retries"],
  [usual, false, true, ", lockbench's retry uniform:10ms-30ms"],
  [defaultRetry, true, true, ", lockbench's retry uniform:10ms-30ms around the lock's own retries"],
  [{ ...defaultRetry, limit: 0 }, true, false, ", the lock's own retries"],
])('with %j and a lock that waits by itself (%s), lockbench retries: %s', (retry, waits, retries, heading) => {
  const strategy = withTest({ label: 'ours', retry, claims: {} } as StrategyPlan, new Map([['ours', testOf(waits)]]));
  const env = realEnv({ strategy, plan: { seed: 1 } } as never);
  expect(env.retry.delayMs(1, Math.random) !== null).toBe(retries);
  expect(retryHeading([runOf(retry, waits)])).toBe(heading);
});

it("names only the lock's own retries if lockbench never had to add one", () => {
  expect(retryHeading([runOf(defaultRetry, true, 10)])).toBe(", the lock's own retries");
});

it('a comparison says that only one version has the retries of lockbench', () => {
  expect(optionChanges(runOf(usual, false), runOf(usual, true))).toEqual([
    { option: '--retry', baseline: 'uniform:10ms-30ms', candidate: 'none' },
  ]);
});

describe('the plan of an adapter', async () => {
  const strategy = fileURLToPath(new URL('../../../../docs/our-lock.mjs', import.meta.url));
  const catalogue = await openCatalogue({ strategy });

  it('keeps the policy that it ran with, whatever the default is now', () => {
    const plan = resolvePlan({ strategy }, catalogue, 7);
    const retry = { ...usualBackoff, onlyIfSingleAttempt: true as const };
    const stored = { ...plan, strategies: [{ ...plan.strategies[0], retry }] };
    expect(restorePlan(stored, catalogue).strategies[0].retry).toEqual(retry);
  });

  it.each<[RawOptions, true | undefined]>([
    [{ strategy }, true],
    [{ strategy, retry: 'uniform:10ms-30ms' }, undefined],
    [{ strategy, retries: 3 }, undefined],
    [{ strategy: `${strategy}@retries=3` }, undefined],
    [{ strategy: 'single' }, undefined],
  ])(
    '%# leaves the retries to the lock only without --retry and --retries, also when it is repeated',
    (options, leaves) => {
      const plan = resolvePlan(options, catalogue, 7);
      const repeated = restorePlan(plan, catalogue);
      expect([plan, repeated].map(({ strategies }) => strategies[0].retry.onlyIfSingleAttempt)).toEqual([
        leaves,
        leaves,
      ]);
    },
  );
});

it("gives a run the real parts of the lock's keys, which its test only shows as placeholders", () => {
  const keyParts = shownNames(['ann@example.com:', ''] as const);
  const test = { ...testOf(false), keyParts, standingSuffixes: shownNames([':01701234567']) };
  const strategy = withTest({ label: 'ours', retry: usual, claims: {} } as StrategyPlan, new Map([['ours', test]]));
  expect([keyParts, strategy.keyParts, strategy.redisKeys.standingSuffixes]).toEqual([
    ['<1>:', ''],
    ['ann@example.com:', ''],
    [':01701234567'],
  ]);
});
