/** The lock `redis.lock.Lock` of the Python package redis-py. Source: redis-py documentation, "Lock". */
import type { LockStrategy } from '../../src/contract/index.js';
import { openPythonLock } from '../shared/python-program.js';
import { lockServersAt } from '../../src/backends/registry.js';

const library = 'python3-redis';

export default {
  name: 'redis-py',
  help: 'Python package redis-py, redis.lock.Lock: one Redis server',
  backend: 'redis',
  topology: 'single',
  topologies: ['replicated', 'sentinel', 'redis-cluster'],
  library,
  clients: [],
  options: {},
  guarantees: () => ({
    claims: { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 },
    ttl: { minMs: 10, maxMs: 86_400_000 },
  }),
  open: ({ endpoints, isRedisCluster }, env) =>
    openPythonLock(
      {
        file: 'redis_py.py',
        args: isRedisCluster === true ? ['--cluster'] : [],
        library,
        ...lockServersAt(endpoints),
        canExtend: true,
      },
      env,
    ),
} satisfies LockStrategy<'library'>;
