/**
 * A Redis Cluster runs a script only if all its keys have the same hash slot, even if the cluster has only one shard.
 */
import { LockbenchError, type RedisNode, type StrategyEnv } from '../../src/contract/index.js';
import { call } from './send.js';

const timeoutMs = 1_000;

/**
 * Rejects if a Redis Cluster refuses scripts with several keys under `keyPrefix`. Locks that use such scripts run this
 * check in advance.
 */
export async function checkSeveralKeys(nodes: readonly RedisNode[], _: StrategyEnv, keyPrefix: string): Promise<void> {
  const command = { name: 'EVAL', args: ['return 0', 2, `${keyPrefix}unused`, `${keyPrefix}unused:second`] };
  const answers = await Promise.all(nodes.map(({ shared }) => call(shared, command, timeoutMs)));
  if (answers.some(({ failure }) => failure?.message.includes('CROSSSLOT') === true))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      'this lock uses several keys in one script, but the server is a Redis Cluster, which allows this only for keys of the same hash slot',
      "Add --key-prefix 'lockbench:{slot}:'. The part in braces gives all keys of the run the same hash slot.",
    );
}
