/** Shows one request for an adapter's lock, from its call to its end. */
import { formatCount, formatMs } from '../../base/units.js';
import { countOf } from '../../base/words.js';
import type { RequestLine, RequestTimeline, RunResult } from '../../contract/index.js';
import { hungRequestOf } from '../../measure/metrics/symptoms.js';
import type { Trace } from '../shared/diagnostic-blocks.js';

type Event = Trace['events'][number];

function titleOf({ kind, waitMs, hungCount = 1 }: RequestTimeline, { isWatched }: RunResult): string {
  const others = hungCount === 1 ? '' : `, like ${countOf(hungCount - 1, 'other')}`;
  if (kind === 'hung') return `a request that never finished${others}`;
  if (kind !== 'slowest') return `a request that ${kind}`;
  const round = isWatched === false ? ' of the round that counted commands' : '';
  return `the slowest request${round}, which waited ${formatMs(waitMs)}`;
}

function eventOf({ atMs, place, text, count, ms, isOpen }: RequestLine, isLast: boolean): Event {
  const ending = count === 1 ? '' : ' in all';
  const took = `${count === 1 ? '' : `${formatCount(count)} times, `}${formatMs(ms)}${isOpen ? ' so far' : ending}`;
  const time = atMs < 1 ? '0ms' : formatMs(atMs);
  return { time, text: isLast ? text : `${text} (${took})`, place: place ?? '', isDecisive: isLast || isOpen === true };
}

function remarksOn({ omitted, lacksPlaces, hasUnknownClient }: RequestTimeline): readonly string[] {
  return [
    omitted > 0 && `… ${countOf(omitted, 'step')} not stored`,
    lacksPlaces && 'At this rate, only some requests get their source lines.',
    hasUnknownClient &&
      "This lock's commands cannot be followed. That needs ioredis, node-redis, pg or postgres.js, in the adapter's own thread.",
  ].filter((text) => typeof text === 'string');
}

/** The slowest request of a contended lock usually shows only its retries, so the short report needs a reason for it. */
function isWorthShowing({ kind, isSlowAtOnce, hasUnknownClient }: RequestTimeline, { thresholds }: RunResult): boolean {
  return kind !== 'slowest' || thresholds.some(({ ok }) => !ok) || (isSlowAtOnce === true && !hasUnknownClient);
}

export function requestTraces(runs: readonly RunResult[]): readonly Trace[] {
  return runs.flatMap((run): Trace | [] => {
    const { strategy, request } = run;
    if (request === undefined) return [];
    const events = [
      ...request.lines.map((line, at, all) => eventOf(line, at === all.length - 1)),
      ...remarksOn(request).map((text) => ({ time: '', text, place: '', isDecisive: true })),
    ];
    const title = `${strategy}: ${titleOf(request, run)}`;
    return {
      kind: 'trace',
      title,
      events,
      ...(isWorthShowing(request, run) ? { isLeading: true } : { isDetail: true }),
    };
  });
}

export function hungAnswer(run: RunResult): readonly string[] {
  const request = hungRequestOf(run);
  if (request === undefined) return [];
  const { hungCount = 1, waitMs, lines } = request;
  const last = lines.findLast(({ isOpen }) => isOpen);
  const where = last?.place ? ` The one that got furthest stopped at ${last.place}.` : '';
  return [
    `${run.strategy}: ${countOf(hungCount, 'request')} hung for up to ${formatMs(waitMs)}, also while no job ran on ${hungCount === 1 ? 'its key' : 'their keys'}.${where}`,
  ];
}
