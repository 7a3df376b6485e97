/** The steps of a benchmark, from starting the servers to the result. */
import type { LockbenchError, Plan, Result } from '../../contract/index.js';
import { buildResult } from './build-result.js';
import { checkRecords } from './check-records.js';
import { groupsOf, prepareLocks, simulateApps, startServers, testLocks, whyToEndEarly } from './lock-group.js';
import { failureOf, openRun } from './open-run.js';
import type { LockTests } from './own-locks.js';
import { measurePhases } from './phases.js';
import { refuseBeforeContact } from './before-contact.js';
import type { BenchmarkOptions } from './run-options.js';
import { RunRecords } from './run-records.js';
import { warmUp } from './warm-up.js';
import { workerSetsOf } from './worker-set.js';

export type { BenchmarkOptions, RunOptions } from './run-options.js';

/**
 * Runs a benchmark. After Ctrl-C or a failure, the result contains the rounds that were finished. If a failure comes
 * before the first round, this function throws instead.
 */
export async function runBenchmark(plan: Plan, options: BenchmarkOptions): Promise<Result> {
  await refuseBeforeContact(plan);
  const run = await openRun(plan, options);
  const records = new RunRecords(options);
  let endedEarly: string | null = null;
  let failure: LockbenchError | null = null;
  try {
    records.appTests = await simulateApps(run, records.appTests);
    const groups = groupsOf(run.context.plan, records.appTests);
    for (const [at, group] of groups.entries()) {
      const started = await startServers(run, group);
      if (started === null) break;
      let { locks } = started;
      try {
        ({ locks, lockTests: records.lockTests } = await prepareLocks(run, started, records));
        for await (const workerSet of workerSetsOf(run, started, locks, options.nextTurn)) {
          records.addWarmups(await warmUp(workerSet));
          for await (const measured of measurePhases(workerSet, options)) records.addMeasured(measured);
        }
      } finally {
        // The finished rounds are checked even if a later round has failed.
        const checked = checkRecords(run, started.servers, locks, records.takeUnchecked(), records.lockTests);
        await records.addChecked(checked).finally(() => started.stop());
      }
      endedEarly = await whyToEndEarly(run, group, groups.slice(at + 1), records);
      if (endedEarly !== null) break;
    }
  } catch (error) {
    failure = await failureOf(run, error, records.isEmpty);
  } finally {
    await run.hosts.close();
  }
  return buildResult(run, records, { failure, endedEarly });
}

/** Tests the adapters of a plan as its benchmark would, but measures and stores nothing. */
export async function testAdapters(plan: Plan, options: BenchmarkOptions): Promise<LockTests> {
  const run = await openRun(plan, options);
  const { context, hosts } = run;
  const strategies = plan.strategies.filter(({ env }) => env !== undefined);
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => context.store.discard());
  cleanUp.use(hosts);
  const group = await startServers(run, { strategies, repeat: 1 });
  return group === null ? new Map() : await testLocks(run, group, new Map()).finally(() => group.stop());
}
