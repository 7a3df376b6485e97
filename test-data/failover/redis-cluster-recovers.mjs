// Ends a command without an answer, and reads the slots regularly.
import Redis from 'ioredis';
import { lockOn } from './lock.mjs';

export default ({ urls }) =>
  lockOn(new Redis.Cluster(urls, { slotsRefreshInterval: 1000, redisOptions: { commandTimeout: 1000 } }));
