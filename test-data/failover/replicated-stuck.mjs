// Keeps its connection to a primary that has become a replica.
import Redis from 'ioredis';
import { lockOn } from './lock.mjs';

export default ({ urls }) => lockOn(new Redis(urls[0]));
