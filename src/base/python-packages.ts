/** Finds installed Python packages. Some locks need them. Package names follow Debian, such as `python3-redis`. */
import { execFileSync } from 'node:child_process';
import { cacheFolder } from './cache-folder.js';
import { commandLine } from './command-line.js';
import { LockbenchError } from '../contract/index.js';

export interface InstalledPackage {
  /** Published name of the package. With an npm alias, it differs from the folder name in node_modules. */
  readonly name: string;
  readonly version: string;
  readonly licence: string;
}

export interface PythonPackage extends InstalledPackage {
  /** Name or path of the Python interpreter that can import the package. */
  readonly python: string;
  readonly env: Readonly<Record<string, string>>;
}

const prefix = 'python3-';

export function isPythonPackage(name: string): boolean {
  return name.startsWith(prefix);
}

/** Name of the cache folder for the Python packages that `lockbench doctor --install` downloads. */
export const pythonCacheName = 'python';

/** Name of the environment variable that tells workers which Python packages are installed. Its value is JSON. */
export const foundVariable = 'LOCKBENCH_PYTHON_PACKAGES';

const debianPython = '/usr/bin/python3';
const timeoutMs = 10_000;
const describe = `import importlib.metadata, json, sys
about = importlib.metadata.metadata(sys.argv[1])
print(json.dumps([about["Name"], about["Version"], about["License"]]))`;

/**
 * Returns an installed Python package, or null if it is not found. Searches in this order:
 * 1. the packages of `python3` from PATH, which may be a virtual environment
 * 2. the Debian packages in lockbench's cache folder, using `/usr/bin/python3`
 */
export function findPythonPackage(name: string): PythonPackage | null {
  // Stores the result in an environment variable that workers inherit, because starting Python in each worker would
  // take too long.
  const known = JSON.parse(process.env[foundVariable] ?? '{}') as Readonly<Record<string, PythonPackage>>;
  if (known[name] !== undefined) return known[name];
  const { PYTHONPATH = '' } = process.env;
  const found =
    findWith(name, 'python3', { PYTHONPATH }) ??
    findWith(name, debianPython, { PYTHONPATH: cacheFolder(pythonCacheName) });
  if (found !== null) process.env[foundVariable] = JSON.stringify({ ...known, [name]: found });
  return found;
}

function findWith(name: string, python: string, env: PythonPackage['env']): PythonPackage | null {
  try {
    const text = execFileSync(python, ['-c', describe, name.slice(prefix.length)], {
      encoding: 'utf8',
      env: { ...process.env, ...env },
      timeout: timeoutMs,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const [published, version, licence] = JSON.parse(text) as readonly (string | null)[];
    return {
      name: published ?? name,
      version: (version ?? 'unknown').replace(/\.dev\d+$/, ''),
      licence: licence ?? 'unknown',
      python,
      env,
    };
  } catch {
    return null;
  }
}

/**
 * Creates the error for a missing Python package.
 * @param details The reason why lockbench could not install the package, if it tried.
 */
export function missingPythonPackage(name: string, details = ''): LockbenchError {
  return new LockbenchError(
    'NO_LIBRARY',
    `the Python package ${name.slice(prefix.length)} is not installed${details === '' ? '' : `: ${details}`}`,
    'Do one of the following, then try again:\n' +
      `  Debian, Ubuntu:   ${commandLine('doctor --install')}   # installs it into your cache folder, without root\n` +
      `  or, as root:      sudo apt-get install ${name}\n` +
      `  other systems:    python3 -m pip install ${name.slice(prefix.length)}`,
  );
}
