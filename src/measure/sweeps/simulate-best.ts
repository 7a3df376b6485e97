/** Searches the best setting of a sweep for bugs after all have been measured, because a search takes most of a minute. */
import { yieldTurn } from '../../base/clock.js';
import type { Observer } from '../../base/observer.js';
import { costKinds, type LockTest, type Plan, type Result, LockbenchError } from '../../contract/index.js';
import { growthKinds } from '../../contract/growth.js';
import { exitCodeOf } from '../metrics/assessment.js';
import { exportedResult, lacksRecords } from '../metrics/status.js';
import { evaluateThreshold, thresholdsFor } from '../metrics/thresholds.js';
import { RunStore } from '../record/run-folder.js';
import { verdictOf, type searchLock } from '../run/own-locks.js';
import { settingsText, type PlannedRun, type SweepRun } from './runs.js';
import { nextToSimulate } from './tuning.js';

/** Returns false if a run needs its own search: for a threshold on a simulated cost, or for the user's servers. */
export function mayPostponeSearch({ external, thresholds }: Plan): boolean {
  const needsCosts = thresholds.some(({ metric }) => metric in costKinds || metric in growthKinds);
  return !needsCosts && Object.keys(external).length === 0;
}

/** Returns the result of one lock as if its search had run before the measurement. */
function withSearch(result: Result, plan: Plan, lockTest: LockTest): Result {
  const verdict = verdictOf(lockTest);
  const runs = result.runs.map((run) => {
    const tested = {
      ...run,
      lockTest,
      verdicts: [verdict, ...run.verdicts.filter(({ check }) => check !== verdict.check)],
    };
    const thresholds = thresholdsFor(plan, plan.strategies[0]).map((one, _, all) =>
      evaluateThreshold(one, tested, all),
    );
    return { ...tested, thresholds };
  });
  return exportedResult({ ...result, runs, exitCode: exitCodeOf(runs, lacksRecords(result)) });
}

/** Yields each run that it has searched, until the best remaining setting has no bug. Stops if a search fails. */
export async function* searchBest(
  planned: readonly PlannedRun[],
  runsSoFar: () => readonly SweepRun[],
  { observer, signal }: { readonly observer: Observer; readonly signal: AbortSignal },
  search: typeof searchLock,
): AsyncGenerator<SweepRun> {
  while (planned.length > 0 && !signal.aborted) {
    const runs = runsSoFar();
    const next = nextToSimulate(runs);
    const isNext = ({ settings }: PlannedRun | SweepRun): boolean =>
      settingsText(settings) === settingsText(next?.settings ?? {});
    const [run, plan] = [runs.find(isNext), planned.find(isNext)?.plan];
    if (!run?.result || plan === undefined) return;
    observer.phase(`searching for bugs with ${settingsText(run.settings)}`);
    try {
      const result = withSearch(run.result, plan, await search(plan, observer, signal));
      if (result.folder !== null) RunStore.open(result.folder, observer.note).writeJson('summary.json', result);
      yield { ...run, result, exitCode: result.exitCode };
    } catch (error) {
      // Ctrl-C also kills child processes, which causes errors. Yield first, so that the signal handler can run.
      await yieldTurn();
      if (signal.aborted) return;
      if (!(error instanceof LockbenchError)) throw error;
      return observer.note(`the search for bugs failed: ${error.message}`);
    }
  }
}
