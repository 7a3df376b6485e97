/** Loads locks and other plug-ins from the files of users. */
import { basename } from 'node:path';
import {
  LockbenchError,
  type Guarantees,
  type LockModule,
  type LockServers,
  type ModuleLock,
  type StrategyPlan,
} from '../contract/index.js';
import { after } from '../base/clock.js';
import { documentPath } from '../base/documents.js';
import { IncompleteDescription, InvalidStrategy } from './invalid-strategy.js';
import { withoutLoopWatch } from './endless-loops.js';
import { loadLimitMs } from './load-limit.js';
import { readTextFile } from '../base/small-file.js';
import { explainImportError, importFile, type UserModule } from './import-file.js';
import { hidePasswords } from '../base/passwords.js';
import { serverVariables } from './server-variables.js';
import { printable } from '../base/terminal-text.js';
import { runAs } from './guard/actor.js';
import { requireNetworkGuard } from './guard/lock-network.js';
import { isStartedByLockbench } from './backups/backup-run.js';

const execModules = new URL('../../strategies/shared/exec-module.js', import.meta.url).href;

class SlowLoad extends Error {}

export const slowLoadHint = 'If your app needs more time, set --load-timeout.';

/** The user's code threw while it was imported, for example because an environment variable is missing. */
export class ThrownOnImport extends LockbenchError {}

let aroundLoading = <T>(load: () => Promise<T>): Promise<T> => load();

/** Sets a function through which each import of a user's file runs, and each call of the function that it exports. */
export function wrapLoading(wrapper: typeof aroundLoading): void {
  aroundLoading = wrapper;
}

function withinMs<T>(limitMs: number, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = after(limitMs, () => reject(new SlowLoad(`loading the file took longer than ${limitMs / 1000} s`)));
    work.then(resolve, reject).finally(stop);
  });
}

/**
 * Returns the default export of a file.
 * @param file A path, or a command such as "exec:python3 our_lock.py". For a command, returns a lock that runs it.
 * @param isNew If true, reloads a file that was loaded before.
 */
export async function importPlugin(kind: string, file: string, isNew = false): Promise<unknown> {
  const command = commandOf(file);
  if (command !== null) {
    const { execModule } = (await import(execModules)) as { execModule(program: { command: string }): unknown };
    return execModule({ command });
  }
  if (isStartedByLockbench) requireNetworkGuard();
  let module: UserModule;
  try {
    module = await aroundLoading(() => withoutLoopWatch(() => withinMs(loadLimitMs(), importFile(file, isNew))));
  } catch (cause) {
    if (cause instanceof IncompleteDescription) throw new InvalidStrategy(file, cause.message);
    const {
      reason,
      hint,
      hasThrown = false,
    } = cause instanceof SlowLoad
      ? { reason: cause.message, hint: slowLoadHint }
      : await explainImportError(file, cause);
    const LoadError = hasThrown ? ThrownOnImport : LockbenchError;
    throw new LoadError('BAD_PLUGIN', `the ${kind} ${file} cannot be loaded: ${reason}`, hint, { cause });
  }
  return pluginIn(module, kind, file);
}

/** Returns the default export of an imported file, or the module itself if it has the methods of a lock. */
export function pluginIn(module: UserModule, kind: string, file: string): unknown {
  const { default: exported } = module;
  // TypeScript can compile `export default` to the field `default` of a CommonJS module.
  if (isObject(exported) && exported['__esModule'] === true && 'default' in exported) return exported['default'];
  if (exported !== undefined) return exported;
  if (isLock(module)) return module;
  const [name] = Object.keys(module);
  throw new LockbenchError(
    'BAD_PLUGIN',
    `the ${kind} ${file} has no default export${name === undefined ? '' : `, but exports ${name}${lineOfExport(file, name)}`}`,
    `Export the ${kind} with "export default${name === undefined ? '' : ` ${name}`}". See ${documentPath('own-lock.md')}.`,
  );
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

function lineOfExport(file: string, name: string): string {
  const lines = readTextFile(file).split('\n');
  const at = lines.findIndex((line) => /\bexports?\b/.test(line) && line.includes(name));
  return at === -1 ? '' : ` in line ${at + 1}`;
}

function commandOf(file: string): string | null {
  return /^exec:(.*)$/s.exec(file)?.[1] ?? null;
}

/** Returns the name of a lock from the path of its file, or from its command. */
export function nameOfFile(file: string): string {
  const command = commandOf(file);
  return printable(
    command === null
      ? basename(file).replace(/\.[cm]?[jt]s$/, '')
      : basename(hidePasswords(command).trim().split(/\s+/).at(-1)!),
  );
}

/** Imports a user's file and returns its lock as a `LockModule`. Null if the file exports a full `LockStrategy`. */
export async function loadLockModule(file: string, isNew = false): Promise<LockModule | null> {
  return lockModuleOf(await importPlugin('strategy', file, isNew), file);
}

/** Returns the function `setup` of a user's file, or of its default export. */
export async function setupIn(file: string): Promise<((servers: LockServers) => unknown) | undefined> {
  const owners = [await importPlugin('strategy', file), await importFile(file, false)] as readonly UserModule[];
  const owner = owners.find(({ setup }) => typeof setup === 'function');
  return (owner?.['setup'] as ((servers: LockServers) => unknown) | undefined)?.bind(owner);
}

/** If the user exports a function with three parameters, lockbench calls it as `withLock(key, ttlMs, job)`. */
const withLockParameters = 3;

/**
 * Converts the export of a user's file to a `LockModule`. Returns null if the export is a full `LockStrategy`. Throws
 * if it is neither.
 */
export function lockModuleOf(exported: unknown, file: string): LockModule | null {
  if (typeof exported === 'function' && !isLock(exported))
    return exported.length === withLockParameters
      ? () => ({ withLock: exported }) as unknown as ModuleLock
      : (servers) => aroundLoading(() => runAs('setup', () => (exported as LockModule)(servers), true));
  if (isLock(exported) && (typeof exported === 'function' || !('open' in exported))) return () => exported;
  if (isObject(exported) && ['guarantees', 'judge', 'open', 'topology'].some((field) => field in exported)) return null;
  throw new LockbenchError(
    'BAD_PLUGIN',
    `${file}: ${whyNoLock(exported, 'the file exports')}`,
    `See ${documentPath('own-lock.md')}.`,
  );
}

/** Serialises the loading of users' locks, because each of them reads its server addresses from `process.env`. */
let loading: Promise<unknown> = Promise.resolve();

/**
 * Returns a lock factory that imports the user's file lazily, when the server addresses are known. Each call reloads
 * the file, so that each client has its own connections.
 */
export function lockModuleIn(file: string, env: readonly string[], topology: StrategyPlan['topology']): LockModule {
  return (servers) => {
    const opened = loading.then(async () => {
      Object.assign(process.env, serverVariables(env, topology, servers));
      const module = await loadLockModule(file, true);
      return module!(servers);
    });
    loading = opened.catch(() => {});
    return opened;
  };
}

function isLock(value: unknown): value is ModuleLock {
  // Also accepts functions, because a class may provide the lock methods as static methods.
  if (!isObject(value) && typeof value !== 'function') return false;
  const has = (method: string): boolean => typeof Reflect.get(value, method) === 'function';
  return has('withLock') || (has('acquire') && has('release'));
}

/** Returns an error message if `lock` lacks the methods of a lock, or null if it is valid. */
export function whyNoLock(lock: unknown, origin = 'the exported function returned'): string | null {
  if (isLock(lock)) return null;
  const found = isObject(lock)
    ? `an object with these fields: ${Object.keys(lock).join(', ') || 'none'}`
    : String(lock);
  return `${origin} ${found}. It must be an object with the methods acquire and release, or with the method withLock`;
}

/** Returns the guarantees and the TTL range that lockbench assumes for a user's own lock (a `LockModule`). */
export function adapterGuarantees({ kind, nodes }: StrategyPlan['topology'], isSharded = false): Guarantees {
  const usesMajority = kind === 'cluster' || (kind === 'quorum' && !isSharded);
  return {
    claims: {
      exclusion: true,
      expires: true,
      ownerRelease: true,
      toleratesDown: usesMajority ? Math.ceil(nodes / 2) - 1 : 0,
      toleratesLoss: 0,
      honoursWaitTime: false,
      ...(kind === 'quorum' && isSharded && { isSharded }),
    },
    ttl: { minMs: 10, maxMs: 86_400_000 },
  };
}
