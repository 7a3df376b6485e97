/**
 * Adapter for redlock 4.2.0, the version that `npm install redlock` installs. The library cannot limit the time of an
 * acquire, so the adapter limits the number of retries. Source: the library's README, section "Usage".
 */
import type { LibraryServers, LockSession, LockStrategy, StrategyEnv } from '../../src/contract/index.js';
import { importPackage } from '../../src/base/packages.js';
import {
  quorumGuarantees,
  majorityOf,
  clientOptionsFor,
  isTuned,
  libraryRetry,
  peerOptions,
  quorumTimeoutMs,
  retriesWithin,
  type PeerOptions,
} from './profiles.js';
import {
  LibrarySession,
  type LibraryRequest,
  type LibraryAdapter,
  type LibraryLease,
  type LibraryResult,
} from './session.js';

interface Lock {
  readonly value: string;
  /** Time at which the lock expires, in ms since 1970 (as in `Date.now()`). */
  readonly expiration: number;
  readonly attempts: number;
}

interface Redlock {
  acquire(key: string, ttlMs: number): Promise<Lock>;
  release(lock: Lock): Promise<void>;
  extend(lock: Lock, ttlMs: number): Promise<Lock>;
  on(event: 'clientError', listener: (error: Error) => void): void;
}

interface Settings {
  readonly retryCount?: number;
  readonly retryDelay?: number;
  readonly retryJitter?: number;
}

type Library = { readonly default: new (clients: readonly unknown[], settings: Settings) => Redlock };

class RedlockV4 implements LibraryAdapter<Lock> {
  readonly failuresThatBlock;
  /** One `Redlock` object for each number of retries, because this number can only be set in the constructor. */
  readonly #instances = new Map<number | null, Redlock>();
  readonly #retry;

  constructor(
    private readonly library: Library,
    private readonly clients: readonly unknown[],
    private readonly servers: LibraryServers,
    private readonly env: StrategyEnv,
    private readonly options: PeerOptions,
  ) {
    this.failuresThatBlock = clients.length - majorityOf(clients.length) + 1;
    this.#retry = libraryRetry(env.retry);
  }

  async acquire(key: string, { ttlMs, waitMs, startMs }: LibraryRequest): Promise<LibraryResult<Lock>> {
    try {
      const lock = await this.#instanceForWait(waitMs).acquire(key, ttlMs);
      const tries = lock.attempts;
      const validUntilMs = this.servers.monotonicMs(lock.expiration);
      const roundMs = tries === 1 ? this.env.nowMs() - startMs : null;
      return { kind: 'won', lock, token: lock.value, validUntilMs, tries, roundMs };
    } catch (error) {
      if (isLockError(error)) return { kind: 'lost', tries: error.attempts ?? 1 };
      throw error;
    }
  }

  async release(lock: Lock): Promise<'released' | 'failed'> {
    try {
      await this.#defaultInstance().release(lock);
      return 'released';
    } catch (error) {
      if (isLockError(error)) return 'failed';
      throw error;
    }
  }

  async extend({ lock }: LibraryLease<Lock>, ttlMs: number): Promise<number | null> {
    try {
      return this.servers.monotonicMs((await this.#defaultInstance().extend(lock, ttlMs)).expiration);
    } catch (error) {
      if (isLockError(error)) return null;
      throw error;
    }
  }

  /** Returns the `Redlock` object for releases and extensions. It retries only with `profile=default`. */
  #defaultInstance(): Redlock {
    return this.#instance(isTuned(this.options) ? 0 : null);
  }

  #instanceForWait(waitMs: number): Redlock {
    if (waitMs === 0) return this.#instance(0);
    return this.#instance(isTuned(this.options) ? retriesWithin(waitMs, this.#retry) : null);
  }

  #instance(retries: number | null): Redlock {
    const retry = this.#retry;
    let redlock = this.#instances.get(retries);
    if (redlock !== undefined) return redlock;
    redlock = new this.library.default(this.clients, {
      ...(retries === null ? {} : { retryCount: retries }),
      ...(isTuned(this.options) ? { retryDelay: retry.delayMs, retryJitter: retry.jitterMs } : {}),
    });
    // The README of the library asks for an error listener. This one does nothing, because lockbench counts failed
    // commands elsewhere.
    redlock.on('clientError', () => {});
    this.#instances.set(retries, redlock);
    return redlock;
  }
}

function isLockError(error: unknown): error is Error & { readonly attempts?: number } {
  return error instanceof Error && error.name === 'LockError';
}

async function open(servers: LibraryServers, env: StrategyEnv, options: PeerOptions): Promise<LockSession> {
  const library = await importPackage<Library>('redlock-v4');
  const clients = await servers.connect(clientOptionsFor(options));
  return new LibrarySession(servers, env, new RedlockV4(library, clients, servers, env, options));
}

export default {
  name: 'redlock-v4',
  help: 'npm package redlock 4.2.0: contacts all masters in parallel, waits for every reply',
  backend: 'redis',
  topology: 'quorum',
  topologies: ['replicated', 'sentinel', 'redis-cluster'],
  library: 'redlock-v4',
  // The library needs the API of node-redis 3. Among current clients, only ioredis is compatible with it.
  clients: ['ioredis'],
  options: peerOptions(quorumTimeoutMs),
  guarantees: quorumGuarantees({ honoursWaitTime: false }),
  open,
} satisfies LockStrategy<'library', PeerOptions>;
