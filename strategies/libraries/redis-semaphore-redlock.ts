/** The lock `RedlockMutex` of the library redis-semaphore 5.8.0, which uses several independent Redis servers. */
import type { LockStrategy } from '../../src/contract/index.js';
import { importPackage } from '../../src/base/packages.js';
import { quorumGuarantees, isTuned, peerOptions, quorumTimeoutMs, type PeerOptions } from './profiles.js';
import { openRedisSemaphore, type Mutex, type MutexOptions } from './redis-semaphore-like.js';

interface Library {
  readonly RedlockMutex: new (clients: readonly unknown[], key: string, options: MutexOptions) => Mutex;
}

export default {
  name: 'redis-semaphore-redlock',
  help: 'npm package redis-semaphore 5.8.0 (RedlockMutex): contacts all masters in parallel, waits for every reply',
  backend: 'redis',
  topology: 'quorum',
  library: 'redis-semaphore',
  clients: ['ioredis'],
  options: peerOptions(quorumTimeoutMs),
  redisKeys: { prefix: 'mutex:' },
  guarantees: quorumGuarantees((options) => (isTuned(options) ? {} : { lease: 'renewed' })),
  async open(servers, env, options) {
    const library = await importPackage<Library>('redis-semaphore');
    return openRedisSemaphore(
      servers,
      env,
      options,
      (clients, key, its) => new library.RedlockMutex(clients, key, its),
    );
  },
} satisfies LockStrategy<'library', PeerOptions>;
