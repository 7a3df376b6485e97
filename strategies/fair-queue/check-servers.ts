import type { RedisNode, StrategyEnv } from '../../src/contract/index.js';
import { checkSeveralKeys } from '../shared/hash-slots.js';
import { checkPubSub } from '../shared/pub-sub.js';

/** Rejects if the servers do not allow what a fair queue needs: scripts with several keys, and pub/sub. */
export async function checkServers(nodes: readonly RedisNode[], env: StrategyEnv, keyPrefix: string): Promise<void> {
  await checkSeveralKeys(nodes, env, keyPrefix);
  await checkPubSub(nodes, env, keyPrefix);
}
