// Connects again after READONLY.
import Redis from 'ioredis';
import { lockOn } from './lock.mjs';

export default ({ urls }) =>
  lockOn(new Redis(urls[0], { reconnectOnError: (error) => error.message.includes('READONLY') }));
