/** Turns the record of a test run into a short list of sentences. */
import { basename } from 'node:path';
import { hideSecrets } from '../../base/passwords.js';
import { formatMs } from '../../base/units.js';
import { generalized } from '../../base/placeholders.js';
import { patternOf } from '../../base/message-patterns.js';
import type { Place } from '../../user-code/user-code.js';
import type { TraceEvent } from '../../contract/index.js';
import { faultKinds, serversText } from '../test-cases/faults.js';
import {
  copiesOf,
  hasFailed,
  takenSpans,
  type TestCaseHistory,
  type Job,
  type KeyState,
  type Request,
} from '../test-cases/history.js';
import type { TestCaseVerdict } from '../test-cases/evaluate.js';
import { leaseOf } from '../test-cases/lease.js';
import type { Violation } from '../test-cases/violation.js';
import { failureText } from './failed-call-text.js';
import { usesUnwatchedKey } from './identity.js';
import { localPredecessorOf, sentNothing } from '../test-cases/local-handoff.js';
import { effects, faultText, namesIn, requestText, senderOf, whoIn } from './words.js';

const mostEvents = 16;

interface Traced extends Omit<TraceEvent, 'line' | 'file'> {
  readonly place?: Place | null;
  /** True if the event must be kept when a long list of events is shortened. */
  readonly isKey?: boolean;
  /** Key for merging repeats. Consecutive events with the same key and reply are shown once, with a count. */
  readonly sameAs?: string;
  readonly reply?: string;
}

/**
 * Returns the main events of a test run as sentences, in time order.
 * @param lockFile The user's lock file. Source locations in this file are shown without the file name.
 */
export function eventsOf(
  history: TestCaseHistory,
  violation: Violation | null,
  { refusals }: TestCaseVerdict,
  lockFile: string | null,
): readonly TraceEvent[] {
  const untilMs = violation?.atMs ?? refusals[0]?.[0].leftMs ?? history.endMs;
  const changes = new Map(history.writes.map((state) => [state.request, state]));
  const all: readonly Traced[] = [
    ...faultEvents(history),
    ...history.requests.flatMap((request) => requestEvents(history, request, changes, violation)),
    ...history.jobs.flatMap((job) => jobEvents(history, job, violation)),
    ...otherEvents(history, violation),
    ...(history.isVirtual ? expiryEvents(history) : []),
    ...refusals.map(([late, newer]): Traced => {
      const text = `the storage rejects ${late.call.client}'s write, because token ${late.fence} is older than token ${newer.fence}`;
      return { kind: 'refusal', atMs: late.leftMs, text, isKey: true };
    }),
  ];
  const events = withoutRepeats(all.filter(({ atMs }) => atMs <= untilMs).toSorted((a, b) => a.atMs - b.atMs));
  const optional = events.filter(({ isKey }) => isKey !== true);
  const leftOut = new Set(optional.slice(0, Math.max(0, events.length + 1 - mostEvents)));
  const last: readonly Traced[] =
    violation === null ? [] : [{ kind: 'client', atMs: untilMs, text: conclusionOf(violation) }];
  return [...sharedProcesses(history, untilMs), ...events.filter((one) => !leftOut.has(one)), ...last].map(
    ({ kind, atMs, text, place }) => ({
      kind,
      atMs: Math.round((atMs - history.startMs) * 10) / 10,
      text: hideSecrets(text),
      line: place?.line ?? null,
      ...(place == null || place.file === lockFile ? {} : { file: basename(place.file) }),
    }),
  );
}

/** Merges each run of repeated events into its first event, with a count such as "(3 times)". */
function withoutRepeats(events: readonly Traced[]): readonly Traced[] {
  const runs: Traced[][] = [];
  const open = new Map<string | undefined, Traced[]>();
  for (const event of events) {
    if (event.sameAs === undefined) open.clear();
    const last = open.get(event.sameAs);
    const run = last !== undefined && last[0].reply === event.reply ? last : [];
    if (run.length === 0) runs.push(run);
    run.push(event);
    open.set(event.sameAs, run);
  }
  return runs.map((run) => {
    const common = run.reduce((shown, { text }) => generalized(shown, text), run[0].text);
    const text = run.length === 1 ? common : `${common} (${run.length} times)`;
    return { ...run[0], text, isKey: run.some(({ isKey }) => isKey) };
  });
}

function sharedProcesses(history: TestCaseHistory, untilMs: number): readonly Traced[] {
  const groups = [...new Set(history.calls.map(({ process }) => process))].map((process) =>
    namesIn(history, process, untilMs),
  );
  return groups
    .filter(({ length }) => length > 1)
    .map((names) => ({
      kind: 'client',
      atMs: history.startMs,
      text: `${names.slice(0, -1).join(', ')} and ${names.at(-1)} share a process`,
    }));
}

function faultEvents(history: TestCaseHistory): readonly Traced[] {
  return history.faults.flatMap((fault) => {
    const atMs = fault.atMs + (faultKinds[fault.kind]!.followsCommand === true ? 1e-6 : 0);
    return fault.kind === 'crash-holder' ? [] : { kind: 'trouble', atMs, text: faultText(history, fault), isKey: true };
  });
}

function expiryEvents(history: TestCaseHistory): readonly Traced[] {
  return takenSpans(history, 0).flatMap(({ untilMs, endedBy }) =>
    endedBy === null ? { kind: 'client', atMs: untilMs, text: 'the key expires' } : [],
  );
}

function otherEvents(history: TestCaseHistory, violation: Violation | null): readonly Traced[] {
  const { deaths, calls } = history;
  return [
    ...deaths.map(({ process, atMs, error }): Traced => {
      const how = error === null ? 'crashes' : `crashes: ${error.text}`;
      return {
        kind: 'trouble',
        atMs: atMs + 1e-6,
        text: `${whoIn(history, process)}'s process ${how}`,
        place: error?.place ?? null,
        isKey: true,
      };
    }),
    ...history.observed.map((one): Traced => {
      const text = `${senderOf(history, one)} ${one.text}`;
      return { kind: 'command', atMs: one.atMs, text, sameAs: generalized(text) };
    }),
    ...history.agings.flatMap(({ atMs, row }): Traced[] => {
      const text = `lockbench ages the lock's row in the table ${row?.table} by four years`;
      return row === null ? [] : [{ kind: 'trouble', atMs, text, isKey: true }];
    }),
    ...calls.flatMap((call): Traced[] => {
      const { client, error, returnedMs } = call;
      const isKey = call === violation?.timedOut;
      const text = error === null ? `${client}'s acquire gives up` : `${client} gets an error: ${error.text}`;
      return error !== null || isKey ? [{ kind: 'client', atMs: returnedMs, text, sameAs: text, isKey }] : [];
    }),
  ];
}

function requestEvents(
  history: TestCaseHistory,
  request: Request,
  changes: ReadonlyMap<Request | null, KeyState>,
  violation: Violation | null,
): readonly Traced[] {
  const { sender, executedMs, atMs, server } = request;
  const change = changes.get(request);
  const isCause = request === violation?.request || request === violation?.lastChange?.request;
  // A quorum lock sends each command to all servers. Show only the request that caused the bug.
  const isSeveral = history.facts.servers > 1;
  if (copiesOf(history.facts) > 1 && !isCause) return [];
  const who = senderOf(history, request);
  const text = `${who} ${request.fate === 'hold-command' ? 'has sent' : 'sends'} ${requestText(history, request)}${isSeveral ? ` on server ${server + 1}` : ''}`;
  const isUsual =
    (change === undefined && !hasFailed(request)) ||
    change?.change === 'extended' ||
    request.answers.length === 0 ||
    request.answers[0]!.startsWith('-');
  // A Redis command for another kind of key is no repeat. The first parameter of SQL can be a token.
  const [name = '', key = ''] = request.commands[0] ?? [];
  const sameAs = `${who} ${request.signature} ${change?.change} ${/\s/.test(name) ? '' : patternOf(key)}`;
  const sent: Traced = {
    kind: 'command',
    atMs: executedMs === Infinity ? atMs + 2e-6 : executedMs,
    text,
    place: sender.place,
    isKey: isCause,
    ...(isUsual ? { sameAs, reply: request.answers.join() } : {}),
  };
  const cause = violation?.cause;
  if (cause?.kind !== 'changed' || cause.state.request !== request) return [sent];
  const effect = `this ${effects[cause.state.change][0]} ${cause.job.call.client}'s lock`;
  return [sent, { kind: 'client', atMs: sent.atMs, text: effect, isKey: true }];
}

/** Describes the start of a job whose client has sent nothing. Null if it has, or if its commands are not known. */
function startWithoutCommand(history: TestCaseHistory, job: Job): string | null {
  if (!sentNothing(history, job)) return null;
  const giver = localPredecessorOf(history, job);
  const after = giver === undefined ? '' : `, after ${giver.call.client} in the same process`;
  return `${job.call.client} starts its job without sending a command${after}`;
}

function jobEvents(history: TestCaseHistory, job: Job, violation: Violation | null): readonly Traced[] {
  const { call, enteredMs, leftMs, fence } = job;
  const { client } = call;
  const { takes, spans } = leaseOf(history, job);
  const servers = takes.flatMap((take, at) => (take === null ? [] : at + 1));
  const places = takes.length > 1 && servers.length > 0 ? ` on ${serversText(servers)}` : '';
  const isBlamed =
    violation?.cause?.kind === 'not-taken' && violation.cause.job === job && violation.cause.servers === 0;
  const hasKey = !isBlamed && (takes.length === 0 || servers.length > 0);
  const lock = call.lock === 0 ? 'the lock' : 'a lock with another name';
  const isKey =
    violation === null ||
    job === violation.job ||
    violation.request?.sender.client === client ||
    (violation.clients.includes(client) && leftMs >= violation.atMs);
  const next = history.jobs.find(
    (one) => one.call.lock === call.lock && one.enteredMs > enteredMs && one.enteredMs < leftMs,
  );
  const isLate =
    next !== undefined && spans.every(({ untilMs }) => untilMs < next.enteredMs) && next.enteredMs !== violation?.atMs;
  const hasDied = history.deaths.some(({ process, atMs }) => process === call.process && atMs === leftMs);
  const start = hasKey
    ? `${client} acquires ${lock}${fence === null ? '' : ` with token ${fence}`}${places}`
    : `${client} starts its job${usesUnwatchedKey(history, job) ? '' : ' without having acquired the lock'}`;
  const events: readonly (Traced | false)[] = [
    {
      kind: 'client',
      atMs: enteredMs,
      isKey,
      text: startWithoutCommand(history, job) ?? start,
    },
    ...job.extensions.map(({ returnedMs }): Traced => ({
      kind: 'client',
      atMs: returnedMs,
      text: `extend tells ${client} that it still holds the lock`,
      sameAs: `extend ${client}`,
    })),
    job.isAborted && { kind: 'client', atMs: leftMs, text: `the lock aborts ${client}'s job`, isKey },
    isLate && {
      kind: 'client',
      atMs: next.enteredMs + 1e-6,
      text: `${client} is still working, although its lease has expired`,
    },
    !hasDied && !job.isAborted && endEvent(job, job === violation?.job),
  ];
  return events.filter((one) => one !== false);
}

/** Returns the event with which a job stopped working. A job also stops when it calls an `extend` that then fails. */
function endEvent({ call: { client }, leftMs: atMs, hasFailed: isFailure, failure }: Job, isBlamed: boolean): Traced {
  const isKey = isBlamed && failure !== null;
  if (failure?.operation === 'extend') return { kind: 'client', atMs, text: `${client} calls extend`, isKey };
  const text = `${client} finishes its job${isFailure ? ' with an error' : ''}`;
  return { kind: isFailure ? 'trouble' : 'client', atMs, text, isKey };
}

function conclusionOf({ rule, clients: [first = 'Nobody', second], ms = 0, job }: Violation): string {
  const time = formatMs(ms);
  switch (rule) {
    case 'overlap':
      return `${first === second ? `two jobs of ${first}` : `${second} and ${first}`} both hold the lock`;
    case 'foreign-write':
      return `${first} is still working, and its lease is valid`;
    case 'call-fails':
    case 'extension-limit':
    case 'throws-after-expiry':
      return `${first}'s ${failureText(job!.failure!)}`;
    case 'granted-late':
      return `${first}'s lease has already expired`;
    case 'late-write':
      return `${first} writes its result, although its lease has expired`;
    case 'renewal-stops':
      return job?.isAborted === true
        ? `${first} cannot finish its job, although nothing has failed`
        : `${first} is still working, but its lease was not renewed`;
    case 'fence-not-growing':
      return `${first}'s token is not larger than that of ${second === first ? 'its earlier job' : second}`;
    case 'never-expires':
      return ms === Infinity
        ? 'no job is running, but the lock never expires'
        : `the lock stays held for at least ${time}`;
    case 'never-returns':
      return `${first}'s call has not returned for ${time}`;
    case 'renewal-goes-on':
      return `no job has run for ${time}, but the lock is still being renewed`;
    case 'works-after-disconnect':
      return `${second} is still working, although it lost the lock with its connection`;
    case 'no-signal':
      return `${first} is still working, although ${second} has acquired its lock`;
    case 'crashes':
      return 'in production, the process would need a restart';
    case 'blocks-itself':
      return 'no job is running, but keys left by failed acquires block the lock';
    case 'kept-after-job':
      return `${first}'s lock stays held for ${time} after its job`;
    case 'slow-recovery':
    case 'lost-wake-up':
      return `the lock has been available for ${time}`;
    case 'stuck':
      return `${first} has waited for ${time} without timing out`;
    default:
      return `${first} has been unable to acquire for ${time}, although no job is running`;
  }
}
