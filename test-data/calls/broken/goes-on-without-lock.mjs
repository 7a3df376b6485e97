// Wrong: a call that does not get the lock waits a moment, and then works anyway.
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL).on('error', () => {});

export default {
  calls: {
    async send({ id, effect }) {
      const hasLock = await redis.set(`lock:${id}`, 1, 'EX', 30, 'NX');
      if (!hasLock) await new Promise((resolve) => setTimeout(resolve, 10));
      if (!(await redis.get(`sent:${id}`))) {
        await effect('mail');
        await redis.set(`sent:${id}`, 1);
      }
      if (hasLock) await redis.del(`lock:${id}`);
    },
  },
};
