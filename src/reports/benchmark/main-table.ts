/**
 * The first table of every run. Its columns never change, and each one shows the metric of its name. Only `violations`
 * can differ from its metric, because it counts the most serious incident.
 */
import { omit } from '../../base/omit.js';
import { formatCount, formatFigure, noFigure } from '../../base/units.js';
import { countOf, inWords, rangeText } from '../../base/words.js';
import type { RunResult } from '../../contract/index.js';
import { endedBeforeMetrics, metricNamed, neededSamples, valueOf } from '../../measure/metrics/metrics.js';
import { isRamp } from '../../measure/metrics/warnings/of-measurement.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { keptFixedRate, lateViolationsOf } from './run-facts.js';
import { countOfIncident, namedCount } from './failed-checks.js';
import { violationsOf, type Incident } from './incidents.js';
import {
  lateHeading,
  loadHeading,
  retryHeading,
  groupsByHeading,
  sharedRetryHeading,
  uncontendedHeading,
} from './loads.js';
import { atLeast } from './waits.js';
import { notableShare } from '../../measure/metrics/warnings/troubles.js';
import { assess } from '../../measure/metrics/assessment.js';
import { isMetricLowerBound } from '../../measure/metrics/exported.js';
import { sum } from '../../base/sum.js';

interface Load {
  readonly run: RunResult;
  readonly heading: string;
  readonly shortHeading?: string;
  readonly phase: 'uncontended' | 'main' | 'late';
}

const waitRemark = 'wait: time to acquire, including retries.';
const rateRemark = "With --rate, the wait counts from a request's scheduled start.";
const checkedRemark = 'of N: successful acquires that were checked, also before and after measuring.';
const shownPercentiles = ['p50', 'p90', 'p99'];
const notDecided: Cell = { text: 'inconclusive', level: 'warning' };

export function metricCell(name: string, run: RunResult): Cell {
  const metric = metricNamed(name);
  if (metric === undefined) throw new Error(`there is no metric ${name}`);
  const cell = numberCell(valueOf(metric, run), (value) => formatFigure(value, metric.unit));
  const shown = isMetricLowerBound(name, run) ? atLeast(cell) : cell;
  return name.endsWith('failed') && (cell.value ?? 0) >= notableShare ? { ...shown, level: 'warning' } : shown;
}

/** The content of a cell of the column "violations". */
interface Violations {
  readonly cell: Cell;
  /** `named`: the cell says what it counts. `none`: it has no count. */
  readonly counts: 'overlaps' | 'named' | 'none';
}

/** Returns the violations and the checked acquires of one row. The late-release phase has a row only if it failed. */
function countsOf({ run, phase }: Load): readonly [violations: number, checked: number] {
  const { violations, checkedAcquires } = assess(run);
  const late = lateViolationsOf(run);
  if (late === 0) return [violations ?? 0, checkedAcquires];
  const lateAcquires = run.lateHolders?.grants ?? 0;
  if (phase === 'late') return [late, lateAcquires];
  return [sum(run.repeats, (round) => round.violations), checkedAcquires - lateAcquires];
}

/** Returns the most serious incident of a row. The main row skips those that the late-release phase can account for. */
function incidentOf({ run, phase }: Load): Incident | undefined {
  const incidents = violationsOf(run);
  const late = phase === 'late' ? 0 : lateViolationsOf(run);
  return incidents.find(({ main }) => main.violations > late) ?? incidents.at(-1);
}

function violationsIn(load: Load): Violations {
  const { failures, whyUntested } = assess(load.run);
  if (load.phase === 'uncontended' || whyUntested === 'not-checked')
    return { cell: { text: noFigure }, counts: 'none' };
  if (whyUntested !== null) return { cell: notDecided, counts: 'none' };
  const [highest, checked] = countsOf(load);
  const ofChecked = (count: number): string => `${formatCount(count)} of ${formatCount(checked)}`;
  if (highest === 0) return { cell: { value: 0, text: ofChecked(0) }, counts: 'overlaps' };
  if (failures.length === 0)
    return { cell: { value: highest, text: `${formatCount(highest)} harmless` }, counts: 'overlaps' };
  const incident = incidentOf(load);
  const value = incident === undefined ? highest : Math.min(highest, countOfIncident(incident));
  const named = incident === undefined ? countOf(value, 'bug') : namedCount(incident, value);
  return {
    cell: { value, text: named ?? ofChecked(value), level: 'violation' },
    counts: named === null ? 'overlaps' : 'named',
  };
}

export const violationsCell = (run: RunResult): Cell => violationsIn({ run, heading: '', phase: 'main' }).cell;

function legendOf(kinds: ReadonlySet<Violations['counts']>): string {
  if (!kinds.has('named')) return `${waitRemark} violations: overlapping holders.`;
  return kinds.has('overlaps') ? `${waitRemark} violations: overlapping holders, unless named.` : waitRemark;
}

function cellOf({ run, phase }: Load, metric: string): Cell {
  if (phase === 'late') return { text: noFigure };
  return metricCell(phase === 'uncontended' ? `uncontended.${metric}` : metric, run);
}

function missingPercentiles(loads: readonly Load[]): readonly string[] {
  const samplesOf = (load: Load): number => cellOf(load, 'wait.count').value ?? 0;
  const lacks = (load: Load, percentile: string): boolean =>
    samplesOf(load) > 0 && cellOf(load, `wait.${percentile}`).value === undefined;
  const missing = shownPercentiles.filter((one) => loads.some((load) => lacks(load, one)));
  if (missing.length === 0) return [];
  const needs = missing.map((one) => `${one} needs ${formatCount(neededSamples(`wait.${one}`))}`);
  const counts = loads.filter((load) => missing.some((one) => lacks(load, one))).map(samplesOf);
  const advice = loads.every(({ run }) => run.lastActivity !== undefined) ? '' : ' Use a longer run.';
  return [`-: ${inWords(needs)} samples, but this run had ${rangeText(counts)}.${advice}`];
}

const headings = { uncontended: uncontendedHeading, main: loadHeading, late: lateHeading };

function loadsOf(phase: Load['phase'], runs: readonly RunResult[], isSweep: boolean): readonly Load[] {
  const groups = groupsByHeading(runs, headings[phase], isSweep);
  const retryOf = isSweep ? sharedRetryHeading : retryHeading;
  return groups.flatMap(([settings, of]) => {
    const heading = phase === 'main' ? settings + retryOf(of) : settings;
    const shortHeading = of.some(({ freeKey }) => freeKey !== null) ? 'contended' : '';
    return of.map((run) => ({ run, heading, phase, ...(phase === 'main' && groups.length === 1 && { shortHeading }) }));
  });
}

/** @param isSweep True gives each phase one heading, without the settings that vary. */
export function mainTable(runs: readonly RunResult[], isSweep = false): Table {
  const uncontended = runs.filter(({ freeKey }) => freeKey !== null);
  const measured = runs.filter((run) => !endedBeforeMetrics(run));
  const late = runs.filter((run) => lateViolationsOf(run) > 0);
  const loads = [
    ...loadsOf('uncontended', uncontended, isSweep),
    ...loadsOf('main', measured, isSweep),
    ...loadsOf('late', late, isSweep),
  ];
  const cellsOf = (name: string): Cell[] => loads.map((load) => cellOf(load, name));
  const violations = loads.map(violationsIn);
  const kinds = new Set(violations.map(({ counts }) => counts));
  const columns: Column[] = [
    { title: 'throughput', hasBars: !runs.every(keptFixedRate), cells: cellsOf('throughput') },
    ...['mean', ...shownPercentiles, 'max'].map((title) => ({ title, group: 'wait', cells: cellsOf(`wait.${title}`) })),
    { title: 'failed', cells: cellsOf('failed') },
    { title: 'violations', cells: violations.map(({ cell }) => cell) },
  ];
  return {
    kind: 'table',
    label: 'strategy',
    isLeading: true,
    rows: loads.map((load) => ({ label: load.run.strategy, ...omit(load, 'run', 'phase') })),
    columns,
    remarks: [
      legendOf(kinds),
      ...(runs.some(({ load }) => load.targetHz !== null) ? [rateRemark] : []),
      ...(kinds.has('overlaps') ? [checkedRemark] : []),
      ...missingPercentiles(loads),
      ...(runs.some(isRamp) ? ['These values combine all rates of the ramp.'] : []),
    ],
  };
}
