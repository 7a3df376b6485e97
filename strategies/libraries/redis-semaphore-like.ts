/**
 * Adapter for the locks `Mutex` and `RedlockMutex` of the library redis-semaphore 5.8.0. The library does not report
 * how often it has tried to get a lock, so the adapter counts the SET commands. Source: the library's README, sections
 * "Mutex", "RedlockMutex" and "Options".
 */
import type { Cancel, LibraryServers, LockSession, StrategyEnv } from '../../src/contract/index.js';
import {
  majorityOf,
  clientOptionsFor,
  isTuned,
  libraryRetry,
  type LibraryRetry,
  type PeerOptions,
} from './profiles.js';
import { LibrarySession, type LibraryRequest, type LibraryAdapter, type LibraryResult } from './session.js';

interface Client {
  readonly options: unknown;
  set(...args: readonly unknown[]): Promise<unknown>;
  eval(...args: readonly unknown[]): Promise<unknown>;
  evalsha(...args: readonly unknown[]): Promise<unknown>;
}

export interface Mutex {
  readonly identifier: string;
  tryAcquire(signal: AbortSignal): Promise<boolean>;
  stopRefresh(): void;
  release(): Promise<void>;
}

export interface MutexOptions {
  readonly lockTimeout: number;
  readonly acquireTimeout?: number;
  readonly acquireAttemptsLimit?: number;
  readonly retryInterval?: number;
  readonly refreshInterval?: number;
  readonly onLockLost: () => void;
}

export type MakeMutex = (clients: readonly unknown[], key: string, options: MutexOptions) => Mutex;

class RedisSemaphore implements LibraryAdapter<Mutex> {
  readonly failuresThatBlock;
  readonly #retry: LibraryRetry;
  readonly #held = new Set<Mutex>();

  constructor(
    private readonly make: MakeMutex,
    private readonly clients: readonly Client[],
    private readonly env: StrategyEnv,
    private readonly options: PeerOptions,
  ) {
    this.failuresThatBlock = clients.length - majorityOf(clients.length) + 1;
    this.#retry = libraryRetry(env.retry);
  }

  async acquire(key: string, { ttlMs, waitMs, startMs, cancel }: LibraryRequest): Promise<LibraryResult<Mutex>> {
    let tries = 0;
    let tryStartMs = startMs;
    let reportLoss = (): void => {};
    const onSet = (): void => {
      tries += 1;
      tryStartMs = this.env.nowMs();
    };
    let reportExtension = (_validUntilMs: number): void => {};
    const onScript = (sentMs: number): void => {
      if (this.#held.has(mutex)) reportExtension(sentMs + ttlMs);
    };
    const [first, ...others] = this.clients;
    const options = this.#settings(ttlMs, waitMs, () => reportLoss());
    const mutex = this.make([this.#listened(first!, onSet, onScript), ...others], key, options);
    const { signal, stop } = signalOf(cancel);
    try {
      if (!(await mutex.tryAcquire(signal))) return { kind: 'lost', tries };
    } finally {
      stop();
    }
    const onLost = (listener: () => void): void => void (reportLoss = listener);
    const roundMs = this.env.nowMs() - tryStartMs;
    const onExtended = (listener: typeof reportExtension): void => void (reportExtension = listener);
    const validUntilMs = tryStartMs + ttlMs;
    this.#held.add(mutex);
    return { kind: 'won', lock: mutex, token: mutex.identifier, validUntilMs, tries, roundMs, onLost, onExtended };
  }

  async release(mutex: Mutex): Promise<'not-reported'> {
    this.#held.delete(mutex);
    await mutex.release();
    return 'not-reported';
  }

  /** Stops the automatic renewal of locks that were never released. */
  close(): Promise<void> {
    for (const mutex of this.#held) mutex.stopRefresh();
    return Promise.resolve();
  }

  /**
   * Wraps a Redis client to observe the library's commands. Calls `onSet` for each attempt to get the lock (SET). Calls
   * `onScript` for each successful Lua script, which is how the library extends a lease.
   */
  #listened(client: Client, onSet: () => void, onScript: (sentMs: number) => void): Client {
    const report = async (run: () => Promise<unknown>): Promise<unknown> => {
      const sentMs = this.env.nowMs();
      const reply = await run();
      if (reply === 1) onScript(sentMs);
      return reply;
    };
    return {
      options: client.options,
      set: (...args) => {
        onSet();
        return client.set(...args);
      },
      eval: (...args) => report(() => client.eval(...args)),
      evalsha: (...args) => report(() => client.evalsha(...args)),
    };
  }

  #settings(ttlMs: number, waitMs: number, onLockLost: () => void): MutexOptions {
    const { delayMs, limit } = this.#retry;
    const tuned = isTuned(this.options);
    return {
      lockTimeout: ttlMs,
      onLockLost,
      // For a single attempt, limits the number of attempts. With `acquireTimeout: 0`, the library would never try.
      ...(waitMs === 0 ? { acquireAttemptsLimit: 1, retryInterval: 0 } : { acquireTimeout: waitMs }),
      ...(waitMs > 0 && limit !== null ? { acquireAttemptsLimit: limit + 1 } : {}),
      ...(waitMs > 0 && tuned ? { retryInterval: delayMs } : {}),
      // Turns off the automatic renewal of locks, because lockbench's own locks are not renewed automatically either.
      ...(tuned ? { refreshInterval: 0 } : {}),
    };
  }
}

function signalOf(cancel: Cancel): { readonly signal: AbortSignal; readonly stop: () => void } {
  const controller = new AbortController();
  return { signal: controller.signal, stop: cancel.onCancel(() => controller.abort()) };
}

export async function openRedisSemaphore(
  servers: LibraryServers,
  env: StrategyEnv,
  options: PeerOptions,
  make: MakeMutex,
): Promise<LockSession> {
  const clients = (await servers.connect(clientOptionsFor(options))) as readonly Client[];
  return new LibrarySession(servers, env, new RedisSemaphore(make, clients, env, options));
}
