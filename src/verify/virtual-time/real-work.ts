/**
 * Handles real asynchronous work that a lock starts during a simulation. Virtual time stops during short tasks, such as
 * an import, so that results do not depend on the speed of the machine. Starting a background task, such as a thread,
 * throws an error.
 */
import { Socket } from 'node:net';
import { MessagePort } from 'node:worker_threads';
import { addressIn, isCompiling, isWebRequest } from '../../user-code/connections.js';
import { isInBackgroundTimer, isLoading } from '../../user-code/guard/actor.js';
import { nativeLibraries } from '../../user-code/guard/native-code.js';
import { isHarmless } from '../../user-code/guard/program-consent.js';
import { isSqliteBusy } from '../../user-code/guard/sqlite-guard.js';
import { commandOf } from '../../user-code/guard/started-code.js';
import type { LockbenchError } from '../../contract/errors.js';
import { notSimulated, otherServer } from './refusal.js';
import { builtin, type Functions, type Replacements } from './replacements.js';
import type { VirtualTime } from './virtual-time.js';

type AnyFunction = (this: unknown, ...args: unknown[]) => unknown;

/** The results of queries such as `git rev-parse`, by their arguments. */
const queryResults = new Map<string, unknown>();

/** Node.js functions that run in the thread pool and take a callback as their last argument. */
const inThreadPool = {
  'node:crypto':
    /^(pbkdf2|scrypt|hkdf|argon2|sign|verify|generate(Key|KeyPair|Prime)|checkPrime|(en|de)capsulate|diffieHellman)$/,
  // Node.js 26 does not list these file operations among its active requests.
  'node:fs': /^((read|write|append)File|cp)$/,
  'node:zlib': /^(gzip|gunzip|unzip|(de|in)flate(Raw)?|(brotli|zstd)(C|Dec)ompress)$/,
} as const;

/**
 * Counts pending file operations, DNS lookups and imports. A pending import appears as a `MessagePort` to the module
 * loader thread.
 */
function countRequests(): number {
  let count = 0;
  for (const type of process.getActiveResourcesInfo()) if (type === 'MessagePort' || type.includes('Req')) count += 1;
  return count;
}

/**
 * Lists the pending I/O requests of Node.js. It is faster than `getActiveResourcesInfo`, which also visits every
 * socket.
 */
const listRequests = (process as unknown as { readonly _getActiveRequests?: () => unknown[] })._getActiveRequests;

/** Returns a function that checks for pending I/O requests. The check runs after every event, so it must be fast. */
function watchRequests(globals: Replacements): () => boolean {
  const ownPorts = process.getActiveResourcesInfo().filter((type) => type === 'MessagePort').length;
  let mayWait = true;
  wrap(globals, MessagePort.prototype, /^ref$/, {
    apply(original, self, args: unknown[]) {
      mayWait = true;
      return original.apply(self, args);
    },
  });
  return () => (mayWait = (mayWait || listRequests?.().length !== 0) && countRequests() > ownPorts);
}

/** Returns a function that tells whether real asynchronous work, such as file I/O or hashing, is pending. */
export function watchRealWork(globals: Replacements): () => boolean {
  const hasRequests = watchRequests(globals);
  // Counts the pending thread pool calls, because Node.js does not list them.
  let calls = 0;
  const withCallback: ProxyHandler<AnyFunction> = {
    apply(original, self, args: unknown[]) {
      const done = args.at(-1);
      if (typeof done !== 'function') return original.apply(self, args);
      const result = original.call(self, ...args.slice(0, -1), (...results: unknown[]) => {
        calls -= 1;
        done(...results);
      });
      calls += 1;
      return result;
    },
  };
  const withPromise: ProxyHandler<AnyFunction> = {
    apply(original, self, args: unknown[]) {
      const result = original.apply(self, args) as Promise<unknown>;
      calls += 1;
      return result.finally(() => (calls -= 1));
    },
  };
  for (const name of ['node:crypto', 'node:fs', 'node:zlib'] as const)
    wrap(globals, builtin(name), inThreadPool[name], withCallback);
  wrap(globals, builtin('node:fs/promises'), inThreadPool['node:fs'], withPromise);
  wrap(globals, Object.getPrototypeOf(crypto.subtle) as object, /^(?!constructor$)/, withPromise);
  wrap(globals, Reflect.get(globalThis, 'WebAssembly') as object, /^(compile|instantiate)$/, withPromise);
  return () => calls > 0 || isSqliteBusy() || hasRequests();
}

/**
 * Patches the Node.js functions that cannot be simulated, such as starting a thread or sending an HTTP request. If
 * simulated code calls one of them, `refuse` receives an error that explains why.
 */
export function refuseRealWork(
  globals: Replacements,
  time: VirtualTime,
  isNamed: (address: string) => boolean,
  refuse: (error: LockbenchError) => never,
): void {
  const forbid = (
    target: object,
    names: RegExp,
    what: string | ((args: unknown[]) => LockbenchError),
    isExempt: (args: unknown[]) => boolean = () => false,
  ): void => {
    const check = (args: unknown[]): void => {
      if (time.current !== null && !isCompiling() && !isExempt(args))
        refuse(typeof what === 'string' ? notSimulated(`a lock that ${what}`) : what(args));
    };
    wrap(globals, target, names, {
      apply(original, self, args: unknown[]) {
        check(args);
        return original.apply(self, args);
      },
      construct(original, args, subclass) {
        check(args);
        return Reflect.construct(original, args, subclass) as object;
      },
    });
  };
  const programs = builtin('node:child_process');
  const blocking = /^(spawn|exec|execFile)Sync$/;
  const isQuery = (args: unknown[]): boolean => isLoading() && isHarmless(commandOf(args));
  forbid(programs, blocking, 'starts other programs', isQuery);
  // Each test case loads the user's code again, and must not wait for a program each time.
  wrap(globals, programs, blocking, {
    apply(original, self, args: unknown[]) {
      if (!isQuery(args)) return original.apply(self, args);
      const key = JSON.stringify([original.name, args]);
      if (!queryResults.has(key)) queryResults.set(key, original.apply(self, args));
      return queryResults.get(key);
    },
  });
  forbid((programs['ChildProcess'] as AnyFunction).prototype as object, /^spawn$/, 'starts other programs');
  forbid(builtin('node:worker_threads'), /^Worker$/, 'starts threads');
  // All simulated processes would share these locks, although each real process has its own.
  forbid(Object.getPrototypeOf(navigator.locks) as object, /^request$/, 'uses navigator.locks');
  forbid(process, /^dlopen$/, 'loads a native add-on');
  forbid(nativeLibraries, /^load$/, 'loads a native add-on');
  // The network guard blocks the connections of background timers, such as telemetry, without ending the simulation.
  const isOther = (args: unknown[]): boolean => !isNamed(addressIn(args) ?? '');
  const isOfTimer = (args: unknown[]): boolean =>
    isOther(args) && isInBackgroundTimer(isWebRequest(addressIn(args) ?? ''));
  forbid(builtin('node:tls'), /^connect$/, (args) => otherServer(`${addressIn(args)} with TLS`), isOfTimer);
  forbid(globalThis, /^fetch$/, 'sends HTTP requests', () => isInBackgroundTimer(true));
  const refusalOf = (args: unknown[]): LockbenchError =>
    isOther(args)
      ? otherServer(addressIn(args) ?? '')
      : notSimulated('a lock that opens connections without a Redis client');
  forbid(Socket.prototype, /^connect$/, refusalOf, isOfTimer);
}

function wrap(globals: Replacements, target: object, names: RegExp, handler: ProxyHandler<AnyFunction>): void {
  for (const name of Object.getOwnPropertyNames(target))
    if (names.test(name))
      globals.replace(target, { [name]: new Proxy((target as Functions)[name] as AnyFunction, handler) });
}
