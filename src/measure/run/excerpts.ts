/** Cuts the excerpts of a round from the calls and commands that its workers have kept. */
import { formatMs } from '../../base/units.js';
import { generalized, numbered } from '../../base/placeholders.js';
import type { Excerpt, ExcerptLine } from '../../contract/index.js';
import { shortestOutageMs, type Span } from '../../rules/outages.js';
import type { TrafficEvent } from '../worker/traffic-log.js';
import type { Overlap } from './job-overlaps.js';

/** Times are in ms since the start of the measurement. */
interface Event extends TrafficEvent {
  readonly worker: number;
  readonly atMs: number;
  readonly endMs: number;
}

export interface RoundTraffic {
  /** The events of each worker that has sent a report. */
  readonly events: readonly (readonly TrafficEvent[] | undefined)[];
  readonly clientsPerWorker: number;
  readonly windowNs: readonly [openNs: number, closeNs: number];
}

const mostLines = 60;
/** A shortened excerpt keeps this many lines of its end. */
const lastLines = 3;
/** The time of a faster reply is not shown. */
const slowReplyMs = 10;

function eventsOf({ events, clientsPerWorker, windowNs: [openNs, closeNs] }: RoundTraffic): readonly Event[] {
  const msOf = (ns: number): number => (ns - openNs) / 1e6;
  const all = events.flatMap((own = []) => {
    const worker = Math.floor((own.find(({ client }) => client !== null)?.client ?? 0) / clientsPerWorker);
    return own.map((one) => ({ ...one, worker, atMs: msOf(one.startNs), endMs: msOf(one.endNs ?? closeNs) }));
  });
  return all.sort((a, b) => a.atMs - b.atMs);
}

const lengthMs = ({ atMs, endMs }: Event): number => endMs - atMs;
const isLong = (event: Event): boolean => lengthMs(event) >= shortestOutageMs;

/** Says what the worker of a long call sent meanwhile, if that was nothing, or only one command again and again. */
function silenceText(call: Event, all: readonly Event[], timeOf: typeof formatMs): string {
  const sent = all.filter((one) => one.kind === 'command' && one.worker === call.worker && one.atMs >= call.atMs);
  const untilMs = (event?: Event): number => Math.min(event?.atMs ?? Infinity, call.endMs) - call.atMs;
  const [first, second] = sent;
  if (untilMs(first) >= shortestOutageMs) return `. Its worker sends nothing for ${timeOf(untilMs(first))}`;
  const isRepeat = ({ text }: Event): boolean => generalized(text) === generalized(first.text);
  const repeatsMs = untilMs(sent.find((one) => !isRepeat(one)));
  const onlyRepeats =
    call.kind === 'release' && second !== undefined && isRepeat(second) && repeatsMs >= shortestOutageMs;
  return onlyRepeats ? `. For ${timeOf(repeatsMs)}, its worker sends only ${first.text.split(' ')[0]}` : '';
}

/** @param timeOf Formats the durations in the text. */
function wordsOf(event: Event, all: readonly Event[], timeOf: typeof formatMs): string {
  const { kind, text, reply, endNs } = event;
  const took = timeOf(lengthMs(event));
  if (kind === 'notification') return `is notified: ${reply}`;
  if (kind === 'busy') return 'acquire returns without the lock';
  if (kind === 'error') return `acquire throws ${text}`;
  if (kind === 'job') return isLong(event) ? `starts its job, which runs for ${took}` : 'starts its job';
  if (kind !== 'command') {
    const call = kind === 'release' ? 'ends its job, calls release' : 'calls acquire';
    const time = endNs === null ? `, which has not returned after ${took}` : `, which returns after ${took}`;
    return isLong(event) ? call + time + silenceText(event, all, timeOf) : call;
  }
  const isDuring = (one: Event): boolean =>
    one.worker === event.worker && one.atMs > event.atMs && one.atMs < event.endMs;
  if (lengthMs(event) < slowReplyMs) return `${text} → ${reply}`;
  const isLate =
    endNs !== null && all.some((one) => one.kind === 'error' && isDuring(one) && (event.key ?? one.key) === one.key);
  return `${text} → ${reply} after ${took}${isLate ? ', when an acquire had already failed' : ''}`;
}

/** @param groupOf Events are repeats only within a group. */
function linesOf(
  events: readonly Event[],
  all: readonly Event[],
  perWorker: number,
  groupOf: (event: Event, who: string) => unknown,
) {
  const lines = new Map<string, ExcerptLine>();
  for (const event of events) {
    const { worker, client, atMs, repeats } = event;
    // A command belongs to a certain client only if its worker has no other.
    const who = client === null && perWorker > 1 ? `w${worker}` : `w${worker}.${(client ?? 0) % perWorker}`;
    // Events that differ only in their durations and hidden values share a line.
    const identity = JSON.stringify([groupOf(event, who), generalized(wordsOf(event, all, () => ''))]);
    const text = wordsOf(event, all, formatMs);
    const line = lines.get(identity) ?? { atMs, who: [], text, count: 0, lastAtMs: atMs };
    lines.set(identity, {
      ...line,
      text: generalized(line.text, text),
      who: [...new Set([...line.who, who])].sort(),
      count: line.count + 1 + repeats,
      lastAtMs: atMs,
    });
  }
  const kept = [...lines.values()];
  const omitted = Math.max(0, kept.length - mostLines);
  return { lines: numbered(kept.toSpliced(mostLines - lastLines, omitted)), omitted };
}

/** Returns the time at which a client began the attempt that gave it a job. */
const attemptMs = (job: Event, all: readonly Event[]): number =>
  all.findLast(({ kind, client, atMs }) => kind === 'acquire' && client === job.client && atMs <= job.atMs)?.atMs ??
  job.atMs;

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
    return {
      kind: 'overlap',
      fromMs: untilMs,
      untilMs,
      ...linesOf(events, all, traffic.clientsPerWorker, (_, who) => who),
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
  // The job that ends the outage is no repeat of the one before it.
  const groupOf = (event: Event): boolean => event === after;
  return { kind: 'outage', fromMs, untilMs, ...linesOf(events, all, traffic.clientsPerWorker, groupOf) };
}
