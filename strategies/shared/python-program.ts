/** Runs locks that are written in Python. The Python files are in `strategies/python`. */
import { fileURLToPath } from 'node:url';
import type { LockServers, LockSession, StrategyEnv } from '../../src/contract/index.js';
import { findPythonPackage, missingPythonPackage } from '../../src/base/python-packages.js';
import { execModule, type Program } from './exec-module.js';
import { ModuleSession, type ProgramLock } from './lock-module.js';

/**
 * Maximum time in ms to wait until the Python processes have started. After this time, the run begins anyway, and the
 * first lock requests wait for Python.
 */
const startLimitMs = 2000;

export interface PythonLock extends LockServers {
  readonly file: string;
  /** Arguments for the Python program. Default: none */
  readonly args?: readonly string[];
  /** Name of the Debian package that contains the lock, such as "python3-redis". */
  readonly library: string;
  readonly canExtend: boolean;
  /** Longest TTL that the servers accept. Default: unlimited */
  readonly maxTtlMs?: number;
}

export async function openPythonLock(
  { file, args = [], library, canExtend, maxTtlMs = Infinity, ...servers }: PythonLock,
  env: StrategyEnv,
): Promise<LockSession> {
  const found = findPythonPackage(library);
  if (found === null) throw missingPythonPackage(library);
  // With the option -B, Python does not write compiled files into the folder `strategies/python`.
  const program = (name: string): Program => ({
    command: [
      found.python,
      '-B',
      fileURLToPath(new URL(`../../../strategies/python/${name}`, import.meta.url)),
      ...args,
    ],
    env: found.env,
  });
  const { extend, ...others } = await execModule(program(file), program('lock_process.py'))(servers);
  const lock: ProgramLock = {
    ...others,
    acquire: (key, ttlMs, waitMs) => others.acquire(key, Math.min(ttlMs, maxTtlMs), waitMs),
  };
  await new Promise<void>((resolve, reject) => {
    const stopTimer = env.after(startLimitMs, resolve);
    lock.start(env.clients ?? 1).then(() => {
      stopTimer();
      resolve();
    }, reject);
  });
  const { name, version } = found;
  return new ModuleSession(canExtend ? { ...lock, extend: extend! } : lock, env, { library: name, version });
}
