import type { Backend } from '../shared/backend.js';
import { clusterTimer, hostedTimer, sentinelTimer } from './failure-timer.js';

export default {
  product: 'Redis',
  addressHelp:
    'addresses of your own Redis servers, such as host1:6379,host2:6379 or rediss://host:6379. List primaries first, then replicas, then sentinels',
  variableNames: /REDIS|VALKEY|KEYDB|DRAGONFLY/i,
  failureTimers: [hostedTimer, sentinelTimer, clusterTimer],
  url({ tls, username = '', password, database }, hostAndPort) {
    const login = password === undefined ? '' : `${encodeURIComponent(username)}:${encodeURIComponent(password)}@`;
    return `${tls ? 'rediss' : 'redis'}://${login}${hostAndPort}${database === undefined ? '' : `/${database}`}`;
  },
  servers: async () => (await import('./redis-servers.js')).redisServers,
  client: async () => (await import('./client/open.js')).openRedisClient,
  installation: async () => (await import('./apt-redis.js')).redisInstallation,
} satisfies Backend<'redis'>;
