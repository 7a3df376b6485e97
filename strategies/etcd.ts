/**
 * A lock on etcd. Each client creates a key with its own lease, and the client with the oldest key holds the lock. Each
 * waiting client watches the key of the client ahead of it.
 * etcd's own lock command is not used: in version 3.4, it can grant a lock after the lease has expired (etcd#11456).
 * Source: the official Go client, client/v3/concurrency/mutex.go.
 */
import type {
  AcquireOutcome,
  AcquireRequest,
  Backlog,
  EtcdCluster,
  ExtendOutcome,
  Failure,
  Grant,
  LockSession,
  LockStrategy,
  ReleaseOutcome,
  StrategyEnv,
} from '../src/contract/index.js';
import { EtcdQueuePlace, type Seen } from './shared/etcd-place.js';
import { Lease, letGo, maxExtensionsOption } from './shared/lease.js';
import { UnconfirmedReleases } from './shared/unconfirmed-releases.js';
import { acquireWithRetry, type Try } from '../src/base/retry.js';

export interface EtcdOptions {
  readonly timeout: number;
  readonly maxExtensions: number;
}

/** Maximum downtime of the lock after etcd's leader fails. Covers one leader election plus one request timeout. */
const recoversMs = 3_000;
/** Number of attempts to release a lock. A single attempt fails if etcd is electing a new leader at that moment. */
const releaseTries = 3;

type HeldLease = Lease & { readonly place: EtcdQueuePlace };

export class EtcdSession implements LockSession {
  readonly #releases: UnconfirmedReleases;

  constructor(
    private readonly etcd: EtcdCluster,
    private readonly env: StrategyEnv,
    private readonly options: EtcdOptions,
  ) {
    this.#releases = new UnconfirmedReleases(env);
  }

  acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    const deadlineMs = this.env.nowMs() + request.waitMs;
    return acquireWithRetry(this.env, request, async () => {
      const token = this.env.token();
      const place = new EtcdQueuePlace(this.etcd, this.env, this.options.timeout, request.ttlMs, key, token);
      let seen = await place.take();
      const queued = seen.kind === 'behind';
      if (seen.kind === 'behind') seen = await place.wait(seen, request.cancel, deadlineMs);
      const outcome = await this.#decide(key, token, place, seen, request);
      return outcome.kind === 'granted' ? { ...outcome, queued } : outcome;
    });
  }

  async #decide(
    key: string,
    token: string,
    place: EtcdQueuePlace,
    seen: Seen,
    { cancel, ttlMs }: AcquireRequest,
  ): Promise<Try> {
    const decidedMs = this.env.nowMs();
    if (seen.kind === 'first' && decidedMs < seen.sinceMs + ttlMs && !cancel.cancelled) {
      const lease = new Lease(key, token, seen.sinceMs + ttlMs, seen.sinceMs, place.createRevision);
      const grant: HeldLease = Object.assign(lease, { place });
      return { kind: 'granted', grant, decidedMs };
    }
    const removal = place.exists ? this.#leave(place) : null;
    if (seen.kind === 'failed') {
      const { failure } = seen;
      const isCertain = failure.fate === 'not-executed' || place.createRevision > 0n;
      return isCertain ? { kind: 'refused', why: 'unreachable' } : { kind: 'unknown', failure };
    }
    // Waits until this client's key is deleted. Otherwise, the key would block other clients.
    if (!cancel.cancelled) await removal;
    return { kind: 'refused', why: seen.kind === 'behind' ? 'busy' : 'too-late' };
  }

  /** Releases the lock. Returns "lost" if the lease had already expired. */
  async release(grant: Grant): Promise<ReleaseOutcome> {
    const { place, validUntilMs } = grant as HeldLease;
    letGo(grant);
    const over = this.env.nowMs() >= validUntilMs;
    const outcome = await this.#leave(place, releaseTries);
    if (typeof outcome !== 'boolean') return { kind: 'unknown', failure: outcome };
    return { kind: outcome && !over ? 'released' : 'lost' };
  }

  /**
   * Revokes the lease, which deletes the key of this client. Returns true if the lease existed. If etcd does not
   * answer, returns the failure and tries again in the background.
   */
  async #leave(place: EtcdQueuePlace, times = 1): Promise<boolean | Failure> {
    let outcome: boolean | Failure = false;
    await this.#releases.send(async () => {
      outcome = await place.leave(times);
      if (typeof outcome === 'boolean') return 'settled';
      return outcome.code === 'DOWN' ? 'unreachable' : 'unanswered';
    });
    return outcome;
  }

  /** Renews the lease. `ttlMs` is capped at the original TTL, because an etcd lease has a fixed TTL. */
  async extend(grant: Grant, ttlMs: number): Promise<ExtendOutcome> {
    const lease = grant as HeldLease;
    if (lease.isOver(this.env.nowMs())) return { kind: 'lost' };
    if (lease.extensions >= this.options.maxExtensions) return { kind: 'refused' };
    lease.extensions += 1;
    const seen = await lease.place.look();
    const untilMs = seen.kind === 'first' ? seen.sinceMs + Math.min(ttlMs, lease.place.leaseMs) : lease.validUntilMs;
    return lease.settleExtension(this.env.nowMs(), untilMs, seen.kind === 'first', seen.kind === 'failed');
  }

  quiesce = (): Promise<void> => this.#releases.quiesce();
  backlog = (): Backlog => this.#releases.backlog();
  close = (): Promise<void> => Promise.resolve(this.#releases.close());
}

export default {
  name: 'etcd',
  help: 'FIFO lock on an etcd cluster, with fencing tokens',
  backend: 'etcd',
  topology: 'cluster',
  options: {
    timeout: {
      kind: 'duration',
      default: 300,
      minMs: 1,
      maxMs: 60_000,
      roundTrips: 8,
      help: 'timeout of each request to etcd, which is unresponsive during a leader election',
    },
    maxExtensions: maxExtensionsOption,
  },
  guarantees: (_, { nodes }) => ({
    claims: {
      exclusion: true,
      expires: true,
      ownerRelease: true,
      toleratesDown: Math.floor((nodes - 1) / 2),
      // No lock is lost as long as a majority of the servers keeps its data.
      toleratesLoss: Math.floor((nodes - 1) / 2),
      fences: true,
      ...(nodes > 1 ? { recoversMs } : {}),
    },
    // The minimum is 1 s, because etcd supports only whole seconds.
    ttl: { minMs: 1_000, maxMs: 86_400_000 },
  }),
  open: (etcd, env, options) => Promise.resolve(new EtcdSession(etcd, env, options)),
} satisfies LockStrategy<'etcd', EtcdOptions>;
