/**
 * A lock on one Redis server that notifies waiting clients of a release by pub/sub. Messages can be lost, and Redis
 * publishes nothing when a key expires. Waiting clients therefore also try again when the TTL is over. Source: Redis
 * documentation, "Redis Pub/Sub", section "Delivery semantics".
 */
import type { AcquireOutcome, AcquireRequest, LockStrategy, RedisNode, StrategyEnv } from '../src/contract/index.js';
import { defaultTtlRules } from '../src/contract/strategy.js';
import { acquireWithRetry } from '../src/base/retry.js';
import { compareAndExpire, evalSha, script } from './shared/scripts.js';
import { call } from './shared/send.js';
import { checkPubSub } from './shared/pub-sub.js';
import { ReleaseSubscriptions } from './shared/release-subscriptions.js';
import { standardCommands, singleOptions, SingleSession, type SingleOptions } from './shared/single-session.js';

/** Takes the lock and returns OK. If the lock is busy, returns its remaining TTL in ms. */
const takeOrPttl = script(
  'take-or-time',
  "return redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) or redis.call('PTTL', KEYS[1])",
);

/**
 * Releases the lock and notifies the waiting clients, if the caller holds the lock. Returns 1 if the lock was released,
 * otherwise 0.
 */
const deleteAndPublish = script(
  'delete-and-tell',
  "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end " +
    "redis.call('DEL', KEYS[1]) redis.call('PUBLISH', ARGV[2], '') return 1",
);

function channelOf(key: string): string {
  return `${key}:free`;
}

class NotifySession extends SingleSession {
  readonly #subscriptions: ReleaseSubscriptions;

  constructor(node: RedisNode, env: StrategyEnv, options: SingleOptions) {
    const subscriptions = new ReleaseSubscriptions(node, env, channelOf);
    super(node, env, options, {
      ...standardCommands(node, options.timeout),
      take: async (key, token, ttlMs) => {
        const answer = await call(node.shared, evalSha(takeOrPttl, key, token, ttlMs), options.timeout);
        if (answer.failure !== null) return answer;
        const leftMs = answer.reply === 'OK' ? ttlMs : Number(answer.reply);
        subscriptions.heldFor(key, leftMs < 0 ? null : leftMs);
        return { failure: null, reply: answer.reply === 'OK' ? 'OK' : null };
      },
      releaseCommand: (key, token) => evalSha(deleteAndPublish, key, token, channelOf(key)),
    });
    this.#subscriptions = subscriptions;
  }

  override async acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    const waiter = this.#subscriptions.visit(key);
    const tryOnce = (): ReturnType<SingleSession['tryOnce']> => {
      waiter.tries();
      return this.tryOnce(key, request.ttlMs);
    };
    try {
      return await acquireWithRetry(this.env, request, tryOnce, (delayMs, leftMs, { kind, ...refused }) =>
        kind === 'refused' && 'why' in refused && refused.why === 'busy'
          ? waiter.wait(delayMs, leftMs, request.cancel)
          : this.env.sleep(Math.min(delayMs, leftMs), request.cancel),
      );
    } finally {
      waiter.leave();
    }
  }

  override close = (): Promise<void> => {
    this.#subscriptions.close();
    return Promise.resolve(this.releases.close());
  };
}

export default {
  name: 'single-notify',
  help: 'like single, but waiters are notified through pub/sub when the lock is released',
  backend: 'redis',
  topology: 'single',
  options: singleOptions,
  scripts: [takeOrPttl, deleteAndPublish, compareAndExpire],
  check: checkPubSub,
  guarantees: () => ({
    claims: { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 },
    ttl: defaultTtlRules,
  }),
  open: (nodes, env, options) => Promise.resolve(new NotifySession(nodes[0], env, options)),
} satisfies LockStrategy<'redis', SingleOptions>;
