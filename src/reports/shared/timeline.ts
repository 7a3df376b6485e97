import { plural } from '../../base/words.js';
import type { FaultRecord, SeriesPoint } from '../../contract/index.js';
import { formatCount, formatRate, formatSettingMs } from '../../base/units.js';
import type { TextStyle } from '../../base/terminal-text.js';
import type { Timeline } from './page.js';
import { sum } from '../../base/sum.js';

export interface DrawnLine {
  readonly text: string;
  readonly ink?: TextStyle;
}

const blocks = '▁▂▃▄▅▆▇█';
const nothing = '·';
const violation = '×';
/** Character in the timeline for a fault that lasted only a moment. */
const instant = '│';
/** Character in the timeline for a fault that never started. */
const absent = '○';
const labelShare = 0.36;
const labelLimit = 30;
const indent = 4;
const gap = 2;
const labelDistance = 10;

export function drawTimeline({ locks }: Timeline, width: number): readonly DrawnLine[] {
  const limit = Math.min(labelLimit, Math.floor(width * labelShare));
  const windowMs = Math.max(...locks.map((one) => one.windowMs));
  const rows = locks.map((one) => rowsOf(one, limit));
  const labelWidth = Math.max(...rows.flat().map(({ label }) => label.length));
  const plotWidth = width - indent - labelWidth - gap;
  const scale: Scale = { columns: plotWidth, columnMs: windowMs / plotWidth };
  const line = (label: string, plot: string, ink?: TextStyle): DrawnLine => {
    const text = `${' '.repeat(indent)}${label.padEnd(labelWidth + gap)}${plot}`.trimEnd();
    return ink === undefined ? { text } : { text, ink };
  };
  return [
    line('', axis(scale, windowMs), 'dim'),
    ...locks.flatMap(({ label }, at) => [
      { text: `  ${label}` },
      ...rows[at].map((row) => line(row.label, row.plot(scale), row.ink)),
    ]),
  ];
}

interface Scale {
  readonly columns: number;
  readonly columnMs: number;
}

interface Row {
  readonly label: string;
  readonly ink?: TextStyle;
  plot(scale: Scale): string;
}

function rowsOf({ series, faults, windowMs }: Timeline['locks'][number], limit: number): readonly Row[] {
  const topHz = Math.max(0, ...series.map((_, at) => rateHzAt(series, at)));
  const violations = sum(series, (point) => point.violations);
  const label = `${plural(violations, 'violation')} (${formatCount(violations)})`;
  return [
    { label: `acquires, peak ${formatRate(topHz)}`, plot: (scale) => bars(series, topHz, scale) },
    ...(violations === 0 ? [] : [{ label, ink: 'red' as const, plot: (scale: Scale) => marks(series, scale) }]),
    ...faults.map((fault) => ({
      label: labelOf(fault, limit),
      plot: (scale: Scale) => span(fault, windowMs, scale),
    })),
  ];
}

export function startMs(series: readonly SeriesPoint[], at: number): number {
  return at === 0 ? 0 : series[at - 1].tMs;
}

export function rateHzAt(series: readonly SeriesPoint[], at: number): number {
  return (1000 * series[at].grants) / Math.max(1, series[at].tMs - startMs(series, at));
}

function bars(series: readonly SeriesPoint[], topHz: number, { columns, columnMs }: Scale): string {
  return Array.from({ length: columns }, (_, column) => {
    const [fromMs, toMs] = [column * columnMs, (column + 1) * columnMs];
    let grants = 0;
    let coveredMs = 0;
    series.forEach(({ tMs }, at) => {
      const overlapMs = Math.min(toMs, tMs) - Math.max(fromMs, startMs(series, at));
      if (overlapMs <= 0) return;
      grants += (rateHzAt(series, at) * overlapMs) / 1000;
      coveredMs += overlapMs;
    });
    if (coveredMs === 0) return ' ';
    const share = topHz === 0 ? 0 : (1000 * grants) / coveredMs / topHz;
    return share <= 1e-9 ? nothing : blocks[Math.min(blocks.length - 1, Math.ceil(share * blocks.length - 1e-9) - 1)];
  }).join('');
}

function marks(series: readonly SeriesPoint[], scale: Scale): string {
  const line = Array.from({ length: scale.columns }, () => nothing);
  for (const { violationMs } of series) if (violationMs !== null) line[columnOf(violationMs, scale)] = violation;
  return line.join('');
}

function span({ intendedMs, startedMs, healedMs, effective }: FaultRecord, windowMs: number, scale: Scale): string {
  const line = Array.from({ length: scale.columns }, () => nothing);
  if (startedMs === null) {
    line[columnOf(intendedMs, scale)] = absent;
    return line.join('');
  }
  const open = healedMs === null || healedMs >= windowMs;
  const [from, to] = [columnOf(startedMs, scale), columnOf(open ? windowMs : healedMs, scale)];
  for (let column = from; column <= to; column += 1) line[column] = effective ? '─' : '╌';
  line[from] = from === to ? instant : '├';
  if (from !== to && !open) line[to] = '┤';
  return line.join('');
}

function columnOf(atMs: number, { columns, columnMs }: Scale): number {
  return Math.min(columns - 1, Math.max(0, Math.floor(atMs / columnMs)));
}

/** Returns text such as `cut master 2, master 4`, or `cut 2 servers` if the first text is too long. */
function labelOf({ name, servers }: FaultRecord, limit: number): string {
  const full = `${name} ${servers.join(', ')}`.trim();
  if (full.length <= limit) return full;
  const short = servers.length > 1 ? `${name} ${servers.length} servers` : full;
  return short.length <= limit ? short : `${short.slice(0, limit - 3)}...`;
}

function axis(scale: Scale, windowMs: number): string {
  const stepMs = roundUp((windowMs * labelDistance) / scale.columns);
  let line = '';
  for (let atMs = 0; atMs < windowMs; atMs += stepMs) {
    const label = formatSettingMs(atMs);
    const column = columnOf(atMs, scale);
    if (column + label.length <= scale.columns) line = line.padEnd(column) + (atMs === 0 ? '0' : label);
  }
  return line;
}

/** Rounds up to the next of the values 1, 2, 5, 10, 20, 50 and so on, for the labels of the time axis. */
function roundUp(ms: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, ms)));
  return power * ([1, 2, 5].find((factor) => factor * power >= ms) ?? 10);
}

/** If this share of the requests has failed or is unfinished, their percentiles do not show the speed of a lock. */
export const distortingShare = 0.1;

/** Returns whether so many requests of a point never ended that its times show only how soon the run ended. */
export function isCutOff({ planned }: SeriesPoint): boolean {
  return planned !== null && planned.open > 0 && planned.open >= distortingShare * planned.asked;
}
