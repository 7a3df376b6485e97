/**
 * Redlock that grants the lock in order of arrival. Each Redis server has a queue, and a release gives the lock to the
 * first waiter. If two clients ask at almost the same time, either of them can be first. See
 * strategies/fair-queue/fair-queue.ts.
 */
import type {
  AcquireOutcome,
  AcquireRequest,
  ExtendOutcome,
  Grant,
  Guarantees,
  LockSession,
  LockStrategy,
  RedisNode,
  StrategyEnv,
  Topology,
} from '../src/contract/index.js';
import { FairQueue } from './fair-queue/fair-queue.js';
import { fairScripts } from './fair-queue/fair-scripts.js';
import type { Lease } from './shared/lease.js';
import type { OnAnswer } from './shared/releases.js';
import { compareAndExpire } from './shared/scripts.js';
import redlock, { RedlockSession, type RedlockOptions } from './redlock.js';
import { checkServers } from './fair-queue/check-servers.js';

type FairOptions = Omit<RedlockOptions, 'fanout'>;

class FairSession extends RedlockSession {
  readonly #queue: FairQueue;

  constructor(nodes: readonly RedisNode[], env: StrategyEnv, options: FairOptions) {
    super(nodes, env, { ...options, fanout: 'parallel' });
    this.#queue = new FairQueue(nodes, env, this.releases, {
      timeoutMs: options.nodeTimeout,
      quorum: this.quorum,
      driftMs: (ttlMs) => this.driftMs(ttlMs),
      unanswered: () => ({ kind: 'refused', why: 'unreachable' }),
    });
  }

  override acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    return this.#queue.acquire(key, request);
  }

  protected override giveBack(lease: Lease, onAnswer: OnAnswer): void {
    this.#queue.giveBack(lease, onAnswer);
  }

  /** Extends the lease. First tells the servers who holds the lock, in case it was passed on within this process. */
  override extend(grant: Grant, ttlMs: number): Promise<ExtendOutcome> {
    this.#queue.reportHolder();
    return super.extend(grant, ttlMs);
  }

  override quiesce = (): Promise<void> => this.#queue.quiesce();
  override close = (): Promise<void> => this.#queue.close();
}

/**
 * Returns the lock's guarantees: those of Redlock, plus first-come-first-served order (`fifo`). The order is not
 * guaranteed if the quorum is smaller than a majority, because two clients can then hold the lock.
 */
function guarantees(options: FairOptions, topology: Topology): Guarantees {
  const guarantees = redlock.guarantees({ ...options, fanout: 'parallel' }, topology);
  if ('refused' in guarantees) return guarantees;
  return { ...guarantees, claims: { ...guarantees.claims, fifo: guarantees.claims.exclusion } };
}

const { quorum, nodeTimeout, driftFactor, maxExtensions } = redlock.options;

export default {
  name: 'redlock-fair',
  help: 'Redlock with a FIFO queue on each master: a release hands the lock to the longest-waiting client',
  backend: 'redis',
  topology: 'quorum',
  options: { quorum, nodeTimeout, driftFactor, maxExtensions },
  scripts: [...fairScripts, compareAndExpire],
  check: checkServers,
  guarantees,
  open: (nodes, env, options): Promise<LockSession> => Promise.resolve(new FairSession(nodes, env, options)),
} satisfies LockStrategy<'redis', FairOptions>;
