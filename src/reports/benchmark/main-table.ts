/** The first table of every run. Its columns never change, and each one shows the metric of its name. */
import { formatCount, formatFigure, noFigure } from '../../base/units.js';
import type { RunResult, Verdict } from '../../contract/index.js';
import { heldTwice, isExclusion, isViolation } from '../../judge/checks/shared/run-checks.js';
import { endedBeforeMetrics, metricNamed, neededSamples, valueOf } from '../../measure/metrics/metrics.js';
import { startsNewProcess } from '../../rules/failover-runs.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { groupBy, inWords } from '../shared/text.js';
import { checkedGrants, isRamp } from './contestant.js';
import { loadHeading, uncontendedHeading } from './loads.js';
import { atLeast, isMetricLowerBound, notableShare } from './waits.js';

interface Load {
  readonly run: RunResult;
  readonly heading: string;
  /** The first word in the names of this load's metrics. */
  readonly prefix: '' | 'uncontended.';
}

const percentiles = ['p50', 'p90', 'p99'];
const notDecided: Cell = { text: 'not decided', level: 'warning' };

export function metricCell(name: string, run: RunResult): Cell {
  const metric = metricNamed(name);
  if (metric === undefined) throw new Error(`there is no metric ${name}`);
  const cell = numberCell(valueOf(metric, run), (value) => formatFigure(value, metric.unit));
  if (name.endsWith('failed') && (cell.value ?? 0) >= notableShare) return { ...cell, level: 'warning' };
  return isMetricLowerBound(name, run) ? atLeast(cell) : cell;
}

const isAboutOverlaps = (verdict: Verdict): boolean => isExclusion(verdict) || verdict.check === 'overstay';

/** Returns true if a count of 0 says nothing: a violation could not show, or the machine may have caused one. */
export function isZeroUndecided(run: RunResult): boolean {
  const isExcused = run.verdicts.some(
    ({ verdict, evidence }) => verdict === 'undecided' && evidence.some(({ kind }) => /overlap|stall/.test(kind)),
  );
  const lacksNewProcess = run.failover?.newProcessMs === null && startsNewProcess(run.topology);
  return heldTwice(run) === 'not decided' || isExcused || lacksNewProcess;
}

function violationsCell(run: RunResult): Cell {
  const { value = 0 } = metricCell('violations', run);
  const overlaps = Math.max(0, ...run.verdicts.filter(isAboutOverlaps).map(({ violations }) => violations));
  const ofGrants = `${formatCount(value)} of ${formatCount(checkedGrants(run))}`;
  // Other checks do not count grants, but mistakes, keys or stalls.
  if (run.verdicts.some(isViolation))
    return { value, text: value === overlaps ? ofGrants : formatCount(value), level: 'violation' };
  if (overlaps > 0) return { value: overlaps, text: `${formatCount(overlaps)} harmless` };
  if (heldTwice(run) === null) return { text: noFigure };
  return isZeroUndecided(run) ? notDecided : { value, text: ofGrants };
}

function missingPercentiles(loads: readonly Load[]): readonly string[] {
  const waitOf = ({ run, prefix }: Load, statistic: string) => metricCell(`${prefix}wait.${statistic}`, run).value;
  const missing = percentiles.filter((one) =>
    loads.some((load) => waitOf(load, 'count') && waitOf(load, one) === undefined),
  );
  const needs = missing.map((one) => `${one} needs ${formatCount(neededSamples(`wait.${one}`))}`);
  return needs.length === 0 ? [] : [`-: ${inWords(needs)} samples. Use a longer run.`];
}

export function mainTable(runs: readonly RunResult[]): Table {
  const all = [
    ...runs
      .filter(({ freeKey }) => freeKey !== null)
      .map((run): Load => ({ run, heading: uncontendedHeading(run), prefix: 'uncontended.' })),
    ...runs
      .filter((run) => !endedBeforeMetrics(run))
      .map((run): Load => ({ run, heading: loadHeading(run), prefix: '' })),
  ];
  const loads = groupBy(all, ({ heading }) => heading).flatMap(([, of]) => of);
  const cellsOf = (name: string): Cell[] => loads.map(({ run, prefix }) => metricCell(prefix + name, run));
  const columns: Column[] = [
    { title: 'throughput', hasBars: true, cells: cellsOf('throughput') },
    ...['mean', ...percentiles, 'max'].map((title) => ({ title, group: 'wait', cells: cellsOf(`wait.${title}`) })),
    { title: 'failed', cells: cellsOf('failed') },
    {
      title: 'violations',
      cells: loads.map(({ run, prefix }) => (prefix === '' ? violationsCell(run) : { text: noFigure })),
    },
  ];
  return {
    kind: 'table',
    label: 'strategy',
    isLeading: true,
    rows: loads.map(({ run, heading }) => ({ label: run.strategy, heading })),
    columns,
    remarks: [...missingPercentiles(loads), ...(runs.some(isRamp) ? ['These figures mix all rates of the ramp.'] : [])],
  };
}
