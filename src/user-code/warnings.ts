/** Passes a warning from any thread or child process on to the main process, which prints it. */
import { BroadcastChannel, isMainThread } from 'node:worker_threads';
import { printable } from '../base/terminal-text.js';

export interface Warning {
  readonly kind: 'warning';
  readonly text: string;
  /** Only the first warning about a topic is printed. */
  readonly topic: string;
}

const topics = new Set<string>();
const threads = new BroadcastChannel('lockbench warnings');
let pass = ({ text }: Warning): void => void process.stderr.write(`${printable(text)}\n`);

export function warnUser(text: string, topic: string): void {
  if (topics.has(topic)) return;
  topics.add(topic);
  if (isMainThread) pass({ kind: 'warning', text, topic });
  else threads.postMessage([text, topic]);
}

export function passWarningsTo(receiver: typeof pass): void {
  pass = receiver;
}

if (isMainThread) threads.onmessage = (event) => warnUser(...(event as { data: [string, string] }).data);
threads.unref();
