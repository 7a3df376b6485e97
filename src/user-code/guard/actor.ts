/**
 * Finds out on whose behalf the running code works, because that decides what it may do. Each promise, timer and socket
 * remembers the work that has created it. Code that cannot be traced to anything that the user has named is background
 * work.
 */
import { AsyncLocalStorage, AsyncResource, createHook, executionAsyncResource } from 'node:async_hooks';
import { subscribe } from 'node:diagnostics_channel';
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';
import timers from 'node:timers';
import { nowMs } from '../../base/clock.js';
import { isCompiling } from '../connections.js';
import { ownFilesIn, packagesIn, placeIn, stackHere } from '../user-code.js';
import { around } from './around.js';

/** `named` is the import of the user's file, a call of a lock, or a call, job or `check` of an application test. */
export type Actor = 'lockbench' | 'setup' | 'named' | 'background';

/** The import of a file, `setup` or a call, with all the work that follows from it. */
interface Origin {
  readonly kind: 'load' | 'setup' | 'call' | 'background';
  /** True for the import of a file, and for the function that an adapter exports. Default: false */
  readonly isLoading?: boolean;
  endedMs: number;
}

export interface Work {
  readonly origin: Origin;
  /** True for the callback of a timer, and the work that follows from it. */
  readonly isTimer?: true;
  /** True for the work of a timer that loading has set. Its origin is the background. */
  readonly isOfLoading?: boolean;
  /** The error with which this work was stopped. */
  stop?: Error;
}

/** What only the process of an application test knows about its app. */
export interface AppState {
  /** Returns true if the running code serves a call, also in the async context of a shared connection. */
  isInCall(): boolean;
  /** Returns true while an app may still be starting. Default: for `graceMs` after its import or `setup` */
  isStarting?(): boolean;
}

type Marked = { [mark]?: Work | undefined; readonly _repeat?: unknown };

/** Time in ms for which work that nobody awaits can still belong to its origin. */
const graceMs = 1000;
/** The timers of these packages keep connections and pools alive. */
const clients =
  /^(io(redis|valkey)|redis|@redis\/.*|pg|pg-pool|postgres|tarn|knex|sequelize(-pool)?|generic-pool|@prisma\/.*|undici|tsx)$/;
/** These packages change only their own caches. */
const compilers = /^(tsx|jiti|ts-node|@babel\/register|@swc-node\/register|v8-compile-cache(-lib)?)$/;
/** These files of lockbench stand between Node.js and the user's code, so they are on the stack of any work. */
const interceptors =
  /\/(user-code\/(guard\/|connections\.|user-code\.)|virtual-time\/|apps\/simulation\/app\/|lock-traffic\.|startup-writes\.|client-commands\.)/;
const deepStack = 200;
const mark = Symbol('lockbench work');
const background: Origin = { kind: 'background', endedMs: -Infinity };

let app: AppState | null = null;
let latestSetup: Work | undefined;

/** Carries the work of a lock. Unlike `hook`, it does not slow down the promises of the lock's calls. */
const context = new AsyncLocalStorage<Work>();

export const currentWork = (): Work | undefined =>
  app === null ? context.getStore() : (executionAsyncResource() as Marked)[mark];
const isRunning = (work?: Work): boolean => work?.origin.endedMs === Infinity;

/** Returns whether the app or a library has set the timer of this stack, and not a database client or Node.js. */
export function isAppTimer(stack: Error): boolean {
  const [library] = packagesIn(stack);
  return library === undefined
    ? placeIn(stack) !== null && !String(stack.stack).includes('node:internal/deps')
    : !clients.test(library);
}

function workOfTimer({ origin, isOfLoading = origin.isLoading === true }: Work, isRepeated: boolean): Work {
  const isSchedule = (): boolean => isRepeated || packagesIn(stackHere()).some((name) => /cron|schedule/.test(name));
  return {
    origin: origin.kind === 'load' || (origin.kind === 'setup' && isSchedule()) ? background : origin,
    isTimer: true,
    isOfLoading,
  };
}

/** Creates or restarts a timer, so that its callback counts as the work of a timer. */
export function asTimer<T>(isRepeated: boolean, create: () => T): T {
  const work = context.getStore();
  return work === undefined ? create() : context.run(workOfTimer(work, isRepeated), create);
}

/** Read at startup, because a simulation replaces the timers. */
const timerPrototype = Object.getPrototypeOf(timers.setTimeout(() => {}).close()) as object;

function traceTimers(): void {
  for (const owner of [globalThis, timers])
    for (const name of ['setTimeout', 'setInterval'])
      around(owner, name, (args, go) => asTimer(name === 'setInterval', () => go(args)));
  around(Socket.prototype, 'setTimeout', (args, go) => asTimer(false, () => go(args)));
  around(AbortSignal, 'timeout', (args, go) => asTimer(false, () => go(args)));
  // Only a timer that has already fired takes the context of the code that restarts it. A cleared timer stays cleared,
  // although a socket tries to restart it at every read and write.
  around(timerPrototype, 'refresh', (args, go, timer: { _destroyed: boolean; _idleTimeout: number }) =>
    timer._destroyed && timer._idleTimeout >= 0 ? asTimer(false, () => go(args)) : go(args),
  );
  syncBuiltinESMExports();
}

/** Carries the work of an application test. In `context`, the handlers of a request's body would lose it. */
const hook = createHook({
  init(_id, type, _trigger, resource: Marked) {
    const work = currentWork();
    if (work !== undefined || mark in resource)
      resource[mark] = work && type === 'Timeout' ? workOfTimer(work, resource._repeat != null) : work;
  },
});

/** Returns whether the running code belongs to the start of an app, awaited or not. */
export function isStarting(): boolean {
  const work = currentWork();
  if (work === undefined || work.isTimer || !['load', 'setup'].includes(work.origin.kind)) return false;
  return app?.isStarting?.() ?? nowMs() < work.origin.endedMs + graceMs;
}

/** Returns whether the running code follows from loading the user's file, and serves no call. */
export const isLoading = (): boolean => currentWork()?.origin.isLoading === true && app?.isInCall() !== true;

export const isTimerOfLoading = (): boolean => currentWork()?.isOfLoading === true;

/** Returns whether the running code follows from loading the user's file, also through timers. */
export const followsLoading = (): boolean => isLoading() || isTimerOfLoading();

/** V8 adds the functions that await the running code to its stack. */
const isCalledByLockbench = (stack: Error): boolean => ownFilesIn(stack).some((file) => !interceptors.test(file));

/** Returns whether lockbench itself or a compiler runs, and none of the user's code has asked for that. */
export function isOwnWork(stack = stackHere(deepStack)): boolean {
  const [library] = packagesIn(stack);
  if (library !== undefined) return compilers.test(library) || isCompiling();
  return placeIn(stack) === null ? isCalledByLockbench(stack) : isCompiling();
}

export function currentActor(): Actor {
  const [work, stack] = [currentWork(), stackHere(deepStack)];
  if (isOwnWork(stack)) return 'lockbench';
  if (app?.isInCall() === true) return 'named';
  // Only the stack shows the call of a lock, because marking each call would slow the benchmark down.
  if (work === undefined) return app === null && isCalledByLockbench(stack) ? 'named' : 'background';
  const { kind, endedMs } = work.origin;
  if (kind === 'background') return 'background';
  const isAwaited =
    !work.isTimer && /\bawaitedByLockbench\b|ModuleJob(Sync)?\.run|Module\._compile/.test(String(stack.stack));
  if (isRunning(latestSetup) && (work.origin === latestSetup?.origin || isAwaited)) return 'setup';
  const isAfterCall = kind === 'call' && !work.isTimer && nowMs() < endedMs + graceMs;
  return isRunning(work) || isAwaited || isAfterCall ? 'named' : 'background';
}

/**
 * Returns whether a timer has started the running code, and no call of a lock waits for that code.
 * @param isTelemetryLike True for an HTTP request. An exporter sends it several promises after its timer has fired.
 */
export function isInBackgroundTimer(isTelemetryLike: boolean): boolean {
  const work = currentWork();
  // A loop that sleeps between its requests keeps the context of the loading that has started it.
  const isLoop = isTelemetryLike && work?.origin.isLoading === true && !isRunning(work);
  if (work !== undefined) return work.isTimer === true || isLoop;
  return (isTelemetryLike || '_onTimeout' in executionAsyncResource()) && !isCalledByLockbench(stackHere(deepStack));
}

/** Starts to trace the work of this thread. @param state Null if the user's file is not an application test. */
export function traceWork(state: AppState | null): void {
  app = state;
  if (app === null) return traceTimers();
  // `setup` may seed its data through the HTTP server of the app.
  subscribe('http.server.request.start', () => {
    if (isRunning(latestSetup)) (executionAsyncResource() as Marked)[mark] = latestSetup;
  });
  hook.enable();
}

/** Runs code of the user, and traces all work that follows from it to this origin. */
export async function runAs<T>(kind: Origin['kind'], run: () => T | Promise<T>, loads = kind === 'load'): Promise<T> {
  const work: Work = { origin: kind === 'background' ? background : { kind, isLoading: loads, endedMs: Infinity } };
  const awaitedByLockbench = async (): Promise<T> => await run();
  if (kind === 'setup') latestSetup = work;
  try {
    if (app === null) return await context.run(work, awaitedByLockbench);
    return await Object.assign(new AsyncResource('lockbench'), { [mark]: work }).runInAsyncScope(awaitedByLockbench);
  } finally {
    if (kind !== 'background') work.origin.endedMs = nowMs();
  }
}
