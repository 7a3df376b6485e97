/**
 * Work that a lock starts outside of the simulation. Virtual time stands still during short work, such as an import or
 * a hash, because the story would otherwise depend on the speed of the machine. Work that goes on by itself, such as a
 * thread, is refused.
 */
import { Socket } from 'node:net';
import { MessagePort } from 'node:worker_threads';
import { addressIn, isCompiling } from '../../base/user-code/connections.js';
import type { LockbenchError } from '../../contract/errors.js';
import { notSimulated, otherServer } from './refusal.js';
import { builtin, type Functions, type Replacements } from './replacements.js';
import type { VirtualTime } from './virtual-time.js';

type AnyFunction = (this: unknown, ...args: unknown[]) => unknown;

/** Functions that work in the thread pool of Node.js, and then call their last argument. */
const inThreadPool = {
  'node:crypto': /^(pbkdf2|scrypt|hkdf|argon2|sign|verify|generateKey|generateKeyPair|generatePrime|checkPrime)$/,
  // Node.js 26 no longer lists these among its requests.
  'node:fs': /^((read|write|append)File|cp)$/,
  'node:zlib': /^(gzip|gunzip|unzip|(de|in)flate(Raw)?|(brotli|zstd)(C|Dec)ompress)$/,
} as const;

/** Counts file operations, name lookups and imports. An import waits on a `MessagePort` for the thread that loads modules. */
function countRequests(): number {
  let count = 0;
  for (const type of process.getActiveResourcesInfo()) if (type === 'MessagePort' || type.includes('Req')) count += 1;
  return count;
}

/** Lists only the requests. Unlike `getActiveResourcesInfo`, it does not visit each connection to the servers. */
const listRequests = (process as unknown as { readonly _getActiveRequests?: () => unknown[] })._getActiveRequests;

/** Returns a function that tells whether a request has not ended. It is called after each event, so it must be quick. */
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

/** Returns a function that tells whether this process waits for real work. */
export function watchRealWork(globals: Replacements): () => boolean {
  const hasRequests = watchRequests(globals);
  // Node.js does not list the work of its thread pool.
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
  return () => calls > 0 || hasRequests();
}

/** Calls `refuse` with a description of the lock if a process of the simulation starts work that goes on by itself. */
export function refuseRealWork(
  globals: Replacements,
  time: VirtualTime,
  isNamed: (address: string) => boolean,
  refuse: (error: LockbenchError) => never,
): void {
  const forbid = (target: object, names: RegExp, what: string | ((args: unknown[]) => LockbenchError)): void => {
    const check = (args: unknown[]): void => {
      if (time.current !== null && !isCompiling())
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
  forbid(programs, /^(spawn|exec|execFile)Sync$/, 'starts other programs');
  forbid((programs['ChildProcess'] as AnyFunction).prototype as object, /^spawn$/, 'starts other programs');
  forbid(builtin('node:worker_threads'), /^Worker$/, 'starts threads');
  forbid(process, /^dlopen$/, 'loads a native add-on');
  forbid(builtin('node:tls'), /^connect$/, (args) => otherServer(`${addressIn(args)} with TLS`));
  forbid(globalThis, /^fetch$/, 'sends HTTP requests');
  forbid(builtin('node:dgram'), /^createSocket$/, 'sends UDP messages');
  forbid(Socket.prototype, /^connect$/, (args) => {
    const address = addressIn(args) ?? '';
    return isNamed(address)
      ? notSimulated('a lock that opens connections without a Redis client')
      : otherServer(address);
  });
}

function wrap(globals: Replacements, target: object, names: RegExp, handler: ProxyHandler<AnyFunction>): void {
  for (const name of Object.getOwnPropertyNames(target))
    if (names.test(name))
      globals.replace(target, { [name]: new Proxy((target as Functions)[name] as AnyFunction, handler) });
}
