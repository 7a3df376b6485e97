import { expect, it } from 'vitest';
import type { RedisNode, StrategyEnv } from '../../src/contract/index.js';
import { ServerQueues, type ServerQueueEvents } from './server-queues.js';

it('subscribes to a channel under the key prefix, which an ACL for that prefix allows', () => {
  const channels: string[] = [];
  const node = { subscribe: (channel: string) => channels.push(channel), onIncarnation: () => {} };
  const env = { keyPrefix: 'app:', token: () => 'abc' } as StrategyEnv;
  const { session } = new ServerQueues([node as unknown as RedisNode], env, 500, {} as ServerQueueEvents);
  expect([session, channels]).toEqual(['app:fair:abc', ['app:fair:abc']]);
});
