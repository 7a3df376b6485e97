/** The lock `Mutex` of the library redis-semaphore 5.8.0, which uses one Redis server. */
import type { LockStrategy } from '../../src/contract/index.js';
import { importPackage } from '../../src/base/packages.js';
import { singleGuarantees, isTuned, peerOptions, type PeerOptions } from './profiles.js';
import { openRedisSemaphore, type Mutex, type MutexOptions } from './redis-semaphore-like.js';

interface Library {
  readonly Mutex: new (client: unknown, key: string, options: MutexOptions) => Mutex;
}

export default {
  name: 'redis-semaphore',
  help: 'npm package redis-semaphore 5.8.0 (Mutex): one Redis server. profile=default renews leases automatically',
  backend: 'redis',
  topology: 'single',
  topologies: ['replicated', 'sentinel', 'redis-cluster'],
  library: 'redis-semaphore',
  clients: ['ioredis'],
  options: peerOptions(500),
  redisKeys: { prefix: 'mutex:' },
  guarantees: singleGuarantees((options) => (isTuned(options) ? {} : { lease: 'renewed' })),
  async open(servers, env, options) {
    const library = await importPackage<Library>('redis-semaphore');
    return openRedisSemaphore(servers, env, options, ([client], key, its) => new library.Mutex(client, key, its));
  },
} satisfies LockStrategy<'library', PeerOptions>;
