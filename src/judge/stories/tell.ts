/** Turns the record of a test run into a list of sentences and a timeline drawing for the report. */
import { basename } from 'node:path';
import { hideSecrets } from '../../base/passwords.js';
import { formatMs } from '../../base/units.js';
import type { Place } from '../../base/user-code/user-code.js';
import { mistakeRules, isMistakeName } from '../../contract/finding-names.js';
import type { Scene, SceneBar, StoryEvent } from '../../contract/index.js';
import { faultKinds, serversText } from './faults.js';
import type { Finding } from './finding.js';
import { hasFailed, type History, type Job, type KeyState, type Request } from './history.js';
import type { Verdict } from './judge.js';
import { leaseOf } from './lease.js';

const mostEvents = 16;
const maxCommandLength = 80;
const maxStatementLength = 110;

interface Told extends Omit<StoryEvent, 'line' | 'file'> {
  readonly place?: Place | null;
  /** True if the event must be kept when a long list of events is shortened. */
  readonly isKey?: boolean;
  /** Key for merging repeats. Consecutive events with the same key are shown once, with a count. */
  readonly sameAs?: string;
}

export function placeText(place: Place): string {
  return `${basename(place.file)}:${place.line}`;
}

/** Formats a request and its reply, for example as "del the-lock → 1". */
export function requestText({ commands, answers, fate }: Request): string {
  const text = shortTokens(commands.map(commandText).join('; ')).replaceAll(/\s+/g, ' ').trimEnd();
  const answer =
    fate === 'refuse' ? 'an error' : answerText(answers.find((one) => one.startsWith('-')) ?? answers.at(-1) ?? '');
  return hideSecrets(
    `${shortened(text, /\s/.test(commands[0]?.[0] ?? '') ? maxStatementLength : maxCommandLength)} → ${answer}`,
  );
}

function shortened(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length)}…` : text;
}

function commandText(words: readonly string[]): string {
  const [name = '', second = '', ...rest] = words.map((word) => Buffer.from(word, 'latin1').toString());
  // For SQL, the first element is the whole statement, and the other elements are its parameters.
  if (/\s/.test(name.trim()))
    return words.length === 1
      ? name
      : `${shortened(name.trim().replaceAll(/\s+/g, ' '), 60)} with ${[second, ...rest].join(', ')}`;
  // Omit the script text of EVAL, because it is long and the arguments are more informative.
  return (/^EVAL/i.test(name) ? [name, '…', ...rest] : [name, second, ...rest]).join(' ').trimEnd();
}

function answerText(answer: string): string {
  const [first = '', second = ''] = Buffer.from(answer, 'latin1').toString().split('\r\n');
  if (first === '') return 'no answer';
  if (first === '$-1' || first === '*-1' || first === '_') return 'nil';
  if (/^[*>]/.test(first)) return `a list of ${first.slice(1)}`;
  return (first.startsWith('$') ? shortTokens(second) : first.slice(1)).slice(0, maxCommandLength);
}

/** Shortens long hex tokens to the form "1a2b…3c4d". Keeps the last digits, because they may be a counter. */
function shortTokens(text: string): string {
  return text.replaceAll(/\b(?=\d*[a-f-])([\da-f]{4})[\da-f-]{16,}([\da-f-]{4})/g, '$1…$2');
}

/**
 * Returns the main events of a test run as sentences, in time order.
 * @param lockFile The user's lock file. Source locations in this file are shown without the file name.
 */
export function eventsOf(
  history: History,
  finding: Finding | null,
  { refusals }: Verdict,
  lockFile: string | null,
): readonly StoryEvent[] {
  const untilMs = finding?.atMs ?? refusals[0]?.[0].leftMs ?? history.endMs;
  const changes = new Map(history.writes.map((state) => [state.request, state]));
  const all: readonly Told[] = [
    ...faultEvents(history),
    ...history.requests.flatMap((request) => requestEvents(history, request, changes, finding)),
    ...history.jobs.flatMap((job) => jobEvents(history, job, finding)),
    ...otherEvents(history),
    ...refusals.map(([late, newer]): Told => {
      const text = `The storage refuses the write of ${late.call.client}, because token ${late.fence} is older than token ${newer.fence}`;
      return { kind: 'refusal', atMs: late.leftMs, text, isKey: true };
    }),
  ];
  const events = withoutRepeats(all.filter(({ atMs }) => atMs <= untilMs).toSorted((a, b) => a.atMs - b.atMs));
  const optional = events.filter(({ isKey }) => isKey !== true);
  const leftOut = new Set(optional.slice(0, Math.max(0, events.length + 1 - mostEvents)));
  const last: readonly Told[] =
    finding === null ? [] : [{ kind: 'client', atMs: untilMs, text: conclusionOf(finding) }];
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

/** Merges each run of repeated events into one event with a count, such as "(3 times)". */
function withoutRepeats(events: readonly Told[]): readonly Told[] {
  const kept: Told[] = [];
  let row = new Map<string, { readonly at: number; count: number }>();
  for (const event of events) {
    const seen = event.sameAs === undefined ? undefined : row.get(event.sameAs);
    if (event.sameAs === undefined) row = new Map();
    else if (seen === undefined) row.set(event.sameAs, { at: kept.length, count: 1 });
    if (seen === undefined) kept.push(event);
    else
      kept[seen.at] = {
        ...kept[seen.at]!,
        text: `${event.text} (${(seen.count += 1)} times)`,
        isKey: event.isKey === true || kept[seen.at]!.isKey === true,
      };
  }
  return kept;
}

function namesIn({ calls }: History, process: number, untilMs = Infinity): readonly string[] {
  return [
    ...new Set(calls.filter((one) => one.process === process && one.calledMs <= untilMs).map(({ client }) => client)),
  ];
}

function whoIn(history: History, process: number): string {
  return namesIn(history, process).join(' and ') || 'another client';
}

function sharedProcesses(history: History, untilMs: number): readonly Told[] {
  const groups = [...new Set(history.calls.map(({ process }) => process))].map((process) =>
    namesIn(history, process, untilMs),
  );
  return groups
    .filter(({ length }) => length > 1)
    .map((names) => ({
      kind: 'client',
      atMs: history.startMs,
      text: `${names.join(' and ')} are in the same process`,
    }));
}

function faultEvents(history: History): readonly Told[] {
  const { facts } = history;
  return history.faults.flatMap(({ atMs, kind, process, server, forMs }) => {
    const name = facts.servers === 1 ? 'the server' : `server ${server + 1}`;
    const text = faultKinds[kind]!.text(whoIn(history, process), name, formatMs(forMs), {
      process,
      server,
      forMs,
      facts,
    });
    const isAfter = faultKinds[kind]!.followsCommand === true;
    return kind === 'crash-holder' ? [] : { kind: 'trouble', atMs: atMs + (isAfter ? 1e-6 : 0), text, isKey: true };
  });
}

function otherEvents(history: History): readonly Told[] {
  const { deaths, calls } = history;
  return [
    ...deaths.map(({ process, atMs, error }): Told => {
      const how = error === null ? 'dies' : `ends, because nobody handles an error: ${error.text}`;
      return {
        kind: 'trouble',
        atMs: atMs + 1e-6,
        text: `the process of ${whoIn(history, process)} ${how}`,
        place: error?.place ?? null,
        isKey: true,
      };
    }),
    ...history.agings.flatMap(({ atMs, row }): Told[] => {
      const text = `lockbench makes the row of the lock in the table ${row?.table} four years old`;
      return row === null ? [] : [{ kind: 'trouble', atMs, text, isKey: true }];
    }),
    ...calls.flatMap(({ client, error, returnedMs }): Told[] => {
      const text = `${client} gets an error: ${error?.text}`;
      return error === null ? [] : [{ kind: 'client', atMs: returnedMs, text, sameAs: text }];
    }),
  ];
}

function requestEvents(
  history: History,
  request: Request,
  changes: ReadonlyMap<Request | null, KeyState>,
  finding: Finding | null,
): readonly Told[] {
  const { process, sender, executedMs, atMs, server } = request;
  const change = changes.get(request);
  const isCause = request === finding?.request;
  // With several servers, the client sends each command to all of them. Show only the request that caused the bug.
  const isSeveral = history.facts.servers > 1;
  if (isSeveral && !isCause) return [];
  const open = history.calls.filter((one) => one.process === process && one.calledMs <= atMs && one.returnedMs >= atMs);
  const names = open.length === 0 ? namesIn(history, process) : [...new Set(open.map(({ client }) => client))];
  const who = sender.client ?? (names.join(' or ') || 'a new process');
  const text = `${who} ${request.fate === 'hold-command' ? 'has sent' : 'sends'} ${requestText(request)}${isSeveral ? ` on server ${server + 1}` : ''}`;
  const isUsual =
    (change === undefined && !hasFailed(request)) ||
    change?.change === 'extended' ||
    request.answers.length === 0 ||
    request.answers[0]!.startsWith('-');
  const sent: Told = {
    kind: 'command',
    atMs: executedMs === Infinity ? atMs + 2e-6 : executedMs,
    text,
    place: sender.place,
    isKey: isCause,
    ...(isUsual ? { sameAs: `${who} ${request.signature} ${request.answers[0]?.[0]} ${change?.change}` } : {}),
  };
  const isLoss =
    isCause && change !== undefined && /deleted|overwritten/.test(change.change) && finding.clients.length > 1;
  return isLoss
    ? [
        sent,
        {
          kind: 'client',
          atMs: sent.atMs,
          text:
            change.change === 'deleted'
              ? `This deletes the lock of ${finding.clients[1]}`
              : `This takes the lock, although ${finding.clients[1]} has it`,
          isKey: true,
        },
      ]
    : [sent];
}

function jobEvents(history: History, job: Job, finding: Finding | null): readonly Told[] {
  const { call, enteredMs, leftMs, fence } = job;
  const { client } = call;
  const { takes, spans } = leaseOf(history, job);
  const servers = takes.flatMap((take, at) => (take === null ? [] : at + 1));
  const places = takes.length > 1 && servers.length > 0 ? ` on ${serversText(servers)}` : '';
  const hasKey = takes.length === 0 || servers.length > 0;
  const lock = call.lock === 0 ? 'the lock' : 'a lock with another name';
  const isKey = finding === null || (finding.clients.includes(client) && leftMs >= finding.atMs);
  const next = history.jobs.find(
    (one) => one.call.lock === call.lock && one.enteredMs > enteredMs && one.enteredMs < leftMs,
  );
  const isLate =
    next !== undefined && spans.every(({ untilMs }) => untilMs < next.enteredMs) && next.enteredMs !== finding?.atMs;
  const hasDied = history.deaths.some(({ process, atMs }) => process === call.process && atMs === leftMs);
  const events: readonly (Told | false)[] = [
    {
      kind: 'client',
      atMs: enteredMs,
      isKey,
      text: hasKey
        ? `${client} gets ${lock}${fence === null ? '' : ` with token ${fence}`}${places}`
        : `${client} begins its job without the key of the lock`,
    },
    ...job.extensions.map(({ returnedMs }): Told => ({
      kind: 'client',
      atMs: returnedMs,
      text: `extend tells ${client} that it still has the lock`,
      sameAs: `extend ${client}`,
    })),
    job.isAborted && { kind: 'client', atMs: leftMs, text: `The lock aborts the signal of ${client}`, isKey },
    isLate && {
      kind: 'client',
      atMs: next.enteredMs + 1e-6,
      text: `${client} still works, although its lease has ended`,
    },
    !hasDied &&
      !job.isAborted && {
        kind: job.hasFailed ? 'trouble' : 'client',
        atMs: leftMs,
        text: `${client} has finished its job${job.hasFailed ? ' with an error' : ''}`,
      },
  ];
  return events.filter((one) => one !== false);
}

function conclusionOf({ name, clients: [first = 'Nobody', second], ms = 0, isForeignWrite }: Finding): string {
  const time = formatMs(ms);
  if (isForeignWrite === true) return `${second} still works, and its lease was valid`;
  switch (isMistakeName(name) ? mistakeRules[name] : name) {
    case 'overlap':
      return `${first === second ? `Two jobs of ${first}` : `${first} and ${second}`} work at the same time`;
    case 'granted-late':
      return `The lease of ${first} has already ended`;
    case 'late-write':
      return `${first} writes its result, although its lease has ended`;
    case 'renewal-stops':
    case 'renewal-too-rare':
      return `${first} still works, but its lease was not extended`;
    case 'fence-not-growing':
      return `The token of ${first} is not larger than that of ${second === first ? 'its earlier job' : second}`;
    case 'never-expires':
      return name === 'lease-grows'
        ? `The lock now expires only after ${time}`
        : 'Nobody has the lock, but it stays taken for ever';
    case 'never-returns':
      return `The call of ${first} has not returned for ${time}`;
    case 'wrong-unit':
      return `The lock expires only after ${time}`;
    case 'renewal-goes-on':
      return `Nobody has worked for ${time}, but the lock is extended again and again`;
    case 'works-after-disconnect':
      return `${second} still works, although its lock has ended with its connection`;
    case 'crashes':
      return 'In production, the program would have to be started again';
    case 'blocks-itself':
      return 'Nobody works, but the keys of refused attempts block the lock';
    case 'release-fails':
    case 'kept-after-job':
    case 'kept-after-failure':
      return `The lock of ${first} stays for ${time} after its job`;
    case 'slow-recovery':
    case 'lost-wake-up':
      return `The lock has been free for ${time}`;
    case 'stuck':
      return `${first} has waited for ${time}, and no timeout ends this`;
    default:
      return `${first} has not got the lock for ${time}, although nobody works`;
  }
}

/** Padding after the last event in the timeline chart, in ms. */
const shownAfterMs = 25;

export function drawingOf(history: History, untilMs: number): Omit<Scene, 'steps'> {
  const { calls, jobs, keys, facts, startMs } = history;
  const endMs = untilMs + shownAfterMs;
  const names = [
    ...new Set(calls.filter(({ calledMs }) => calledMs <= untilMs).map(({ client }) => client)),
  ].toSorted();
  const laneOf = (process: number | null): number =>
    Math.max(0, names.indexOf(calls.find((one) => one.process === process)?.client ?? ''));
  const bar = (kind: SceneBar['kind'], lane: number, fromMs: number, toMs: number, of = lane): SceneBar[] =>
    fromMs < Math.min(toMs, endMs) && lane >= 0
      ? [{ kind, lane, of, fromMs: Math.round(fromMs - startMs), untilMs: Math.round(Math.min(toMs, endMs) - startMs) }]
      : [];
  const stored = keys
    .filter(({ lock }) => lock === 0)
    .flatMap((state, at, all) => {
      if (state.change === 'extended') return [];
      const later = all.slice(at + 1).filter(({ server }) => server === state.server);
      const end = later.findIndex(({ change }) => change !== 'extended');
      const last = (end === -1 ? later : later.slice(0, end)).at(-1) ?? state;
      const holder = jobs.find(
        ({ call, leftMs }) => call.process === state.owner && call.calledMs <= state.atMs && leftMs > state.atMs,
      );
      return bar(
        'stored',
        names.length + state.server,
        state.atMs,
        Math.min(last.endMs, later[end]?.atMs ?? Infinity),
        holder === undefined ? laneOf(state.owner) : Math.max(0, names.indexOf(holder.call.client)),
      );
    });
  return {
    endMs: Math.round(endMs - startMs),
    lanes: [
      ...names.map((name) => ({ name, kind: 'client' as const })),
      ...Array.from({ length: facts.servers }, (_, at) => ({
        name: facts.servers === 1 ? (facts.serverName ?? 'Redis') : `server ${at + 1}`,
        kind: 'server' as const,
      })),
    ],
    bars: [
      ...calls.flatMap((call) =>
        bar(
          'asks',
          names.indexOf(call.client),
          call.calledMs,
          jobs.find((job) => job.call === call)?.enteredMs ?? call.returnedMs,
        ),
      ),
      ...jobs.flatMap((job) => {
        const lane = names.indexOf(job.call.client);
        const validMs = Math.max(job.enteredMs, ...leaseOf(history, job).spans.map((span) => span.untilMs));
        return [
          ...bar('holds', lane, job.enteredMs, validMs),
          ...bar('late', lane, validMs, Math.min(job.leftMs, history.endMs)),
        ];
      }),
      ...history.impairments
        .filter(({ kind }) => kind === 'pause')
        .flatMap(({ process, fromMs, untilMs: toMs }) =>
          namesIn(history, process).flatMap((name) => bar('pause', names.indexOf(name), fromMs, toMs)),
        ),
      ...stored,
    ],
    marks: [],
  };
}
