import type { LockStrategy } from '../../src/contract/index.js';
import { singleGuarantees, peerOptions, type PeerOptions } from '../../strategies/libraries/profiles.js';
import { openRaw } from './raw-session.js';

export default {
  name: 'raw',
  help: 'only the Redis commands of a lock, on one server, without any library',
  backend: 'redis',
  library: 'ioredis',
  topology: 'single',
  clients: ['ioredis', 'node-redis'],
  options: peerOptions(500),
  guarantees: singleGuarantees({ honoursWaitTime: false }),
  open: openRaw,
} satisfies LockStrategy<'library', PeerOptions>;
