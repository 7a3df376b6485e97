/** Finds the user's own code in errors and stack traces. */
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LockbenchError } from '../contract/index.js';
import { hideSecrets } from './passwords.js';

/** A line of the user's code. */
export interface Place {
  readonly file: string;
  readonly line: number;
}

export interface LockError {
  readonly text: string;
  readonly place: Place | null;
}

const ownCode = `${join(import.meta.dirname, '..', '..')}${sep}`;

/** Returns the innermost place in a stack trace that belongs neither to a package nor to lockbench. Null if there is none. */
export function placeIn(error: unknown): Place | null {
  const stack = error instanceof Error ? (error.stack ?? '') : '';
  for (const [, path, line] of stack.matchAll(
    /^\s+at (?:.*? \()?(?:async )?((?:file:\/\/)?\/.*?)(?:\?[^:]*)?:(\d+):\d+\)?$/gm,
  )) {
    const file = path!.startsWith('file:') ? fileURLToPath(path!) : path!;
    if (!file.includes(`${sep}node_modules${sep}`) && !file.startsWith(ownCode)) return { file, line: Number(line) };
  }
  return null;
}

/** Returns the names of the packages in a stack trace, the innermost one first. */
export function packagesIn({ stack = '' }: Error): readonly string[] {
  const lines = stack.split('\n').filter((line) => !line.includes(ownCode));
  return [...new Set(lines.flatMap((line) => /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(line)?.[1] ?? []))];
}

export function errorOf(error: unknown): LockError {
  return { text: hideSecrets(error instanceof LockbenchError ? error.message : String(error)), place: placeIn(error) };
}
