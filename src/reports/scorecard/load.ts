/** Builds the part of the scorecard that says whether each lock can handle the user's load (`--rate`, `--hold`). */
import { formatCount, formatNumber, formatPercent, formatSettingMs, formatUs, noFigure } from '../../base/units.js';
import { holdOption } from '../../rules/hold.js';
import { hottestShare } from '../../rules/keys.js';
import type { Load } from '../../contract/index.js';
import { assumedPauseMs, ceilingHz, coveredJobMs, shortagesOf } from '../../scorecard/load-limits.js';
import { usualWaitMs, type LoadResult, type Tuning } from '../../scorecard/load.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { numberCell, type Block, type Cell } from '../shared/page.js';
import { inWords, plural } from '../shared/text.js';

/** With a longer TTL than this in ms, a crash blocks a key for so long that renewal is better. */
const longTtlMs = 30_000;

function counted(count: number, thing: string): string {
  return `${formatCount(count)} ${plural(count, thing)}`;
}

export function loadText(load: Load): string {
  const { rateHz, keys, keyChoice, clients, latencyMs, shape, burstMs } = load;
  const away = latencyMs.length === 0 ? '' : `, ${latencyMs.map(formatSettingMs).join(',')} away`;
  const remarks = [
    ...(load.holdSpread === undefined ? [] : [holdOption(load).replaceAll(',', ', ')]),
    ...(shape === undefined
      ? []
      : [shape === 'random' ? 'at random moments' : `in a burst every ${formatSettingMs(burstMs!)}`]),
  ];
  const jobs = `jobs ${load.holdSpread === undefined ? `of ${holdOption(load)} ` : ''}per second${remarks.length === 0 ? '' : ` (${remarks.join(', ')})`}`;
  return `${rateHz.toLocaleString('en-US')} ${jobs} on ${counted(keys, 'key')}${keyChoice === undefined ? '' : ` (${keyChoice})`} with ${counted(clients, 'client')}${away}`;
}

/** Explains why no lock can reach the requested rate: there are too few keys or clients. Empty if there are enough. */
export function impossibleTexts(load: Load): readonly string[] {
  const shortages = shortagesOf(load);
  if (shortages.length === 0) return [];
  const { keyChoice, keys, holdMs } = load;
  const hot = keyChoice && shortages.find(({ of }) => of === 'keys');
  if (hot)
    return [
      `No lock can sustain ${loadText(load)}.`,
      `The hottest key gets ${formatPercent(hottestShare(keyChoice, keys), 2)} of the jobs, and serves one at a time. With ${formatSettingMs(holdMs)} for an average job, this allows at most ${formatNumber(hot.mostHz)} jobs per second in all. Split that key, or make the jobs shorter.`,
    ];
  const reasons = shortages.map(
    ({ of, mostHz }) =>
      `A ${of.slice(0, -1)} serves one job at a time, so ${counted(load[of], of.slice(0, -1))} can serve at most ${Number(mostHz.toPrecision(3)).toLocaleString('en-US')} such jobs per second.`,
  );
  const needs = shortages.map(({ of, needed }) => `${formatCount(needed)} ${of}`);
  return [
    `No lock can sustain ${loadText(load)}.`,
    `${reasons.join(' ')} You need at least ${inWords(needs)}, and about twice as many if jobs should rarely wait. Or make the jobs shorter.`,
  ];
}

function roomOf({ mostHz }: LoadResult, load: Load): number | null {
  return mostHz === null ? null : Math.min(mostHz, ceilingHz(load)) / load.rateHz;
}

/**
 * Returns a sentence that says whether the recommended lock can handle the user's load.
 * @param row The recommended lock. Undefined if none can be recommended
 */
export function carryText(load: Load, row: ScorecardRow | undefined, rows: readonly ScorecardRow[]): string {
  if (row?.underLoad?.carries === true) {
    const room = roomOf(row.underLoad, load);
    return `${row.strategy} sustains ${loadText(load)}${room === null ? '' : `, and could sustain ${formatNumber(room, 2)} times as many${row.underLoad.time === 'virtual' ? ' in virtual time' : ''}`}.`;
  }
  if (row !== undefined)
    return row.underLoad?.carries === false
      ? `On this machine, ${row.strategy} did not sustain ${loadText(load)}.`
      : `Not decided: whether ${row.strategy} sustains ${loadText(load)}.`;
  if (rows.some(({ confirmation }) => confirmation?.carries === false))
    return `No lock can be recommended for ${loadText(load)}, because each one has failed this load. Use more keys or clients, or shorter jobs.`;
  return rows.some(({ underLoad }) => (underLoad?.mostHz ?? 0) > 0)
    ? `No lock that can be recommended sustains ${loadText(load)}. Use more keys or clients, or shorter jobs.`
    : `No lock was tried with ${loadText(load)}.`;
}

function renewalText({ holdSpread }: Load, { ttlMs, inRealTime }: Tuning): string {
  const [share = 1, ms = 0] = holdSpread?.at(-1) ?? [];
  const code = inRealTime.code === undefined ? '' : ' The code below renews the lock by itself.';
  if (share < 1)
    return `Renewal is needed, because ${formatPercent(1 - share, 1)} of the jobs take longer than ${formatSettingMs(ms)}, and the longest one is unknown.${code}`;
  return ttlMs > longTtlMs
    ? `With renewal, a TTL of 10s is enough.${code}`
    : 'Renewal is not needed, as long as no job takes longer.';
}

function ttlText(load: Load, tuning: Tuning): string {
  const { rateHz, keys, clients, keyChoice = 'uniform' } = load;
  const { ttlMs, afterCrash } = tuning;
  const ttl = formatSettingMs(ttlMs);
  const piled = ((rateHz * ttlMs) / 1000) * hottestShare(keyChoice, keys);
  const pile = piled < 1.5 ? '' : `, and about ${formatCount(Math.round(piled))} jobs pile up`;
  const others =
    pile !== '' && piled >= clients && keys > 1 ? ' They occupy all clients, so jobs for other keys wait, too.' : '';
  const waited = afterCrash === null || pile === '' ? '' : `, which wait up to ${formatUs(afterCrash.waitUs.max)}`;
  return (
    `Set the TTL to ${ttl}, because it outlasts a job of ${formatSettingMs(coveredJobMs(load))} and a pause of ${formatSettingMs(assumedPauseMs)}. ${renewalText(load, tuning)} ` +
    `After a crash, nobody gets that key for ${ttl}${pile}${waited}.${others}`
  );
}

function retryText({ retryMs, waitMs = usualWaitMs, delays, inRealTime }: Tuning): string {
  const { carries, waitUs, why, code, jobs } = inRealTime;
  const { p99 } = delays.find((one) => one.retryMs === retryMs)!.waitUs;
  const high = waitUs.p99 === null ? '' : `, and 99 of 100 waited at most ${formatUs(waitUs.p99)}`;
  const real =
    carries === true
      ? `In a real run${code === undefined ? '' : ' of the code below'}, ${jobs === undefined ? 'no job' : `none of ${formatCount(jobs[0])} jobs`} failed${high}.`
      : `A real run did not confirm this, because ${why}.`;
  return `Retry after about ${formatSettingMs(retryMs)}, with jitter, and give up after ${formatSettingMs(waitMs)}. In virtual time, 99 of 100 jobs then wait at most ${formatUs(p99)}. ${real}`;
}

export function settingsTexts(load: Load, tuning: Tuning): readonly string[] {
  return [ttlText(load, tuning), retryText(tuning)];
}

function carriesCell(strategy: string, result: LoadResult): Cell {
  const { carries, time, mostHz, why, command } = result;
  const texts = [
    time === 'virtual'
      ? 'Tried in virtual time, where servers answer at once. The result is the same on every machine.'
      : 'Tried in real time, with clients and servers on this machine. Your servers can be faster.',
    ...(mostHz === null ? [] : [`It sustains up to about ${formatNumber(mostHz)} jobs per second.`]),
    ...(why === '' ? [] : [`Not decided, because ${why}.`]),
  ];
  const detail = { title: `${strategy}: your load`, texts, command };
  if (carries === false && time === 'real') return { text: 'not shown here', detail };
  return carries === true
    ? { text: 'yes', isGood: true, detail }
    : { text: carries === false ? 'no' : 'not decided', level: 'warning', detail };
}

export function loadBlocks(load: Load, all: readonly ScorecardRow[], tuning: Tuning | undefined): readonly Block[] {
  const rows = all.flatMap(({ strategy, underLoad }) => (underLoad === undefined ? [] : { strategy, ...underLoad }));
  if (rows.length === 0) return [];
  const roomCell = (row: LoadResult): Cell =>
    numberCell(roomOf(row, load), (room) =>
      room === null ? noFigure : `${row.isLowerBound ? 'at least ' : ''}${formatNumber(room, 2)}x`,
    );
  const isEven = [load.shape, load.keyChoice, load.holdSpread].every((one) => one === undefined);
  const table: Block = {
    kind: 'table',
    label: 'under your load',
    rows: rows.map(({ strategy }) => ({ label: strategy })),
    columns: [
      { title: 'sustains it', cells: rows.map((row) => carriesCell(row.strategy, row)) },
      { title: 'could sustain', cells: rows.map(roomCell) },
      { title: 'median wait', cells: rows.map(({ waitUs }) => numberCell(waitUs.p50, formatUs)) },
      { title: 'p99 wait', cells: rows.map(({ waitUs }) => numberCell(waitUs.p99, formatUs)) },
      { title: 'time', rank: 1, cells: rows.map(({ time }) => ({ text: time })) },
    ],
    remarks: [
      ...(rows.some(({ carries, time }) => carries === false && time === 'real')
        ? ['not shown here: this machine did not reach the rate. Your servers can be faster.']
        : []),
      `Here, all locks retry alike, before the best delay is chosen.${isEven ? ' Real jobs wait longer: try --load random, --key-choice zipf and --hold p50=30ms,p99=800ms.' : ''}`,
    ],
  };
  if (tuning === undefined) return [table];
  const facts = tuning.delays.map(({ retryMs, waitUs, commandsPerJob }) => ({
    labels: [formatSettingMs(retryMs)],
    text: `median wait ${formatUs(waitUs.p50)}, p99 ${formatUs(waitUs.p99)}, ${formatNumber(commandsPerJob, 2)} commands per job`,
  }));
  const repeat = { labels: [], text: `The chosen settings in real time: ${tuning.inRealTime.command}` };
  return [
    table,
    {
      kind: 'facts',
      isDetail: true,
      title: `Retry delays of ${tuning.strategy} in virtual time`,
      facts: [...facts, repeat],
    },
  ];
}
