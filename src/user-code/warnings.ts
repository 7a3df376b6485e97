/** Passes what the guards have done from any thread or child process on to the main process, which reports it. */
import { BroadcastChannel, isMainThread } from 'node:worker_threads';
import { printable } from '../base/terminal-text.js';
import { hideSecrets } from '../base/passwords.js';

/** A side effect of the user's code that a guard has prevented. */
export interface Blocked {
  readonly action: 'change' | 'connect' | 'start' | 'signal';
  /** The path of a file, the address of a server, or a description of a program, a thread or a process. */
  readonly target: string;
  /** The line of the user's code, such as `jobs.js:7`. Null if it is unknown. */
  readonly place: string | null;
}

export type Warning = { readonly kind: 'warning'; readonly topic: string } & (
  { readonly text: string } | { readonly blocked: Blocked }
);

/** Above this many targets, a sentence counts the others. */
const mostNamed = 10;

const topics = new Set<string>();
const blocked = new Map<string, Blocked>();
const threads = new BroadcastChannel('lockbench warnings');
let pass = (warning: Warning): void => {
  if ('text' in warning) process.stderr.write(`${printable(warning.text)}\n`);
};

export function receiveWarning(warning: Warning): void {
  if (topics.has(warning.topic)) return;
  topics.add(warning.topic);
  if ('blocked' in warning) blocked.set(warning.topic, warning.blocked);
  if (isMainThread) pass(warning);
  else threads.postMessage(warning);
}

/** Prints a text on standard error, unless it is not the first about its topic. */
export function warnUser(text: string, topic: string): void {
  receiveWarning({ kind: 'warning', text, topic });
}

export function noteBlocked(one: Blocked): void {
  receiveWarning({ kind: 'warning', blocked: one, topic: `${one.action} ${one.target}` });
}

export function passWarningsTo(receiver: typeof pass): void {
  pass = receiver;
}

const sentences: Readonly<Record<Blocked['action'], (targets: string) => string>> = {
  change: (targets) => `your code tried to delete or overwrite ${targets}. lockbench skipped these changes`,
  connect: (targets) => `lockbench blocked a background connection to ${targets}. Nothing was sent there`,
  signal: (targets) => `your code tried to signal ${targets}, which it has not started. lockbench skipped that`,
  start: (targets) => `not tested: background work that was about to start ${targets}`,
};

/** Returns one sentence for each kind of side effect that the guards have prevented so far. */
export function blockedTexts(): readonly string[] {
  const all = [...blocked.values()];
  return Object.entries(sentences).flatMap(([action, sentence]) => {
    const own = all.filter((one) => one.action === action).toSorted((a, b) => a.target.localeCompare(b.target, 'en'));
    if (own.length === 0) return [];
    const named = own.slice(0, mostNamed);
    const others = own.length > mostNamed ? ` and ${own.length - mostNamed} more` : '';
    const places = [...new Set(named.flatMap(({ place }) => place ?? []))];
    const where = places.length === 0 ? '' : ` (${places.join(', ')})`;
    return printable(hideSecrets(sentence(`${named.map(({ target }) => target).join(', ')}${others}${where}`)));
  });
}

/** Starts an empty list of blocked side effects, so that the next report names only its own. */
export function forgetBlocked(): void {
  for (const topic of blocked.keys()) topics.delete(topic);
  blocked.clear();
}

if (isMainThread) threads.onmessage = (event) => receiveWarning((event as { data: Warning }).data);
threads.unref();
