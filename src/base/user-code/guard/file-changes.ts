/** Intercepts the functions of `node:fs` that delete, rename, truncate or overwrite, and lists the files that a run creates. */
import { AsyncResource } from 'node:async_hooks';
import fs from 'node:fs';
import { devNull } from 'node:os';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { around } from './started-code.js';

export type Verb = 'delete' | 'rename' | 'truncate' | 'overwrite';

export interface FileRules {
  /** Returns true if the running code may change any file. */
  isFree(verb: Verb): boolean;
  /** Returns the error for a change of an old file. Null to skip the change without an error. */
  refuse(what: string): Error | null;
  unguarded(run: () => unknown): unknown;
}

interface Changes {
  readonly harmed: readonly (readonly [Verb, unknown])[];
  /** A path that the function creates if it is missing. */
  readonly created?: unknown;
}

const { O_APPEND, O_CREAT, O_EXCL, O_RDWR, O_TRUNC, O_WRONLY, COPYFILE_EXCL } = fs.constants;

function opening(path: unknown, flags: unknown): Changes {
  const has = (bits: number): boolean => ((flags as number) & bits) !== 0;
  const [creates, overwrites] =
    typeof flags === 'string'
      ? [/[wa]/.test(flags), /^[^ax]*[w+][^x]*$/.test(flags)]
      : [has(O_CREAT), !has(O_EXCL) && (has(O_TRUNC) || (has(O_WRONLY | O_RDWR) && !has(O_APPEND)))];
  // A write to an open file continues at its position, as for a log.
  if (typeof path === 'number' || 'fd' in Object(path)) return { harmed: [] };
  return { harmed: overwrites ? [['overwrite', path]] : [], created: creates ? path : undefined };
}

const pathOf = (given: unknown): string =>
  typeof given === 'number' ? `/dev/fd/${given}` : resolve(given instanceof URL ? fileURLToPath(given) : String(given));

function entriesUnder(path: string): readonly string[] {
  if (fs.lstatSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  return [...fs.readdirSync(path).flatMap((name) => entriesUnder(join(path, name))), path];
}

const only =
  (verb: Verb) =>
  (path: unknown): Changes => ({ harmed: [[verb, path]] });

const changesOf: Readonly<Record<string, (...args: unknown[]) => Changes>> = {
  unlink: only('delete'),
  rm: only('delete'),
  rmdir: only('delete'),
  truncate: only('truncate'),
  ftruncate: only('truncate'),
  rename: (from, to) => ({
    harmed: [
      ['rename', from],
      ['delete', to],
    ],
    created: isOwn(realPath(pathOf(from), false)) ? to : undefined,
  }),
  open: opening,
  writeFile: (path, _, options) => opening(path, Object(options).flag ?? 'w'),
  appendFile: (path, _, options) => opening(path, Object(options).flag ?? 'a'),
  copyFile: (_, to, mode) => opening(to, ((mode as number) & COPYFILE_EXCL) === 0 ? 'w' : 'wx'),
  cp: (from, to) => ({
    harmed: entriesUnder(pathOf(from)).map((one) => ['overwrite', join(pathOf(to), relative(pathOf(from), one))]),
    created: to,
  }),
};

const ownFiles = new Set<string>();
/** The file in which all processes of a run list their new files, and how much of it is in `ownFiles`. */
let shared: { readonly fd: number; bytes: number } | null = null;
let startedMs = performance.timeOrigin;

export function shareOwnFiles(folder: string): void {
  shared = { fd: fs.openSync(join(folder, 'created'), 'a+'), bytes: 0 };
  startedMs = fs.fstatSync(shared.fd).birthtimeMs || startedMs;
}

function isOwn(path: string): boolean {
  if (shared !== null && !ownFiles.has(path)) {
    const news = Buffer.alloc(fs.fstatSync(shared.fd).size - shared.bytes);
    shared.bytes += fs.readSync(shared.fd, news, 0, news.length, shared.bytes);
    for (const one of news.toString().split('\0')) ownFiles.add(one);
  }
  return ownFiles.has(path);
}

const realPath = (path: string, followsLink: boolean): string =>
  followsLink ? fs.realpathSync(path) : join(fs.realpathSync(dirname(path)), basename(path));

/** A wrong path can harm nothing. The function of Node.js reports it. */
function unlessWrong<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch {
    return undefined;
  }
}

function harmsOldFile(verb: Verb, path: string): boolean {
  const isWrite = verb === 'overwrite' || verb === 'truncate';
  const real = realPath(path, isWrite);
  const stats = fs.lstatSync(real);
  if (isWrite) return stats.isFile() && !isOwn(real);
  if (!stats.isDirectory()) return !isOwn(real);
  return stats.birthtimeMs < startedMs || fs.readdirSync(real).some((name) => harmsOldFile(verb, join(real, name)));
}

function noteCreation(path: string): void {
  if (fs.lstatSync(path, { throwIfNoEntry: false }) !== undefined) return;
  const real = realPath(path, false);
  if (shared !== null && !ownFiles.has(real)) fs.writeSync(shared.fd, `${real}\0`);
  ownFiles.add(real);
}

/** Ends a function of each style without its work. */
const endings = {
  sync(error: Error | null): void {
    if (error !== null) throw error;
  },
  callback: (error: Error | null, args: unknown[]) => process.nextTick(args.at(-1) as () => void, error),
  promise: (error: Error | null) => (error === null ? Promise.resolve() : Promise.reject(error)),
};

export function guardFiles(rules: FileRules): void {
  const guard = (target: object, name: string, style: keyof typeof endings, find: (typeof changesOf)[string]): void =>
    around(target, name, (args, go) => {
      const { harmed = [], created } = unlessWrong(() => find(...args)) ?? {};
      const harm = harmed.find(
        ([verb, path]) => !rules.isFree(verb) && unlessWrong(() => harmsOldFile(verb, pathOf(path))),
      );
      if (harm === undefined) {
        if (created !== undefined) unlessWrong(() => noteCreation(pathOf(created)));
        if (!/^(rm|rmdir|cp)$/.test(name)) return go(args);
        // Node.js does the work of these functions later, through other guarded ones.
        const bound = args.map((one) => (typeof one === 'function' ? AsyncResource.bind(one as () => void) : one));
        return rules.unguarded(() => go(bound));
      }
      const error = rules.refuse(`${harm[0]} ${relative('', realPath(pathOf(harm[1]), typeof harm[1] === 'number'))}`);
      return error === null && find === opening ? go(args.with(0, devNull)) : endings[style](error, args);
    });
  for (const [name, find] of Object.entries(changesOf)) {
    guard(fs, `${name}Sync`, 'sync', find);
    guard(fs, name, 'callback', find);
    if (name in fs.promises) guard(fs.promises, name, 'promise', find);
  }
  around(fs.promises, 'open', async (args, go) => {
    const handle = (await go(args)) as fs.promises.FileHandle;
    guard(handle, 'truncate', 'promise', () => only('truncate')(handle.fd));
    return handle;
  });
}
