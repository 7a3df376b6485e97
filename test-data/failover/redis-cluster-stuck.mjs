// Waits for a silent primary for ever.
import Redis from 'ioredis';
import { lockOn } from './lock.mjs';

export default ({ urls }) => lockOn(new Redis.Cluster(urls));
