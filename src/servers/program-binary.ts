/** Finds a server program. Tries the path in an environment variable, then PATH, then the user's cache folder. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { cacheFolder } from '../base/cache-folder.js';
import { commandLine } from '../base/command-line.js';
import { ownVariable } from '../base/own-variable.js';
import { LockbenchError, type ErrorCode } from '../contract/index.js';
import { isProgram, programsOnPath } from '../base/programs.js';

export interface ProgramBinary {
  readonly path: string;
  /** Folder with the shared libraries that the program needs. Null if the libraries of the system are enough. */
  readonly libraryPath: string | null;
  /** Folder into which lockbench unpacked the program with all its files. Null if lockbench did not unpack it. */
  readonly tree: string | null;
  /** Where the program was found: the name of an environment variable, "PATH" or "cache". */
  readonly origin: string;
}

export interface ProgramWanted {
  /** Environment variable in which the user can set the path of the program. Example: "BENCH_REDIS_SERVER" */
  readonly variable: string;
  readonly names: readonly string[];
  readonly cacheName: string;
}

/** Locates a downloaded server program and its libraries. Both paths are relative to the server's cache folder. */
export interface CacheManifest {
  readonly server: string;
  readonly libraries: string;
}

export const manifestName = 'lockbench.json';

export function withLibraries(libraryPath: string | null): Readonly<Record<string, string>> {
  return libraryPath === null ? {} : { LD_LIBRARY_PATH: libraryPath };
}

/**
 * Returns the server program, or null if it is not installed. Throws if the environment variable is set, but is not the
 * path of a program.
 */
export function findProgram({ variable, names, cacheName }: ProgramWanted): ProgramBinary | null {
  const named = ownVariable(variable);
  if (named !== undefined) {
    if (isProgram(named)) {
      const tree = unpackedFolderOf(named);
      // A downloaded server starts through a script that uses relative paths, so symbolic links must be resolved.
      return { path: tree === null ? resolve(named) : realpathSync(named), libraryPath: null, tree, origin: variable };
    }
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `${variable} is ${named}, but this is not an executable program`,
      `Set ${variable} to the full path of ${names.join(' or ')}. Or unset it, and lockbench searches for the program.`,
    );
  }
  const [path] = names.flatMap((name) => programsOnPath(name));
  return path === undefined ? cached(cacheName) : { path, libraryPath: null, tree: null, origin: 'PATH' };
}

function cached(name: string): ProgramBinary | null {
  const folder = cacheFolder(name);
  try {
    const manifest = JSON.parse(readFileSync(join(folder, manifestName), 'utf8')) as CacheManifest;
    const path = join(folder, manifest.server);
    if (!isProgram(path)) return null;
    return { path, libraryPath: join(folder, manifest.libraries), tree: folder, origin: 'cache' };
  } catch {
    return null;
  }
}

/**
 * Returns the root folder of the downloaded server to which a file belongs, or null if lockbench did not download the
 * file. The root folder is recognised by its manifest, `lockbench.json`.
 */
export function unpackedFolderOf(path: string): string | null {
  let folder = realpathSync(path);
  while (!existsSync(join(folder, manifestName))) {
    if (folder === dirname(folder)) return null;
    folder = dirname(folder);
  }
  return folder;
}

export type Way = readonly [platform: string, line: string];

const installAdvice: Way = [
  'Debian, Ubuntu',
  commandLine('doctor --install   # installs it into your cache folder, without root'),
];

/** Used to detect the operating system: for example, `dnf` on PATH means Fedora. */
const packageManagers: Readonly<Record<string, string>> = {
  macOS: 'brew',
  Fedora: 'dnf',
  Arch: 'pacman',
  Alpine: 'apk',
};

export function isOnPath(name: string): boolean {
  return programsOnPath(name).length > 0;
}

/** Creates the error for a missing server program. `details` says where lockbench has searched, or what has failed. */
export function missingServerError(
  program: string,
  details: string,
  ways: readonly Way[],
  code: ErrorCode = 'NO_SERVER',
): LockbenchError {
  const isHere = ([platform]: Way): boolean => platform in packageManagers && isOnPath(packageManagers[platform]!);
  const own = isOnPath('apt-get')
    ? undefined
    : (ways.find(isHere) ?? ways.find(([platform]) => platform === 'macOS' && process.platform === 'darwin'));
  if (own !== undefined)
    return new LockbenchError(
      code,
      `lockbench found no ${program} on this machine.`,
      `Install it, then try again: ${own[1]}`,
    );
  const all = [installAdvice, ...ways];
  const widest = Math.max(...all.map(([platform]) => platform.length));
  const lines = all.map(([platform, line]) => `  ${`${platform}:`.padEnd(widest + 2)}${line}`);
  return new LockbenchError(
    code,
    `lockbench found no ${program} on this machine: ${details}.`,
    `Do one of the following, then try again:\n${lines.join('\n')}`,
  );
}

/** Adds to the hint of `missingServerError` what else this command can use, such as containers. */
export function withAlternatives({ code, message, hint }: LockbenchError, advice: string): LockbenchError {
  return new LockbenchError(code, message, `${hint}\n${advice}`);
}
