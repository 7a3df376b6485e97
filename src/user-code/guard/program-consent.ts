/**
 * Keeps the user's code from starting a program while it loads or is under load, unless the user has agreed. No guard
 * reaches into a program, so the startup code or a job of an app could use one to empty a folder or a database.
 */
import { BroadcastChannel, getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { hideSecrets } from '../../base/passwords.js';
import { printable } from '../../base/terminal-text.js';
import { errorData, fromErrorData, LockbenchError, type ErrorData } from '../../contract/errors.js';
import { currentPermission } from '../permission.js';
import { currentPlace } from '../user-code.js';
import { isLoading } from './actor.js';

/** Compilers, and the read-only queries that common packages make when they are imported. */
const harmlessCommand =
  /^([^\s=]*\/)?((npx )?(tsc|tsgo|esbuild|swc)|git (-C \S+ |--no-pager )*(rev-parse|describe|log)|ldd|getconf|uname|which|true)( |$)/;
const harmlessRedirection = /\d?>\s*(&\d|\/dev\/null)/g;
/** Matches a quoted text in which the shell runs nothing. */
const plainText = /'[^']*'|"[^"$`\\]*"/g;
/** These parts of a command can write a file, or run another program. */
const sideEffect = /[<>`]|\$\(| --output\b/;
const mostShownCharacters = 200;

type Occasion = 'while it loads' | 'in a call';

const advice: Readonly<Record<Occasion, string>> = {
  'while it loads': 'Import only the code under test. To run the program each time that lockbench loads your code',
  'in a call': 'Replace the program with an effect, or use node:fs, which is guarded. To run it in every call',
};

const threadKey = 'lockbench consent';
/** Applies to all work of this thread that is not loading. A thread of the user's code takes it from its parent. */
let usualOccasion = (getEnvironmentData(threadKey) ?? null) as Occasion | null;

const currentOccasion = (): Occasion | null => (isLoading() ? 'while it loads' : usualOccasion);

/** Call it in a worker of an application's load test. Its calls are repeated thousands of times, with real files. */
export function requireConsentInCalls(): void {
  usualOccasion = 'in a call';
}

/** Carries a refusal from a thread of the user's code to the thread that can end the run. */
const refusals = new BroadcastChannel('lockbench programs');
refusals.unref();
let refuse = (error: LockbenchError): void => refusals.postMessage(errorData(error));

/** Names the function that ends the run after a refusal, even if the user's code catches the error. */
export function onMissingConsent(endRun: typeof refuse): void {
  refuse = endRun;
  refusals.onmessage = (event) => endRun(fromErrorData((event as { data: ErrorData }).data));
}

export function isHarmless(command: string): boolean {
  const plain = command.replace(plainText, (text) => text.replace(/[<>|;&'"]/g, '')).replace(harmlessRedirection, '');
  const parts = plain.split(/[;&|\n]/).map((part) => part.trim());
  return !sideEffect.test(plain) && parts.every((part) => part === '' || harmlessCommand.test(part));
}

/** Throws if a program needs consent now, and the user has not agreed. */
export function requireConsent(command: string): void {
  const occasion = currentOccasion();
  if (occasion === null || currentPermission().allowsPrograms || isHarmless(command)) return;
  const place = currentPlace();
  const shown = printable(hideSecrets(command)).slice(0, mostShownCharacters);
  const error = new LockbenchError(
    'NO_CONSENT',
    `${occasion}, your code starts the program \`${shown}\`${place === null ? '' : ` (${place})`}. ` +
      'lockbench cannot keep a program from changing your files or servers, so it was not started',
    `${advice[occasion]}, add --allow-programs (in the API: allowPrograms).`,
  );
  refuse(error);
  throw error;
}

/** Tells the thread that `start` creates whether its programs need consent. */
export function withConsentInThread<T>(start: () => T): T {
  setEnvironmentData(threadKey, currentOccasion() ?? undefined);
  try {
    return start();
  } finally {
    setEnvironmentData(threadKey, undefined);
  }
}
