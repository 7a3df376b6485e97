// Never asks the sentinels again while its connection is open.
import Redis from 'ioredis';
import { lockOn } from './lock.mjs';

export default ({ sentinels, masterName: name }) => lockOn(new Redis({ sentinels, name, commandTimeout: 1000 }));
