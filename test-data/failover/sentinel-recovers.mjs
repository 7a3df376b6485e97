// Listens to the sentinels.
import Redis from 'ioredis';
import { lockOn } from './lock.mjs';

export default ({ sentinels, masterName: name }) =>
  lockOn(new Redis({ sentinels, name, commandTimeout: 1000, failoverDetector: true, disconnectTimeout: 100 }));
