/** Tests a burst of calls: many identical calls at once in one process, more than its pool has connections. */
import { aheadFor, replayed, type Confirmed } from './pair.js';
import type { AppRunner } from './app-runner.js';
import type { Run } from './record.js';
import { callBurstSuspicion } from './rule/many.js';
import type { Noise } from './rule/noise.js';
import { checkSuspicion } from './rule/rule.js';
import type { Suspicion } from './rule/suspicion.js';
import { waitSuspicion } from './rule/waits.js';
import type { AppTestCase } from './test-case.js';

/**
 * Numbers of calls to run at once. The second size is tried only if the pool has a connection for every call of the
 * first size. It stays below PostgreSQL's limit of 100 connections.
 */
export const callBurstSizes = [25, 90] as const;

/** If a run has more steps than this, its rows are not compared, because the sequential run would take too long. */
const mostComparedSteps = 1500;

/** @param alone A run in which one of the test case's calls ran alone. */
export async function tryCallBurst(
  appRunner: AppRunner,
  noise: Noise,
  testCase: AppTestCase,
  alone: Run,
  comparesData: boolean,
): Promise<{ run: Run; confirmed: Confirmed | null }> {
  const order = testCase.calls.map((_, caller) => caller);
  const rows = new Map<boolean, Run>();
  const inRow = async (isReversed: boolean): Promise<Run> => {
    if (!rows.has(isReversed))
      rows.set(
        isReversed,
        await appRunner.runTestCase(testCase, {
          order: isReversed ? order.toReversed() : order,
          shiftsSequences: isReversed,
        }),
      );
    return rows.get(isReversed)!;
  };
  const evaluate = async (run: Run): Promise<Suspicion | null> => {
    const isRefused = (caller: number): boolean =>
      run.answers[caller]?.error !== null || JSON.stringify(run.answers[caller]) !== JSON.stringify(alone.answers[0]);
    const hasThrown = (caller: number): boolean => run.answers[caller]?.error !== null;
    const isStuck = run.standstills.length > 0;
    const context = {
      aloneMs: alone.ms,
      postgres: appRunner.stage.servers.postgres,
      isRefused: isStuck ? isRefused : hasThrown,
    };
    const waited = waitSuspicion(run, context);
    if (waited !== null) return waited;
    // A failed `check` counts only if it passes in a sequential run, because it may be written for only two calls.
    if (comparesData && run.failedCheck !== null && (await inRow(false)).failedCheck === null)
      return checkSuspicion(run);
    return !comparesData || run.jobs.length > 0 || run.steps.length > mostComparedSteps
      ? null
      : callBurstSuspicion(run, alone, noise, inRow);
  };
  const run = await appRunner.runTestCase(testCase);
  const suspicion = await evaluate(run);
  if (suspicion?.name === 'race')
    noise.learn(
      alone,
      await appRunner.runTestCase({ ...testCase, calls: alone.calls }, { order: [0], aheadMs: aheadFor(run) }),
    );
  const confirmed =
    suspicion &&
    (await appRunner.stage.withoutTimeLimit(() =>
      replayed(testCase, suspicion, (options) => appRunner.runTestCase(testCase, options), evaluate),
    ));
  return { run, confirmed };
}
