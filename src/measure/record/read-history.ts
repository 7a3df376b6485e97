/** Reads the record files of one round. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { History } from '../../contract/index.js';
import type { ChunkSource } from './chunk-places.js';
import { openGrants } from './grant-files.js';
import { readResource } from './resource-rows.js';
import type { Round } from './round.js';
import { workerPrefix } from './run-folder.js';
import { readTrace } from './trace.js';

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
    trace: readTrace(folder),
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
