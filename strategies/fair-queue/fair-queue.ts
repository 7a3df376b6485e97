/**
 * Locks that clients get in order of arrival. Each server has its own queue, and a release gives the lock to the first
 * waiter. Each waiter has a number, the ticket. All servers sort their queues by ticket, so that they agree on the
 * order. Sources: Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System"; Mellor-Crummey and
 * Scott, "Algorithms for Scalable Synchronization on Shared-Memory Multiprocessors".
 */
import type { AcquireOutcome, AcquireRequest, Failure, RedisNode, StrategyEnv } from '../../src/contract/index.js';
import { Cohort, FairLease } from './fair-cohort.js';
import { LocalQueue } from './local-queue.js';
import { leaveQueueCommand } from './fair-scripts.js';
import { ServerQueues } from './server-queues.js';
import { Waiter } from './fair-waiter.js';
import type { Lease } from '../shared/lease.js';
import type { OnAnswer, Release, Releases } from '../shared/releases.js';
import type { Try } from '../../src/base/retry.js';

export interface FairQueueRules {
  readonly timeoutMs: number;
  readonly quorum: number;
  driftMs(ttlMs: number): number;
  unanswered(failure: Failure): Try;
}

/**
 * Maximum number of former waiters to remember. A delayed command can put a former waiter back into the queue, and
 * remembering the waiter allows us to remove it again.
 */
const maxAbandoned = 1000;
/** Passing the lock to the next client usually takes two network round trips. */
const handOverTrips = 2;
const minPatienceMs = 2;
const busy: Try = { kind: 'refused', why: 'busy' };
const noAnswer: Failure = { code: 'TIMEOUT', fate: 'maybe-executed', message: 'too few servers replied' };

export class FairQueue {
  readonly #servers: ServerQueues;
  readonly #lines = new Map<string, LocalQueue>();
  readonly #abandoned = new Map<string, Waiter>();
  readonly #unreported = new Set<Cohort>();
  #closed = false;

  constructor(
    private readonly nodes: readonly RedisNode[],
    private readonly env: StrategyEnv,
    private readonly releases: Releases,
    private readonly rules: FairQueueRules,
  ) {
    this.#servers = new ServerQueues(nodes, env, rules.timeoutMs, {
      changed: (waiter, first) => this.#evaluate(waiter, first),
      onLostAnswer: (waiter) => this.#finish(waiter, rules.unanswered(noAnswer)),
      heldFor: (key, server, leftMs) => this.#lines.get(key)?.heldFor(server, leftMs),
      onReconnect: (server) => {
        for (const line of this.#lines.values()) this.#servers.sendHeartbeat(line, server);
      },
      onLateGrant: (server, token) => this.#removeLatePlace(server, token),
    });
  }

  async acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    const { env } = this;
    const { cancel } = request;
    const deadlineMs = env.nowMs() + request.waitMs;
    let ticket: number | null = null;
    for (let tries = 1; ; tries += 1) {
      if (cancel.cancelled || this.#closed) return { kind: 'cancelled', tries: tries - 1 };
      const startMs = env.nowMs();
      const before: number | null = ticket;
      const { waiter, outcome } = await this.#try(key, request, deadlineMs, before);
      if (outcome.kind === 'granted') return { ...outcome, tries, roundMs: outcome.decidedMs - startMs };
      if (cancel.cancelled || this.#closed) return { kind: 'cancelled', tries };
      const delayMs = env.retry.delayMs(tries, env.random);
      const leftMs = deadlineMs - env.nowMs();
      if (delayMs === null || leftMs <= 0) return { ...outcome, tries };
      // A retry reuses the client's queue number (ticket), so the client keeps its position in the queue.
      ticket = waiter.placed ? waiter.ticket : null;
      const late = outcome.kind === 'refused' && outcome.why === 'too-late';
      if (!late) await env.sleep(Math.min(delayMs, leftMs), cancel);
    }
  }

  giveBack(lease: Lease, onAnswer: OnAnswer): void {
    const { key, token, startedMs } = lease;
    if (!(lease instanceof FairLease))
      return this.#send(
        { command: leaveQueueCommand(key, [token], []), sinceMs: startedMs, untilMs: Infinity },
        onAnswer,
      );
    const { waiter, cohort } = lease;
    this.#remember(waiter);
    if (!cohort.has(lease)) {
      const command = leaveQueueCommand(key, [], waiter.places());
      return this.#send({ command, sinceMs: startedMs, untilMs: Infinity }, onAnswer);
    }
    const successor = lease.successor(this.#lines.get(lease.key), this.env.nowMs());
    // The order is safe: `#grant` only resolves a promise, so the next holder does not run before `giveBack` returns.
    if (successor !== null) this.#grant(successor, { isLocalHandoff: true });
    cohort.giveBack(lease, successor, onAnswer);
  }

  /**
   * Tells the servers who holds the lock now, if the lock was passed on within this process.
   * Call this before any command that checks the owner, such as a lease extension.
   */
  reportHolder(): void {
    for (const cohort of this.#unreported) cohort.tell();
  }

  quiesce(): Promise<void> {
    this.reportHolder();
    return this.releases.quiesce();
  }

  async close(): Promise<void> {
    this.#closed = true;
    const waiting = [...this.#servers.waiting.values()];
    const left = waiting.map((waiter) => new Promise<void>((resolve) => this.#finish(waiter, busy, resolve)));
    this.reportHolder();
    for (const line of this.#lines.values()) line.stop();
    this.#servers.close();
    await Promise.all(left);
    this.releases.close();
  }

  #try(key: string, { ttlMs, waitMs, cancel }: AcquireRequest, deadlineMs: number, ticket: number | null) {
    const { env, rules } = this;
    return new Promise<{ readonly waiter: Waiter; readonly outcome: Try }>((resolve) => {
      const spec = {
        key,
        token: env.token(),
        session: this.#servers.session,
        ttlMs,
        driftMs: rules.driftMs(ttlMs),
        quorum: rules.quorum,
        waits: waitMs > 0,
        deadlineMs,
        ticket: ticket ?? (this.#servers.highestTicket += 1),
        isNew: ticket === null,
        isHeartbeat: this.#lines.get(key)?.isHeartbeatDue() ?? true,
        resolve: (outcome: Try) => resolve({ waiter, outcome }),
      };
      const waiter = new Waiter(spec, this.nodes.length, env.nowMs());
      if (spec.waits) {
        this.#servers.waiting.set(spec.token, waiter);
        waiter.stopListening = cancel.onCancel(() => this.#finish(waiter, busy));
      }
      this.#servers.ask(waiter);
    });
  }

  #evaluate(waiter: Waiter, first: boolean): void {
    if (waiter.settled || waiter.yielding) return;
    const { held, silent, unanswered } = waiter;
    const { quorum } = this.rules;
    if (held >= quorum) {
      const validUntilMs = waiter.validUntilMs();
      const decidedMs = this.env.nowMs();
      if (decidedMs >= validUntilMs) this.#finish(waiter, { kind: 'refused', why: 'too-late' });
      else {
        const cohort = new Cohort(this.env, this.#send, this.#unreported);
        const lease = new FairLease(validUntilMs, waiter, decidedMs, cohort);
        cohort.admit(lease);
        this.#grant(lease);
      }
    } else if (first && this.nodes.length - silent < quorum)
      this.#finish(waiter, this.rules.unanswered(waiter.failure ?? noAnswer));
    else if (held + unanswered < quorum || waiter.stands)
      if (waiter.spec.waits) this.#wait(waiter, held);
      else if (held + unanswered < quorum) this.#finish(waiter, busy);
  }

  readonly #send = (release: Release, onAnswer: OnAnswer): void => this.releases.sendAll(this.nodes, release, onAnswer);

  #grant(lease: FairLease, origin: { readonly isLocalHandoff?: true } = {}): void {
    const { waiter, grantedMs } = lease;
    this.#finish(waiter, { kind: 'granted', grant: lease, decidedMs: grantedMs, queued: waiter.queued, ...origin });
  }

  #wait(waiter: Waiter, held: number): void {
    const { key } = waiter.spec;
    const line = this.#lines.getOrInsertComputed(key, () => this.#lineFor(key));
    if (!waiter.queued) line.join(waiter);
    waiter.queued = true;
    if (held === 0) waiter.minoritySinceMs = null;
    else if (waiter.minoritySinceMs === null) {
      waiter.minoritySinceMs = this.env.nowMs();
      waiter.handOverMs = Math.max(minPatienceMs, handOverTrips * this.#servers.roundTripMs);
      waiter.eventTimeoutMs = waiter.handOverMs;
      line.partly(waiter);
    }
  }

  #lineFor(key: string): LocalQueue {
    return new LocalQueue(key, this.nodes.length, this.env, {
      look: (line, server) => this.#servers.sendHeartbeat(line, server),
      over: (waiter) => {
        const reached = this.nodes.length - waiter.silent >= this.rules.quorum;
        this.#finish(waiter, reached ? busy : this.rules.unanswered(waiter.failure ?? noAnswer));
      },
      offer: (waiter) => this.#servers.offer(waiter),
      empty: (line) => {
        if (this.#lines.get(key) === line) this.#lines.delete(key);
      },
    });
  }

  /**
   * Ends the wait of a client with the given outcome. If the client did not get the lock, removes the client from all
   * queues and then calls `onLeft`.
   */
  #finish(waiter: Waiter, outcome: Try, onLeft: () => void = () => {}): void {
    if (waiter.settled) return;
    const { key, token, waits, resolve } = waiter.spec;
    waiter.settled = true;
    waiter.stopListening();
    if (waits) this.#servers.waiting.delete(token);
    this.#lines.get(key)?.waiters.delete(waiter);
    if (outcome.kind !== 'granted') this.#leave(waiter, onLeft);
    resolve(outcome);
  }

  #leave(waiter: Waiter, onLeft: () => void): void {
    const { key, token } = waiter.spec;
    const nodes = this.nodes.filter((_, server) => !waiter.placeStates[server].clean);
    let left = nodes.length;
    if (left === 0) return onLeft();
    this.#remember(waiter);
    const command = leaveQueueCommand(key, [token], waiter.places());
    this.releases.sendAll(nodes, { command, sinceMs: waiter.startMs, untilMs: Infinity }, () => {
      left -= 1;
      if (left === 0) onLeft();
    });
  }

  #remember(waiter: Waiter): void {
    if (!waiter.doubtful) return;
    this.#abandoned.set(waiter.spec.token, waiter);
    for (const [oldest] of this.#abandoned) {
      if (this.#abandoned.size <= maxAbandoned) break;
      this.#abandoned.delete(oldest);
    }
  }

  /**
   * Releases a lock that was granted to a client after it stopped waiting. A delayed command can cause such a grant.
   */
  #removeLatePlace(server: number, token: string): void {
    const waiter = this.#abandoned.get(token);
    if (waiter === undefined) return;
    const command = leaveQueueCommand(waiter.spec.key, [token], waiter.places());
    this.releases.sendAll([this.nodes[server]], { command, sinceMs: waiter.startMs, untilMs: Infinity });
  }
}
