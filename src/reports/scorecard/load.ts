/** Builds the part of the scorecard that says whether each lock can handle the user's load (`--rate`, `--hold`). */
import { formatCount, formatNumber, formatSettingMs, formatUs, noFigure } from '../../base/units.js';
import type { Load } from '../../contract/index.js';
import { assumedPauseMs, shortagesOf } from '../../scorecard/load-limits.js';
import { usualSettings, type LoadResult, type Tuning } from '../../scorecard/load.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { numberCell, type Block, type Cell } from '../shared/page.js';
import { inWords, plural } from '../shared/text.js';

function counted(count: number, thing: string): string {
  return `${formatCount(count)} ${plural(count, thing)}`;
}

export function loadText({ rateHz, holdMs, keys, clients, latencyMs }: Load): string {
  const away = latencyMs.length === 0 ? '' : `, ${latencyMs.map(formatSettingMs).join(',')} away`;
  return `${rateHz.toLocaleString('en-US')} jobs of ${formatSettingMs(holdMs)} per second on ${counted(keys, 'key')} with ${counted(clients, 'client')}${away}`;
}

/** Explains why no lock can reach the requested rate: there are too few keys or clients. Empty if there are enough. */
export function impossibleTexts(load: Load): readonly string[] {
  const shortages = shortagesOf(load);
  if (shortages.length === 0) return [];
  const reasons = shortages.map(
    ({ of, mostHz }) =>
      `A ${of.slice(0, -1)} serves one job at a time, so ${counted(load[of], of.slice(0, -1))} can serve at most ${Number(mostHz.toPrecision(3)).toLocaleString('en-US')} such jobs per second.`,
  );
  const needs = shortages.map(({ of, needed }) => `${formatCount(needed)} ${of}`);
  return [
    `No lock can carry ${loadText(load)}.`,
    `${reasons.join(' ')} You need at least ${inWords(needs)}, and about twice as many if jobs should rarely wait. Or make the jobs shorter.`,
  ];
}

function roomOf({ mostHz }: LoadResult, { rateHz }: Load): number | null {
  return mostHz === null ? null : mostHz / rateHz;
}

/**
 * Returns a sentence that says whether the recommended lock can handle the user's load.
 * @param row The recommended lock. Undefined if none can be recommended
 */
export function carryText(load: Load, row: ScorecardRow | undefined, rows: readonly ScorecardRow[]): string {
  if (row?.underLoad?.carries === true) {
    const room = roomOf(row.underLoad, load);
    return `${row.strategy} carries ${loadText(load)}${room === null ? '' : `, and could carry ${formatNumber(room, 2)} times as many`}.`;
  }
  if (row !== undefined)
    return row.underLoad?.carries === false
      ? `On this machine, ${row.strategy} did not carry ${loadText(load)}.`
      : `Not decided: whether ${row.strategy} carries ${loadText(load)}.`;
  const mostHz = Math.max(0, ...rows.map(({ underLoad }) => underLoad?.mostHz ?? 0));
  return mostHz === 0
    ? `No lock was tried with ${loadText(load)}.`
    : `No lock that can be recommended carries ${loadText(load)}. The best one reached ${formatNumber(mostHz)}. Use more keys or clients, or shorter jobs.`;
}

function ttlText({ rateHz, keys, clients, holdMs }: Load, { ttlMs, afterCrash }: Tuning): string {
  const ttl = formatSettingMs(ttlMs);
  const piled = (rateHz * ttlMs) / 1000 / keys;
  const others = piled >= clients && keys > 1 ? ' They occupy all clients, so jobs for other keys wait, too.' : '';
  const pile = piled < 1.5 ? '' : `, and about ${formatCount(Math.round(piled))} jobs pile up`;
  const waited = afterCrash === null || pile === '' ? '' : `, which wait up to ${formatUs(afterCrash.waitUs.max)}`;
  return (
    `Set the TTL to ${ttl}, because it outlasts a job of ${formatSettingMs(2 * holdMs)} and a pause of ${formatSettingMs(assumedPauseMs)}. ` +
    `After a crash, nobody gets that key for ${ttl}${pile}${waited}.${others}`
  );
}

function retryText({ retryMs, delays, inRealTime }: Tuning): string {
  const at = delays.findIndex((one) => one.retryMs === retryMs);
  const [shorter, chosen, longer] = [delays[at - 1], delays[at]!, delays[at + 1]];
  const commands = ({ commandsPerJob }: Tuning['delays'][number]): string => formatNumber(commandsPerJob, 2);
  const others = [
    ...(longer === undefined
      ? []
      : [`With ${formatSettingMs(longer.retryMs)}, they wait ${formatUs(longer.waitUs.p99)}.`]),
    ...(shorter === undefined
      ? []
      : [
          `A shorter delay saves little time, and needs ${commands(shorter)} commands per job instead of ${commands(chosen)}.`,
        ]),
  ];
  const { carries, waitUs, why } = inRealTime;
  const real =
    carries === true
      ? `A real run on this machine carried the load${waitUs.p99 === null ? '' : `, with ${formatUs(waitUs.p99)}`}.`
      : `A real run did not confirm this, because ${carries === false ? 'it did not reach the rate' : why}.`;
  const first = `Retry after about ${formatSettingMs(retryMs)}, with jitter. In virtual time, 99 of 100 jobs then wait at most ${formatUs(chosen.waitUs.p99)}.`;
  return [first, ...others, real].join(' ');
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
    ...(mostHz === null ? [] : [`Without pauses, the clients reached ${formatNumber(mostHz)} jobs per second.`]),
    ...(why === '' ? [] : [`Not decided, because ${why}.`]),
  ];
  const detail = { title: `${strategy}: your load`, texts, command };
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
  const table: Block = {
    kind: 'table',
    label: 'under your load',
    rows: rows.map(({ strategy }) => ({ label: strategy })),
    columns: [
      { title: 'carries it', cells: rows.map((row) => carriesCell(row.strategy, row)) },
      { title: 'could carry', cells: rows.map(roomCell) },
      { title: 'median wait', cells: rows.map(({ waitUs }) => numberCell(waitUs.p50, formatUs)) },
      { title: 'p99 wait', cells: rows.map(({ waitUs }) => numberCell(waitUs.p99, formatUs)) },
      { title: 'time', rank: 1, cells: rows.map(({ time }) => ({ text: time })) },
    ],
    remarks: [
      `Jobs begin at even intervals, on random keys, and retry after about ${formatSettingMs(usualSettings(load).retryMs)}. Bursts and popular keys make them wait longer.`,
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
