/**
 * One client that waits for a lock in etcd or holds it. Each client has a key with its own lease, and the client with
 * the oldest key holds the lock. Source: etcd, client/v3/concurrency/mutex.go (with the fix of etcd#11456) and key.go.
 */
import type { Cancel, EtcdCluster, EtcdKey, Failure, StrategyEnv } from '../../src/contract/index.js';

export type Seen =
  /** The client is first in the queue and holds the lock. `sinceMs` is the start of its lease. */
  | { readonly kind: 'first'; readonly sinceMs: number }
  | { readonly kind: 'behind'; readonly before: EtcdKey; readonly revision: bigint }
  | { readonly kind: 'lost' }
  | { readonly kind: 'failed'; readonly failure: Failure };

/**
 * Separates the lock name from the token in the keys of etcd. A slash would not work, because a search for the lock `a`
 * would also find the lock `a/b`.
 */
const separator = '\0';
const renewalsPerTtl = 3;
const retryDelayMs = 20;
const maxElections = 3;
/** An etcd lease ID must fit into 63 bits, so the client's random token is reduced modulo this number. */
const leaseIdLimit = 2n ** 61n - 1n;

const noStableLeader = {
  code: 'ERR',
  fate: 'maybe-executed',
  message: 'the request failed, because etcd elected a new leader during each attempt',
} as const;

export class EtcdQueuePlace {
  /**
   * The etcd create revision of this client's key. Clients get the lock in the order of these revisions. Also serves as
   * the fencing token.
   */
  createRevision = 0n;
  /** Duration of the lease. Can be longer than the requested TTL, because etcd rounds up and has a minimum. */
  leaseMs = 0;
  /** True if the lease may exist in etcd and must be revoked. */
  exists = false;
  readonly #prefix: string;
  readonly #ownKey: string;
  readonly #lease: bigint;
  #renewedMs = 0;

  constructor(
    private readonly etcd: EtcdCluster,
    private readonly env: StrategyEnv,
    private readonly timeoutMs: number,
    private readonly ttlMs: number,
    key: string,
    token: string,
  ) {
    this.#prefix = key + separator;
    this.#ownKey = this.#prefix + token;
    this.#lease = (BigInt(`0x${token}`) % leaseIdLimit) + 1n;
  }

  async take(): Promise<Seen> {
    const sinceMs = this.env.nowMs();
    const granted = await this.etcd.grant(this.#lease, Math.ceil(this.ttlMs / 1000), this.timeoutMs);
    this.exists = granted.failure?.fate !== 'not-executed';
    // If etcd did not answer, the lease may exist. But this client has not created its key yet, so it certainly does
    // not hold the lock.
    if (granted.failure !== null) return { kind: 'failed', failure: { ...granted.failure, fate: 'not-executed' } };
    this.#renewedMs = sinceMs;
    this.leaseMs = granted.reply.ttlSeconds * 1000;
    const created = await this.etcd.create(this.#ownKey, this.#lease, this.#prefix, this.timeoutMs);
    if (created.failure !== null) return { kind: 'failed', failure: created.failure };
    const { youngest, revision } = created.reply;
    this.createRevision = revision;
    return this.#positionIn(youngest, revision, sinceMs);
  }

  async wait(first: Seen, cancel: Cancel, deadlineMs: number): Promise<Seen> {
    let seen = first;
    for (;;) {
      const nowMs = this.env.nowMs();
      if (seen.kind === 'first' || seen.kind === 'lost' || cancel.cancelled) return seen;
      if (nowMs >= Math.min(deadlineMs, this.#renewedMs + this.ttlMs)) return seen;
      const event = seen.kind === 'failed' ? 'gap' : await this.#watch(seen, cancel, deadlineMs);
      if (event === 'over') return seen;
      if (event === 'lost') return { kind: 'lost' };
      if (event === 'gap') await this.env.sleep(retryDelayMs, cancel);
      seen = await this.look();
    }
  }

  async look(): Promise<Seen> {
    for (let elections = 0; elections < maxElections; elections += 1) {
      const sinceMs = this.env.nowMs();
      const kept = await this.etcd.keepAlive(this.#lease, this.timeoutMs);
      if (kept.failure !== null) return { kind: 'failed', failure: kept.failure };
      if (kept.reply.ttlSeconds === 0) return { kind: 'lost' };
      const found = await this.etcd.range(this.#prefix, this.createRevision, 2, this.timeoutMs);
      if (found.failure !== null) return { kind: 'failed', failure: found.failure };
      // Retries if etcd's leader has changed between the two requests. A former leader can confirm a lease renewal that
      // the rest of the cluster never sees (etcd#15247).
      if (found.reply.term !== kept.reply.term) continue;
      this.#renewedMs = sinceMs;
      return this.#positionIn(found.reply.keys, found.reply.revision, sinceMs);
    }
    return { kind: 'failed', failure: noStableLeader };
  }

  /**
   * Revokes the lease, which also deletes the key. Returns true if the lease existed, or a failure if etcd did not
   * answer.
   */
  async leave(times: number): Promise<boolean | Failure> {
    let failure: Failure | null = null;
    let mayBeRevoked = false;
    for (let tries = 0; tries < times; tries += 1) {
      const answer = await this.etcd.revoke(this.#lease, this.timeoutMs);
      // If the lease is gone before its expiry time, an earlier attempt has revoked it. That also counts as success.
      if (answer.failure === null)
        return answer.reply.existed || (mayBeRevoked && this.env.nowMs() < this.#renewedMs + this.ttlMs);
      failure = answer.failure;
      mayBeRevoked ||= failure.fate === 'maybe-executed';
    }
    return failure ?? false;
  }

  async #watch(
    { before, revision }: Extract<Seen, { kind: 'behind' }>,
    cancel: Cancel,
    deadlineMs: number,
  ): Promise<'deleted' | 'gap' | 'over' | 'lost'> {
    const watchCancel = new WatchCancel();
    let lost = false;
    const stopping = [
      cancel.onCancel(() => watchCancel.cancel()),
      this.env.after(Math.max(0, deadlineMs - this.env.nowMs()), () => watchCancel.cancel()),
      this.#keepAlive(() => {
        lost = true;
        watchCancel.cancel();
      }),
    ];
    const result = await this.etcd.deleted(before.key, revision + 1n, watchCancel);
    for (const stop of stopping) stop();
    return result === 'cancelled' ? (lost ? 'lost' : 'over') : result;
  }

  /**
   * Renews the lease regularly, and calls `onLost` if the lease has ended. Returns a function that stops the renewal.
   */
  #keepAlive(onLost: () => void): () => void {
    const { env } = this;
    const everyMs = this.ttlMs / renewalsPerTtl;
    let stopped = false;
    const renew = async (): Promise<void> => {
      const sentMs = env.nowMs();
      const { failure, reply } = await this.etcd.keepAlive(this.#lease, this.timeoutMs);
      if (stopped) return;
      if (failure === null && reply.ttlSeconds > 0) this.#renewedMs = sentMs;
      if (reply?.ttlSeconds === 0 || env.nowMs() >= this.#renewedMs + this.ttlMs) onLost();
      else stopTimer = env.after(failure === null ? everyMs : retryDelayMs, () => void renew());
    };
    let stopTimer = env.after(Math.max(0, this.#renewedMs + everyMs - env.nowMs()), () => void renew());
    return () => {
      stopped = true;
      stopTimer();
    };
  }

  /**
   * Returns the position in the queue. The first key must be the client's own key. The second key belongs to the
   * previous client in the queue, if there is one.
   */
  #positionIn([own, before]: readonly EtcdKey[], revision: bigint, sinceMs: number): Seen {
    if (own?.key !== this.#ownKey || own.createRevision !== this.createRevision) return { kind: 'lost' };
    return before === undefined ? { kind: 'first', sinceMs } : { kind: 'behind', before, revision };
  }
}

class WatchCancel implements Cancel {
  cancelled = false;
  readonly #listeners = new Set<() => void>();

  cancel(): void {
    if (this.cancelled) return;
    this.cancelled = true;
    for (const listener of this.#listeners) listener();
  }

  onCancel(listener: () => void): () => void {
    if (this.cancelled) listener();
    else this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}
