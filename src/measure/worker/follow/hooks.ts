/** Adds the commands, the waits for connections and the sleeps of the user's code to the request that is running. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { resolve } from 'node:path';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';
import type { Reply } from '../../../backends/shared/conversation.js';
import {
  latin1Of,
  nameOfCommand,
  onClientCommands,
  queryOfPostgresJs,
  type ClientCall,
} from '../../../user-code/client-commands.js';
import { around } from '../../../user-code/guard/around.js';
import { onEachCopy } from '../../../user-code/on-load.js';
import { textOf } from '../error-log.js';
import type { FollowedRequest, Step } from './followed-request.js';

interface Context {
  readonly request: FollowedRequest;
  /** The statement that a pool is passing to one of its connections. */
  readonly pooled?: Step;
}

type Callback = (error: unknown, result?: unknown) => void;
type Settled = Record<'resolve' | 'reject', (value: unknown) => unknown>;

export const running = new AsyncLocalStorage<Context | undefined>();

const longestValue = 200;

function cellOf(value: unknown): string {
  if (Buffer.isBuffer(value)) return value.toString('latin1', 0, longestValue);
  return typeof value === 'boolean' ? String(value)[0] : latin1Of(value).slice(0, longestValue);
}

function valueOf(value: unknown): Reply {
  if (value === null || value === undefined) return { kind: 'nil' };
  if (Array.isArray(value)) return { kind: 'list', length: value.length };
  if (typeof value === 'number') return { kind: 'value', value: String(value), meaning: 'number' };
  const text = cellOf(value);
  return { kind: 'value', value: text, ...((text === 'OK' || text === 'QUEUED') && { meaning: 'name' }) };
}

/** Takes the result of `pg`, which has `rows`, or that of postgres.js, which is the list of rows. */
function rowsOf(result: unknown): Reply {
  const { command = '', rowCount, count = rowCount ?? null, rows = result } = Object(result);
  const row: unknown[] = count === 1 ? Object.values(rows[0] ?? {}) : [];
  return { kind: 'rows', command, count, cells: row.map(cellOf) };
}

function errorOf(error: unknown): Reply {
  const message = error instanceof Error && error.message !== '' ? error.message : textOf(error);
  return { kind: 'error', code: message.split(' ', 1)[0], message: latin1Of(message) };
}

/** Returns a promise that settles like `result`. Handling the original would hide a rejection that the lock ignores. */
function observed(result: unknown, onEnd: Callback): unknown {
  if (Array.isArray(result)) return result.map((one, at) => (at === result.length - 1 ? observed(one, onEnd) : one));
  if (!(result instanceof Promise)) {
    onEnd(null);
    return result;
  }
  return result.then(
    (value: unknown) => {
      onEnd(null, value);
      return value;
    },
    (error: unknown) => {
      onEnd(error);
      throw error;
    },
  );
}

/** Runs a method that takes a callback or returns a promise. The callback gets the context of its own request. */
function callAndObserve(args: unknown[], go: () => unknown, onEnd: Callback): unknown {
  const at = args.findIndex((one) => typeof one === 'function');
  if (at < 0) return observed(go(), onEnd);
  const [callback, context] = [args[at] as (...results: unknown[]) => void, running.getStore()];
  args[at] = (...results: unknown[]) => {
    onEnd(results[0], results[1]);
    running.run(context, callback, ...results);
  };
  return go();
}

/** A command of ioredis and a query of postgres.js settle through their own methods. */
function observeMethods(command: Settled, onEnd: Callback): void {
  const { resolve: fulfil, reject } = command;
  command.resolve = (value) => {
    onEnd(null, value);
    return fulfil.call(command, value);
  };
  command.reject = (error) => {
    onEnd(error);
    return reject.call(command, error);
  };
}

/** The function that finds the source line of a query of postgres.js. */
const locators = new WeakMap<object, () => void>();
const queryClasses = new WeakSet<object>();

/**
 * postgres.js sends a query only after the line that awaits it has left the stack. V8 shows that line again in any
 * promise that would resume it, so this adds such a promise, which never settles.
 */
function locateAwaits(prototype: object): void {
  if (queryClasses.has(prototype)) return;
  queryClasses.add(prototype);
  around(prototype, 'then', (args, go, query: object) => {
    const result = go(args);
    const locate = locators.get(query);
    if (locate !== undefined)
      void Promise.resolve()
        .then(() => new Promise(locate))
        .then(args[0] as () => void);
    return result;
  });
}

function followCommand({ request }: Context, { backend, method, given, args, isPool, read, go }: ClientCall) {
  const step = request.begin('command', nameOfCommand(given));
  step.read = () => ({ backend, commands: read().commands });
  if (method === 'handle') locators.set(given, () => request.locate(step));
  const replyOf = backend === 'redis' ? valueOf : rowsOf;
  const onEnd: Callback = (error, result) => request.end(step, error ? errorOf(error) : replyOf(result));
  const hasMethods = method === 'sendCommand' || method === 'handle';
  if (hasMethods) observeMethods(given as Settled, onEnd);
  if (isPool) step.isSent = false;
  const send = isPool ? () => running.run({ request, pooled: step }, go) : go;
  try {
    return hasMethods ? go() : callAndObserve(args, send, onEnd);
  } catch (error) {
    onEnd(error);
    throw error;
  } finally {
    if (method !== 'handle') request.locate(step);
  }
}

function followConnect(args: unknown[], go: () => unknown, isPool: boolean): unknown {
  const { request, pooled } = running.getStore() ?? {};
  if (request?.isOpen !== true) return go();
  if (pooled !== undefined) return callAndObserve(args, go, () => {});
  const step = request.begin(isPool ? 'pool' : 'connect');
  request.locate(step);
  // A pool can open a connection for this request, which is part of the same step.
  const connect = isPool ? () => running.run(undefined, go) : go;
  return callAndObserve(args, connect, (error) => request.end(step, error ? errorOf(error) : undefined));
}

function followSleeps(): void {
  for (const owner of [globalThis, timers])
    around(owner, 'setTimeout', (args, go) => {
      const request = running.getStore()?.request;
      const [callback, ...rest] = args;
      if (request?.maySleep !== true || typeof callback !== 'function') return go(args);
      const onFired = request.setsTimer(() => !timer._destroyed);
      function fire(this: unknown, ...given: unknown[]): unknown {
        onFired();
        return Reflect.apply(callback as () => unknown, this, given);
      }
      const timer = go([fire, ...rest]) as { readonly _destroyed: boolean };
      return timer;
    });
  around(timerPromises, 'setTimeout', (args, go) => {
    const request = running.getStore()?.request;
    if (request?.maySleep !== true) return go(args);
    let isPending = true;
    const onFired = request.setsTimer(() => isPending);
    return observed(go(args), (error) => {
      isPending = false;
      if (!error) onFired();
    });
  });
  syncBuiltinESMExports();
}

/**
 * Call this before the user's file loads.
 * @param onCommand Called for each use of a known client, with the request whose code uses it.
 */
export async function hookClients(file: string, onCommand: (request?: FollowedRequest) => void): Promise<void> {
  await onClientCommands(file, (call) => {
    const context = running.getStore();
    onCommand(context?.request);
    // The CommonJS build of postgres.js has a class of its own.
    if (call.method === 'handle') locateAwaits(Object.getPrototypeOf(call.given) as object);
    if (context === undefined) return call.go();
    if (context.pooled !== undefined && !call.isPool) context.pooled.isSent = true;
    if (context.pooled !== undefined) return call.go();
    return context.request.isOpen ? followCommand(context, call) : call.go();
  });
  onEachCopy(/\/node_modules\/(pg-pool\/index|pg\/lib\/client)\.js$/, (exports) => {
    const prototype = exports['prototype'] as object;
    around(prototype, 'connect', (args, go) => {
      onCommand(running.getStore()?.request);
      return followConnect(args, () => go(args), 'totalCount' in prototype);
    });
  });
  const Query = await queryOfPostgresJs(createRequire(resolve(file)));
  if (Query !== null && 'then' in Query.prototype) locateAwaits(Query.prototype);
  followSleeps();
}
