/** Writes the sentences of a report that say how many requests per second a lock can handle. */
import { inWords } from '../../base/words.js';
import { exitCodes, type RunResult } from '../../contract/index.js';
import { formatCount, formatNumber, formatPercent } from '../../base/units.js';
import { assess } from '../../measure/metrics/assessment.js';
import { overloadOfRun, startedOnTime } from '../../measure/metrics/run-validity.js';
import { isAboutRate, rateRangeOf, type RatedRun } from '../../measure/sweeps/rate-search.js';
import type { Sweep } from '../../measure/sweeps/sweep.js';
import { keyLimitOf } from '../../measure/metrics/capacity.js';
import { overloadTexts, clientLimitText } from '../benchmark/diagnosis.js';
import { thresholdText } from '../benchmark/facts.js';
import { sentence } from '../shared/evidence.js';
import { isValid, measuredLocks } from './measured.js';
import { speedText } from '../../rules/replay-text.js';

function rateText({ load }: RunResult): string {
  return (load.targetHz ?? 0).toLocaleString('en-US');
}

export const goalText = (thresholds: readonly string[]): string =>
  thresholds.length === 0 ? 'is sustained' : `meets ${inWords(thresholds)}`;

/** Returns one sentence per lock with the highest request rate that still meets the user's thresholds. */
export function searchAnswer(sweep: Sweep): readonly string[] {
  return [...measuredLocks(sweep).keys()].map((strategy) => {
    const { met, missed, undecided } = rateRangeOf(sweep.runs, strategy);
    const { run } = (met ?? missed ?? undecided)!;
    const thresholds = run.thresholds.map(({ text }) => text.replace(`${strategy}:`, ''));
    const goal = goalText(thresholds);
    if (sweep.exitCode === exitCodes.invalid && missed !== null && !isValid(missed.run) && !isAboutRate(missed))
      return `${strategy}: the search ended without a result, because ${sentence(assess(missed.run).whyInvalid[0])}.`;
    if (met !== null) {
      const next = missed === null ? 'Higher rates were not measured.' : missedText(missed);
      const { replay } = met.run;
      if (replay !== undefined)
        return `${strategy} can take ${replay.speed < 1 ? 'only ' : ''}${speedText(replay)} times this traffic: the highest rate that ${goal} is ${rateText(met.run)} requests per second. ${next}`;
      return `${strategy}: the highest rate that ${goal} is ${rateText(met.run)} requests per second. ${next}`;
    }
    const why = undecided?.run.thresholds.find(({ ok }) => !ok)?.why;
    if (missed === null)
      return `${strategy}: ${inWords(thresholds)} could not be evaluated at any rate, because ${why}.`;
    const lower = why === undefined ? '' : ` Lower rates are inconclusive, because ${why}. Use a longer --duration.`;
    return `${strategy}: no measured rate ${goal}. ${missedText(missed)}${lower}`;
  });
}

const missedText = (missed: RatedRun): string =>
  `At ${reasonOf(missed)}${clientLimitText(missed.run)}.${nearestLimitText(missed.run)}`;

/** Names the part that was busiest. That is a measurement, and need not be the cause. */
export function nearestLimitText(run: RunResult): string {
  const loads = {
    'the hottest key': (run.throughputHz ?? 0) / keyLimitOf(run),
    "a server's CPU": run.serverLoad?.cpuRatio ?? 0,
    'the load generator': run.resources.eventLoopUtilisation ?? 0,
  };
  const [first, ...others] = Object.entries(loads)
    .filter(([, share]) => share > 0)
    .toSorted(([, a], [, b]) => b - a)
    .map(([name, share]) => `${name} (${formatPercent(Math.min(1, share), 2)} busy)`);
  if (first === undefined) return '';
  return ` Nearest to its limit was ${first}${others.length === 0 ? '' : `, before ${inWords(others)}`}.`;
}

/** Returns text such as `1,700/s, response.p99 was 12.4ms`. */
function reasonOf({ run }: RatedRun): string {
  const rate = `${rateText(run)}/s${run.replay ? ` (${speedText(run.replay)} times)` : ''}`;
  const { limitedBy } = run.resources;
  const limit =
    limitedBy === 'generator'
      ? ', while lockbench itself was the bottleneck'
      : limitedBy === 'machine'
        ? ', while the CPU of this machine was overloaded'
        : '';
  const overload = overloadOfRun(run);
  if (overload === 'key')
    return `${rate}, the hottest key is saturated: it limits the total rate to ${formatNumber(keyLimitOf(run))}/s`;
  if (!startedOnTime(run)) return `${rate}, the clients sent only ${formatCount(run.load.achievedHz)}/s${limit}`;
  const failed = run.thresholds.find(({ ok, observed }) => !ok && observed !== null);
  if (failed === undefined && overload !== null) return `${rate}, ${overloadTexts[overload]}${limit}`;
  return failed === undefined
    ? `${rate}, the run was inconclusive`
    : `${rate}, ${failed.metric} was ${thresholdText({ ...failed, ok: true })}${limit}`;
}
