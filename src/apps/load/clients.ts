/**
 * Watches the database clients and pools that the app has loaded. It wraps their methods, and not their sockets,
 * because clients send the requests of many calls in one write.
 */
import { subscribe } from 'node:diagnostics_channel';
import { ClientRequest, Server, type IncomingMessage } from 'node:http';
import { createRequire } from 'node:module';
import { queryOfPostgresJs } from '../../user-code/client-commands.js';
import type { Locks, OnReply } from './locks.js';
import type { StatementTimes } from './statement-times.js';
import { currentCall, part, type Stopwatch } from './stopwatch.js';

// The classes of other packages have no types here.
// oxlint-disable-next-line typescript/no-explicit-any
type Foreign = any;
type Wrapper = (self: Foreign, args: Foreign[], go: () => Foreign, call: Stopwatch) => unknown;

export interface PoolCounts {
  size: number | null;
  waitMs: number;
}

export interface Seen {
  /** The clients through which calls have sent a request. */
  readonly clients: Set<'redis' | 'pg' | 'postgres.js'>;
  /** By the name of the package. */
  readonly pools: Map<string, PoolCounts>;
  /** The loaded packages that lack a private part which lockbench needs. */
  readonly unfit: readonly string[];
}

const header = 'x-lockbench-call';

/** Replaces a method. `wrapper` runs only during a call of the app, such as `pay`, and `outside` for background work. */
function wrap(target: Foreign, name: string, wrapper: Wrapper, outside?: (args: Foreign[]) => void): void {
  const original = target?.[name] as ((...args: unknown[]) => unknown) | undefined;
  if (original === undefined) return;
  target[name] = function (this: unknown, ...args: unknown[]) {
    const call = currentCall.getStore();
    if (call === undefined) outside?.(args);
    return call === undefined
      ? original.apply(this, args)
      : wrapper(this, args, () => original.apply(this, args), call);
  };
}

/** Called with the name of a call and the message, if a server rejects one of the call's commands. */
export type OnErrorReply = (call: string, message: string) => void;

let onErrorReply: OnErrorReply = () => {};

/** Replies that clients expect: a script must be sent in full, or an older server lacks a command of the handshake. */
const expectedReply = /^NOSCRIPT|^ERR unknown subcommand.*\b(SETINFO|MAINT_NOTIFICATIONS)\b/i;

/** Reports an error if it is a reply of Redis or PostgreSQL. */
function reportReply(call: Stopwatch | undefined, error: unknown): void {
  if (call === undefined || !(error instanceof Error) || expectedReply.test(error.message)) return;
  const isReply = /^(ReplyError|ErrorReply|SimpleError|BlobError)$/.test(error.constructor.name) || 'severity' in error;
  if (isReply) onErrorReply(call.name, error.message);
}

function whenSettled(promise: Promise<unknown>, onReply: OnReply): void {
  const call = currentCall.getStore();
  void Promise.prototype.then.call(
    promise,
    (reply) => onReply(reply ?? null),
    (error: unknown) => {
      reportReply(call, error);
      onReply(undefined);
    },
  );
}

/** Runs a method that takes a callback or returns a promise. The callback gets the context of its own call. */
function timed(args: Foreign[], go: () => Foreign, call: Stopwatch, onReply: OnReply): unknown {
  const at = args.findIndex((one) => typeof one === 'function');
  const callback = args[at] as (...results: unknown[]) => void;
  if (at >= 0)
    args[at] = (...results: unknown[]) => {
      reportReply(call, results[0]);
      onReply(results[0] ? undefined : results[1]);
      currentCall.run(call, callback, ...results);
    };
  let result: Foreign;
  try {
    return (result = go());
  } finally {
    const promise: unknown = result?.promise ?? result;
    if (promise instanceof Promise) whenSettled(promise, onReply);
    else if (at < 0) onReply(undefined);
  }
}

/** Lets a request to an HTTP server of the app count for the call that has sent it. */
function followRequests(): (call: Stopwatch) => void {
  const [numbers, calls] = [new Map<Stopwatch, string>(), new Map<string, Stopwatch>()];
  let count = 0;
  const numberOf = (call: Stopwatch): string => {
    if (!numbers.has(call)) calls.set(numbers.set(call, String((count += 1))).get(call)!, call);
    return numbers.get(call)!;
  };
  subscribe('undici:request:create', ({ request }: Foreign) => {
    const call = currentCall.getStore();
    if (call !== undefined) request.addHeader(header, numberOf(call));
  });
  wrap(ClientRequest.prototype, '_implicitHeader', (request: ClientRequest, _, go, call) => {
    request.setHeader(header, numberOf(call));
    return go();
  });
  const emit: Foreign = Reflect.get(Server.prototype, 'emit');
  Server.prototype.emit = function (this: Server, ...args: unknown[]) {
    const call = args[0] === 'request' ? calls.get(String((args[1] as IncomingMessage).headers[header])) : undefined;
    return call === undefined ? emit.apply(this, args) : currentCall.run(call, () => emit.apply(this, args));
  };
  return (call) => {
    calls.delete(numbers.get(call) ?? '');
    numbers.delete(call);
  };
}

/** Call this after the app has loaded. `forget` must get each call that has ended. */
export async function watchClients(
  file: string,
  locks: Locks,
  statements: StatementTimes,
  onError: OnErrorReply = () => {},
): Promise<Seen & { forget(call: Stopwatch): void }> {
  onErrorReply = onError;
  const seen: Omit<Seen, 'unfit'> = { clients: new Set(), pools: new Map() };
  const require = createRequire(file);
  const unfit = new Set<string>();
  /** Returns a class from each loaded copy of a package, if it has all these members. */
  const loaded = (name: string, path: string, exported: string | null, ...members: string[]): Foreign[] => {
    const folders = Object.keys(require.cache).flatMap(
      (one) => new RegExp(`^.*/node_modules/${name}/(?!node_modules/)`).exec(one)?.[0] ?? [],
    );
    return [...new Set(folders)].flatMap((folder) => {
      const all: Foreign = require.cache[folder + path]?.exports;
      const found = exported === null ? all : all?.[exported];
      if (members.every((member) => member in Object(found?.prototype))) return found;
      unfit.add(name);
      return [];
    });
  };
  const command = (call: Stopwatch, verb: unknown, args: readonly unknown[]): OnReply => {
    seen.clients.add('redis');
    return locks.command(call, String(verb).toLowerCase(), args);
  };
  // ioredis passes a command again when it leaves the queue of a lost connection.
  const known = Symbol('lockbench');
  const sendCommand: Wrapper = (_, [one], go, call) => {
    if (one[known] !== true) whenSettled(one.promise, command(call, one.name, one.args));
    one[known] = true;
    return go();
  };
  for (const Redis of loaded('ioredis', 'built/Redis.js', 'default', 'sendCommand'))
    wrap(Redis.prototype, 'sendCommand', sendCommand, ([one]) => {
      if (one[known] !== true) locks.outside(String(one.name).toLowerCase(), one.args);
    });
  // An automatic pipeline collects the commands of many calls, and sends them while the first of these calls runs.
  for (const Pipeline of loaded('ioredis', 'built/Pipeline.js', 'default', 'sendCommand'))
    wrap(Pipeline.prototype, 'sendCommand', (pipeline, args, go, call) =>
      pipeline.options?.enableAutoPipelining && pipeline._transactions === 0
        ? sendCommand(pipeline, args, go, call)
        : go(),
    );
  const outside = ([verb, ...args]: readonly unknown[]): void => locks.outside(String(verb).toLowerCase(), args);
  for (const Queue of ['@redis', '@node-redis'].flatMap((scope) =>
    loaded(`${scope}/client`, 'dist/lib/client/commands-queue.js', 'default', 'addCommand'),
  )) {
    wrap(
      Queue.prototype,
      'addCommand',
      (_, [words], go, call) => timed([], go, call, command(call, words[0], words.slice(1))),
      ([words]) => outside(words),
    );
    // Newer versions of node-redis send MULTI and pipelines with this method.
    wrap(
      Queue.prototype,
      'addBatch',
      (_, [all], go, call) => {
        const replies = go() as Promise<unknown>[];
        replies.forEach((reply, at) => whenSettled(reply, command(call, all[at].args[0], all[at].args.slice(1))));
        return replies;
      },
      ([all]) => all.forEach(({ args }: Foreign) => outside(args)),
    );
  }
  const statement = (call: Stopwatch, sql: string, values: readonly unknown[]): OnReply => {
    const onRows = locks.statement(call, sql, values);
    const end = statements.start(sql, call.isMeasured);
    return (rows) => {
      end();
      onRows(rows);
    };
  };
  const sqlOf = (query: Foreign): string => String(query?.text ?? query);
  const located = (sql: string, go: () => Foreign): unknown => {
    const locate = statements.locate(sql);
    const result: unknown = go();
    return locate !== null && result instanceof Promise ? result.then(locate) : result;
  };
  for (const Client of loaded('pg', 'lib/client.js', null, 'query'))
    wrap(Client.prototype, 'query', (_, args, go, call) => {
      const [query, values] = args;
      seen.clients.add('pg');
      const onRows = statement(call, sqlOf(query), Array.isArray(values) ? values : (query?.values ?? []));
      const onReply = (result: Foreign): void => onRows(result && ([result].flat().at(-1).rows ?? []));
      return located(sqlOf(query), () => timed(args, go, call, onReply));
    });
  // A pool passes a statement to its client later, on a stack without the app's line or with that of another call.
  for (const Pool of loaded('pg-pool', 'index.js', null, 'query'))
    wrap(Pool.prototype, 'query', (_, [query], go) => located(sqlOf(query), go));
  const imported: Foreign = await queryOfPostgresJs(require);
  const fits = imported !== null && 'handle' in imported.prototype;
  if (imported !== null && !fits) unfit.add('postgres');
  const isRequired = Object.keys(require.cache).some((path) => path.includes('/node_modules/postgres/cjs/'));
  for (const Query of [
    ...(isRequired ? loaded('postgres', 'cjs/src/query.js', 'Query', 'handle') : []),
    ...(fits ? [imported] : []),
  ]) {
    const textOf = ({ strings }: { strings: string[] }): string =>
      strings.reduce((text, next, at) => `${text}$${at}${next}`);
    wrap(Query.prototype, 'handle', (query, _, go, call) => {
      if (query.executed) return go();
      seen.clients.add('postgres.js');
      whenSettled(query, statement(call, textOf(query), query.args));
      return go();
    });
    wrap(Query.prototype, 'then', (query, args, go) => {
      const locate = query.executed ? null : statements.locate(textOf(query));
      if (locate === null) return go();
      const handlers = args.splice(0, args.length, locate);
      return go().then(...handlers);
    });
  }
  /** Starts to time the wait for a connection. Returns a function that ends it. */
  const waitFor = (library: string, size: number | null, call: Stopwatch, inUse = NaN): (() => void) => {
    if (!seen.pools.has(library)) seen.pools.set(library, { size, waitMs: 0 });
    // A pool that is not full only opens a connection, and a larger one would not be faster.
    if (inUse < (size ?? 0)) {
      call.enter(part.database);
      return () => void call.leave(part.database);
    }
    const fromMs = call.enter(part.poolWait);
    return () => void (seen.pools.get(library)!.waitMs += call.leave(part.poolWait) - fromMs);
  };
  watchTransactions((call) => waitFor('postgres.js', null, call));
  const pools = [
    [
      'pg',
      loaded('pg-pool', 'index.js', null, 'connect', 'totalCount', 'idleCount', 'waitingCount'),
      'connect',
      (pool: Foreign) => pool.options.max,
      (pool: Foreign) => pool.totalCount - pool.idleCount + pool.waitingCount,
    ],
    [
      'knex',
      loaded('tarn', 'dist/Pool.js', 'Pool', 'acquire', 'numUsed', 'numPendingAcquires'),
      'acquire',
      (pool: Foreign) => pool.max,
      (pool: Foreign) => pool.numUsed() + pool.numPendingAcquires(),
    ],
    [
      'sequelize',
      loaded('sequelize-pool', 'lib/Pool.js', 'Pool', 'acquire', 'using', 'waiting'),
      'acquire',
      (pool: Foreign) => pool.maxSize,
      (pool: Foreign) => pool.using + pool.waiting,
    ],
  ] as const;
  for (const [library, classes, method, sizeOf, inUse] of pools)
    for (const Pool of classes)
      wrap(Pool.prototype, method, (pool, args, go, call) =>
        timed(args, go, call, waitFor(library, Number(sizeOf(pool)) || null, call, Number(inUse(pool)))),
      );
  return { ...seen, unfit: [...unfit], forget: followRequests() };
}

/** From version 4 on, postgres.js publishes each transaction, and sets its field `connection` when it gets one. */
function watchTransactions(waitFor: (call: Stopwatch) => () => void): void {
  subscribe('tracing:postgres:transaction:start', (transaction) => {
    const call = currentCall.getStore();
    if (call === undefined) return;
    let end: (() => void) | null = waitFor(call);
    for (const name of ['connection', 'error']) {
      let value = Reflect.get(transaction as object, name) as unknown;
      const set = (given: unknown): void => {
        end?.();
        [value, end] = [given, null];
      };
      Object.defineProperty(transaction, name, { get: () => value, set });
    }
  });
}
