// A test input, not advice: these options pass the failovers of our tests, and can do harm in other situations.
import { Redis } from 'ioredis';
import { lockOn } from '../../dist/bench/failover/ioredis-locks.js';

export default async ({ urls: [url] }) => {
  const redis = new Redis(url, {
    autoResendUnfulfilledCommands: false,
    enableOfflineQueue: false,
    commandTimeout: 1000,
    socketTimeout: 1500, // ends a silent connection
    reconnectOnError: (error) => error.message.includes('READONLY'),
  });
  const lock = lockOn(redis);
  await new Promise((resolve) => redis.once('ready', resolve));
  return lock;
};
