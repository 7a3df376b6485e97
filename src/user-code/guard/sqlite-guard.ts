/**
 * Applies the rules for files to `node:sqlite` and better-sqlite3, which write without `node:fs`. A database that must
 * not change is opened as a private copy. `node:sqlite` cannot redirect an attached one, so its writes fail.
 */
import fs from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';
import { targetPath, type Changes } from './file-changes.js';
import { check, mustKeep, noteSkipped, unguarded, type FileRules } from './file-guard.js';
import { originalOf, standInFor, withStandIns } from './stand-ins.js';
import { around } from './around.js';

type Authorizer = NonNullable<Parameters<DatabaseSync['setAuthorizer']>[0]>;

/** Missing if Node.js was built or started without SQLite. */
const sqlite = process.getBuiltinModule('node:sqlite') as typeof import('node:sqlite') | undefined;
/** The files with these endings next to a database hold a part of its content. */
const logEndings = ['-wal', '-journal'];
let runningBackups = 0;

/** Returns whether `backup` is at work in the thread pool, which Node.js does not list among its active requests. */
export const isSqliteBusy = (): boolean => runningBackups > 0;

function changesOfDatabase(path: string): Changes {
  const paths = [path, ...logEndings.map((ending) => path + ending)];
  return { harmed: paths.map((one) => ({ verb: 'overwrite', path: one })), created: paths };
}

const knownCopyOf = (path: string): string | undefined => withStandIns('open', [path])?.[0] as string | undefined;

function newCopyOf(path: string): string {
  const copy = standInFor(path, true);
  for (const ending of logEndings) if (fs.existsSync(path + ending)) fs.copyFileSync(path + ending, copy + ending);
  return copy;
}

/** Returns what SQLite should open instead of a path or a `file:` URI. Backs the database up if it may change. */
function redirect(given: unknown, isReadOnly: boolean, rules: FileRules): unknown {
  const name = given instanceof Uint8Array ? Buffer.from(given).toString() : String(given);
  if (name === '' || name === ':memory:') return given;
  const [, inUri, query = ''] = /^file:(?:\/\/[^/]*)?([^?#]*)(\?[^#]*)?/.exec(name) ?? [];
  const path = targetPath(inUri === undefined ? name : decodeURIComponent(inUri));
  let opened = path;
  if (isReadOnly) opened = knownCopyOf(path) ?? path;
  else if (mustKeep(path, rules)) opened = knownCopyOf(path) ?? newCopyOf(path);
  else check(changesOfDatabase(path), rules);
  if (opened === path) return given;
  return query === '' ? opened : `file:${opened.split('/').map(encodeURIComponent).join('/')}${query}`;
}

/** Reports a write to a private copy. Returns false for a write to an attached database that must not change. */
function mayWrite(database: DatabaseSync, schema: string, rules: FileRules): boolean {
  const path = database.location(schema);
  const original = path === null ? undefined : originalOf(path);
  if (original !== undefined) noteSkipped(original);
  return path === null || schema === 'main' || check(changesOfDatabase(path), rules).length === 0;
}

/** The native class behind the `Database` of better-sqlite3. It has no authorizer, so its methods are wrapped. */
type AddOn = { readonly Database: { readonly prototype: object } };

const attachedFile = /(\battach\s+(?:database\s+)?')((?:[^']|'')*)(?=')/gi;

function guardBetterSqlite(addOn: AddOn, rules: FileRules): void {
  const redirected = (given: unknown, isReadOnly = false): unknown =>
    unguarded(() => redirect(given, isReadOnly, rules));
  /** The files of which each connection has opened a private copy. */
  const originals = new WeakMap<object, string[]>();
  const opened = (database: object, file: unknown): unknown => {
    const original = originalOf(String(file));
    if (original !== undefined) originals.getOrInsert(database, []).push(original);
    return file;
  };
  const withCopies = (database: object, sql: unknown): string =>
    String(sql).replace(attachedFile, (_, start: string, file: string) => {
      return start + String(opened(database, redirected(file.replaceAll("''", "'")))).replaceAll("'", "''");
    });
  const noteWrite = (database: object): void => originals.get(database)?.forEach((path) => noteSkipped(path));
  const { prototype } = addOn.Database;
  around(prototype, 'exec', ([sql], go, database: object) => {
    const result = go([withCopies(database, sql)]);
    noteWrite(database);
    return result;
  });
  around(prototype, 'prepare', ([sql, ...rest], go, database: object) => {
    const statement = go([withCopies(database, sql), ...rest]) as { readonly: boolean };
    if (!statement.readonly) noteWrite(database);
    if (/^\s*attach\s+(database\s+)?\?/i.test(String(sql)))
      around(statement, 'run', ([file, ...values], run) => run([opened(database, redirected(file)), ...values]));
    return statement;
  });
  around(prototype, 'backup', ([owner, schema, file, ...rest], go) =>
    go([owner, schema, backupTarget(file, rules), ...rest]),
  );
  around(addOn, 'Database', ([given, ...rest], go) => {
    const [, isAnonymous, isReadOnly] = rest;
    const file =
      isAnonymous === true || /^fd:\d+$/.test(String(given)) ? given : redirected(given, isReadOnly === true);
    const database = go([file, ...rest]) as object;
    opened(database, file);
    return database;
  });
}

function backupTarget(given: unknown, rules: FileRules): unknown {
  const target = unguarded(() => redirect(given, false, rules));
  if (target !== given) noteSkipped(targetPath(given));
  return target;
}

export function guardSqlite(rules: FileRules): void {
  around(process, 'dlopen', (args, go) => {
    go(args);
    const { exports } = args[0] as { exports: object };
    if (['Database', 'Statement', 'StatementIterator'].every((name) => name in exports))
      guardBetterSqlite(exports as AddOn, rules);
  });
  if (sqlite === undefined) return;
  const { SQLITE_DENY, SQLITE_OK, SQLITE_READ } = sqlite.constants;
  const { prototype } = sqlite.DatabaseSync;
  // A connection has one authorizer, so that of the user's code runs inside ours.
  around(prototype, 'setAuthorizer', ([own], go, database: DatabaseSync) => {
    const authorize: Authorizer = (...request) => {
      const [action, , , schema] = request;
      const isAllowed = schema === null || action === SQLITE_READ || unguarded(() => mayWrite(database, schema, rules));
      return isAllowed ? ((own as Authorizer | null)?.(...request) ?? SQLITE_OK) : SQLITE_DENY;
    };
    return go([authorize]);
  });
  around(prototype, 'open', (args, go, database: DatabaseSync) => {
    go(args);
    database.setAuthorizer(null);
  });
  for (const name of ['Database', 'DatabaseSync'].filter((one) => one in sqlite))
    around(sqlite, name, ([given, ...rest], go) => {
      const isReadOnly = Object(rest[0]).readOnly === true;
      const database = go([unguarded(() => redirect(given, isReadOnly, rules)), ...rest]) as DatabaseSync;
      if (database.isOpen) database.setAuthorizer(null);
      return database;
    });
  around(sqlite, 'backup', ([source, given, ...rest], go) => {
    const copying = go([source, backupTarget(given, rules), ...rest]) as Promise<number>;
    runningBackups += 1;
    return copying.finally(() => (runningBackups -= 1));
  });
}
