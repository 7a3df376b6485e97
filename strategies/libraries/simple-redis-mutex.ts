/**
 * Adapter for simple-redis-mutex 3.0.0, which uses pub/sub to notify waiting clients. The library keeps its connection
 * in a global variable. To get several connections, the adapter loads several copies of the package. Source: the
 * library's README, section "Usage".
 */
import type { LibraryServers, LockSession, LockStrategy, StrategyEnv } from '../../src/contract/index.js';
import { noCancel } from '../../src/base/cancel.js';
import { loadSeparateCopy } from '../../src/base/packages.js';
import {
  singleGuarantees,
  clientOptionsFor,
  isTuned,
  libraryRetry,
  peerOptions,
  type PeerOptions,
} from './profiles.js';
import {
  LibrarySession,
  type LibraryRequest,
  type LibraryAdapter,
  type LibraryLease,
  type LibraryResult,
} from './session.js';

interface Release {
  (): Promise<void>;
  readonly fencingToken: number;
  /** Extends the lock by its original TTL. */
  refreshTimeout(): Promise<void>;
}

interface LockOptions {
  readonly timeout: number;
  readonly pollingInterval?: number;
  readonly failAfter?: number;
}

interface Library {
  tryLock(redis: Client, name: string, options: LockOptions): Promise<readonly [boolean, Release]>;
  lock(redis: Client, name: string, options: LockOptions): Promise<Release>;
}

interface Subscriber {
  readonly isOpen: boolean;
  destroy(): void;
}

const methods = ['duplicate', 'on', 'set', 'get', 'incr', 'pExpire', 'scriptLoad', 'evalSha'] as const;
type Methods = Readonly<Record<(typeof methods)[number], (...args: readonly unknown[]) => unknown>>;
type Client = Subscriber & Methods;

interface Attempts {
  count: number;
  /** Start of the lease: the time at which the client sent the successful SET. */
  takenMs: number | null;
}

const closeLimitMs = 500;
const closeStepMs = 5;

class SimpleRedisMutex implements LibraryAdapter<Release> {
  readonly failuresThatBlock = 1;
  #grants = 0;
  readonly #subscribers = new Set<Subscriber>();

  constructor(
    private readonly library: Library,
    private readonly client: Client,
    private readonly env: StrategyEnv,
    private readonly options: PeerOptions,
  ) {}

  async acquire(key: string, { ttlMs, waitMs, startMs }: LibraryRequest): Promise<LibraryResult<Release>> {
    const attempts: Attempts = { count: 0, takenMs: null };
    const redis = observedClient(this.client, attempts, this.env, (subscriber) => this.#subscribers.add(subscriber));
    const release = await this.#ask(redis, key, ttlMs, waitMs);
    const { count: tries, takenMs } = attempts;
    if (release === null) return { kind: 'lost', tries };
    this.#grants += 1;
    const tryStartMs = takenMs ?? startMs;
    return {
      kind: 'won',
      lock: release,
      token: `${release.fencingToken}-${this.#grants}`,
      validUntilMs: tryStartMs + ttlMs,
      tries,
      roundMs: this.env.nowMs() - tryStartMs,
      fence: BigInt(release.fencingToken),
    };
  }

  async #ask(redis: Client, key: string, ttlMs: number, waitMs: number): Promise<Release | null> {
    if (waitMs === 0) {
      const [isOurs, release] = await this.library.tryLock(redis, key, { timeout: ttlMs });
      return isOurs ? release : null;
    }
    const { delayMs } = libraryRetry(this.env.retry);
    const polling = isTuned(this.options) ? { pollingInterval: Math.max(1, delayMs) } : {};
    try {
      return await this.library.lock(redis, key, { timeout: ttlMs, failAfter: waitMs, ...polling });
    } catch (error) {
      if (error instanceof Error && error.message.includes('could not be acquired after')) return null;
      throw error;
    }
  }

  async release(release: Release): Promise<'not-reported'> {
    await release();
    return 'not-reported';
  }

  /** Returns "refused" if the wanted TTL is not the original one, because the library supports no other TTL. */
  async extend({ lock, ttlMs }: LibraryLease<Release>, wantedMs: number): Promise<number | 'refused'> {
    if (wantedMs !== ttlMs) return 'refused';
    const startMs = this.env.nowMs();
    await lock.refreshTimeout();
    return startMs + ttlMs;
  }

  async close(): Promise<void> {
    if (!this.client.isOpen) return;
    this.client.destroy();
    const untilMs = this.env.nowMs() + closeLimitMs;
    const open = (): boolean => [...this.#subscribers].some(({ isOpen }) => isOpen);
    while (open() && this.env.nowMs() < untilMs) await this.env.sleep(closeStepMs, noCancel);
  }
}

/**
 * Wraps a Redis client to count the library's attempts to get the lock, and to record the start of the lease.
 * An attempt consists of a SET and an INCR. It succeeds only if both commands succeed.
 */
function observedClient(
  client: Client,
  attempts: Attempts,
  env: StrategyEnv,
  onDuplicate: (subscriber: Subscriber) => void,
): Client {
  const forwarded = methods.map((name) => [name, (...args: readonly unknown[]) => client[name](...args)] as const);
  const setMs: number[] = [];
  return {
    ...(Object.fromEntries(forwarded) as Methods),
    isOpen: client.isOpen,
    destroy: () => client.destroy(),
    set: async (...args) => {
      attempts.count += 1;
      const sentMs = env.nowMs();
      const reply = await client.set(...args);
      if (reply === 'OK') setMs.push(sentMs);
      return reply;
    },
    incr: async (...args) => {
      const sentMs = setMs.shift() ?? null;
      const fence = await client.incr(...args);
      attempts.takenMs ??= sentMs;
      return fence;
    },
    duplicate: (...args) => {
      const subscriber = client.duplicate(...args);
      onDuplicate(subscriber as Subscriber);
      return subscriber;
    },
  };
}

async function open(servers: LibraryServers, env: StrategyEnv, options: PeerOptions): Promise<LockSession> {
  const library = loadSeparateCopy<Library>('simple-redis-mutex');
  const [client] = (await servers.connect(clientOptionsFor(options))) as readonly Client[];
  return new LibrarySession(servers, env, new SimpleRedisMutex(library, client!, env, options));
}

export default {
  name: 'simple-redis-mutex',
  help: 'npm package simple-redis-mutex 3.0.0: one Redis server, pub/sub for waiting clients, and fencing tokens',
  backend: 'redis',
  topology: 'single',
  // A Redis Cluster refuses each release with CROSSSLOT, because the script names its channel as a second key.
  topologies: ['replicated', 'sentinel'],
  library: 'simple-redis-mutex',
  clients: ['node-redis'],
  options: peerOptions(500),
  redisKeys: { prefix: '@simple-redis-mutex:lock-', sharedKeys: ['@simple-redis-mutex:fencing-tokens'] },
  guarantees: singleGuarantees({ fences: true, honoursWaitTime: false }),
  open,
} satisfies LockStrategy<'library', PeerOptions>;
