// A test input, not advice: these options pass the failovers of our tests, and can do harm in other situations.
import { Redis } from 'ioredis';
import { lockOn } from '../../dist/bench/failover/ioredis-locks.js';

export default async ({ sentinels, masterName: name }) => {
  const redis = new Redis({
    sentinels,
    name,
    autoResendUnfulfilledCommands: false,
    enableOfflineQueue: false,
    commandTimeout: 1000,
    failoverDetector: true, // listens to the sentinels
    sentinelCommandTimeout: 500,
    disconnectTimeout: 100,
  });
  const lock = lockOn(redis);
  await new Promise((resolve) => redis.once('ready', resolve));
  return lock;
};
