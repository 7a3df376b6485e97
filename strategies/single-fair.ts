/**
 * A first-come-first-served lock on one Redis server. Waiting clients send heartbeats, and lose their place in the
 * queue after a timeout. The timeout is 40 % of the TTL, clamped to between 100 ms and 2 s.
 * See strategies/fair-queue/fair-queue.ts.
 */
import type {
  AcquireOutcome,
  AcquireRequest,
  ExtendOutcome,
  Grant,
  LockSession,
  LockStrategy,
  RedisNode,
  StrategyEnv,
} from '../src/contract/index.js';
import { FairQueue } from './fair-queue/fair-queue.js';
import { fairScripts } from './fair-queue/fair-scripts.js';
import type { Lease } from './shared/lease.js';
import type { OnAnswer } from './shared/releases.js';
import { compareAndExpire } from './shared/scripts.js';
import single from './single.js';
import { singleOptions, SingleSession, type SingleOptions } from './shared/single-session.js';
import { checkServers } from './fair-queue/check-servers.js';
import { failedTry } from '../src/base/retry.js';

class FairSession extends SingleSession {
  readonly #queue: FairQueue;

  constructor(node: RedisNode, env: StrategyEnv, options: SingleOptions) {
    super(node, env, options);
    this.#queue = new FairQueue([node], env, this.releases, {
      timeoutMs: options.timeout,
      quorum: 1,
      driftMs: () => 0,
      unanswered: failedTry,
    });
  }

  override acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    return this.#queue.acquire(key, request);
  }

  protected override giveBack(lease: Lease, onAnswer: OnAnswer): void {
    this.#queue.giveBack(lease, onAnswer);
  }

  /** Extends the lease. First tells the server who holds the lock, in case it was passed on within this process. */
  override extend(grant: Grant, ttlMs: number): Promise<ExtendOutcome> {
    this.#queue.reportHolder();
    return super.extend(grant, ttlMs);
  }

  override quiesce = (): Promise<void> => this.#queue.quiesce();
  override close = (): Promise<void> => this.#queue.close();
}

export default {
  name: 'single-fair',
  help: 'one Redis server with a FIFO queue: a release hands the lock to the longest-waiting client',
  backend: 'redis',
  topology: 'single',
  options: singleOptions,
  scripts: [...fairScripts, compareAndExpire],
  check: checkServers,
  guarantees: () => {
    const { claims, ttl } = single.guarantees();
    return { claims: { ...claims, fifo: true }, ttl };
  },
  open: (nodes, env, options): Promise<LockSession> => Promise.resolve(new FairSession(nodes[0], env, options)),
} satisfies LockStrategy<'redis', SingleOptions>;
