/**
 * Finds the installed PostgreSQL programs. Search order: the environment variable BENCH_POSTGRES_BIN, PATH, the usual
 * installation folders, and lockbench's cache folder.
 */
import { accessSync, constants, readdirSync, realpathSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { LockbenchError } from '../../contract/index.js';
import { cacheFolder } from '../../base/cache-folder.js';
import { ownVariable } from '../../base/own-variable.js';
import { missingServerError, unpackedFolderOf } from '../../servers/program-binary.js';
import { reachableFolder, type ServerUser } from '../../servers/server-user.js';
import { programsOnPath } from '../../base/programs.js';

interface Programs {
  /**
   * Full path of the program `postgres`. Contains no symbolic links, because PostgreSQL finds its other files relative
   * to this path.
   */
  readonly postgres: string;
  readonly initdb: string;
}

export interface PostgresBinaries extends Programs {
  /** The folder into which lockbench unpacked PostgreSQL. Null if PostgreSQL is installed on the system. */
  readonly tree: string | null;
  /**
   * Folder with the shared libraries that PostgreSQL needs. Null if PostgreSQL uses the libraries of the operating
   * system.
   */
  readonly libraryPath: string | null;
  readonly origin: 'BENCH_POSTGRES_BIN' | 'PATH' | 'the usual places' | 'cache';
}

export const postgresCacheName = 'postgres';

export const unpackedFolders = {
  programs: 'lib/postgresql',
  files: 'share/postgresql',
  libraries: 'libraries',
} as const;

const systemInstallation = { tree: null, libraryPath: null } as const;

const usualFolders = [
  ['/usr/lib/postgresql', 'V/bin'],
  ['/usr', 'pgsql-V/bin'],
  ['/opt/homebrew/opt', 'postgresql@V/bin'],
  ['/usr/local/opt', 'postgresql@V/bin'],
] as const;

/**
 * Returns the installed PostgreSQL programs, or null if there are none. Throws if the environment variable
 * BENCH_POSTGRES_BIN names a folder without PostgreSQL.
 */
export function findPostgres(): PostgresBinaries | null {
  const named = ownVariable('BENCH_POSTGRES_BIN');
  if (named !== undefined) {
    const found = inFolder(named);
    if (found !== null)
      return { ...found, tree: unpackedFolderOf(found.postgres), libraryPath: null, origin: 'BENCH_POSTGRES_BIN' };
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `BENCH_POSTGRES_BIN is ${named}, but this folder does not contain the programs postgres and initdb`,
      'Set BENCH_POSTGRES_BIN to the folder that contains both programs, such as /usr/lib/postgresql/15/bin. Or unset it, and lockbench searches for them.',
    );
  }
  for (const path of programsOnPath('postgres')) {
    const found = inFolder(dirname(path));
    if (found !== null) return { ...found, ...systemInstallation, origin: 'PATH' };
  }
  for (const folder of usualFolders.flatMap(([parent, pattern]) => versionsIn(parent, pattern))) {
    const found = inFolder(folder);
    if (found !== null) return { ...found, ...systemInstallation, origin: 'the usual places' };
  }
  return postgresIn(cacheFolder(postgresCacheName));
}

export function postgresIn(folder: string): PostgresBinaries | null {
  for (const programs of versionsIn(join(folder, unpackedFolders.programs), 'V/bin')) {
    const found = inFolder(programs);
    if (found === null) continue;
    const tree = realpathSync(folder);
    return { ...found, tree, libraryPath: join(tree, unpackedFolders.libraries), origin: 'cache' };
  }
  return null;
}

/**
 * Returns PostgreSQL programs that the system user `user` can run. If that user cannot access the downloaded programs,
 * copies them to a folder below `dir`.
 */
export async function reachablePostgres(
  binaries: PostgresBinaries,
  user: ServerUser | null,
  dir: string,
): Promise<PostgresBinaries> {
  const { tree, postgres, initdb, libraryPath } = binaries;
  if (tree === null) return binaries;
  const place = await reachableFolder(tree, user, dir);
  const moved = (path: string): string => join(place, relative(tree, path));
  return {
    ...binaries,
    tree: place,
    postgres: moved(postgres),
    initdb: moved(initdb),
    libraryPath: libraryPath === null ? null : moved(libraryPath),
  };
}

function inFolder(folder: string): Programs | null {
  try {
    const [postgres, initdb] = ['postgres', 'initdb'].map((name) => realpathSync(join(folder, name)));
    for (const path of [postgres, initdb]) accessSync(path, constants.X_OK);
    return { postgres, initdb };
  } catch {
    return null;
  }
}

function versionsIn(parent: string, pattern: string): string[] {
  const [first, ...rest] = pattern.split('/');
  const [before, after] = first.split('V');
  try {
    return readdirSync(parent)
      .filter((name) => name.startsWith(before) && name.endsWith(after) && version(name, before) > 0)
      .sort((a, b) => version(b, before) - version(a, before))
      .map((name) => join(parent, name, ...rest));
  } catch {
    return [];
  }
}

function version(name: string, before: string): number {
  return Number(name.slice(before.length)) || 0;
}

export function noPostgres(details: string): LockbenchError {
  return missingServerError('PostgreSQL', details, [
    ['or, as root', 'sudo apt-get install postgresql'],
    ['Fedora', 'sudo dnf install postgresql-server'],
    ['macOS', 'brew install postgresql@17'],
    ['another folder', 'set BENCH_POSTGRES_BIN=/folder/with/postgres/and/initdb'],
  ]);
}
