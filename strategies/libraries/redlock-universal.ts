/**
 * Adapter for the library redlock-universal 0.8.5. A lock object of the library has a fixed key and a fixed TTL, so the
 * adapter creates a new object for each acquire. Source: the library's README, sections "Distributed lock" and "API".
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
  type LibraryRetry,
  type PeerOptions,
} from './profiles.js';
import {
  LibrarySession,
  type LibraryRequest,
  type LibraryAdapter,
  type LibraryLease,
  type LibraryResult,
} from './session.js';

interface Handle {
  readonly value: string;
  /** Time at which the client got the lock, in ms since 1970 (as in `Date.now()`). */
  readonly acquiredAt: number;
  readonly ttl: number;
  readonly metadata: { readonly attempts: number };
}

interface Redlock {
  acquire(): Promise<Handle>;
  release(handle: Handle): Promise<boolean>;
  extend(handle: Handle, ttlMs: number): Promise<boolean>;
}

type AdapterConstructor = new (client: unknown, options: { readonly timeout?: number }) => object;

interface Library {
  createRedlock(settings: Readonly<Record<string, unknown>>): Redlock;
  readonly IoredisAdapter: AdapterConstructor;
  readonly NodeRedisAdapter: AdapterConstructor;
}

interface Lock {
  readonly redlock: Redlock;
  readonly handle: Handle;
}

const defaultTimeoutMs = 5_000;

class RedlockUniversal implements LibraryAdapter<Lock> {
  readonly failuresThatBlock;
  readonly #retry: LibraryRetry;
  readonly #timeoutMs: number;

  constructor(
    private readonly library: Library,
    private readonly adapters: readonly object[],
    private readonly servers: LibraryServers,
    private readonly env: StrategyEnv,
    private readonly options: PeerOptions,
  ) {
    this.failuresThatBlock = adapters.length - majorityOf(adapters.length) + 1;
    this.#retry = libraryRetry(env.retry);
    this.#timeoutMs = isTuned(options) ? options.nodeTimeout : defaultTimeoutMs;
  }

  async acquire(key: string, { ttlMs, waitMs, startMs }: LibraryRequest): Promise<LibraryResult<Lock>> {
    const { adapters } = this;
    const redlock = this.library.createRedlock({ adapters, key, ttl: ttlMs, ...this.#retrySettings(waitMs) });
    try {
      const handle = await redlock.acquire();
      const { value, acquiredAt, ttl, metadata } = handle;
      const validUntilMs = this.servers.monotonicMs(acquiredAt + ttl);
      const roundMs = metadata.attempts === 1 ? this.env.nowMs() - startMs : null;
      const lock = { redlock, handle };
      return { kind: 'won', lock, token: value, validUntilMs, tries: metadata.attempts, roundMs };
    } catch (error) {
      if (!hasCode(error, 'LOCK_ACQUISITION_FAILED')) throw error;
      const isUnreachable = this.#timedOut(startMs, error.attempts);
      return { kind: 'lost', tries: error.attempts, ...(isUnreachable ? { why: 'unreachable' } : {}) };
    }
  }

  async release({ redlock, handle }: Lock): Promise<'released' | 'failed' | 'unknown'> {
    const startMs = this.env.nowMs();
    try {
      if (await redlock.release(handle)) return 'released';
    } catch (error) {
      if (!hasCode(error, 'LOCK_RELEASE_FAILED')) throw error;
    }
    return this.#timedOut(startMs, 1) ? 'unknown' : 'failed';
  }

  /**
   * Returns the new end of the lease, or null if the extension failed. The end is an estimate, because the library does
   * not report it.
   */
  async extend({ lock }: LibraryLease<Lock>, ttlMs: number): Promise<number | null> {
    try {
      return (await lock.redlock.extend(lock.handle, ttlMs)) ? this.env.nowMs() + ttlMs : null;
    } catch (error) {
      if (hasCode(error, 'LOCK_EXTENSION_FAILED')) return null;
      throw error;
    }
  }

  #retrySettings(waitMs: number): Readonly<Record<string, number>> {
    if (waitMs === 0) return { retryAttempts: 0 };
    // Keeps the library's default: 3 retries with a delay of 200 ms.
    if (!isTuned(this.options)) return {};
    return { retryAttempts: retriesWithin(waitMs, this.#retry), retryDelay: this.#retry.delayMs };
  }

  /**
   * Returns true if a call took so long that a server has probably not answered. The library does not report timeouts.
   */
  #timedOut(startMs: number, tries: number): boolean {
    return this.env.nowMs() - startMs >= this.#timeoutMs * Math.max(1, tries);
  }
}

function hasCode(error: unknown, code: string): error is Error & { readonly attempts: number } {
  return error instanceof Error && 'code' in error && error.code === code;
}

async function open(servers: LibraryServers, env: StrategyEnv, options: PeerOptions): Promise<LockSession> {
  const library = await importPackage<Library>('redlock-universal');
  const clients = await servers.connect(clientOptionsFor(options));
  const Adapter = servers.client === 'ioredis' ? library.IoredisAdapter : library.NodeRedisAdapter;
  // Sets a shorter timeout, because the default of 5 s is longer than many leases.
  const adapterOptions = isTuned(options) ? { timeout: options.nodeTimeout } : {};
  const adapters = clients.map((client) => new Adapter(client, adapterOptions));
  return new LibrarySession(servers, env, new RedlockUniversal(library, adapters, servers, env, options));
}

export default {
  name: 'redlock-universal',
  help: 'npm package redlock-universal 0.8.5 (createRedlock): contacts all masters in parallel, waits for every reply',
  backend: 'redis',
  topology: 'quorum',
  topologies: ['replicated', 'sentinel', 'redis-cluster'],
  library: 'redlock-universal',
  clients: ['ioredis', 'node-redis'],
  options: peerOptions(quorumTimeoutMs),
  guarantees: quorumGuarantees({ honoursWaitTime: false }),
  open,
} satisfies LockStrategy<'library', PeerOptions>;
