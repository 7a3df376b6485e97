/** A lock that waits for pub/sub messages falls back to polling without them, and would be measured as a slow lock. */
import { LockbenchError, type Failure, type RedisNode, type StrategyEnv } from '../../src/contract/index.js';

const timeoutMs = 1_000;

/** Subscribes to a channel, and returns the error reply. Returns null if the server accepts, or does not reply. */
function trySubscription(node: RedisNode, env: StrategyEnv, channel: string): Promise<Failure | null> {
  return new Promise((resolve) => {
    const finish = (rejection: Failure | null): void => {
      stopTimer();
      unsubscribe();
      resolve(rejection);
    };
    const stopTimer = env.after(timeoutMs, () => finish(null));
    const unsubscribe = node.subscribe(
      channel,
      () => {},
      (_, rejection) => finish(rejection ?? null),
    );
  });
}

/** Rejects if a server does not allow subscriptions to the channels under `keyPrefix`. */
export async function checkPubSub(nodes: readonly RedisNode[], env: StrategyEnv, keyPrefix: string): Promise<void> {
  const rejections = await Promise.all(nodes.map((node) => trySubscription(node, env, `${keyPrefix}unused`)));
  for (const [index, rejection] of rejections.entries()) {
    if (rejection === null) continue;
    throw new LockbenchError(
      'NO_PERMISSION',
      `this lock wakes its waiting clients by pub/sub, but server ${index + 1} rejected its subscription: ${rejection.message}`,
      'Allow SUBSCRIBE, UNSUBSCRIBE and PUBLISH on the channels under --key-prefix. ' +
        'For the default prefix, the ACL rules are: +@pubsub &lockbench:*',
    );
  }
}
