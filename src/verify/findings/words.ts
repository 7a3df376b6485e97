/** Formats the requests, clients and faults of a test run. */
import { basename } from 'node:path';
import { contentOf } from '../../backends/redis/redis-conversation.js';
import type { Reply } from '../../backends/shared/conversation.js';
import { decoded, noteScripts, trafficTexts, type Wording } from '../../backends/shared/exchange-text.js';
import { renderer } from '../../base/outside-data.js';
import { formatMs } from '../../base/units.js';
import { shortened } from '../../base/words.js';
import type { LockError, Place } from '../../user-code/user-code.js';
import { faultKinds } from '../test-cases/faults.js';
import type { TestCaseHistory, Request } from '../test-cases/history.js';
import { epochMs, supplied } from '../test-cases/test-case.js';

const maxCommandLength = 80;
const maxStatementLength = 110;
/** A statement with parameters is cut earlier, to leave room for them. */
const maxSqlLength = 60;

export function placeText(place: Place): string {
  return `${basename(place.file)}:${place.line}`;
}

/** Formats an error without a full stop, followed by its source line. */
export function errorText({ text, place }: LockError): string {
  const line = text.replace(/\.$/, '');
  return place === null ? line : `${line} (${placeText(place)})`;
}

const wordings = new WeakMap<TestCaseHistory, Wording>();

/** Returns what a finished test run says about its commands: its TTL, its fencing tokens, its clock and its scripts. */
function wordingOf(history: TestCaseHistory): Wording {
  return wordings.getOrInsertComputed(history, ({ ttlMs, isVirtual, jobs, requests }) => {
    const known = { durationsMs: [ttlMs], counters: jobs.flatMap(({ fence }) => fence ?? []) };
    const scripts = new Map<string, string>();
    for (const request of requests) noteScripts(request, scripts);
    const render = renderer({ ...supplied, ...known, ...(isVirtual && { nowMs: epochMs }) });
    return { render, scripts, longestStatement: maxSqlLength };
  });
}

/** Renders a key or a token from the bytes of a request. The result can contain marks. */
export function wordText(history: TestCaseHistory, meaning: 'name' | 'value', bytes: string): string {
  return shortened(wordingOf(history).render(meaning, decoded(bytes)), maxCommandLength);
}

/** Decodes an answer, which a history has in the Redis protocol even if it came from PostgreSQL. */
function replyOf(answer: string, isSql: boolean): Reply | undefined {
  if (answer === '') return undefined;
  const reply = contentOf(answer);
  if (!isSql || reply.kind !== 'value' || /^(OK|no row)$/.test(reply.value)) return reply;
  // Without its unit, the row count of `INSERT … RETURNING id` would look like the id.
  if (reply.meaning === 'number') return { kind: 'rows', command: '', count: Number(reply.value), cells: [] };
  return { kind: 'value', value: reply.value };
}

/** Formats a request and its reply, for example as "DEL the-lock → 1". The result can contain marks. */
export function requestText(history: TestCaseHistory, { commands, answers, fate }: Request): string {
  const isSql = /[^\w.]/.test(commands[0]?.[0] ?? '');
  const reply = replyOf(answers.find((one) => one.startsWith('-')) ?? answers.at(-1) ?? '', isSql);
  const texts = trafficTexts(isSql ? 'postgres' : 'redis', commands, reply, wordingOf(history));
  const answer = fate === 'refuse' ? 'an error' : shortened(texts.reply, maxCommandLength);
  return `${shortened(texts.command, isSql ? maxStatementLength : maxCommandLength)} → ${answer}`;
}

/** Formats a request with its source line, for example as "DEL the-lock → 1 (lock.mjs:11)". */
export function sentText(history: TestCaseHistory, request: Request): string {
  const { place } = request.sender;
  return `${requestText(history, request)}${place === null ? '' : ` (${placeText(place)})`}`;
}

/** Returns the clients of a process that have asked for the lock by `untilMs`. */
export function namesIn({ calls }: TestCaseHistory, process: number, untilMs = Infinity): readonly string[] {
  return [
    ...new Set(calls.filter((one) => one.process === process && one.calledMs <= untilMs).map(({ client }) => client)),
  ];
}

/** Returns the name of the first client in a process. Sentences use this name to refer to the process. */
export function whoIn(history: TestCaseHistory, process: number): string {
  return namesIn(history, process)[0] ?? 'another client';
}

export function senderOf(history: TestCaseHistory, sent: Pick<Request, 'process' | 'atMs'> & Partial<Request>): string {
  const { process, atMs, sender = { client: null, place: null } } = sent;
  const open = history.calls.filter((one) => one.process === process && one.calledMs <= atMs && one.returnedMs >= atMs);
  // A running call proves nothing if the process has other clients, because their callbacks can outlive their calls.
  // On the simulated clock, a request with a line but no client comes from outside of the calls, such as a timer.
  const isOutside = history.isVirtual && sender.place !== null;
  const [first, ...others] = namesIn(history, process, atMs);
  const client = sender.client ?? (open.length === 1 && others.length === 0 && !isOutside ? open[0].client : null);
  return client ?? (first === undefined ? 'a new process' : `${first}'s process`);
}

/** Formats a request with its sender, for example as "client A sent DEL the-lock → 1 (lock.mjs:11)". */
export function sentByText(history: TestCaseHistory, request: Request): string {
  return `${request.sender.client === null ? '' : 'client '}${senderOf(history, request)} sent ${sentText(history, request)}`;
}

export function faultText(
  history: TestCaseHistory,
  { kind, process, server, forMs }: TestCaseHistory['faults'][number],
): string {
  const { facts } = history;
  const name = facts.servers === 1 ? 'the server' : `server ${server + 1}`;
  return faultKinds[kind]!.text(whoIn(history, process), name, formatMs(forMs), { process, server, forMs, facts });
}

/** The verb for each kind of change to a lock, in the present tense and in the past tense. */
export const effects = {
  taken: ['acquires', 'acquired'],
  deleted: ['deletes', 'deleted'],
  overwritten: ['overwrites', 'overwrote'],
  extended: ['extends', 'extended'],
  shortened: ['shortens', 'shortened'],
} as const;
