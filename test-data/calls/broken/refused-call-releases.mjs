// Wrong: the finally block deletes the lock, even if the call has not got it.
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL).on('error', () => {});

export default {
  calls: {
    async send({ id, effect }) {
      const hasLock = await redis.set(`lock:${id}`, 1, 'EX', 30, 'NX');
      try {
        if (!hasLock) return 'busy';
        if (!(await redis.get(`sent:${id}`))) await effect('mail');
        return await redis.set(`sent:${id}`, 1);
      } finally {
        await redis.del(`lock:${id}`);
      }
    },
  },
};
