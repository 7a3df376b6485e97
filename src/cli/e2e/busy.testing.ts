import { invalidity } from '../../measure/metrics/run-validity.js';
import { exitCodes, type Result, type RunResult } from '../../contract/index.js';

/** The machine counts as overloaded if workers wait for a CPU core for at least this share of the time. */
const overloadedShare = 0.1;

function isOverloaded({ resources }: RunResult): boolean {
  return resources.limitedBy === 'machine' || (resources.runQueueWaitRatio ?? 0) >= overloadedShare;
}

/** Returns a message if the benchmark run is invalid only because the machine was overloaded. Otherwise null. */
export function whyTooBusy({ exitCode, partial, runs }: Result): string | null {
  const invalid = runs.filter((run) => invalidity(run).length > 0);
  const isTooShort = (run: RunResult): boolean =>
    isOverloaded(run) && invalidity(run).every((reason) => 'what' in reason && reason.what === 'too-short');
  return exitCode === exitCodes.invalid && !partial && invalid.length > 0 && invalid.every(isTooShort)
    ? `the machine was so busy that the measurement of ${invalid[0].strategy} was too short`
    : null;
}
