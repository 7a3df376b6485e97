/** Finds the user's own code in errors and stack traces. */
import { basename, join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LockbenchError } from '../contract/index.js';
import { hideSecrets } from '../base/passwords.js';
import { shownError, type Supplied } from '../base/outside-data.js';
import { originalPlace } from './source-maps.js';

/** A line of the user's code. */
export interface Place {
  readonly file: string;
  readonly line: number;
}

export const placeText = ({ file, line }: Place): string => `${basename(file)}:${line}`;

/** Returns an error whose stack is deep enough to reach the user's code through the frames of packages. */
export function stackHere(frames = 50): Error {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = frames;
  const here = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  return here;
}

export interface LockError {
  readonly text: string;
  readonly place: Place | null;
}

/** The folder of lockbench's compiled code. */
export const ownCode = `${join(import.meta.dirname, '..', '..')}${sep}`;

/** Returns the file and line of each frame in the error's stack trace, the innermost frame first. */
export function* placesIn(error: unknown): Iterable<Place> {
  const stack = String((error as Partial<Error> | null | undefined)?.stack ?? '');
  for (const [, path, line, column] of stack.matchAll(
    /^\s+at (?:.*? \()?(?:async )?((?:file:\/\/)?\/.*?)(?:\?[^:]*)?:(\d+):(\d+)\)?$/gm,
  )) {
    const file = path!.startsWith('file:') ? fileURLToPath(path!) : path!;
    const place = { file, line: Number(line) };
    yield isOfUser(place) ? originalPlace(file, place.line, Number(column)) : place;
  }
}

function isOfUser({ file }: Place): boolean {
  return !file.includes(`${sep}node_modules${sep}`) && !file.startsWith(ownCode);
}

/** Returns the innermost stack frame in the user's code, skipping npm packages and lockbench. Null if there is none. */
export function placeIn(error: unknown): Place | null {
  for (const place of placesIn(error)) if (isOfUser(place)) return place;
  return null;
}

/** Returns the line of the user's code that is running, such as `jobs.js:7`. Null if the stack has none. */
export function currentPlace(): string | null {
  const place = placeIn(stackHere());
  return place === null ? null : placeText(place);
}

/** Returns the file of each stack frame in lockbench's own code. */
export function ownFilesIn(error: Error): readonly string[] {
  return [...placesIn(error)].map(({ file }) => file).filter((file) => file.startsWith(ownCode));
}

/** Returns all stack frames in the user's code, the innermost one first. */
export function userPlacesIn(error: unknown): readonly Place[] {
  return [...placesIn(error)].filter(isOfUser);
}

/**
 * Returns a function that picks the most specific of a request's source lines: the one that the fewest kinds of
 * requests share. So it avoids a helper that sends all queries, and prefers the code that calls the helper.
 */
export function placePicker(
  requests: readonly (readonly [kind: string, places: readonly Place[]])[],
): (places: readonly Place[]) => Place | undefined {
  const uses = new Map<string, Set<string>>();
  const keyOf = ({ file, line }: Place): string => `${file}:${line}`;
  for (const [kind, places] of requests)
    for (const place of places) uses.set(keyOf(place), (uses.get(keyOf(place)) ?? new Set()).add(kind));
  return (places) => places.toSorted((a, b) => uses.get(keyOf(a))!.size - uses.get(keyOf(b))!.size)[0];
}

/** Returns whether the function that created `error` was called directly by the user's code. */
export function isUserCode(error: Error): boolean {
  const [, caller] = placesIn(error);
  return caller !== undefined && isOfUser(caller);
}

/**
 * Returns whether the function that created `error` was called directly by lockbench. True if the caller is unknown.
 */
export function isOwnCode(error: Error): boolean {
  const [, caller] = placesIn(error);
  return caller?.file.startsWith(ownCode) ?? true;
}

/** The error that is thrown when a user's lock calls `process.exit`. */
export class ExitCall extends Error {
  constructor(code: unknown, subject = 'the lock') {
    super(`${subject} calls process.exit(${typeof code === 'number' ? code : ''})`);
  }

  override toString(): string {
    return this.message;
  }
}

/** Replaces `process.exit` with a function that calls `onExit` and throws. Calls from lockbench itself still exit. */
export function replaceExit(onExit: (call: ExitCall) => void, subject?: string): void {
  const exit = process.exit.bind(process);
  process.exit = (code) => {
    if (isOwnCode(new Error())) return exit(code);
    const call = new ExitCall(code, subject);
    onExit(call);
    throw call;
  };
}

/** Returns the packages that the user's innermost line has called, the innermost one first. */
export function packagesIn({ stack = '' }: Error): readonly string[] {
  const lines = stack.split('\n').filter((line) => !line.includes(ownCode));
  const own = lines.findIndex((line) => /^\s+at (?!.*(?:node:|\/node_modules\/)).*:\d+\)?$/.test(line));
  if (own >= 0) lines.length = own;
  return [...new Set(lines.flatMap((line) => /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(line)?.[1] ?? []))];
}

/**
 * The fields are computed when they are read, because a search sees thousands of errors and shows only a few.
 * @param supplied Set for the error of a call, which loses its quoted values. An error of loading quotes only code.
 */
export function errorOf(error: unknown, supplied?: Supplied): LockError {
  const text = error instanceof LockbenchError ? error.message : String(error);
  return {
    get text() {
      return supplied === undefined ? hideSecrets(text) : shownError(text.replaceAll(/\s+/g, ' '), supplied);
    },
    get place() {
      return placeIn(error);
    },
  };
}
