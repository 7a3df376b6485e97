/** Finds the lease that an adapter sets for the keys of the run, which can differ from the one in its test cases. */
import { omit } from '../../base/omit.js';
import { lockLabelOf } from '../../rules/failover-runs.js';
import { grantedLeaseOf, leaseMsOf, type LeaseReading } from '../../rules/own-lease.js';
import type { Run } from './open-run.js';
import { withTest, type LockTests } from './own-locks.js';
import { runRound } from './run-round.js';
import type { LockUnderTest } from './servers-in-use.js';
import { warmupRound } from './warm-up.js';
import { endWorkerSet, killWorkerSet, startWorkerSet } from './worker-set.js';

/** Uses a worker of its own, so that the measured workers get no extra connection and no extra calls. */
async function readLeases({ context, clock }: Run, lock: LockUnderTest): Promise<readonly LeaseReading[]> {
  const plan = { ...omit(context.plan, 'machines'), workers: 1, contenders: 1 };
  await using cleanUp = new AsyncDisposableStack();
  const set = startWorkerSet({ ...context, plan, machines: null, locks: [lock], clock, repeat: 1, index: 0 });
  cleanUp.adopt(set, killWorkerSet);
  const { measured } = await runRound({ ...warmupRound(set, 0, 1), mostContenders: 0, sampledKeys: plan.keys });
  await endWorkerSet(set);
  return measured.reports.at(0)?.leases ?? [];
}

/** Replaces the lease in the test result of each lock whose Redis key shows another one. */
export async function withGrantedLeases(run: Run, locks: readonly LockUnderTest[], known: LockTests) {
  const { ttlMs } = run.context.plan;
  const tests = new Map(known);
  for (const lock of locks) {
    const strategy = withTest(lock.strategy, known);
    const test = known.get(lockLabelOf(strategy));
    if (test?.showsLease !== true || strategy.isKeptAfterJob === true || run.context.signal.aborted) continue;
    const readings = await readLeases(run, { ...lock, strategy: { ...strategy, leaseKey: strategy.keyParts } });
    const granted = grantedLeaseOf(readings, ttlMs, leaseMsOf(test, ttlMs));
    if (granted === null) continue;
    const others = (test.leases ?? []).filter((one) => one.ttlMs !== ttlMs);
    const isTtl = test.leases === undefined && granted.ms === ttlMs && granted.longestMs === undefined;
    if (!isTtl) tests.set(lockLabelOf(strategy), { ...test, leases: [granted, ...others] });
  }
  return tests;
}
