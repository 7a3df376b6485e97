/** Formats the requests, clients and faults of a test run. */
import { basename } from 'node:path';
import { hideSecrets } from '../../base/passwords.js';
import { formatMs } from '../../base/units.js';
import { countOf } from '../../base/words.js';
import type { LockError, Place } from '../../user-code/user-code.js';
import { faultKinds } from '../test-cases/faults.js';
import type { TestCaseHistory, Request } from '../test-cases/history.js';

const maxCommandLength = 80;
const maxStatementLength = 110;
const maxErrorLength = 300;

export function placeText(place: Place): string {
  return `${basename(place.file)}:${place.line}`;
}

/** Formats an error as one line without a full stop, followed by its source line. */
export function errorText({ text, place }: LockError): string {
  const line = shortened(text.trim().replaceAll(/\s+/g, ' ').replace(/\.$/, ''), maxErrorLength);
  return place === null ? line : `${line} (${placeText(place)})`;
}

/** Formats a request and its reply, for example as "del the-lock → 1". */
export function requestText({ commands, answers, fate }: Request): string {
  const text = shortTokens(commands.map(commandText).join('; ')).replaceAll(/\s+/g, ' ').trimEnd();
  const isSql = /\s/.test(commands[0]?.[0] ?? '');
  const reply = answers.find((one) => one.startsWith('-')) ?? answers.at(-1) ?? '';
  let answer = fate === 'refuse' ? 'an error' : answerText(reply);
  // Without its unit, the row count of `INSERT … RETURNING id` would look like the id.
  if (isSql && fate !== 'refuse' && reply.startsWith(':')) answer = countOf(Number(answer), 'row');
  return `${shortened(text, isSql ? maxStatementLength : maxCommandLength)} → ${answer}`;
}

/** Like `requestText`, but with Redis command names in capitals, so that they stand out in a sentence. */
export function displayText(request: Request): string {
  const commands = request.commands.map(([name = '', ...rest]) => [
    /^\w+$/.test(name) ? name.toUpperCase() : name,
    ...rest,
  ]);
  return requestText({ ...request, commands });
}

/** Decodes bytes from the wire, and masks their secrets before anything cuts them. */
const readableText = (bytes: string): string => hideSecrets(Buffer.from(bytes, 'latin1').toString());

function shortened(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length)}…` : text;
}

function commandText(words: readonly string[]): string {
  const [name = '', second = '', ...rest] = words.map(readableText);
  // For SQL, the first element is the whole statement, and the other elements are its parameters.
  if (/\s/.test(name.trim()))
    return words.length === 1
      ? name
      : `${shortened(name.trim().replaceAll(/\s+/g, ' '), 60)} with ${[second, ...rest].join(', ')}`;
  // Omit the script text of EVAL, because it is long and the arguments are more informative.
  return (/^EVAL/i.test(name) ? [name, '…', ...rest] : [name, second, ...rest]).join(' ').trimEnd();
}

function answerText(answer: string): string {
  const [first = '', second = ''] = readableText(answer).split('\r\n');
  if (first === '') return 'no reply';
  if (first === '$-1' || first === '*-1' || first === '_') return 'nil';
  // Shows a short list of one-line answers, such as those of EXEC, because they say whether the lock was taken.
  if (/^\*[1-3]\r\n(([:+].*|_|\$-1)\r\n)+$/.test(answer))
    return `[${answer.split('\r\n').slice(1, -1).map(answerText).join(', ')}]`;
  if (/^[*>]/.test(first)) return `a list of ${first.slice(1)}`;
  return (first.startsWith('$') ? shortTokens(second) : first.slice(1)).slice(0, maxCommandLength);
}

/** Shortens long hex tokens to the form "1a2b…3c4d". Keeps the last digits, because they may be a counter. */
export function shortTokens(text: string): string {
  return text.replaceAll(/\b(?=\d*[a-f-])([\da-f]{4})[\da-f-]{16,}([\da-f-]{4})/g, '$1…$2');
}

/** Formats a request with its source line, for example as "DEL the-lock → 1 (lock.mjs:11)". */
export function sentText(request: Request): string {
  const { place } = request.sender;
  return `${displayText(request)}${place === null ? '' : ` (${placeText(place)})`}`;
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
  return `${request.sender.client === null ? '' : 'client '}${senderOf(history, request)} sent ${sentText(request)}`;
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
