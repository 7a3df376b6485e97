/** Reads a file of a results folder, and explains why that fails. */
import { join } from 'node:path';
import { LockbenchError } from '../contract/index.js';
import { readTextFile, whyUnreadable } from '../base/small-file.js';

/** Reads and parses a file from a results folder. Throws a LockbenchError if this fails. */
export function readStored<T>(path: string, parse: (text: string) => T): T {
  try {
    return parse(readTextFile(path));
  } catch (cause) {
    if (cause instanceof LockbenchError) throw cause;
    throw new LockbenchError(
      'BAD_RUN_FOLDER',
      `${path} cannot be read: ${whyUnreadable(cause)}`,
      'Give the folder of a finished run, such as results/20260101T120000Z-redlock-42.',
      { cause },
    );
  }
}

/** Reads a JSON file of a kind that has had only one schema version. */
export function readVersion1<T extends { readonly schemaVersion: 1 }>(folder: string, file: string): T {
  const stored = readStored(join(folder, file), JSON.parse) as T;
  if (stored.schemaVersion !== 1) throw unknownVersion(folder, stored.schemaVersion, 1);
  return stored;
}

export function unknownVersion(folder: string, version: unknown, latest: number): LockbenchError {
  return new LockbenchError(
    'BAD_RUN_FOLDER',
    `the results in ${folder} have the format version ${JSON.stringify(version)}, but this version of lockbench reads only the format versions 1 to ${latest}`,
    'Open them with the version of lockbench that created them.',
  );
}
