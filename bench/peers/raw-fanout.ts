import type { LockStrategy } from '../../src/contract/index.js';
import { quorumGuarantees, peerOptions, type PeerOptions } from '../../strategies/libraries/profiles.js';
import { openRaw } from './raw-session.js';

export default {
  name: 'raw-fanout',
  help: 'only the Redis commands of a lock, on several servers, without any library',
  backend: 'redis',
  library: 'ioredis',
  topology: 'quorum',
  clients: ['ioredis', 'node-redis'],
  options: peerOptions(500),
  guarantees: quorumGuarantees({ honoursWaitTime: false }),
  open: openRaw,
} satisfies LockStrategy<'library', PeerOptions>;
