/** The first table of every run. Its columns never change, and each one shows the metric of its name. */
import { formatCount, formatFigure, noFigure } from '../../base/units.js';
import type { RunResult, Verdict } from '../../contract/index.js';
import { isExclusion } from '../../judge/checks/shared/run-checks.js';
import { endedBeforeMetrics, metricNamed, neededSamples, valueOf } from '../../measure/metrics/metrics.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { countOf, groupBy, inWords, rangeText } from '../shared/text.js';
import { isRamp, lateViolationsOf } from './contestant.js';
import { lateHeading, loadHeading, retryHeading, uncontendedHeading } from './loads.js';
import { simulationCheck } from './simulated.js';
import { atLeast, notableShare } from './waits.js';
import { assess } from '../../measure/metrics/assessment.js';
import { sum } from '../../measure/metrics/capacity.js';
import { isMetricLowerBound } from '../../measure/metrics/exported.js';

interface Load {
  readonly run: RunResult;
  readonly heading: string;
  readonly phase: 'uncontended' | 'main' | 'late';
}

const legend = 'wait: time to acquire, including retries. violations: overlapping holders.';
const rateRemark = "With --rate, the wait counts from a request's scheduled start.";
const checkedRemark = 'of N: successful acquires that were checked, including warm-up and drain.';
const percentiles = ['p50', 'p90', 'p99'];
const notDecided: Cell = { text: 'inconclusive', level: 'warning' };

export function metricCell(name: string, run: RunResult): Cell {
  const metric = metricNamed(name);
  if (metric === undefined) throw new Error(`there is no metric ${name}`);
  const cell = numberCell(valueOf(metric, run), (value) => formatFigure(value, metric.unit));
  const shown = isMetricLowerBound(name, run) ? atLeast(cell) : cell;
  return name.endsWith('failed') && (cell.value ?? 0) >= notableShare ? { ...shown, level: 'warning' } : shown;
}

const isAboutOverlaps = (verdict: Verdict): boolean => isExclusion(verdict) || verdict.check === 'overstay';

/** Returns the violations and the checked acquires of one row. The late-release phase has a row only if it failed. */
function countsOf({ run, phase }: Load): readonly [violations: number, checked: number] {
  const { violations, checkedAcquires } = assess(run);
  const late = lateViolationsOf(run);
  if (late === 0) return [violations ?? 0, checkedAcquires];
  const lateAcquires = run.lateHolders?.grants ?? 0;
  if (phase === 'late') return [late, lateAcquires];
  return [sum(run.repeats, (round) => round.violations), checkedAcquires - lateAcquires];
}

function violationsCell(load: Load): Cell {
  const { run, phase } = load;
  const { failures, whyUntested } = assess(run);
  if (phase === 'uncontended' || whyUntested === 'not-checked') return { text: noFigure };
  if (whyUntested !== null) return notDecided;
  const [value, checked] = countsOf(load);
  const ofChecked = `${formatCount(value)} of ${formatCount(checked)}`;
  if (value === 0) return { value, text: ofChecked };
  if (failures.length === 0) return { value, text: `${formatCount(value)} harmless` };
  const check = otherCheckOf(load);
  if (check === undefined) return { value, text: ofChecked, level: 'violation' };
  return { value, text: check === simulationCheck ? countOf(value, 'bug') : formatCount(value), level: 'violation' };
}

/** Returns the check whose count a row shows, if it counts bugs, keys or stalls, which are no share of the acquires. */
function otherCheckOf(load: Load): string | undefined {
  const { failures } = assess(load.run);
  const [value] = countsOf(load);
  const highest = failures.filter(({ violations }) => violations >= value);
  if (load.phase === 'uncontended' || value === 0 || highest.some(isAboutOverlaps)) return undefined;
  return (highest.at(0) ?? failures.at(0))?.check;
}

/** Explains what the cells of the column "violations" count. */
function violationRemarks(loads: readonly Load[]): readonly string[] {
  const counted = loads.filter(({ run, phase }) => phase !== 'uncontended' && assess(run).whyUntested === null);
  const sources = new Set(counted.map(otherCheckOf));
  const checks = [...sources].flatMap((check) => (check === undefined || check === simulationCheck ? [] : check));
  return [
    ...(sources.has(undefined) ? [checkedRemark] : []),
    ...(checks.length === 0
      ? []
      : [`Without "of N", violations counts failures of the ${inWords(checks, 'or')} check.`]),
  ];
}

function cellOf({ run, phase }: Load, metric: string): Cell {
  if (phase === 'late') return { text: noFigure };
  return metricCell(phase === 'uncontended' ? `uncontended.${metric}` : metric, run);
}

function missingPercentiles(loads: readonly Load[]): readonly string[] {
  const samplesOf = (load: Load): number => cellOf(load, 'wait.count').value ?? 0;
  const lacks = (load: Load, percentile: string): boolean =>
    samplesOf(load) > 0 && cellOf(load, `wait.${percentile}`).value === undefined;
  const missing = percentiles.filter((one) => loads.some((load) => lacks(load, one)));
  if (missing.length === 0) return [];
  const needs = missing.map((one) => `${one} needs ${formatCount(neededSamples(`wait.${one}`))}`);
  const counts = loads.filter((load) => missing.some((one) => lacks(load, one))).map(samplesOf);
  return [`-: ${inWords(needs)} samples, but this run had ${rangeText(counts)}. Use a longer run.`];
}

function mainLoads(runs: readonly RunResult[]): readonly Load[] {
  return groupBy(runs, loadHeading).flatMap(([settings, of]) => {
    const heading = settings + retryHeading(of);
    return of.map((run): Load => ({ run, heading, phase: 'main' }));
  });
}

export function mainTable(runs: readonly RunResult[]): Table {
  const all = [
    ...runs
      .filter(({ freeKey }) => freeKey !== null)
      .map((run): Load => ({ run, heading: uncontendedHeading(run), phase: 'uncontended' })),
    ...mainLoads(runs.filter((run) => !endedBeforeMetrics(run))),
    ...runs
      .filter((run) => lateViolationsOf(run) > 0)
      .map((run): Load => ({ run, heading: lateHeading(run), phase: 'late' })),
  ];
  const loads = groupBy(all, ({ heading }) => heading).flatMap(([, of]) => of);
  const cellsOf = (name: string): Cell[] => loads.map((load) => cellOf(load, name));
  const columns: Column[] = [
    { title: 'throughput', hasBars: true, cells: cellsOf('throughput') },
    ...['mean', ...percentiles, 'max'].map((title) => ({ title, group: 'wait', cells: cellsOf(`wait.${title}`) })),
    { title: 'failed', cells: cellsOf('failed') },
    { title: 'violations', cells: loads.map(violationsCell) },
  ];
  return {
    kind: 'table',
    label: 'strategy',
    isLeading: true,
    rows: loads.map(({ run, heading }) => ({ label: run.strategy, heading })),
    columns,
    remarks: [
      legend,
      ...(runs.some(({ load }) => load.targetHz !== null) ? [rateRemark] : []),
      ...violationRemarks(loads),
      ...missingPercentiles(loads),
      ...(runs.some(isRamp) ? ['These values combine all rates of the ramp.'] : []),
    ],
  };
}
