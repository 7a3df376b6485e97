/** The sentences and charts about costs that grew during a long run. */
import { formatBytes, formatNumber, formatSettingMs, formatUs } from '../../base/units.js';
import type { RunResult, SoakPoint } from '../../contract/index.js';
import { growthWarnings } from '../../measure/metrics/warnings/troubles.js';
import { subjectOf } from '../../rules/subject.js';
import type { Page, Trend } from '../shared/page.js';

/** From this length in ms on, a report also says that nothing grew. */
const reassuringMs = 60_000;

/** Returns true if a cost kept growing, or has failed its threshold. */
function hasGrown(run: RunResult, cost: 'cpu' | 'heap'): boolean {
  const hasFailed = run.thresholds.some((one) => one.metric === `${cost}.growth` && !one.ok && one.observed !== null);
  return hasFailed || growthWarnings(run).some(({ code }) => code === `${cost}-growing`);
}

function cpuText(run: RunResult): readonly string[] {
  const cpu = run.soak?.cpu;
  if (cpu === undefined || typeof cpu === 'string') return [];
  const { operation } = subjectOf(run).words;
  return [`the CPU time per ${operation} went from ${formatUs(cpu.fromUs)} to ${formatUs(cpu.toUs)}`];
}

function heapText({ soak }: RunResult): readonly string[] {
  if (soak === undefined) return [];
  return [`a worker's heap went from ${formatBytes(soak.heap.fromBytes)} to ${formatBytes(soak.heap.toBytes)}`];
}

const lengthOf = ({ soak }: RunResult): string => formatSettingMs(1000 * Math.round((soak?.durationMs ?? 0) / 1000));

export function soakAnswer(run: RunResult): readonly string[] {
  const texts = [...(hasGrown(run, 'cpu') ? cpuText(run) : []), ...(hasGrown(run, 'heap') ? heapText(run) : [])];
  if (texts.length === 0) return [];
  return [`${run.strategy} got more expensive at a constant load: in ${lengthOf(run)}, ${texts.join(', and ')}.`];
}

export function soakNotes(run: RunResult): readonly string[] {
  const hasLimit = run.thresholds.some(({ metric }) => metric.endsWith('.growth'));
  const isAsked = hasLimit || (run.soak?.durationMs ?? 0) >= reassuringMs;
  if (run.soak === undefined || !isAsked || soakAnswer(run).length > 0) return [];
  return [`Soak test of ${run.strategy}: in ${lengthOf(run)}, ${[...cpuText(run), ...heapText(run)].join(', and ')}.`];
}

/** Returns the charts of both costs if one of them has grown. */
export function soakTrends(all: readonly RunResult[]): Pick<Page, 'trends'> {
  const runs = all.flatMap(({ strategy, soak }) =>
    soak === undefined ? [] : { label: strategy, points: soak.points },
  );
  if (!all.some((run) => soakAnswer(run).length > 0)) return {};
  const trendOf = (valueOf: (point: SoakPoint) => number | null): Pick<Trend, 'others' | 'xAxis' | 'curves'> => ({
    others: '',
    xAxis: runs[0].points.map(({ tMs }) => `${formatNumber(tMs / 1000, 2)}s`),
    curves: runs.map(({ label, points }) => ({
      label,
      detail: '',
      points: points.map((point, x) => ({ x, value: valueOf(point) ?? 0 })),
    })),
  });
  const cpu: Trend = {
    title: `CPU time per ${subjectOf(all[0]).words.operation}, over time`,
    hint: 'A healthy lock has a flat line. The vertical axis is logarithmic.',
    unit: 'us',
    ...trendOf(({ cpuUs }) => cpuUs),
  };
  const heap: Trend = {
    title: 'Heap of a worker, over time',
    hint: 'The size after the latest full garbage collection. The vertical axis is logarithmic.',
    unit: 'bytes',
    ...trendOf(({ heapBytes }) => heapBytes),
  };
  const ordered = all.some((run) => hasGrown(run, 'cpu')) ? [cpu, heap] : [heap, cpu];
  return { trends: ordered.filter(({ curves }) => curves.some(({ points }) => points.some(({ value }) => value > 0))) };
}
