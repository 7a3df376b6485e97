import { createRequire } from 'node:module';
import { join } from 'node:path';
import { LockbenchError } from '../contract/index.js';
import { findPythonPackage, isPythonPackage, missingPythonPackage, type InstalledPackage } from './python-packages.js';
import { readTextFile } from './small-file.js';

interface Manifest {
  readonly name?: string;
  readonly version?: string;
  readonly license?: string;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

const require = createRequire(import.meta.url);
const packageRoot = join(import.meta.dirname, '..', '..', '..');

export function packageVersion(): string {
  return manifestIn(packageRoot)?.version ?? 'unknown';
}

/**
 * Returns the name, version and licence of a package, or null if it is not installed. Reads package.json as a file,
 * because many packages do not allow importing it.
 */
export function installedPackage(name: string): InstalledPackage | null {
  if (isPythonPackage(name)) return findPythonPackage(name);
  for (const folder of require.resolve.paths(name) ?? []) {
    const manifest = manifestIn(join(folder, name));
    if (manifest === null) continue;
    return {
      name: manifest.name ?? name,
      version: (manifest.version ?? 'unknown').replace(/^v/, ''),
      licence: manifest.license ?? 'unknown',
    };
  }
  return null;
}

/**
 * Returns the name and version of an installed npm package, such as "redlock 4.2.0". Returns an empty object if there
 * is no such package.
 */
export function publishedPackage(name: string | undefined): { readonly package?: string } {
  const installed = name === undefined ? null : installedPackage(name);
  return installed === null ? {} : { package: `${installed.name} ${installed.version}` };
}

/** Imports an npm package. If this fails, the error tells the user how to install the package. */
export async function importPackage<T>(name: string): Promise<T> {
  if (installedPackage(name) === null) throw missingPackage(name);
  try {
    return (await import(name)) as T;
  } catch (cause) {
    throw new LockbenchError(
      'NO_LIBRARY',
      `the npm package ${name} cannot be loaded: ${cause instanceof Error ? cause.message : String(cause)}`,
      `Reinstall it: ${installCommand(name)}`,
      { cause },
    );
  }
}

/** Loads a new copy of a package, so that its global variables are not shared with other users of the package. */
export function loadSeparateCopy<T>(name: string): T {
  if (installedPackage(name) === null) throw missingPackage(name);
  const file = require.resolve(name);
  const { [file]: shared } = require.cache;
  delete require.cache[file];
  const fresh = require(name) as T;
  if (shared === undefined) delete require.cache[file];
  else require.cache[file] = shared;
  return fresh;
}

/**
 * Returns an error if the package that a lock needs is not installed, and null otherwise. Slow for Python packages,
 * because it starts the interpreter.
 */
export function missingLibrary({ library }: { readonly library?: string }): LockbenchError | null {
  return library === undefined || installedPackage(library) !== null ? null : missingPackage(library);
}

function missingPackage(name: string): LockbenchError {
  if (isPythonPackage(name)) return missingPythonPackage(name);
  return new LockbenchError(
    'NO_LIBRARY',
    `the npm package ${name} is not installed`,
    `Install it: ${installCommand(name)}`,
  );
}

/** Returns the `npm install` command for a package. The command installs the package where lockbench can import it. */
function installCommand(name: string): string {
  const own = manifestIn(packageRoot);
  const wanted = own?.optionalDependencies?.[name] ?? own?.devDependencies?.[name];
  const [project = '', inPackages] = packageRoot.split(/[\\/]node_modules[\\/]/);
  let place = `--prefix "${project}"`;
  if (inPackages === undefined) place += ' --no-save';
  // A node_modules folder without a package.json next to it belongs to a global installation.
  else if (manifestIn(project) === null) place = '--global';
  return `npm install ${place} --ignore-scripts ${name}${wanted === undefined ? '' : `@${wanted}`}`;
}

function manifestIn(folder: string): Manifest | null {
  try {
    return JSON.parse(readTextFile(join(folder, 'package.json'))) as Manifest;
  } catch {
    return null;
  }
}
