/**
 * Downloads a server program from the official packages of Debian or Ubuntu. The packages are unpacked into the user's
 * cache folder. Nothing is installed system-wide.
 */
import { execFile } from 'node:child_process';
import { cp, mkdir, mkdtemp, readdir, rename, rm, stat, writeFile, readlink, symlink } from 'node:fs/promises';
import { basename, dirname, join, isAbsolute, relative } from 'node:path';
import { promisify } from 'node:util';
import { cacheFolder } from '../../base/cache-folder.js';
import { wallClock } from '../../base/clock.js';
import type { LockbenchError } from '../../contract/index.js';
import {
  findProgram,
  manifestName,
  withLibraries,
  type CacheManifest,
  type ProgramBinary,
  type ProgramWanted,
} from '../program-binary.js';
import { existsSync } from 'node:fs';

const run = promisify(execFile);

const commandLimitMs = 180_000;
const outputLimitBytes = 16 * 1024 * 1024;
const staleAfterMs = 3_600_000;

export interface PackageRequest {
  readonly cacheName: string;
  readonly packages: readonly string[];
  /**
   * Selects which dependencies of a metapackage to download. For example, the metapackage "postgresql" is empty, and
   * the server is in its dependency "postgresql-17".
   */
  readonly dependencyPattern?: RegExp;
  /**
   * Packages with shared libraries that the server needs. Used only as a fallback if apt cannot resolve the
   * dependencies itself.
   */
  readonly libraries: readonly string[];
  keep(root: string, ready: string, staging: string): Promise<void>;
  none(details: string): LockbenchError;
}

export interface Packages extends Pick<PackageRequest, 'packages' | 'libraries' | 'none'> {
  readonly wanted: ProgramWanted;
  /** File name of the server program, such as "redis-server". */
  readonly program: string;
}

export async function unpackPackages(what: Packages): Promise<ProgramBinary> {
  const keep: PackageRequest['keep'] = (root, ready, staging) => keepProgram(root, ready, staging, what.program);
  const target = await fetchPackages({ ...what, cacheName: what.wanted.cacheName, keep });
  const found = findProgram(what.wanted);
  if (found === null)
    throw what.none(`lockbench downloaded the program into ${target}, but the program does not start`);
  return found;
}

/**
 * Downloads and unpacks the packages, and returns the folder with the unpacked files. Several processes may call this
 * function at the same time.
 */
export async function fetchPackages(what: PackageRequest): Promise<string> {
  const target = cacheFolder(what.cacheName);
  try {
    await inStagingFolder(target, async (staging) => {
      await fillFolder(staging, what);
      await replaceFolder(join(staging, 'ready'), target);
    });
  } catch (error) {
    throw what.none(`the program is not installed, and apt could not download it: ${reasonOf(error)}`);
  }
  return target;
}

/** Calls `use` with a temporary folder beside `target`, and deletes this folder afterwards. */
export async function inStagingFolder(target: string, use: (staging: string) => Promise<void>): Promise<void> {
  await mkdir(dirname(target), { recursive: true });
  await removeStale(target);
  const staging = await mkdtemp(`${target}.new-`);
  try {
    await use(staging);
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}

/** Replaces the folder `target` with `ready`. If another process creates `target` at the same time, keeps that one. */
export async function replaceFolder(ready: string, target: string): Promise<void> {
  await rm(target, { recursive: true, force: true });
  await rename(ready, target).catch(() => {});
}

async function fillFolder(staging: string, what: PackageRequest): Promise<void> {
  const [archives, root, ready] = [join(staging, 'cache', 'archives'), join(staging, 'root'), join(staging, 'ready')];
  await download(staging, archives, what);
  for (const file of await readdir(archives)) {
    if (file.endsWith('.deb')) await call('dpkg', ['-x', join(archives, file), root], staging);
  }
  await what.keep(root, ready, staging);
}

export async function filesBelow(root: string, links = false): Promise<readonly string[]> {
  const entries = await readdir(root, { recursive: true, withFileTypes: true });
  const kept = entries.filter((entry) => entry.isFile() || (links && entry.isSymbolicLink()));
  return kept.map((entry) => join(entry.parentPath, entry.name));
}

async function keepProgram(root: string, ready: string, staging: string, program: string): Promise<void> {
  const manifest: CacheManifest = { server: `bin/${program}`, libraries: 'lib' };
  const files = await filesBelow(root, true);
  const server = files.find((file) => file.endsWith(`/bin/${program}`));
  if (server === undefined) throw new Error(`the downloaded packages do not contain the program ${program}`);
  await cp(server, join(ready, manifest.server), { dereference: true });
  await keepLibraries(files, join(ready, manifest.libraries));
  await writeFile(join(ready, manifestName), JSON.stringify(manifest));
  await call(join(ready, manifest.server), ['--version'], staging, withLibraries(join(ready, manifest.libraries)));
}

/**
 * Copies the shared libraries in `files` to `folder`. If a file is a symbolic link, copies the file that it points to.
 */
export async function keepLibraries(files: readonly string[], folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  for (const file of files.filter((name) => /^lib.*\.so(\.|$)/.test(basename(name)))) {
    await cp(file, join(folder, basename(file)), { dereference: true });
  }
}

async function download(
  staging: string,
  archives: string,
  { packages, dependencyPattern, libraries }: PackageRequest,
): Promise<void> {
  const options = await aptOptions(staging, ['Dir::State::status=/var/lib/dpkg/status']);
  await call('apt-get', [...options, '-q', 'update'], archives);
  const names = dependencyPattern === undefined ? packages : await dependencies(options, packages, dependencyPattern);
  const wanted = ['--reinstall', '--download-only', '--no-install-recommends', '-y', ...names];
  await call('apt-get', [...options, '-q', 'install', ...wanted], archives).catch(() =>
    call('apt-get', [...options, '-q', 'download', ...names, ...libraries], archives),
  );
}

/** Returns options with which apt keeps all its files in the folder `staging`. Creates the folders that apt needs. */
export async function aptOptions(staging: string, more: readonly string[]): Promise<readonly string[]> {
  await mkdir(join(staging, 'cache', 'archives', 'partial'), { recursive: true });
  await mkdir(join(staging, 'state', 'lists', 'partial'), { recursive: true });
  return [
    `Dir::State=${join(staging, 'state')}`,
    `Dir::Cache=${join(staging, 'cache')}`,
    `Dir::Log=${staging}`,
    'Debug::NoLocking=1',
    // If apt runs as root, it normally downloads files as the user "_apt". That user cannot write to this folder.
    'APT::Sandbox::User=root',
    'Acquire::Languages=none',
    ...more,
  ].flatMap((option) => ['-o', option]);
}

export async function dependencies(
  options: readonly string[],
  packages: readonly string[],
  meant: RegExp,
): Promise<readonly string[]> {
  const stdout = await call('apt-cache', [...options, 'depends', ...packages], '/');
  const names = [...stdout.matchAll(/^[ |]*Depends: (\S+)$/gm)].flatMap(([, name = '']) =>
    meant.test(name) ? name : [],
  );
  if (names.length === 0)
    throw new Error(`the package ${packages.join(' and ')} does not depend on a package that contains the program`);
  return [...new Set(names)];
}

/** Runs a program, and returns its standard output. */
export async function call(program: string, args: readonly string[], cwd: string, more = {}): Promise<string> {
  const env = { ...process.env, LC_ALL: 'C', ...more };
  const { stdout } = await run(program, args, { cwd, timeout: commandLimitMs, maxBuffer: outputLimitBytes, env });
  return stdout;
}

async function removeStale(target: string): Promise<void> {
  const parent = dirname(target);
  for (const name of await readdir(parent)) {
    const path = join(parent, name);
    if (!name.startsWith(`${basename(target)}.new-`)) continue;
    const ageMs = wallClock().getTime() - (await stat(path)).mtimeMs;
    if (ageMs > staleAfterMs) await rm(path, { recursive: true, force: true });
  }
}

export function reasonOf(error: unknown): string {
  const { code, path, message, stderr = '' } = error as NodeJS.ErrnoException & { stderr?: string };
  if (code === 'ENOENT' && (path === 'apt-get' || path === 'dpkg'))
    return `the command ${path} does not exist on this machine`;
  return /^(E: .*|.*error while loading.*)$/m.exec(stderr)?.[0] ?? message.split('\n')[0]!;
}

/**
 * Changes absolute symbolic links so that they point to files inside `root`, where the packages were unpacked. Deletes
 * links to missing files.
 */
export async function repairLinks(root: string): Promise<void> {
  const entries = await readdir(root, { recursive: true, withFileTypes: true });
  const links = entries.filter((entry) => entry.isSymbolicLink()).map((entry) => join(entry.parentPath, entry.name));
  for (const link of links) {
    const target = await readlink(link);
    if (!isAbsolute(target)) continue;
    await rm(link);
    await symlink(relative(dirname(link), join(root, target)), link);
  }
  // Deletes broken links. All links must be repaired before this loop, because one link may point to another.
  for (const link of links) {
    if (!existsSync(link)) await rm(link);
  }
}

/** Returns the path of the only subfolder of `above` whose name matches the pattern. Null if none or several match. */
export async function findSingleFolder(above: string, form: RegExp): Promise<string | null> {
  const entries = await readdir(above, { withFileTypes: true }).catch(() => []);
  const found = entries.filter((entry) => entry.isDirectory() && form.test(entry.name));
  return found.length === 1 ? join(above, found[0]!.name) : null;
}

/**
 * Copies a folder recursively, except for paths that match the pattern `useless`. Follows symbolic links, so call
 * `repairLinks` first.
 */
export async function copyFolderTree(from: string, to: string, useless: RegExp): Promise<void> {
  const filter = (path: string): boolean => !useless.test(path.slice(from.length));
  await cp(from, to, { recursive: true, dereference: true, filter });
}
