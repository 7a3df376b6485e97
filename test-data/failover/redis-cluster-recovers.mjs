// A test input, not advice: these options pass the failovers of our tests, and can do harm in other situations.
import { Redis } from 'ioredis';
import { lockOn } from '../../dist/bench/failover/ioredis-locks.js';

export default async ({ urls }) => {
  const redis = new Redis.Cluster(urls, {
    enableOfflineQueue: false,
    retryDelayOnFailover: 0, // 0 means no retry
    retryDelayOnClusterDown: 0,
    slotsRefreshInterval: 1000,
    // With commandTimeout, a new connection would send commands that have timed out.
    redisOptions: { socketTimeout: 1500, connectTimeout: 1500 },
  });
  const lock = lockOn(redis);
  await new Promise((resolve) => redis.once('ready', resolve));
  return lock;
};
