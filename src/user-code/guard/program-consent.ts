/**
 * Keeps the user's code from starting a program while it loads, unless the user has agreed. No guard reaches into a
 * program, so the startup code of an app could use one to empty a folder or a database.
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

const loadingThreadKey = 'lockbench loading thread';
/** True in a thread that the user's code has started while it loaded. All its work counts as loading. */
const isInLoadingThread = getEnvironmentData(loadingThreadKey) === true;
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

/** Throws if the user's code is loading, and the user has not agreed to its programs. */
export function requireConsent(command: string): void {
  if (!(isInLoadingThread || isLoading()) || currentPermission().allowsPrograms || isHarmless(command)) return;
  const place = currentPlace();
  const shown = printable(hideSecrets(command)).slice(0, mostShownCharacters);
  const error = new LockbenchError(
    'NO_CONSENT',
    `while it loads, your code starts the program \`${shown}\`${place === null ? '' : ` (${place})`}. ` +
      'lockbench cannot keep a program from changing your files or servers, so it was not started',
    'Import only the code under test. To run the program each time that lockbench loads your code, add ' +
      '--allow-programs (in the API: allowPrograms).',
  );
  refuse(error);
  throw error;
}

/** Tells the thread that `start` creates whether it belongs to the loading of the user's code. */
export function withConsentInThread<T>(start: () => T): T {
  setEnvironmentData(loadingThreadKey, isInLoadingThread || isLoading());
  try {
    return start();
  } finally {
    setEnvironmentData(loadingThreadKey, false);
  }
}
