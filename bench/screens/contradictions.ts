/** Checks the words of a first screen against the figures of its result. */
import { formatMs } from '../../src/base/units.js';
import type { Result, RunResult } from '../../src/contract/index.js';
import { runsWithoutLock } from '../../src/measure/metrics/warnings/troubles.js';
import { isViolation } from '../../src/verify/checks/shared/run-checks.js';
import { assess } from '../../src/measure/metrics/assessment.js';
import { failedShare } from '../../src/measure/metrics/failed.js';
import { hasUnderstatedWaits } from '../../src/measure/metrics/open-requests.js';
import { longestOutage } from '../../src/measure/metrics/outage.js';
import { invalidity, missedRateBeforeFault } from '../../src/measure/metrics/run-validity.js';
import { partsOfMeanWait } from '../../src/reports/benchmark/contention.js';
import { runPage } from '../../src/reports/benchmark/page.js';
import { simulationCheck } from '../../src/reports/benchmark/simulated.js';
import table from '../../src/reports/table.js';
import { mainTables } from '../../src/reports/benchmark/lock-page.js';

export const screenColumns = 80;

export const screenOf = (result: Result): string =>
  table.render(runPage(result), { columns: screenColumns, colour: false, brief: true });

interface Reading {
  readonly run: RunResult;
  /** The whole screen in one line. */
  readonly text: string;
  /** The texts of the lock's cells in the tables, without the uncontended row, by the title of the column. */
  readonly cells: Readonly<Record<string, string | undefined>>;
}

/** Returns whether the lock is among the names directly before `words`. */
function isSaid({ run, text }: Reading, words: string): boolean {
  const names = new RegExp(`((?:\\S+, )*(?:\\S+ and )?\\S+) ${words}`).exec(text)?.[1] ?? '';
  return names.split(/,? and |, /).includes(run.strategy);
}

/**
 * Returns the mean wait in ms that Little's law gives for a closed loop, from the options and the number of requests.
 * Null if the clients' other times are not known well enough.
 */
function expectedWaitMs(run: RunResult): number | null {
  const { load, faults, workload, contenders, durationMs, attempts, grants, holdMs, thinkMs, latencyUs } = run;
  if (load.targetHz !== null || faults.length > 0 || workload !== 'hold' || attempts === 0) return null;
  const jobMs = holdMs + (latencyUs.release.mean ?? 0) / 1000;
  return (contenders * durationMs - grants * jobMs) / attempts - thinkMs;
}

/** Returns whether the mean wait is far below Little's law. The margins allow for late timers and a few cut jobs. */
function isMeanTooLow(run: RunResult): boolean {
  const expectedMs = expectedWaitMs(run);
  const marginMs = 5 + 0.25 * (run.holdMs + run.thinkMs);
  return expectedMs !== null && (run.waitUs.mean ?? 0) / 1000 < 0.45 * expectedMs - marginMs;
}

/** Returns each rate that the screen calls a ceiling. */
function ceilingsIn(text: string): readonly number[] {
  const ceilings = text.matchAll(/(?:at most|limits the total(?: rate)? to) ([\d,.]+)(?: \w+ per second|\/s)/g);
  return [...ceilings].map(([, hz]) => Number(hz.replaceAll(',', '')));
}

/** A ceiling is printed with three digits. */
const roundingMargin = 1.005;
/** Each holder can begin one job that ends after the measurement, which no ceiling forbids. */
const edgeHzOf = ({ keys, contenders, durationMs, repeats }: RunResult): number =>
  (1000 * Math.min(keys, contenders) * repeats.length) / durationMs;

/** Returns whether the intervals leave a difference of five times or more open. */
function hasUnclearFivefold({ comparisons, tailComparisons, runs }: Result): boolean {
  const isCompared = runs.every(({ faults, load }) => faults.length === 0 && load.rampToHz === undefined);
  const all = isCompared ? [...comparisons, ...tailComparisons] : [];
  return all.some(({ ratio }) => ratio !== null && ratio.estimate >= 5 && ratio.low <= 1.05);
}

const lockRules: Readonly<Record<string, (reading: Reading) => boolean>> = {
  'the table shows the outage': ({ run, cells }) => {
    const outage = longestOutage(run);
    if (outage === null) return ['none', 'inconclusive', undefined].includes(cells['outage']);
    return cells['outage'] === (outage.untilMs === null ? 'no recovery' : formatMs(outage.ms));
  },
  '"had an outage" is true': (reading) => !isSaid(reading, 'had an outage') || longestOutage(reading.run) !== null,
  '"did not recover" is true': (reading) =>
    !isSaid(reading, 'did not recover') || longestOutage(reading.run)?.untilMs === null,
  'a lock that did not recover gets a sentence': ({ run, text }) =>
    run.faults.length === 0 || longestOutage(run)?.untilMs !== null || /did not recover|violation \[/.test(text),
  'the table shows the failed requests': ({ run, cells }) => {
    const percent = 100 * (failedShare(run) ?? 0);
    return Math.abs((parseFloat(cells['failed']?.replace('≥', '') ?? '') || 0) - percent) <= 0.05 * percent;
  },
  'a median of failures is no speed': ({ run, cells }) =>
    (run.faults.at(0)?.failedShare?.during ?? 0) < 0.5 || !/\d/.test(cells['during fault'] ?? ''),
  'an unfinished wait is a lower bound': ({ run, cells }) =>
    (run.waitUs.atLeast ?? []).every((name) => !/^\d/.test(cells[name] ?? '')),
  "a mean that contradicts Little's law is marked": ({ run, text }) =>
    !isMeanTooLow(run) || (hasUnderstatedWaits(run) && text.includes('only lower bounds')),
  "a mean that agrees with Little's law is not marked": ({ run }) =>
    !hasUnderstatedWaits(run) || (run.waitUs.mean ?? 0) / 1000 < 0.6 * (expectedWaitMs(run) ?? Infinity),
  'the parts of the wait add up to its mean': ({ run }) => {
    const parts = partsOfMeanWait(run);
    const meanUs = run.waitUs.mean ?? 0;
    const sumUs = parts === null ? meanUs : Object.values(parts).reduce((sum, us) => sum + us);
    return Math.abs(sumUs - meanUs) <= 2 + 0.01 * meanUs;
  },
  'a bare PASS has no failures': ({ run, text }) =>
    !text.endsWith('PASS (exit 0) ') ||
    (failedShare(run) ?? 0) < 0.01 ||
    run.thresholds.some(({ metric }) => metric === 'failed'),
  'a bare PASS has no jobs that outlasted their lease': ({ run, text }) =>
    !text.endsWith('PASS (exit 0) ') ||
    run.faults.length > 0 ||
    (run.cutShortJobs ?? 0) < Math.max(2, 0.01 * run.grants),
  'added requests are named': ({ run, text }) => !run.unsent?.count || text.includes('would have sent'),
  'a threshold that misses failures points to them': ({ run, text }) =>
    !failedShare(run) ||
    !run.thresholds.some(({ ok, metric }) => ok && /^(errors|wait)/.test(metric)) ||
    text.includes('--threshold failed'),
  'too few clients get a better number': ({ run, text }) =>
    run.load.suggestedClients === undefined || /Use -c \d/.test(text),
  'an earlier overload is not attributed to a fault': ({ run, text }) =>
    !missedRateBeforeFault(run) || !text.includes(`${run.strategy}: with the`),
  'each failed check is named': ({ run, text }) =>
    assess(run).failures.every(({ check }) => check === simulationCheck || text.includes(`[${check}]`)),
  'one client proves no exclusion': ({ run, cells }) => run.contenders > 1 || !cells['violations']?.startsWith('0'),
  'no "at most" is below the measured value': ({ run, text }) =>
    run.thresholds.every(({ isUpperBound, observed, metric }) => {
      const maximum = run.metrics?.[metric.replace(/p\d+$/, 'max')] ?? 0;
      return isUpperBound !== true || (observed ?? 0) >= maximum;
    }) && ceilingsIn(text).every((hz) => hz * roundingMargin >= (run.throughputHz ?? 0) - edgeHzOf(run)),
  'every request is counted once': ({ run: { requests } }) =>
    requests === undefined || requests.asked === requests.succeeded + requests.gaveUp + requests.failed + requests.open,
};

function layoutRules(result: Result, screen: string): Readonly<Record<string, boolean>> {
  const { runs } = result;
  const [conclusion] = screen.split('\n\n');
  const sentence = conclusion.replaceAll('\n', ' ');
  const broken = runs.filter((run) => !runsWithoutLock(run) && run.verdicts.some(isViolation));
  const leading = broken.length > 0 ? broken : runs.filter((run) => invalidity(run).length > 0);
  const namesProblem = broken.length > 0 || /inconclusive|reached/.test(sentence);
  return {
    'the columns never change': /throughput +mean +p50 +p90 +p99 +max +failed +violations\n/.test(screen),
    'a violation or an invalid run leads':
      leading.length === 0 || (namesProblem && leading.some(({ strategy }) => sentence.includes(strategy))),
    'a fivefold difference is not called unclear without a reason':
      !hasUnclearFivefold(result) || /too\sfew\ssamples|lower\sbound/.test(screen),
    'all values are numbers': !/\b(NaN|undefined|null|Infinity)\b|\[object|\s-\d[\d.]*(us|ms|s)\b/.test(screen),
  };
}

/** Returns the rules that the first screen of a result breaks. */
export function contradictionsOf(result: Result, screen = screenOf(result)): readonly string[] {
  const found = Object.entries(layoutRules(result, screen)).flatMap(([rule, holds]) => (holds ? [] : rule));
  const tables = mainTables(result);
  const text = screen.replace(/\s+/g, ' ');
  for (const run of result.runs.filter((one) => !runsWithoutLock(one))) {
    const cells: Record<string, string | undefined> = {};
    for (const { rows, columns } of tables) {
      const row = rows.findLastIndex(({ label }) => label === run.strategy);
      if (row < 0) continue;
      for (const column of columns) cells[column.title] = column.cells[row]?.text;
    }
    for (const [rule, holds] of Object.entries(lockRules))
      if (!holds({ run, text, cells })) found.push(`${run.strategy}: ${rule}`);
  }
  return found;
}
