/** Finds the user's own code in errors and stack traces. */
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LockbenchError } from '../../contract/index.js';
import { hideSecrets } from '../passwords.js';

/** A line of the user's code. */
export interface Place {
  readonly file: string;
  readonly line: number;
}

export interface LockError {
  readonly text: string;
  readonly place: Place | null;
}

const ownCode = `${join(import.meta.dirname, '..', '..', '..')}${sep}`;

/** Returns the places of a stack trace, the innermost one first. */
function* placesIn(error: unknown): Iterable<Place> {
  const stack = error instanceof Error ? (error.stack ?? '') : '';
  for (const [, path, line] of stack.matchAll(
    /^\s+at (?:.*? \()?(?:async )?((?:file:\/\/)?\/.*?)(?:\?[^:]*)?:(\d+):\d+\)?$/gm,
  )) {
    const file = path!.startsWith('file:') ? fileURLToPath(path!) : path!;
    yield { file, line: Number(line) };
  }
}

function isOfUser({ file }: Place): boolean {
  return !file.includes(`${sep}node_modules${sep}`) && !file.startsWith(ownCode);
}

/** Returns the innermost place in a stack trace that belongs neither to a package nor to lockbench. Null if there is none. */
export function placeIn(error: unknown): Place | null {
  for (const place of placesIn(error)) if (isOfUser(place)) return place;
  return null;
}

/** Returns whether the user's code has directly called the function that has created the error. */
export function isUserCode(error: Error): boolean {
  const [, caller] = placesIn(error);
  return caller !== undefined && isOfUser(caller);
}

/** The same for the code of lockbench. */
export function isOwnCode(error: Error): boolean {
  const [, caller] = placesIn(error);
  return caller?.file.startsWith(ownCode) ?? true;
}

/** Stands for a call of `process.exit` by a lock. */
export class ExitCall extends Error {
  constructor(code: unknown) {
    super(`the lock calls process.exit(${typeof code === 'number' ? code : ''})`);
  }

  override toString(): string {
    return this.message;
  }
}

/** Calls `onExit` in place of `process.exit`, unless lockbench itself wants to end. */
export function replaceExit(onExit: (call: ExitCall) => void): void {
  const exit = process.exit.bind(process);
  process.exit = (code) => {
    if (isOwnCode(new Error())) return exit(code);
    const call = new ExitCall(code);
    onExit(call);
    throw call;
  };
}

/** Returns the names of the packages in a stack trace, the innermost one first. */
export function packagesIn({ stack = '' }: Error): readonly string[] {
  const lines = stack.split('\n').filter((line) => !line.includes(ownCode));
  return [...new Set(lines.flatMap((line) => /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(line)?.[1] ?? []))];
}

export function errorOf(error: unknown): LockError {
  return { text: hideSecrets(error instanceof LockbenchError ? error.message : String(error)), place: placeIn(error) };
}
