/** The first table of every scorecard. A row describes one design on one set of servers. */
import { formatCount, formatFigure, formatSettingMs, formatUs, noFigure } from '../../base/units.js';
import { countOf, inWords } from '../../base/words.js';
import type { MetricUnit, ThresholdResult } from '../../contract/index.js';
import { holdOption } from '../../rules/hold.js';
import { replayName } from '../../rules/replay-text.js';
import type { BenchmarkLoad } from '../../scorecard/benchmark.js';
import { isOpen, type ScorecardCell } from '../../scorecard/cell.js';
import { untestedOf } from '../../scorecard/choice.js';
import { deathCellOf, eventOf, events } from '../../scorecard/events.js';
import { meanRetryMs } from '../../contract/index.js';
import { serversOf, type ScorecardRow } from '../../scorecard/row.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { recordedValues } from '../benchmark/recording.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { resultOf } from './cells.js';
import { loadText } from './load.js';
import { cellOf, type Term } from './vocabulary.js';
import { additionOf } from './other-setup.js';

const overlapTerms: readonly Term[] = ['TWO HOLDERS', 'UNSAFE UNLESS ABORTED', 'NOT ABORTED', 'ABORTED LATE'];

/** The value of a cell in which a lock never recovers, so that it sorts after all downtimes. */
const foreverMs = Number.MAX_SAFE_INTEGER;
export const staysDown: Cell = { text: 'stays down', level: 'warning', value: foreverMs };

function downtimeCell(row: ScorecardRow, cell: ScorecardCell | undefined): Cell {
  if (cell === undefined) return cellOf({ term: 'not tested' });
  const result = resultOf(row, cell);
  if (result.term === 'ok') return { text: 'keeps working', isGood: true, value: 0 };
  if (result.term === 'not released') return { ...staysDown, text: 'stays locked' };
  if (result.term === 'blocked' && cell.event) return staysDown;
  return { ...cellOf(result), ...(result.time !== undefined && cell.outageMs !== null && { value: cell.outageMs }) };
}

export const deathCell = (row: ScorecardRow): Cell =>
  serversOf(row) === 1 ? staysDown : downtimeCell(row, deathCellOf(row));

const crashCellOf = ({ cells }: ScorecardRow) => cells.find(({ event }) => event === 'holder crashes');

/** Leaves out the tests that only a user's lock gets, because the other rows would look better for lacking them. */
function isCommon(row: ScorecardRow, cell: ScorecardCell): boolean {
  return additionOf(row, cell) === null && eventOf(row, cell)?.tables.some((table) => table !== 'own') !== false;
}

/** Names the faults of the table of designs, and counts the others of `--full`. */
function overlapCell(row: ScorecardRow): Cell {
  const cells = row.cells.filter((cell) => overlapTerms.includes(resultOf(row, cell).term) && isCommon(row, cell));
  const named = events.flatMap((event) =>
    cells.some((cell) => cell === event.cellOf(row)) ? (event.brief ?? []) : [],
  );
  const others = cells.filter((cell) => eventOf(row, cell)?.brief === undefined).length;
  // A plain fault makes its special case redundant.
  const names = [...new Set(named)].filter((name) => !named.some((plain) => plain !== name && name.startsWith(plain)));
  if (row.benchmark?.outcome === 'unsafe') names.unshift('your load');
  if (others > 0) names.push(`${names.length > 0 ? `${others} more` : countOf(others, 'fault')} below`);
  if (names.length > 0) return { text: names.join(', ') };
  if (row.cells.every(isOpen)) return { text: 'not tested' };
  const untested = untestedOf(row).length;
  return { text: untested === 0 ? 'none seen' : `none seen, ${untested} untested` };
}

function plainValueOf(metric: string, { benchmark, underLoad }: ScorecardRow): number | null {
  if (metric === 'failed') return (benchmark?.figures ?? underLoad)?.failedShare ?? null;
  return metric === 'wait.p99' ? (benchmark?.figures?.p99Us ?? underLoad?.waitUs.p99 ?? null) : null;
}

function signOf(limit: ThresholdResult | undefined, isLowerBound: boolean): string {
  if (limit?.isUpperBound) return '≤';
  return isLowerBound || limit?.lowerPercentile !== undefined ? '≥' : '';
}

function metricCell(metric: string, unit: MetricUnit, row: ScorecardRow): Cell {
  const { benchmark } = row;
  const limits = benchmark?.figures?.thresholds.filter((one) => one.metric === metric) ?? [];
  const limit = limits.find(({ ok }) => !ok) ?? limits.at(0);
  const sign = signOf(limit, metric === 'wait.p99' && benchmark?.figures?.isLowerBound === true);
  const value = limit?.observed ?? plainValueOf(metric, row);
  const cell = numberCell(value, (one) => (one === null ? noFigure : sign + formatFigure(one, unit)));
  const isDoubtful =
    benchmark?.outcome === 'inconclusive' || (limit && (limit.isUnconfirmed || limit.observed === null));
  if (isDoubtful) return { ...cell, text: `? ${cell.text}`, level: 'warning' };
  // An unsafe lock may be fast only because it does not wait.
  if (limit === undefined || benchmark?.outcome === 'unsafe') return cell;
  return limit.ok
    ? { ...cell, text: `✓ ${cell.text}`, isGood: true }
    : { ...cell, text: `✗ ${cell.text}`, level: 'violation' };
}

function benchmarkText(benchmark: BenchmarkLoad): string {
  const { replay, rateHz, load, durationMs, keys, latencyMs, thresholds, zonesMs } = benchmark;
  const zones = zonesMs && `across zones with round trips of ${inWords(zonesMs.map(formatSettingMs))}`;
  if (rateHz === null) return `Measured ${zones}.`;
  const rate = `${formatCount(rateHz)} requests/s`;
  const described = [
    load === 'rate' ? rate : `${rate} (${load})`,
    `hold ${holdOption(benchmark)}`,
    countOf(keys, 'key'),
  ];
  const parts = replay ? [replayName(replay), rate] : [...described, `for ${formatSettingMs(durationMs)}`];
  if (latencyMs.length > 0) parts.push(`round trip ${latencyMs.map(formatSettingMs).join()}`);
  if (zones) parts.push(zones);
  const limits = thresholds.length === 0 ? '' : ` Limits: ${thresholds.map(({ text }) => text).join(', ')}.`;
  return `Load: ${parts.join(', ')}.${limits}`;
}

/** Says what each row has measured, and who decides when a request gives up. */
function waiterText(rows: readonly ScorecardRow[], { waitMs }: BenchmarkLoad): string {
  const limit = `give up after ${formatSettingMs(waitMs)}`;
  const texts = {
    own: 'its own retries and wait limit',
    generated: `the generated lock, whose requests ${limit}`,
    lockbench: `retries about every ${formatSettingMs(meanRetryMs)}, and requests ${limit}`,
  };
  const sentences = Object.entries(texts).flatMap(([waiter, text]) => {
    const names = rows.filter(({ benchmark }) => benchmark?.figures?.waiter === waiter).map(({ strategy }) => strategy);
    return names.length === 0 ? [] : `${inWords(names)}: ${text}.`;
  });
  return sentences.join(' ');
}

function remarksOf(
  rows: readonly ScorecardRow[],
  { benchmark, load }: Scorecard,
  columns: readonly Column[],
): string[] {
  const shows = (pattern: RegExp): boolean => columns.some(({ cells }) => cells.some(({ text }) => pattern.test(text)));
  const remarks = benchmark ? [benchmarkText(benchmark)] : [];
  const isSimulated = rows.some(({ underLoad }) => underLoad?.time === 'virtual');
  if (load) remarks.push(`Load: ${loadText(load)}${isSimulated ? ', on the simulated clock where possible' : ''}.`);
  const notes = [
    ...(benchmark?.zonesMs ? ['acquire p50: without contention. The fault tests ran without zones.'] : []),
    ...(shows(/†/) ? ['† only if a bare majority of the servers had the key.'] : []),
    ...(shows(/^down /) ? ['Downtimes depend on our short timers, so expect longer ones.'] : []),
  ];
  return [...remarks, notes.join(' '), benchmark ? waiterText(rows, benchmark) : ''].filter((text) => text !== '');
}

export function decisionTable(rows: readonly ScorecardRow[], card: Scorecard): Table {
  const { benchmark, load } = card;
  const recorded = benchmark?.replay && recordedValues(benchmark.replay);
  const columnOf = (title: string, of: (row: ScorecardRow) => Cell, ofRecording: Cell = { text: '' }): Column => ({
    title,
    cells: [...rows.map(of), ...(recorded ? [ofRecording] : [])],
  });
  const limited = benchmark?.thresholds.map(({ metric, unit }) => [metric, unit] as const) ?? [];
  const metrics =
    (benchmark?.rateHz ?? benchmark?.replay ?? load)
      ? new Map<string, MetricUnit>([['wait.p99', 'us'], ['failed', 'ratio'], ...limited])
      : [];
  const columns: Column[] = [
    columnOf('servers', (row) => numberCell(serversOf(row), formatCount)),
    ...(benchmark?.zonesMs
      ? [columnOf('acquire p50', (row) => numberCell(row.benchmark?.figures?.freeLockUs ?? null, formatUs))]
      : []),
    ...[...metrics].map(([metric, unit]) =>
      columnOf(
        metric.replace('.', ' '),
        (row) => metricCell(metric, unit, row),
        numberCell(recorded?.get(metric) ?? null, (value) => formatFigure(value, unit)),
      ),
    ),
    ...(rows.some(crashCellOf)
      ? [{ ...columnOf('holder dies', (row) => downtimeCell(row, crashCellOf(row))), isLeftAligned: true }]
      : []),
    { ...columnOf('server dies', deathCell), isLeftAligned: true },
    { ...columnOf('two holders after', overlapCell), isLeftAligned: true, isWrapped: true },
  ];
  const labels = [...rows.map(({ strategy }) => strategy), ...(recorded ? ['recorded'] : [])];
  const remarks = remarksOf(rows, card, columns);
  return { kind: 'table', label: 'lock', isLeading: true, rows: labels.map((label) => ({ label })), columns, remarks };
}
