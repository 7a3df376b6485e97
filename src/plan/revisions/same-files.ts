/**
 * Compares the user's files with the copy of a revision. It reads the files and does not ask git, because a lock can
 * also read untracked and ignored files, and git can be told to overlook changes.
 */
import { lstatSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { cacheNames, realPath, type Trees } from './links.js';

/** Matches the folder of one run in the results folder, such as 20260101T120000Z-redlock-42. */
const runFolder = /^\d{8}T\d{6}Z-/;

function targetOf(path: string): string {
  return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true ? realPath(path) : path;
}

/**
 * Returns the first path that differs between the work tree and the copy, relative to the repository root. Null if all
 * files and packages are the same. Empty folders, caches of build tools and lockbench's own results do not count.
 * @param results Absolute path of the results folder
 */
export function firstDifference(trees: Trees, results: string): string | null {
  const { root, tree } = trees;
  const resultsFolder = realPath(results);
  const visited = new Set<string>();

  function isSkipped(folder: string, name: string): boolean {
    if (name === '.git' || join(folder, name) === dirname(tree)) return true;
    return basename(folder) === 'node_modules'
      ? cacheNames.includes(name)
      : folder === resultsFolder && runFolder.test(name);
  }

  function compare(ownPath: string, copiedPath: string): string | null {
    const [own, copied] = [targetOf(ownPath), targetOf(copiedPath)];
    // Skips a link from the copy to the user's own packages. Also skips a known pair, because links can form a cycle.
    if (own === copied || visited.has(`${own}\0${copied}`)) return null;
    visited.add(`${own}\0${copied}`);
    const [a, b] = [own, copied].map((path) => statSync(path, { throwIfNoEntry: false }));
    if (a?.isFile() === true && b?.isFile() === true) {
      const isSame = a.size === b.size && (a.mode & 0o100) === (b.mode & 0o100);
      return isSame && readFileSync(own).equals(readFileSync(copied)) ? null : ownPath;
    }
    if (a?.isDirectory() === false || b?.isDirectory() === false) return ownPath;
    const names = [...(a === undefined ? [] : readdirSync(own)), ...(b === undefined ? [] : readdirSync(copied))];
    // Packages come last, because they are many, and a change is usually elsewhere.
    const isPackages = (name: string): number => Number(name === 'node_modules');
    for (const name of [...new Set(names)].toSorted((x, y) => isPackages(x) - isPackages(y))) {
      const found = isSkipped(own, name) ? null : compare(join(own, name), join(copied, name));
      if (found !== null) return found;
    }
    return null;
  }

  try {
    const found = compare(root, realPath(tree));
    return found && relative(root, found);
  } catch (error) {
    // A file that cannot be read may differ.
    return relative(root, (error as NodeJS.ErrnoException).path ?? root) || '.';
  }
}
