/** Cuts the excerpts of a round from the calls and commands that its workers have kept. */
import { sum } from '../../base/sum.js';
import { formatMs } from '../../base/units.js';
import { generalized, numbered } from '../../base/placeholders.js';
import { inWords } from '../../base/words.js';
import type { Excerpt, ExcerptLine } from '../../contract/index.js';
import { shortestOutageMs, type Span } from '../../rules/outages.js';
import type { TrafficEvent } from '../worker/traffic-log.js';
import type { Overlap } from './job-overlaps.js';

/** Times are in ms since the start of the measurement. */
interface Event extends TrafficEvent {
  readonly worker: number;
  readonly atMs: number;
  readonly endMs: number;
  readonly lastAtMs: number;
}

export interface RoundTraffic {
  /** The events of each worker that has sent a report. */
  readonly events: readonly (readonly TrafficEvent[] | undefined)[];
  readonly clientsPerWorker: number;
  readonly serverNames: readonly string[];
  readonly windowNs: readonly [openNs: number, closeNs: number];
}

const mostLines = 60;
/** An acquire can need several commands, so this many kinds of accepted commands count as decisive. */
const decisiveKinds = 3;
/** The time of a faster reply is not shown. */
const slowReplyMs = 10;

function eventsOf({ events, clientsPerWorker, windowNs: [openNs, closeNs] }: RoundTraffic): readonly Event[] {
  const msOf = (ns: number): number => (ns - openNs) / 1e6;
  const all = events.flatMap((own = []) => {
    const worker = Math.floor((own.find(({ client }) => client !== null)?.client ?? 0) / clientsPerWorker);
    return own.map((one) => {
      const { startNs, endNs, lastNs = startNs } = one;
      return { ...one, worker, atMs: msOf(startNs), endMs: msOf(endNs ?? closeNs), lastAtMs: msOf(lastNs) };
    });
  });
  return all.sort((a, b) => a.atMs - b.atMs);
}

const lengthMs = ({ atMs, endMs }: Event): number => endMs - atMs;
const isLong = (event: Event): boolean => lengthMs(event) >= shortestOutageMs;

/** @param timeOf Formats the durations in the text. */
function wordsOf(event: Event, timeOf: typeof formatMs): string {
  const { kind, text, reply, endNs } = event;
  const took = timeOf(lengthMs(event));
  if (kind === 'notification') return `is notified: ${reply}`;
  if (kind === 'busy') return 'acquire returns without the lock';
  if (kind === 'error') return `acquire throws ${text}`;
  if (kind === 'job') return isLong(event) ? `starts its job, which runs for ${took}` : 'starts its job';
  if (kind !== 'command') {
    const call = kind === 'release' ? 'ends its job, calls release' : 'calls acquire';
    const time = endNs === null ? `, which has not returned after ${took}` : `, which returns after ${took}`;
    return isLong(event) ? call + time : call;
  }
  return lengthMs(event) < slowReplyMs ? `${text} → ${reply}` : `${text} → ${reply} after ${took}`;
}

/** @param decisive Groups of events that share no line with other events, and are never left out of a long excerpt. */
function linesOf(
  events: readonly Event[],
  { clientsPerWorker: perWorker, serverNames }: RoundTraffic,
  { decisive, isPerClient }: { decisive: readonly (readonly Event[])[]; isPerClient: boolean },
) {
  // A command belongs to a certain client only if its worker has no other.
  const whoOf = ({ worker, client }: Event): string =>
    client === null && perWorker > 1 ? `w${worker}` : `w${worker}.${(client ?? 0) % perWorker}`;
  const groupOf = (event: Event): number => decisive.findIndex((group) => group.includes(event));
  // Events that differ only in their servers, durations and hidden values share a line.
  const identityOf = (event: Event): string =>
    JSON.stringify([groupOf(event), isPerClient && whoOf(event), generalized(wordsOf(event, () => ''))]);
  const lines = [...Map.groupBy(events, identityOf).values()].map((same): ExcerptLine => {
    const words = same.map((one) => wordsOf(one, formatMs)).reduce((text, next) => generalized(text, next));
    const servers = serverNames.filter((_, at) => serverNames.length > 1 && same.some(({ server }) => server === at));
    return {
      atMs: same[0].atMs,
      who: [...new Set(same.map(whoOf))].sort(),
      text: servers.length > 0 ? `${words}, on ${inWords(servers)}` : words,
      count: sum(same, ({ repeats }) => 1 + repeats),
      lastAtMs: same.reduce((ms, { lastAtMs }) => Math.max(ms, lastAtMs), -Infinity),
      ...(groupOf(same[0]) >= 0 && { isDecisive: true }),
    };
  });
  const others = lines.filter(({ isDecisive }) => !isDecisive);
  const omitted = new Set(others.toReversed().slice(0, Math.max(0, lines.length - mostLines)));
  return { lines: numbered(lines.filter((line) => !omitted.has(line))), omitted: omitted.size };
}

/** Returns the time at which a client began the attempt that gave it a job. */
const attemptMs = (job: Event, all: readonly Event[]): number =>
  all.findLast(({ kind, client, atMs }) => kind === 'acquire' && client === job.client && atMs <= job.atMs)?.atMs ??
  job.atMs;

/** Groups commands by their text and reply, and returns the last few groups. The latest command comes first. */
function latestKinds(commands: readonly Event[]): readonly (readonly Event[])[] {
  const kinds = Map.groupBy(commands.toReversed(), ({ text, reply }) => generalized(`${text} ${reply}`));
  return [...kinds.values()].slice(0, decisiveKinds);
}

/** Returns the last accepted commands of the attempt that won a job. Its last reply always counts: nil can mean yes. */
function winningCommands(job: Event, events: readonly Event[], fromMs: number): readonly (readonly Event[])[] {
  const answered = events
    .filter(({ kind, worker, key }) => kind === 'command' && worker === job.worker && (key ?? job.key) === job.key)
    .filter(({ atMs, endMs }) => atMs >= fromMs && endMs <= job.atMs)
    .sort((a, b) => a.endMs - b.endMs);
  return latestKinds(answered.filter((one) => one.isAccepted === true || one === answered.at(-1))).map((kind) => {
    const copies = kind.filter(({ text }) => text === kind[0].text);
    return [...Map.groupBy(copies, ({ server }) => server).values()].map(([latest]) => latest);
  });
}

/**
 * Returns the jobs and their winning commands, the releases that hang, and the last other commands on a lock that were
 * accepted after `sinceMs`. Such a command may have deleted a holder's lock, or left one without a holder.
 */
function decisiveEvents(jobs: readonly Event[], events: readonly Event[], all: readonly Event[], sinceMs: number) {
  const groups: (readonly Event[])[] = [events.filter((one) => one.kind === 'release' && isLong(one))];
  const others = (): readonly Event[] => [...new Set(events).difference(new Set(groups.flat()))];
  for (const job of jobs) groups.push([job], ...winningCommands(job, others(), attemptMs(job, all)));
  const accepted = others().filter(
    ({ isAccepted, key, atMs }) => isAccepted === true && key !== null && atMs > sinceMs,
  );
  return [...groups, ...latestKinds(accepted)];
}

/** Returns the calls of two holders up to their overlap. Null if no worker has kept them. */
export function overlapExcerpt(overlaps: readonly Overlap[], traffic: RoundTraffic): Excerpt | null {
  const all = overlaps.length === 0 ? [] : eventsOf(traffic);
  const jobs = all.filter(({ kind }) => kind === 'job');
  for (const { key, atNs, inside, entering } of overlaps) {
    const atMs = (atNs - traffic.windowNs[0]) / 1e6;
    const jobOf = (client: number) => jobs.find((one) => one.client === client && one.key === key && one.endMs >= atMs);
    const [first, second] = [jobOf(inside), jobOf(entering)];
    if (first === undefined || second === undefined || Math.max(first.atMs, second.atMs) > atMs + 1) continue;
    const [fromMs, untilMs] = [
      Math.min(attemptMs(first, all), attemptMs(second, all)),
      Math.max(first.atMs, second.atMs),
    ];
    const isOfHolders = ({ worker, client, kind }: Event): boolean =>
      client === null
        ? [first.worker, second.worker].includes(worker)
        : [inside, entering].includes(client) || kind === 'release';
    const isAboutKey = (one: Event): boolean =>
      (isOfHolders(one) && (one.key ?? key) === key) || (one.key === key && one.kind === 'command');
    const events = all.filter((one) => one.atMs >= fromMs && one.atMs <= untilMs && isAboutKey(one));
    const decisive = decisiveEvents([first, second], events, all, Math.min(first.atMs, second.atMs));
    return {
      kind: 'overlap',
      fromMs: untilMs,
      untilMs,
      ...linesOf(events, traffic, { decisive, isPerClient: true }),
    };
  }
  return null;
}

/** Returns the last job before an outage, what the clients did during it, and the job that ended it. */
export function outageExcerpt({ fromMs, untilMs }: Span, traffic: RoundTraffic): Excerpt | null {
  const all = eventsOf(traffic);
  const before = all.findLast(({ kind, atMs }) => kind === 'job' && atMs <= fromMs + 1);
  const after = all.find(({ kind, atMs }) => kind === 'job' && atMs > fromMs + 1);
  const [startMs, endMs] = [before?.atMs ?? -Infinity, Math.min(after?.atMs ?? Infinity, untilMs + 1)];
  const isIn = (one: Event): boolean =>
    one.atMs <= endMs && (one.atMs >= startMs || (one.endMs > fromMs && isLong(one)));
  const events = all.filter((one) => isIn(one) && (one.kind !== 'acquire' || isLong(one)));
  if (events.length === 0) return null;
  const decisive = decisiveEvents(after === undefined ? [] : [after], events, all, startMs);
  return { kind: 'outage', fromMs, untilMs, ...linesOf(events, traffic, { decisive, isPerClient: false }) };
}
