/** Builds the part of the scorecard that says whether each lock can handle the user's load (`--rate`, `--hold`). */
import { formatCount, formatNumber, formatPercent, formatSettingMs, formatUs, noFigure } from '../../base/units.js';
import { countOf, inWords } from '../../base/words.js';
import type { Load } from '../../contract/index.js';
import { holdOption } from '../../rules/hold.js';
import { hottestShare } from '../../rules/keys.js';
import { assumedPauseMs, ceilingHz, coveredJobMs, shortagesOf } from '../../scorecard/load-limits.js';
import { usualWaitMs, type LoadResult, type Tuning } from '../../scorecard/load.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import type { LabelledLine } from '../shared/diagnostic-blocks.js';
import { numberCell, type Block, type Cell, type Table } from '../shared/page.js';

/** With a longer TTL than this in ms, a crash blocks a key for so long that renewal is better. */
const longTtlMs = 30_000;

const rateText = ({ rateHz }: Load): string => `${rateHz.toLocaleString('en-US')} jobs/s`;

/** Describes the whole load, such as "100 jobs/s, hold 10ms, 4 keys, 8 clients". */
export function loadText(load: Load): string {
  const { keys, keyChoice, clients, latencyMs, shape, burstMs = 0 } = load;
  const parts = [rateText(load)];
  if (shape !== undefined)
    parts.push(shape === 'random' ? 'random arrivals' : `a burst every ${formatSettingMs(burstMs)}`);
  parts.push(
    `hold ${holdOption(load)}`,
    `${countOf(keys, 'key')}${keyChoice === undefined ? '' : ` (${keyChoice})`}`,
    countOf(clients, 'client'),
  );
  if (latencyMs.length > 0) parts.push(`round trip ${latencyMs.map(formatSettingMs).join(',')}`);
  return parts.join(', ');
}

/**
 * Explains why no lock can reach the requested rate: there are too few keys or clients. The first text is the verdict,
 * without a full stop. Empty if there are enough.
 */
export function impossibleTexts(load: Load): readonly string[] {
  const shortages = shortagesOf(load);
  if (shortages.length === 0) return [];
  const { keyChoice, keys, holdMs } = load;
  const verdict = `No lock can sustain ${loadText(load)}`;
  const hot = keyChoice && shortages.find(({ of }) => of === 'keys');
  if (hot)
    return [
      verdict,
      `The hottest key receives ${formatPercent(hottestShare(keyChoice, keys), 2)} of the jobs, and serves one at a time. With a mean hold time of ${formatSettingMs(holdMs)}, that limits the total to ${formatNumber(hot.mostHz)} jobs/s.`,
      'Split that key, or shorten the jobs.',
    ];
  const reasons = shortages.map(
    ({ of, mostHz }) =>
      `A ${of.slice(0, -1)} serves one job at a time, so ${countOf(load[of], of.slice(0, -1))} can serve at most ${Number(mostHz.toPrecision(3)).toLocaleString('en-US')} jobs/s.`,
  );
  const needs = shortages.map(({ of, needed }) => `${formatCount(needed)} ${of}`);
  return [
    verdict,
    ...reasons,
    `Use at least ${inWords(needs)}, or about twice as many if jobs should rarely wait. Or shorten the jobs.`,
  ];
}

function capacityHzOf({ mostHz }: LoadResult, load: Load): number | null {
  return mostHz === null ? null : Math.min(mostHz, ceilingHz(load));
}

/**
 * Says whether the recommended lock sustains the user's load, without a full stop.
 * @param row The recommended lock. Undefined if none can be recommended
 */
export function carryText(load: Load, row: ScorecardRow | undefined, rows: readonly ScorecardRow[]): string {
  const rate = `your load of ${rateText(load)}`;
  if (row?.underLoad?.carries === true) return `${row.strategy} sustains ${rate}`;
  if (row?.underLoad?.carries === false) return `${row.strategy} did not sustain ${rate} on this machine`;
  if (row !== undefined) return `It is unknown whether ${row.strategy} sustains ${rate}`;
  if (rows.some(({ confirmation }) => confirmation?.carries === false))
    return `Every suitable lock failed under ${rate}`;
  return rows.some(({ underLoad }) => (underLoad?.mostHz ?? 0) > 0)
    ? `No suitable lock sustains ${rate}`
    : `No lock was tested under ${rate}`;
}

function renewalText({ holdSpread }: Load, { ttlMs, inRealTime }: Tuning): string {
  const [share = 1, ms = 0] = holdSpread?.at(-1) ?? [];
  const code = inRealTime.code === undefined ? '' : '. The generated lock renews automatically';
  if (share < 1)
    return `needed, because ${formatPercent(1 - share, 1)} of the jobs take longer than ${formatSettingMs(ms)}, and the longest is unknown${code}`;
  return ttlMs > longTtlMs ? `would allow a TTL of only 10s${code}` : 'not needed, as long as no job takes longer';
}

function crashText({ rateHz, keys, clients, keyChoice = 'uniform' }: Load, { ttlMs, afterCrash }: Tuning): string {
  const blocked = `a crashed holder blocks its key for ${formatSettingMs(ttlMs)}`;
  const queued = ((rateHz * ttlMs) / 1000) * hottestShare(keyChoice, keys);
  if (queued < 1.5) return blocked;
  const waited = afterCrash === null ? '' : `, and wait up to ${formatUs(afterCrash.waitUs.max)}`;
  const others = queued >= clients && keys > 1 ? '. They occupy all clients, so jobs for other keys wait too' : '';
  return `${blocked}. About ${formatCount(Math.round(queued))} jobs queue up${waited}${others}`;
}

function loadTestText({ carries, waitUs, why, code, jobs }: Tuning['inRealTime']): string {
  if (carries !== true) return `${carries === null ? 'inconclusive' : 'failed'}, because ${why}`;
  const failures = jobs === undefined ? 'no job failed' : `0 of ${formatCount(jobs[0])} jobs failed`;
  const wait = waitUs.p99 === null ? '' : `, wait p99 ${formatUs(waitUs.p99)}`;
  return `passed on the wall clock${code === undefined ? '' : ' with the generated lock'}: ${failures}${wait}`;
}

export function settingsLines(load: Load, tuning: Tuning): readonly LabelledLine[] {
  const { ttlMs, retryMs, waitMs = usualWaitMs, delays, inRealTime } = tuning;
  const p99 = delays.find((one) => one.retryMs === retryMs)?.waitUs.p99 ?? null;
  const texts = {
    TTL: `${formatSettingMs(ttlMs)}, which covers a ${formatSettingMs(coveredJobMs(load))} job plus a ${formatSettingMs(assumedPauseMs)} stall`,
    Renewal: renewalText(load, tuning),
    'Retry delay': `about ${formatSettingMs(retryMs)}, with jitter (simulated wait p99 ${formatUs(p99)})`,
    'Acquire timeout': formatSettingMs(waitMs),
    'After a crash': crashText(load, tuning),
    'Final load test': loadTestText(inRealTime),
  };
  return Object.entries(texts).map(([label, text]) => ({ label, text }));
}

/** A failure on the wall clock can be due to this machine, so it does not count against the lock. */
const isTooSlowHere = ({ carries, time }: LoadResult): boolean => carries === false && time === 'real';
const tooSlowHere = {
  cell: { text: 'not here' },
  meaning: 'this machine did not reach the rate. Your servers may be faster',
};

function carriesCell(strategy: string, result: LoadResult): Cell {
  const { carries, time, why, command } = result;
  const texts = [
    time === 'virtual'
      ? 'Tested on a simulated clock, where servers reply instantly. The result is the same on every machine.'
      : 'Tested on the wall clock, with clients and servers on this machine. Your servers may be faster.',
    ...(why === '' ? [] : [`Inconclusive, because ${why}.`]),
  ];
  const detail = { title: `${strategy}: your load`, texts, command };
  if (isTooSlowHere(result)) return { ...tooSlowHere.cell, detail };
  if (carries === true) return { text: 'yes', isGood: true, detail };
  return { text: carries === false ? 'no' : 'inconclusive', level: 'warning', detail };
}

function capacityCell(result: LoadResult, load: Load): Cell {
  const bound = result.isLowerBound ? '>' : '';
  return numberCell(capacityHzOf(result, load), (hz) => (hz === null ? noFigure : `${bound}${formatNumber(hz)}/s`));
}

function loadTable(load: Load, rows: readonly (LoadResult & { strategy: string })[]): Table {
  const remarks = [
    'capacity: the highest rate that the lock sustains with these keys and clients.',
    'In this table, all locks use the same retry delay.',
  ];
  if (rows.some(({ time }) => time === 'virtual')) remarks.push('On the simulated clock, servers reply instantly.');
  if ([load.shape, load.keyChoice, load.holdSpread].every((one) => one === undefined))
    remarks.push(
      'This load is perfectly even, so real jobs wait longer. Try --load random, --key-choice zipf and --hold p50=30ms,p99=800ms.',
    );
  return {
    kind: 'table',
    title: `Under your load: ${loadText(load)}`,
    label: 'lock',
    rows: rows.map(({ strategy }) => ({ label: strategy })),
    columns: [
      { title: 'sustained', cells: rows.map((row) => carriesCell(row.strategy, row)) },
      { title: 'capacity', cells: rows.map((row) => capacityCell(row, load)) },
      { title: 'wait p50', cells: rows.map(({ waitUs }) => numberCell(waitUs.p50, formatUs)) },
      { title: 'wait p99', cells: rows.map(({ waitUs }) => numberCell(waitUs.p99, formatUs)) },
      { title: 'clock', rank: 1, cells: rows.map(({ time }) => ({ text: time === 'virtual' ? 'simulated' : 'wall' })) },
    ],
    ...(rows.some(isTooSlowHere) && { legend: [tooSlowHere] }),
    remarks,
  };
}

export function loadBlocks(load: Load, all: readonly ScorecardRow[], tuning: Tuning | undefined): readonly Block[] {
  const rows = all.flatMap(({ strategy, underLoad }) => (underLoad === undefined ? [] : { strategy, ...underLoad }));
  if (rows.length === 0) return [];
  if (tuning === undefined) return [loadTable(load, rows)];
  const delays = tuning.delays.map(({ retryMs, waitUs, commandsPerJob }) => ({
    labels: [formatSettingMs(retryMs)],
    text: `wait p50 ${formatUs(waitUs.p50)}, p99 ${formatUs(waitUs.p99)}, ${formatNumber(commandsPerJob, 2)} commands per job`,
  }));
  const repeat = { labels: [], text: `To repeat the final load test: ${tuning.inRealTime.command}` };
  return [
    { kind: 'lines', title: `Settings for ${tuning.strategy}`, lines: settingsLines(load, tuning) },
    loadTable(load, rows),
    {
      kind: 'facts',
      isDetail: true,
      title: `Simulated retry delays for ${tuning.strategy}`,
      facts: [...delays, repeat],
    },
  ];
}
