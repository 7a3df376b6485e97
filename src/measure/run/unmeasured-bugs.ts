/** Keeps the bugs that the simulation has found, even if the run ends before their lock or file is measured. */
import type { Result, RunResult, TestedLock } from '../../contract/index.js';
import { lockLabelOf } from '../../rules/failover-runs.js';
import type { AppTests } from './app-steps.js';
import type { LockTests } from './own-locks.js';

export function unmeasuredBugsOf(
  { strategies }: { readonly strategies: readonly Pick<TestedLock, 'label' | 'failover'>[] },
  tests: { readonly lockTests: LockTests; readonly appTests: AppTests },
  runs: readonly Pick<RunResult, 'strategy' | 'failover'>[],
): NonNullable<Result['unmeasuredBugs']> {
  const measured = runs.map(({ strategy, failover }) => failover?.lock ?? strategy);
  // In a sweep, the tests also cover locks that this run leaves out.
  const missing = strategies.map(lockLabelOf).filter((label) => !measured.includes(label));
  return [...tests.lockTests, ...tests.appTests]
    .map(([strategy, { findings }]) => ({ strategy, findings: findings.filter(({ isMistake }) => isMistake) }))
    .filter(({ strategy, findings }) => findings.length > 0 && missing.includes(strategy));
}
