/** The decoders of the protocols that lockbench can read on the sockets of a user's client. */
import type { BackendName } from '../contract/index.js';
import { PostgresConversation } from './postgres/postgres-conversation.js';
import { RedisConversation } from './redis/redis-conversation.js';
import type { Conversation } from './shared/conversation.js';
import { ZookeeperConversation } from './zookeeper/zookeeper-conversation.js';

export const conversations: Partial<Readonly<Record<BackendName, () => Conversation>>> = {
  redis: () => new RedisConversation(),
  postgres: () => new PostgresConversation(),
  zookeeper: () => new ZookeeperConversation(),
};
