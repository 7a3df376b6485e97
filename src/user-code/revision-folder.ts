/**
 * lockbench can copy a git revision to a temporary folder. This file defines the layout of that folder. Child processes
 * can then see from a path whether a file belongs to the copy or to the user's work tree.
 */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isMainThread } from 'node:worker_threads';

export const revisionPrefix = 'lockbench-revision-';
/** Name of the subfolder that contains the files of the git revision. */
export const treeName = 'tree';
/** Name of a symbolic link. It points to the copy of the user's working directory in the git revision. */
export const currentName = 'current';

/** If `file` is in a temporary copy of a git revision, returns the working directory in that copy. Otherwise null. */
export function folderInRevision(file: string): string | null {
  const [, top] = new RegExp(`^(.*/${revisionPrefix}[^/]+)/${treeName}/`).exec(file) ?? [];
  return top === undefined ? null : realpathSync(join(top, currentName));
}

/**
 * If `file` is in a copy of a git revision, changes the working directory to that copy. The user's code may read files,
 * such as Lua scripts, by relative paths. Does nothing in a worker thread, which has no working directory of its own.
 */
export function enterRevision(file: string): void {
  const folder = isMainThread ? folderInRevision(file) : null;
  if (folder !== null) process.chdir(folder);
}

/** Returns the tsconfig.json that tsx should use for a file from a copy of a git revision. Null if there is none. */
export function tsconfigInRevision(file: string): string | null {
  for (let folder = folderInRevision(file); folder?.includes(revisionPrefix) === true; folder = dirname(folder))
    if (existsSync(join(folder, 'tsconfig.json'))) return join(folder, 'tsconfig.json');
  return null;
}
