/**
 * Copies packages into the temporary copy of a git revision, so that no link points out of that copy. A build in the
 * copy then cannot change the user's files through a link.
 */
import {
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  statSync,
  symlinkSync,
  unlinkSync,
} from 'node:fs';
import { copyFile, rename } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { LockbenchError } from '../../contract/index.js';

export interface Trees {
  /** The root folder of the user's repository. */
  readonly root: string;
  /** The root folder of the temporary copy of the git revision. */
  readonly tree: string;
}

/** Caches of build tools in node_modules. They describe the user's files, so a build in the copy must not see them. */
export const cacheNames: readonly string[] = ['.cache', '.tmp', '.vite'];

/** Returns true if `path` is `folder` or is below it. */
export function isInside(folder: string, path: string): boolean {
  return relative(folder, path).split(sep)[0] !== '..';
}

/** Returns a path and all folders above it, the nearest one first. */
export function upwards(path: string): readonly string[] {
  return path === '' ? ['.'] : dirname(path) === path ? [path] : [path, ...upwards(dirname(path))];
}

/** Resolves symbolic links. The path need not exist. */
export function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realPath(dirname(path)), basename(path));
}

/** Returns where a file of this machine belongs in the copy. Files outside of the repository are put next to `tree`. */
export function placeInCopy({ root, tree }: Trees, path: string): string {
  if (isInside(dirname(tree), path)) return path;
  return isInside(root, path) ? join(tree, relative(root, path)) : join(dirname(tree), 'outside', path);
}

/**
 * Copies node_modules folders, and makes all symbolic links of the copy point into the copy. A link to a file in the
 * user's repository then points to the same path in the copy. A linked package outside the repository, as after
 * `npm link`, is copied too.
 */
export async function copyWithoutLinksOut(
  trees: Trees,
  modules: readonly (readonly [from: string, to: string])[],
): Promise<void> {
  const { root, tree } = trees;
  /** Files and folders to copy. `link` adds more of them during the copying. */
  const sources = new Set<string>();

  function link(target: string, at: string): void {
    const place = placeInCopy(trees, target);
    const isOwn = isInside(root, target);
    const folders = upwards(target).filter((one) => !isOwn || isInside(root, one));
    const installed = folders.findLast((one) => basename(one) === 'node_modules');
    if (place !== target && existsSync(target)) {
      if (installed !== undefined) sources.add(installed);
      else if (!isOwn && statSync(target).isFile()) sources.add(target);
      else if (!isOwn && existsSync(join(target, 'package.json')))
        for (const one of [target, ...folders.map((above) => join(above, 'node_modules'))].filter(existsSync))
          sources.add(one);
      // Other folders, such as one for logs, are created empty, because they can be very large.
      else if (!isOwn) mkdirSync(place, { recursive: true });
    }
    if (place !== at) symlinkSync(relative(dirname(at), place) || '.', at);
  }

  const visited = new Set<string>();
  /** Copies a folder. If `from` is already inside the copy, only replaces the links in that folder. */
  async function visit(from: string): Promise<void> {
    const to = placeInCopy(trees, from);
    // If the copy already has this folder, such as its own node_modules, the user's packages are not added to it.
    if (visited.has(from) || (from !== to && visited.has(to))) return;
    visited.add(from);
    mkdirSync(to, { recursive: true });
    const isSkipped = (name: string): boolean =>
      name === '.git' || (basename(from) === 'node_modules' && cacheNames.includes(name));
    const entries = readdirSync(from, { withFileTypes: true }).filter(({ name }) => !isSkipped(name));
    for (const { name } of entries.filter((one) => one.isSymbolicLink())) {
      const target = realPath(resolve(from, readlinkSync(join(from, name))));
      if (from === to && isInside(dirname(tree), target)) continue;
      if (from === to) unlinkSync(join(to, name));
      link(target, join(to, name));
    }
    const copy = async (name: string): Promise<void> => {
      if (from !== to) return copyFile(join(from, name), join(to, name), constants.COPYFILE_FICLONE);
      // Replaces a hard link by a real copy. pnpm and Bun install hard links to their cache, so the user's node_modules
      // can share this file.
      if (statSync(join(to, name)).nlink === 1) return;
      await copyFile(join(to, name), join(to, `${name}.lockbench`), constants.COPYFILE_FICLONE);
      await rename(join(to, `${name}.lockbench`), join(to, name));
    };
    await Promise.all(entries.filter((one) => one.isFile()).map(({ name }) => copy(name)));
    for (const { name } of entries.filter((one) => one.isDirectory()))
      if (from === to || join(from, name) !== dirname(tree)) await visit(join(from, name));
  }

  try {
    await visit(tree);
    for (const [from, to] of modules) {
      sources.add(realpathSync(from));
      link(realpathSync(from), to);
    }
    for (const source of sources)
      if (statSync(source).isDirectory()) await visit(realpathSync(source));
      else {
        mkdirSync(dirname(placeInCopy(trees, source)), { recursive: true });
        await copyFile(source, placeInCopy(trees, source));
      }
  } catch (cause) {
    const message = `your dependencies could not be copied: ${(cause as Error).message}`;
    const hint = 'Check that you can read them, and that the folder in TMPDIR has room for them.';
    throw new LockbenchError('NOT_WRITABLE', message, hint, { cause });
  }
}
