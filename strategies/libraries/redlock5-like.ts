/**
 * Adapter for the library redlock 5 and its fork `@sesamecare-oss/redlock`. Neither has a timeout for getting a lock,
 * so the adapter limits the number of retries instead.
 */
import type { Guarantees, LibraryServers, LockSession, StrategyEnv, Topology } from '../../src/contract/index.js';
import {
  quorumGuarantees,
  majorityOf,
  clientOptionsFor,
  isTuned,
  libraryRetry,
  peerOptions,
  quorumTimeoutMs,
  retriesWithin,
  type LibraryRetry,
  type PeerOptions,
} from './profiles.js';
import {
  LibrarySession,
  type LibraryRequest,
  type LibraryAdapter,
  type LibraryGrant,
  type LibraryLease,
  type LibraryResult,
} from './session.js';

export interface Lock {
  readonly value: string;
  /** Time at which the lock expires, in ms since 1970 (as in `Date.now()`). */
  readonly expiration: number;
  /** One promise for each attempt to get the lock. Do not await them, because they never settle if a server hangs. */
  readonly attempts: readonly Promise<unknown>[];
}

interface Settings {
  readonly retryCount?: number;
  readonly retryDelay?: number;
  readonly retryJitter?: number;
}

export interface Redlock {
  acquire(keys: readonly string[], ttlMs: number, settings?: Settings): Promise<Lock>;
  release(lock: Lock): Promise<unknown>;
  extend(lock: Lock, ttlMs: number, settings?: Settings): Promise<Lock>;
  using(
    keys: readonly string[],
    ttlMs: number,
    settings: Settings,
    job: (signal: AbortSignal) => Promise<void>,
  ): Promise<void>;
  on(event: 'error', listener: (error: Error) => void): void;
}

export type RedlockConstructor = new (clients: readonly unknown[], settings?: Settings) => Redlock;

export interface Redlock5Options extends PeerOptions {
  readonly call: string;
}

export const redlock5Options = {
  ...peerOptions(quorumTimeoutMs),
  call: {
    kind: 'choice',
    default: 'acquire',
    choices: ['acquire', 'using'],
    help: 'library function used to acquire the lock. "using" also renews the lease until the job ends',
  },
} as const;

/** Allowed TTLs for `Redlock.using()`. The TTL must be at least `automaticExtensionThreshold` + 100 ms. */
const usingTtl = { minMs: 600, maxMs: 86_400_000 } as const;

export function redlock5Guarantees(options: Redlock5Options, topology: Topology): Guarantees {
  if (options.call === 'acquire') return quorumGuarantees({ honoursWaitTime: false })(options, topology);
  return { ...quorumGuarantees({ honoursWaitTime: false, lease: 'renewed' })(options, topology), ttl: usingTtl };
}

abstract class Redlock5<L> {
  readonly failuresThatBlock;
  readonly #retry: LibraryRetry;

  constructor(
    protected readonly redlock: Redlock,
    nodes: number,
    protected readonly servers: LibraryServers,
    private readonly env: StrategyEnv,
    private readonly options: PeerOptions,
  ) {
    this.failuresThatBlock = nodes - majorityOf(nodes) + 1;
    this.#retry = libraryRetry(env.retry);
    // Ignores the event "error", because the library also emits it when a lock is busy. Lockbench counts real errors
    // elsewhere.
    redlock.on('error', () => {});
  }

  protected granted(lock: L, { value, expiration, attempts }: Lock, startMs: number): LibraryGrant<L> {
    const tries = attempts.length;
    const roundMs = tries === 1 ? this.env.nowMs() - startMs : null;
    return { kind: 'won', lock, token: value, validUntilMs: this.servers.monotonicMs(expiration), tries, roundMs };
  }

  protected retrySettings(waitMs: number): Settings {
    if (waitMs === 0) return { retryCount: 0 };
    // Keeps the library's default: 10 retries with a delay of 100 to 300 ms.
    if (!isTuned(this.options)) return {};
    const { delayMs, jitterMs } = this.#retry;
    return { retryCount: retriesWithin(waitMs, this.#retry), retryDelay: delayMs, retryJitter: jitterMs };
  }
}

class AcquireAndRelease extends Redlock5<Lock> implements LibraryAdapter<Lock> {
  async acquire(key: string, { ttlMs, waitMs, startMs }: LibraryRequest): Promise<LibraryResult<Lock>> {
    try {
      const lock = await this.redlock.acquire([key], ttlMs, this.retrySettings(waitMs));
      return this.granted(lock, lock, startMs);
    } catch (error) {
      if (isExecutionError(error)) return { kind: 'lost', tries: error.attempts.length };
      throw error;
    }
  }

  async release(lock: Lock): Promise<'released' | 'failed'> {
    try {
      await this.redlock.release(lock);
      return 'released';
    } catch (error) {
      if (isExecutionError(error)) return 'failed';
      throw error;
    }
  }

  async extend(lease: LibraryLease<Lock>, ttlMs: number): Promise<number | null> {
    try {
      lease.lock = await this.redlock.extend(lease.lock, ttlMs);
      return this.servers.monotonicMs(lease.lock.expiration);
    } catch (error) {
      if (isExecutionError(error)) return null;
      throw error;
    }
  }
}

interface Job {
  end(): void;
  readonly ended: Promise<void>;
}

class Using extends Redlock5<Job> implements LibraryAdapter<Job> {
  acquire(key: string, { ttlMs, waitMs, startMs }: LibraryRequest): Promise<LibraryResult<Job>> {
    let onExtended: (validUntilMs: number) => void = () => {};
    let latest: Lock | null = null;
    const redlock = withLockListener(this.redlock, (lock) => {
      latest = lock;
      onExtended(this.servers.monotonicMs(lock.expiration));
    });
    return new Promise((resolve, reject) => {
      const job = (signal: AbortSignal): Promise<void> =>
        new Promise((end) =>
          resolve({
            ...this.granted({ end, ended }, latest!, startMs),
            onExtended: (listener) => (onExtended = listener),
            onLost: (listener) => signal.addEventListener('abort', listener),
          }),
        );
      const ended = redlock.using([key], ttlMs, this.retrySettings(waitMs), job);
      ended.catch((error: unknown) => {
        if (isExecutionError(error)) resolve({ kind: 'lost', tries: error.attempts.length });
        else reject(error as Error);
      });
    });
  }

  async release({ end, ended }: Job): Promise<'released' | 'failed'> {
    end();
    try {
      await ended;
      return 'released';
    } catch (error) {
      if (isExecutionError(error)) return 'failed';
      throw error;
    }
  }
}

/**
 * Wraps a `Redlock` object so that it calls `onLock` after each acquire and each extension. This is needed because the
 * library's function `using` does not expose when the lease ends.
 */
function withLockListener(redlock: Redlock, onLock: (lock: Lock) => void): Redlock {
  const listened = Object.create(redlock) as Redlock;
  const report = (lock: Lock): Lock => {
    onLock(lock);
    return lock;
  };
  listened.acquire = async (...args) => report(await redlock.acquire.apply(listened, args));
  // Omits the `settings` argument. Otherwise, @sesamecare-oss/redlock would also retry failed lease extensions.
  listened.extend = async (lock, ttlMs) => report(await redlock.extend.call(listened, lock, ttlMs));
  return listened;
}

function isExecutionError(error: unknown): error is Error & { readonly attempts: readonly unknown[] } {
  return error instanceof Error && error.name === 'ExecutionError';
}

export async function openRedlock5(
  servers: LibraryServers,
  env: StrategyEnv,
  options: Redlock5Options,
  make: RedlockConstructor,
): Promise<LockSession> {
  const clients = await servers.connect(clientOptionsFor(options));
  // Turns off retries for releases and lease extensions, except with `profile=default`.
  // By default, the library retries a release for about 2 s, even if the lock is gone.
  const redlock = new make(clients, isTuned(options) ? { retryCount: 0 } : {});
  return options.call === 'using'
    ? new LibrarySession(servers, env, new Using(redlock, clients.length, servers, env, options))
    : new LibrarySession(servers, env, new AcquireAndRelease(redlock, clients.length, servers, env, options));
}
