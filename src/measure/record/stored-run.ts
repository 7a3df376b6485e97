import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import {
  LockbenchError,
  resultSchemaVersion,
  type History,
  type Result,
  type StoredHistograms,
} from '../../contract/index.js';
import { withoutEarlierVerdicts } from '../../base/earlier-names.js';
import { readTextFile, whyUnreadable } from '../../base/small-file.js';
import type { ChunkSource } from './chunk-places.js';
import { openGrants } from './grant-files.js';
import { readResource } from './resource-rows.js';
import type { Round } from './round.js';
import { workerPrefix } from './run-folder.js';
import { readTrace } from './trace.js';
import { convertHistograms, convertResult, convertRound, convertTrace, type OldResult } from './version-1.js';

export function readResult(folder: string): Result {
  return currentResult(readStored(join(folder, 'summary.json'), JSON.parse) as Result | OldResult, folder);
}

/** Converts the result of any version to the current format. */
export function currentResult(stored: Result | OldResult, folder: string): Result {
  const { schemaVersion } = stored;
  if (schemaVersion === resultSchemaVersion) return { ...withoutEarlierVerdicts(stored), folder };
  if (schemaVersion === 1) return { ...convertResult(stored), folder };
  throw unreadable(folder, schemaVersion, resultSchemaVersion);
}

export function unreadable(folder: string, version: unknown, latest: number): LockbenchError {
  return new LockbenchError(
    'BAD_RUN_FOLDER',
    `the results in ${folder} have the format version ${JSON.stringify(version)}, but this version of lockbench reads only the format versions 1 to ${latest}`,
    'Open them with the version of lockbench that created them.',
  );
}

export function readHistograms(folder: string): readonly StoredHistograms[] {
  return convertHistograms(readStored(join(folder, 'histograms.json'), JSON.parse) as readonly StoredHistograms[]);
}

export interface StoredRound {
  readonly round: Round;
  /**
   * Reads the recorded lock operations from disk.
   * @param onRows Progress callback. It receives the number of rows read so far.
   */
  history(onRows: (rows: number) => void): History;
}

/** Reads the stored measurements of a run. Skips a measurement if its `round.json` is missing. */
export function readRounds(folder: string): StoredRound[] {
  const history = join(folder, 'history');
  const names = existsSync(history) ? readdirSync(history).sort() : [];
  return names
    .map((name) => join(history, name))
    .filter((path) => basename(path) !== 'control' && existsSync(join(path, 'round.json')))
    .map(storedRound);
}

function storedRound(folder: string): StoredRound {
  const round = convertRound(readStored(join(folder, 'round.json'), JSON.parse) as Round);
  return { round, history: (onRows) => readHistory(folder, round, [], onRows) };
}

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

/**
 * Returns all recorded data of one measurement. Combines the data from `round.json` with the record files in `folder`.
 */
export function readHistory(
  folder: string,
  { history, memory }: Pick<Round, 'history' | 'memory'>,
  more: readonly ChunkSource[] = [],
  onRows?: (rows: number) => void,
): History {
  const { grants, cut } = openGrants([...chunkFiles(folder), ...more], onRows);
  const atResource = readResource(folder);
  return {
    ...history,
    rows: grants,
    lost: [...history.lost, ...cut, ...(atResource?.cut ?? [])],
    resource: memory ?? (atResource === null ? null : { kind: 'server', rows: atResource.rows }),
    trace: convertTrace(readTrace(folder)),
  };
}

/**
 * Returns the files with the recorded lock operations. The workers' own files come first. Then come the files with
 * records that were saved later, after a write error.
 */
export function chunkFiles(folder: string): ChunkSource[] {
  let names: string[] = [];
  try {
    names = readdirSync(folder).filter((name) => name.endsWith('.chunk'));
  } catch {
    // Ignore this error. If the folder does not exist, there are no files to read.
  }
  const own = names.filter((name) => name.startsWith(workerPrefix)).sort();
  const kept = names.filter((name) => !name.startsWith(workerPrefix)).sort();
  return [...own, ...kept].map((name) => ({ name, from: join(folder, name) }));
}
