/**
 * Defines the layout of the temporary folder that holds a copy of a git revision. Child processes recognise files in
 * this folder by their path, so that they do not mix them with files from the user's work tree.
 */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';

export const revisionPrefix = 'lockbench-revision-';
/** Name of the subfolder that contains the files of the git revision. */
export const treeName = 'tree';
/** Name of the symbolic link to the folder in the git revision that corresponds to the user's working directory. */
export const currentName = 'current';

/**
 * Returns the equivalent of the user's working directory in the copy of a git revision that contains `file`. Null if
 * `file` is not in such a copy.
 */
export function folderInRevision(file: string): string | null {
  const [, top] = new RegExp(`^(.*/${revisionPrefix}[^/]+)/${treeName}/`).exec(file) ?? [];
  return top === undefined ? null : realpathSync(join(top, currentName));
}

/** Returns the tsconfig.json that tsx should use for a file from a copy of a git revision. Null if there is none. */
export function tsconfigInRevision(file: string): string | null {
  for (let folder = folderInRevision(file); folder?.includes(revisionPrefix) === true; folder = dirname(folder))
    if (existsSync(join(folder, 'tsconfig.json'))) return join(folder, 'tsconfig.json');
  return null;
}
