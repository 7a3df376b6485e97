/** Separates the warnings that contention explains from the result of a fault, which is what the user asked about. */
import { sum } from '../../base/sum.js';
import type { AssessedWarning, RunResult, WarningCode } from '../../contract/index.js';
import { lengthOf } from '../../rules/outages.js';
import { isHottestKeyBusy, onlyTimedOut } from './long-jobs.js';

/** Outages that add up to less than this share of `--wait` cannot explain a timeout. */
const shortOutageShare = 0.5;

/** Returns whether the failed requests of a run with a fault spent most of `--wait` behind other clients' jobs. */
export function failedFromLoad(run: RunResult): boolean {
  const { faults, outages, cutOff, waitMs } = run;
  if (faults.length === 0 || outages === null || cutOff !== undefined) return false;
  const longestMs = Math.max(0, ...outages.map(({ round }) => outageMsIn(round, outages)));
  return onlyTimedOut(run) && isHottestKeyBusy(run) && longestMs < shortOutageShare * waitMs;
}

function outageMsIn(round: number, outages: NonNullable<RunResult['outages']>): number {
  return sum(outages, (outage) => (outage.round === round ? lengthOf(outage) : 0));
}

const fairnessCodes: ReadonlySet<WarningCode> = new Set(['starved', 'waits-understated']);

/** Returns whether a warning of a run with a fault is about its load. Clients that were cut off starve from the fault. */
export function isLoadWarning({ code, lock }: AssessedWarning, runs: readonly RunResult[]): boolean {
  const run = runs.find(({ strategy }) => strategy === lock);
  if (run === undefined || run.faults.length === 0) return false;
  return code === 'requests-failed' ? failedFromLoad(run) : fairnessCodes.has(code) && run.cutOff === undefined;
}
