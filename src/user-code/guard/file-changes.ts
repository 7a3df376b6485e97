/** Says which files a call of `node:fs` would create, delete or overwrite. */
import fs from 'node:fs';
import { basename, dirname, isAbsolute, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

/** `replace` renames another file over this one. `overwrite` includes truncating. */
export type Verb = 'delete' | 'rename' | 'replace' | 'overwrite';

export interface Change {
  readonly verb: Verb;
  /** The real path. */
  readonly path: string;
}

export interface Changes {
  readonly harmed: readonly Change[];
  /** The paths that the call creates if they are missing. Default: none */
  readonly created?: readonly string[];
  /** True if the call also affects the content of a folder. Default: false */
  readonly isRecursive?: boolean;
  /** True if the call fails if its path exists. Default: false */
  readonly isExclusive?: boolean;
  /** True if the call needs the old content of the file. Default: false */
  readonly keepsContent?: boolean;
}

const { O_APPEND, O_CREAT, O_EXCL, O_RDWR, O_TRUNC, O_WRONLY, COPYFILE_EXCL } = fs.constants;

/** Keeps `..` in the path, because it means something else after a symbolic link. */
export function pathOf(given: unknown): string {
  if (typeof given === 'number') return `/dev/fd/${given}`;
  // Node.js also takes the URL objects of other classes.
  if ('href' in Object(given)) return fileURLToPath(given as URL);
  const path = String(given instanceof Uint8Array ? Buffer.from(given) : given);
  return isAbsolute(path) ? path : `${process.cwd()}/${path}`;
}

/** Resolves the links in the folders above a path. These folders need not exist. */
export function entryPath(given: unknown): string {
  const path = pathOf(given);
  const isFolder = /\/\.{0,2}$/.test(path);
  if (isFolder && fs.existsSync(path)) return fs.realpathSync.native(path);
  const parent = dirname(path);
  return join(fs.existsSync(parent) ? fs.realpathSync.native(parent) : entryPath(parent), basename(path));
}

/** Also follows a link at the path itself, as a write does. */
export function targetPath(given: unknown): string {
  const path = pathOf(given);
  return fs.existsSync(path) ? fs.realpathSync.native(path) : entryPath(path);
}

/** Returns a path and all paths below it, each folder after its content. */
export function entriesUnder(path: string, followsLinks = false): readonly string[] {
  const stat = followsLinks ? fs.statSync : fs.lstatSync;
  if (stat(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  return [...fs.readdirSync(path).flatMap((name) => entriesUnder(join(path, name), followsLinks)), path];
}

/** Returns the paths that the entries of `from` get if it is copied or moved to `to`. */
const pathsAfterMove = (from: string, to: string, followsLinks = false): string[] =>
  entriesUnder(from, followsLinks).map((one) => join(to, relative(from, one)));

function meaningOf(flags: unknown): Readonly<Record<'creates' | 'isExclusive' | 'truncates' | 'seeks', boolean>> {
  if (typeof flags !== 'number') {
    const has = (pattern: RegExp): boolean => typeof flags === 'string' && pattern.test(flags);
    return { creates: has(/[wa]/), isExclusive: has(/x/), truncates: has(/w/), seeks: has(/r.*\+/) };
  }
  const has = (bits: number): boolean => (flags & bits) !== 0;
  return {
    creates: has(O_CREAT),
    isExclusive: has(O_CREAT) && has(O_EXCL),
    truncates: has(O_TRUNC),
    seeks: has(O_WRONLY | O_RDWR) && !has(O_APPEND),
  };
}

function opening(given: unknown, flags: unknown): Changes {
  const { creates, isExclusive, truncates, seeks } = meaningOf(flags);
  // A write to an open file continues at its position, as for a log.
  if (typeof given === 'number' || 'fd' in Object(given) || !(creates || truncates || seeks)) return { harmed: [] };
  const path = targetPath(given);
  return {
    harmed: !isExclusive && (truncates || seeks) ? [{ verb: 'overwrite', path }] : [],
    created: creates ? [path] : [],
    isExclusive,
    keepsContent: !truncates && !isExclusive,
  };
}

const creating = (path: unknown): Changes => ({ harmed: [], created: [entryPath(path)], isExclusive: true });
const truncating = (path: unknown): Changes => ({
  harmed: [{ verb: 'overwrite', path: targetPath(path) }],
  keepsContent: true,
});
const removing = (path: unknown, options: unknown): Changes => ({
  harmed: [{ verb: 'delete', path: entryPath(path) }],
  isRecursive: Object(options).recursive === true,
});

/** For each function of `node:fs` that can create or harm a file, returns its changes from its arguments. */
export const changesOf = {
  unlink: (path) => removing(path, {}),
  rm: removing,
  rmdir: removing,
  truncate: truncating,
  ftruncate: truncating,
  rename(...paths): Changes {
    const [from, to] = paths.slice(0, 2).map(entryPath);
    return {
      harmed: [
        { verb: 'rename', path: from },
        { verb: 'replace', path: to },
      ],
      created: pathsAfterMove(from, to),
      isRecursive: true,
    };
  },
  open: opening,
  readFile: (path, options) => opening(path, Object(options).flag || 'r'),
  writeFile: (path, _, options) => opening(path, Object(options).flag || 'w'),
  appendFile: (path, _, options) => opening(path, Object(options).flag || 'a'),
  copyFile: (_, to, mode) => opening(to, ((mode as number) & COPYFILE_EXCL) === 0 ? 'w' : 'wx'),
  cp(from, to, options): Changes {
    const paths = pathsAfterMove(pathOf(from), pathOf(to), Object(options).dereference === true).map(targetPath);
    return { harmed: paths.map((path) => ({ verb: 'overwrite', path })), created: paths };
  },
  mkdir: creating,
  link: (_, path) => creating(path),
  symlink: (_, path) => creating(path),
} satisfies Readonly<Record<string, (...args: unknown[]) => Changes>>;

/** The same for the functions of other modules that write a file by its name. */
export const diagnosticWriters = {
  writeReport: (name: unknown) => opening(typeof name === 'string' ? join(process.report.directory, name) : 0, 'w'),
  writeHeapSnapshot: (path: unknown) => opening(path ?? 0, 'w'),
};
