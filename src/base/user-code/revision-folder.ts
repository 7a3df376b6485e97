/**
 * The layout of the temporary folder with the files of a git revision. Other processes recognise such a file by its
 * path, because they must not load any part of it from the user's work tree.
 */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';

export const revisionPrefix = 'lockbench-revision-';
/** The subfolder with the files. */
export const treeName = 'tree';
/** A link to the folder of the revision that stands for the user's current folder. */
export const currentName = 'current';

/** Returns the folder that stands for the user's current folder. Null if the file is not from a revision. */
export function folderInRevision(file: string): string | null {
  const [, top] = new RegExp(`^(.*/${revisionPrefix}[^/]+)/${treeName}/`).exec(file) ?? [];
  return top === undefined ? null : realpathSync(join(top, currentName));
}

/** Returns the tsconfig.json that tsx would use in the revision of a file. Null if there is none. */
export function tsconfigInRevision(file: string): string | null {
  for (let folder = folderInRevision(file); folder?.includes(revisionPrefix) === true; folder = dirname(folder))
    if (existsSync(join(folder, 'tsconfig.json'))) return join(folder, 'tsconfig.json');
  return null;
}
