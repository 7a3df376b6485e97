/** Intercepts the functions of `node:fs` that delete, rename, truncate or overwrite, and lists the files that a run creates. */
import { AsyncResource } from 'node:async_hooks';
import fs from 'node:fs';
import { devNull } from 'node:os';
import { basename, dirname, isAbsolute, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SharedList } from '../../base/shared-list.js';
import { currentBackupRun } from '../backups/backup-run.js';
import { BackupWriter } from '../backups/backup-writer.js';
import { warnUser } from '../warnings.js';
import { around } from './started-code.js';

export type Verb = 'delete' | 'rename' | 'truncate' | 'overwrite';

export interface FileRules {
  /** Returns true if the running code may change any file. */
  isFree(verb: Verb): boolean;
  /** Returns the error for a change of an old file. Null to skip the change without an error. */
  refuse(what: string): Error | null;
  /** Returns true if `refuse` would skip a change of the running code. */
  wouldSkip(): boolean;
  /** Returns false if the running code is lockbench's main program, or the program that uses the API. */
  isTestedCode(): boolean;
  isCompiler(): boolean;
  unguarded(run: () => unknown): unknown;
}

interface Changes {
  readonly harmed: readonly (readonly [Verb, unknown])[];
  /** A path that the function creates if it is missing. */
  readonly created?: unknown;
  /** True if the function also removes the content of a folder. Default: false */
  readonly isRecursive?: boolean;
}

const { O_APPEND, O_CREAT, O_EXCL, O_RDWR, O_TRUNC, O_WRONLY, COPYFILE_EXCL } = fs.constants;

function opening(path: unknown, flags: unknown): Changes {
  const has = (bits: number): boolean => ((flags as number) & bits) !== 0;
  const [creates, overwrites] =
    typeof flags === 'string'
      ? [/[wa]/.test(flags), /^[^ax]*[w+][^x]*$/.test(flags)]
      : [has(O_CREAT), !(has(O_CREAT) && has(O_EXCL)) && (has(O_TRUNC) || (has(O_WRONLY | O_RDWR) && !has(O_APPEND)))];
  // A write to an open file continues at its position, as for a log.
  if (typeof path === 'number' || 'fd' in Object(path)) return { harmed: [] };
  return { harmed: overwrites ? [['overwrite', path]] : [], created: creates ? path : undefined };
}

/** Keeps `..` in the path, because it means something else after a symbolic link. */
function pathOf(given: unknown): string {
  if (typeof given === 'number') return `/dev/fd/${given}`;
  if (given instanceof URL) return fileURLToPath(given);
  const path = String(given instanceof Uint8Array ? Buffer.from(given) : given);
  return isAbsolute(path) ? path : `${process.cwd()}/${path}`;
}

function entriesUnder(path: string): readonly string[] {
  if (fs.lstatSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  return [...fs.readdirSync(path).flatMap((name) => entriesUnder(join(path, name))), path];
}

const only =
  (verb: Verb) =>
  (path: unknown): Changes => ({ harmed: [[verb, path]] });

function removing(path: unknown, options: unknown): Changes {
  return { harmed: [['delete', path]], isRecursive: Object(options).recursive === true };
}

const changesOf: Readonly<Record<string, (...args: unknown[]) => Changes>> = {
  unlink: only('delete'),
  rm: removing,
  rmdir: removing,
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
  readFile: (path, options) => opening(path, Object(options).flag ?? 'r'),
  writeFile: (path, _, options) => opening(path, Object(options).flag ?? 'w'),
  appendFile: (path, _, options) => opening(path, Object(options).flag ?? 'a'),
  copyFile: (_, to, mode) => opening(to, ((mode as number) & COPYFILE_EXCL) === 0 ? 'w' : 'wx'),
  cp: (from, to) => ({
    harmed: entriesUnder(pathOf(from)).map((one) => ['overwrite', join(pathOf(to), relative(pathOf(from), one))]),
    created: to,
  }),
};

const ownFiles = new Set<string>();
/** The list in which all processes of a run note their new files. */
let shared: SharedList | null = null;
let startedMs = performance.timeOrigin;

export function shareOwnFiles(folder: string): void {
  shared = new SharedList(join(folder, 'created'));
  startedMs = fs.fstatSync(shared.fd).birthtimeMs || startedMs;
}

function isOwn(path: string): boolean {
  if (shared !== null && !ownFiles.has(path)) for (const one of shared.readNew()) ownFiles.add(one);
  return ownFiles.has(path);
}

function realPath(path: string, followsLink: boolean): string {
  if (followsLink || (path.endsWith('/') && fs.existsSync(path))) return fs.realpathSync.native(path);
  return join(fs.realpathSync.native(dirname(path)), basename(path));
}

const isWrite = (verb: Verb): boolean => verb === 'overwrite' || verb === 'truncate';

/** A wrong path can harm nothing. The function of Node.js reports it. */
function unlessWrong<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch {
    return undefined;
  }
}

function harmsOldFile(verb: Verb, path: string): boolean {
  const real = realPath(path, isWrite(verb));
  const stats = fs.lstatSync(real);
  if (isWrite(verb)) return stats.isFile() && !isOwn(real);
  if (!stats.isDirectory()) return !isOwn(real);
  return stats.birthtimeMs < startedMs || fs.readdirSync(real).some((name) => harmsOldFile(verb, join(real, name)));
}

function noteCreation(path: string): void {
  if (fs.lstatSync(path, { throwIfNoEntry: false }) !== undefined) return;
  const real = realPath(path, false);
  if (!ownFiles.has(real)) shared?.add(real);
  ownFiles.add(real);
}

let writer: BackupWriter | undefined;
/** True while a backup is made, which calls the intercepted functions itself. */
let isBackingUp = false;

/** Copies the older files that a change would harm. Returns the error for the change if that fails. */
function backUp({ harmed, isRecursive = false }: Changes, rules: FileRules): Error | null {
  const paths = harmed.map(([verb, path]) => unlessWrong(() => realPath(pathOf(path), isWrite(verb))));
  // The target of a rename comes first, so that it is copied before the move is noted.
  for (const [index, [verb]] of [...harmed.entries()].reverse()) {
    const path = paths[index];
    if (path === undefined) continue;
    isBackingUp = true;
    try {
      const run = currentBackupRun();
      if (writer?.run !== run) writer = new BackupWriter(run, isOwn);
      const files = writer.oldFilesAt(path, isRecursive);
      if (files.length === 0 || rules.isCompiler()) continue;
      if (verb !== 'rename') writer.save(files);
      else if (paths[1] !== undefined) writer.noteMove({ from: path, to: paths[1] });
    } catch (cause) {
      const refusal = `lockbench does not let your code ${verb} ${relative('', path)} without a backup`;
      const text = `${refusal}: ${(cause as Error).message}. Move it away, or let your code use an empty folder`;
      warnUser(text, 'backups');
      return Object.assign(new Error(text, { cause }), { code: 'EROFS' });
    } finally {
      isBackingUp = false;
    }
  }
  return null;
}

/** Returns the first change that the running code must not make. */
function forbiddenIn({ harmed }: Changes, rules: FileRules): Changes['harmed'][number] | undefined {
  const harm = harmed.find(
    ([verb, path]) => !rules.isFree(verb) && unlessWrong(() => harmsOldFile(verb, pathOf(path))),
  );
  // After a skipped rename, an app would take the old path for free, and write over the file.
  return harm?.[0] === 'rename' && rules.wouldSkip() ? undefined : harm;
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
      const changes = isBackingUp ? undefined : unlessWrong(() => find(...args));
      if (changes === undefined) return go(args);
      const harm = forbiddenIn(changes, rules);
      if (harm === undefined) {
        const failure = rules.isTestedCode() ? backUp(changes, rules) : null;
        if (failure !== null) return endings[style](failure, args);
        const { created } = changes;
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
