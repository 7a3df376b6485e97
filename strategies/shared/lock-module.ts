/**
 * Adapts a lock that a user has written to lockbench's lock interface. `src/contract/lock-module.ts` describes what the
 * user's file must export.
 */
import type {
  AcquireOutcome,
  AcquireRequest,
  BackendName,
  Backlog,
  ExtendOutcome,
  Failure,
  Grant,
  HandleLock,
  JobLock,
  LibraryServers,
  LockFacts,
  LockModule,
  AdapterSession,
  AdapterStrategy,
  ReleaseOutcome,
  AdapterEnv,
} from '../../src/contract/index.js';
import { monotonicMs } from '../../src/base/client-clock.js';
import { adapterGuarantees, whyNoLock } from '../../src/user-code/lock-file.js';
import { hideSecrets } from '../../src/base/passwords.js';
import { acquireWithRetry, type Try } from '../../src/base/retry.js';
import { letGo } from './lease.js';
import { ModuleLease } from './module-lease.js';
import { RenewedLeases } from './renewed-leases.js';
import { lockServersAt } from '../../src/backends/registry.js';
import { RunningCalls } from './running-calls.js';

/**
 * If an acquire takes longer than this fraction of the TTL, the client has probably waited for a busy lock. The start
 * of its lease is then unknown.
 */
const waitedShare = 0.5;

/** A lock that is implemented by an external program, such as a Python script. See `exec-module.ts`. */
export interface ProgramLock extends HandleLock {
  /** Overhead of communicating with the program: the shortest round trip in µs. Null if it could not be measured. */
  readonly processRoundTripUs: number | null;
  /**
   * Starts `count` processes of the lock program, and waits until they are ready.
   * @param name If set, each process proves that it is ready by taking a test lock with this prefix.
   *   Otherwise, each process must answer a `start` request.
   */
  start(count: number, name?: string): Promise<void>;
  release(lock: unknown): Promise<{ readonly lost: boolean }>;
  /** Sends a signal to all processes of the lock program. */
  signal(signal: NodeJS.Signals): void;
}

/** A lock that extends its own lease automatically, and reports each extension. */
export interface RenewedLock {
  /** Registers a listener that gets the new end of the lease after each extension, as a Unix time in ms. */
  onRenewed(listener: (expiresAt: number) => void): void;
}

/** The part of an ioredis client that is needed here. */
interface Redis {
  pttl(key: string): Promise<number>;
}

export function strategyOf(
  name: string,
  module: LockModule,
  backend: BackendName = 'redis',
): AdapterStrategy<'library'> {
  const openLock = async ({ endpoints }: LibraryServers): Promise<HandleLock> => {
    const lock = await module(lockServersAt(endpoints, backend));
    const wrong = whyNoLock(lock);
    if (wrong !== null) throw new TypeError(wrong);
    return 'withLock' in lock ? handlesOf(lock) : lock;
  };
  return {
    name,
    help: 'your own lock, loaded from an adapter',
    backend: 'redis',
    library: 'ioredis',
    clients: ['ioredis'],
    isModule: true,
    topology: 'single',
    topologies: ['quorum', 'replicated', 'sentinel', 'redis-cluster'],
    options: {},
    guarantees: (_, topology) => adapterGuarantees(topology),
    async open(servers, env: AdapterEnv) {
      const lock = await openLock(servers);
      if (isProgram(lock)) await lock.start(env.clients ?? 1, `${env.keyPrefix ?? ''}start-${env.token()}`);
      if (env.leaseKey === undefined) return new ModuleSession(lock, env);
      const options = { ioredis: { db: env.database ?? 0 }, nodeRedis: {}, reconnectMs: null };
      const clients = (env.leaseKey === null ? [] : await servers.connect(options)) as readonly Redis[];
      const leases = new RenewedLeases(env, (key) => Promise.all(clients.map((client) => client.pttl(key))));
      return new ModuleSession(lock, env, {}, leases);
    },
  };
}

export function isProgram(lock: object): lock is ProgramLock {
  return 'processRoundTripUs' in lock;
}

interface RunningJob {
  end(): void;
  ended(): Promise<unknown>;
}

function handlesOf(lock: JobLock): HandleLock {
  return {
    acquire: (key, ttlMs) =>
      new Promise((resolve, reject) => {
        // `withLock` may call this callback synchronously, before `ended` is assigned. So `ended` is read lazily.
        const job = (): Promise<void> =>
          new Promise((end) => resolve({ end, ended: () => ended } satisfies RunningJob));
        const ended: Promise<unknown> = Promise.resolve(lock.withLock(key, ttlMs, job));
        // If `withLock` ends without calling its callback, the lock was busy.
        ended.then(() => resolve(null), reject);
      }),
    async release(job) {
      const { end, ended } = job as RunningJob;
      end();
      await ended();
    },
    ...(lock.close === undefined ? {} : { close: () => lock.close!() }),
  };
}

export class ModuleSession implements AdapterSession {
  readonly extend?: (grant: Grant, ttlMs: number) => Promise<ExtendOutcome>;
  readonly signalProcesses?: NonNullable<AdapterSession['signalProcesses']>;
  readonly clientOptions: Readonly<Record<string, unknown>>;
  readonly hasOwnConnections = true;
  readonly #held = new Set<ModuleLease>();
  readonly #calls = new RunningCalls();

  constructor(
    private readonly lock: HandleLock | ProgramLock,
    private readonly env: AdapterEnv,
    clientOptions: Readonly<Record<string, unknown>> = {},
    /** Tracks when a lease ends. Missing unless the lock extends its lease by itself, or its lease varies. */
    private readonly leases?: RenewedLeases,
  ) {
    this.clientOptions = clientOptions;
    if (isProgram(lock)) {
      this.signalProcesses = (signal) => lock.signal(signal);
      this.clientOptions = { ...clientOptions, processRoundTripUs: lock.processRoundTripUs };
    }
    if (lock.extend !== undefined) this.extend = (grant, ttlMs) => this.#extend(grant as ModuleLease, ttlMs);
  }

  acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    return acquireWithRetry(this.env, request, (startMs, deadlineMs) => this.#try(key, request, startMs, deadlineMs));
  }

  async #try(key: string, request: AcquireRequest, startMs: number, deadlineMs: number): Promise<Try> {
    let lock: unknown;
    this.#calls.begins();
    try {
      lock = await this.lock.acquire(key, request.givenTtlMs ?? request.ttlMs, Math.max(0, deadlineMs - startMs));
    } catch (error) {
      return { kind: 'unknown', failure: failureOf(error) };
    } finally {
      this.#calls.ended();
    }
    if (!lock) return { kind: 'refused', why: 'busy' };
    const decidedMs = this.env.nowMs();
    const { expiresAt, fence } = lock as LockFacts;
    const assumedMs = this.env.hasNoLease === true ? Infinity : leaseEndMs(startMs, decidedMs, request.ttlMs);
    const validUntilMs = typeof expiresAt === 'number' ? monotonicMs(expiresAt) : assumedMs;
    const token = fence === undefined ? undefined : BigInt(fence);
    const grant = new ModuleLease(key, this.env.token(), validUntilMs, startMs, token);
    grant.handle = lock;
    grant.expiresAt = expiresAt;
    grant.givenTtlMs = request.givenTtlMs;
    grant.isAssumed = typeof expiresAt !== 'number' && this.leases === undefined;
    if (isRenewed(lock))
      lock.onRenewed((untilMs) => {
        grant.report(untilMs);
        // Calls the holder's `onLost` listeners if the new end of the lease is in the past.
        grant.isOver(this.env.nowMs());
      });
    this.leases?.follow(grant, request.ttlMs);
    this.#held.add(grant);
    return { kind: 'granted', grant, decidedMs };
  }

  async release(grant: Grant): Promise<ReleaseOutcome> {
    const lease = grant as ModuleLease;
    // JavaScript locks do not report whether they were lost. They count as lost if the lease has already ended.
    const isOver = lease.hasEnded(this.env.nowMs());
    letGo(grant);
    this.#held.delete(lease);
    this.leases?.forget(lease);
    this.#calls.begins();
    try {
      const answer = await this.lock.release(lease.handle);
      const isLost = isProgram(this.lock) ? (answer as { lost: boolean }).lost : isOver;
      return { kind: isLost ? 'lost' : 'released' };
    } catch (error) {
      return { kind: 'unknown', failure: failureOf(error) };
    } finally {
      this.#calls.ended();
    }
  }

  async #extend(lease: ModuleLease, ttlMs: number): Promise<ExtendOutcome> {
    const startMs = this.env.nowMs();
    let isExtended: unknown;
    this.#calls.begins();
    try {
      isExtended = await this.lock.extend!(lease.handle, lease.givenTtlMs ?? ttlMs);
    } catch (error) {
      this.env.onFailure?.('extend', failureOf(error));
      return { kind: 'unknown' };
    } finally {
      this.#calls.ended();
    }
    if (!isExtended) {
      lease.lose();
      return { kind: 'lost' };
    }
    lease.validUntilMs = startMs + ttlMs;
    lease.isAssumed = false;
    return { kind: 'extended', validUntilMs: lease.validUntilMs };
  }

  async leaseLeftMs(key: string): Promise<number> {
    return (await this.leases?.leftMs(key)) ?? 0;
  }

  loseLocks(): void {
    for (const lease of this.#held) {
      lease.shorten(this.env.nowMs());
      lease.lose();
    }
  }

  quiesce(): Promise<void> {
    return this.#calls.allEnded();
  }

  backlog(): Backlog {
    return this.#calls.backlog();
  }

  async close(): Promise<void> {
    await this.lock.close?.();
  }
}

/** Converts an error of a user's lock to a `Failure`. The server may have executed the request before the error. */
function failureOf(cause: unknown): Failure {
  return { code: 'ERR', fate: 'maybe-executed', message: hideSecrets(String(cause)), cause };
}

function isRenewed(lock: unknown): lock is RenewedLock {
  return typeof lock === 'object' && lock !== null && 'onRenewed' in lock;
}

/**
 * Estimates the end of the lease for a user's lock that does not report it. Normally, this is `startMs + ttlMs`. If
 * getting the lock took more than half of the TTL, assumes that half of the TTL is left.
 */
function leaseEndMs(startMs: number, endMs: number, ttlMs: number): number {
  return endMs - startMs <= waitedShare * ttlMs ? startMs + ttlMs : endMs + (1 - waitedShare) * ttlMs;
}
