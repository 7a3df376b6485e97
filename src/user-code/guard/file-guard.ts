/**
 * Lets the user's code change only the files that the run has created. On the empty database of a test, a job that
 * removes unused uploads would remove all of them. Any other change goes to a stand-in, so that such a job does
 * not crash the test. The few changes that an application test may make get a backup.
 */
import fs from 'node:fs';
import { relative } from 'node:path';
import v8 from 'node:v8';
import { statsOf } from '../backups/backup-folder.js';
import { currentWriter, isDisposable } from '../backups/backup-writer.js';
import { currentPlace, stackHere } from '../user-code.js';
import { noteBlocked, warnUser } from '../warnings.js';
import type { Actor } from './actor.js';
import {
  changesOf,
  diagnosticWriters,
  entriesUnder,
  entryPath,
  type Change,
  type Changes,
  type Verb,
} from './file-changes.js';
import { endings, skipChange, type FileCall } from './skipped-changes.js';
import { forgetStandIns, hasStandIns, originalOf, pathPositions, withoutRemoved, withStandIns } from './stand-ins.js';
import { around } from './around.js';

export interface FileRules {
  /** True in an application test. */
  readonly isApp: boolean;
  actor(this: void): Actor;
}

/** The changes that the code of an application test may make to a file that is older than the run. */
const allowedInApp: Readonly<Partial<Record<Actor, readonly Verb[]>>> = {
  setup: ['delete', 'rename', 'replace', 'overwrite'],
  named: ['replace', 'overwrite'],
};

/** The folders whose removal was skipped. The user's code takes them for free, and may create them again. */
const seemRemoved = new Set<string>();
/** True while the guard itself uses the intercepted functions. */
let isBusy = false;

/** Runs file operations of lockbench itself, which the guard must not intercept. */
export function unguarded<T>(run: () => T): T {
  const wasBusy = isBusy;
  isBusy = true;
  try {
    return run();
  } finally {
    isBusy = wasBusy;
  }
}

/** A wrong path can harm nothing. The function of Node.js reports it. */
function unlessWrong<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch {
    return undefined;
  }
}

function isKept({ verb, path }: Change, actor: Actor, isApp: boolean): boolean {
  const stats = statsOf(path);
  // A name that is not valid UTF-8 cannot be looked up, so its age is unknown.
  if (stats === null) return path.includes('\uFFFD') && actor !== 'setup';
  if (isDisposable(path) || originalOf(path) !== undefined || (verb === 'overwrite' && !stats.isFile())) return false;
  if (isApp && allowedInApp[actor]?.includes(verb) === true) return false;
  if (currentWriter().isOld(path, stats)) return true;
  // Another program can create a file during the run, as the user's development server does for an upload.
  return actor === 'background' && !stats.isDirectory() && !currentWriter().isCreated(path);
}

/** Returns the paths that a call would harm, but must not. */
function keptPaths(
  { harmed, isRecursive, isExclusive, created = [] }: Changes,
  actor: Actor,
  isApp: boolean,
): string[] {
  if (isExclusive) return created.filter((path) => seemRemoved.has(path) && statsOf(path) !== null);
  return harmed.flatMap(({ verb, path }) => {
    const paths = isRecursive ? (unlessWrong(() => entriesUnder(path)) ?? [path]) : [path];
    return paths.filter((one) => isKept({ verb, path: one }, actor, isApp));
  });
}

/** Copies the older files that an allowed change would harm. Throws if that fails. */
function backUp({ harmed, isRecursive = false }: Changes): void {
  const writer = currentWriter();
  // The target of a rename comes first, so that it is copied before the move is noted.
  for (const { verb, path } of harmed.toReversed())
    try {
      const files = writer.oldFilesAt(path, isRecursive);
      if (files.length === 0) continue;
      if (verb === 'rename') writer.noteMove({ from: path, to: harmed[1].path });
      else writer.save(files);
    } catch (cause) {
      const refusal = `lockbench does not let your code ${verb} ${relative('', path)} without a backup`;
      const text = `${refusal}: ${(cause as Error).message}. Move it away, or let your code use an empty folder`;
      warnUser(text, 'backups');
      throw Object.assign(new Error(text, { cause }), { code: 'EROFS' });
    }
}

/** Node.js does the work of `rm` and `cp` through other guarded functions, after the whole call was checked. */
function isPartOfCheckedCall(): boolean {
  const frames = String(stackHere(10).stack).split('\n').slice(1);
  const caller = frames.find((line) => !/\/(user-code|virtual-time)\//.test(line) || line.includes('node:'));
  return /node:internal\/fs\/(rimraf|cp\/)/.test(caller ?? '');
}

/** Returns false for a read and for an append, because finding the actor takes longer than they do. */
function needsCheck({ harmed, created = [] }: Changes): boolean {
  return harmed.length > 0 || created.some((path) => seemRemoved.has(path) || statsOf(path) === null);
}

/** Returns whether the running code must not overwrite a file. */
export function mustKeep(path: string, { actor, isApp }: FileRules): boolean {
  const who = actor();
  return who !== 'lockbench' && isKept({ verb: 'overwrite', path }, who, isApp);
}

export function noteSkipped(path: string, place = currentPlace()): void {
  noteBlocked({ action: 'change', target: relative('', path), place });
}

/** Returns the paths that make the guard skip a call. Prepares the call if there are none. */
export function check(changes: Changes, rules: FileRules): readonly string[] {
  const actor = isPartOfCheckedCall() ? 'lockbench' : rules.actor();
  if (actor === 'lockbench') return [];
  const kept = keptPaths(changes, actor, rules.isApp);
  const isRemoval = changes.harmed.some(({ verb }) => verb === 'delete' || verb === 'rename');
  const place = kept.length === 0 ? null : currentPlace();
  for (const path of changes.isExclusive ? [] : kept) {
    const isFolder = statsOf(path)?.isDirectory() === true;
    if (isRemoval && isFolder) seemRemoved.add(path);
    // The files in a folder say more than the folder.
    if (kept.length === 1 || !isFolder) noteSkipped(path, place);
  }
  if (kept.length === 0) {
    backUp(changes);
    forgetStandIns(changes.harmed.map(({ path }) => path));
  }
  const created = changes.created?.filter((path) => statsOf(path) === null) ?? [];
  unlessWrong(() => currentWriter().noteCreated(created));
  return kept;
}

type Find = (...args: unknown[]) => Changes;

function guard(
  target: object,
  key: string,
  call: Pick<FileCall, 'style' | 'name'>,
  find: Find,
  rules: FileRules,
): void {
  around(target, key, (args, go, self: object) => {
    if (isBusy) return go(args);
    const changes = unlessWrong(() =>
      unguarded(() => (target === self && 'fd' in self ? find(self.fd) : find(...args))),
    );
    if (changes === undefined || !unguarded(() => needsCheck(changes))) return go(args);
    let kept: readonly string[];
    try {
      kept = unguarded(() => check(changes, rules));
    } catch (error) {
      return endings[call.style](error as Error, args);
    }
    return kept.length === 0 ? go(args) : skipChange({ ...call, args, go, changes, kept, unguarded });
  });
}

/** Calls `wrap` for the synchronous, callback and promise forms of a function of `node:fs`. */
function forEachForm(name: string, wrap: (target: object, key: string, style: FileCall['style']) => void): void {
  wrap(fs, `${name}Sync`, 'sync');
  wrap(fs, name, 'callback');
  if (name in fs.promises) wrap(fs.promises, name, 'promise');
}

/** Calls a function of `node:fs` in any of its forms, and passes its result through `map`. */
function mapResult(
  style: FileCall['style'],
  args: unknown[],
  go: FileCall['go'],
  map: (result: never) => unknown,
): unknown {
  if (style === 'sync') return map(go(args) as never);
  if (style === 'promise') return (go(args) as Promise<never>).then(map);
  const done = args.at(-1) as (error: unknown, result?: unknown) => void;
  return go(args.with(-1, (error: unknown, result: never) => (error ? done(error) : done(null, map(result)))));
}

function useStandIns(rules: FileRules): void {
  const isActive = (): boolean => hasStandIns() && !isBusy;
  const isOwnCall = (): boolean => isPartOfCheckedCall() || rules.actor() === 'lockbench';
  for (const name of Object.keys(pathPositions) as (keyof typeof pathPositions)[])
    forEachForm(name, (target, key) =>
      around(target, key, (args, go) => {
        const changed = isActive() ? unlessWrong(() => unguarded(() => withStandIns(name, args))) : null;
        return go(changed == null || isOwnCall() ? args : changed);
      }),
    );
  forEachForm('readdir', (target, key, style) =>
    around(target, key, (args, go) => {
      if (!isActive() || isOwnCall()) return go(args);
      return mapResult(style, args, go, (entries) => unguarded(() => withoutRemoved(args[0], entries)));
    }),
  );
}

/** Notes the files that `mkstemp` creates. Only its result has their names. */
function noteTemporaryFiles(): void {
  const noted = (file: { path: unknown }): unknown => {
    unguarded(() => currentWriter().noteCreated([entryPath(file.path)]));
    return file;
  };
  if ('mkstemp' in fs)
    forEachForm('mkstemp', (target, key, style) =>
      around(target, key, (args, go) => mapResult(style, args, go, noted)),
    );
}

export function guardFiles(rules: FileRules): void {
  useStandIns(rules);
  noteTemporaryFiles();
  for (const [name, find] of Object.entries(changesOf))
    forEachForm(name, (target, key, style) => guard(target, key, { name, style }, find, rules));
  for (const [name, find] of Object.entries(diagnosticWriters))
    guard(name in v8 ? v8 : process.report, name, { name, style: 'sync' }, find, rules);
  around(fs.promises, 'open', async (args, go) => {
    const handle = (await go(args)) as fs.promises.FileHandle;
    guard(handle, 'truncate', { name: 'ftruncate', style: 'promise' }, changesOf.ftruncate, rules);
    return handle;
  });
}
