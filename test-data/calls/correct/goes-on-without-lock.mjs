// Right: a call that does not get the lock gives up.
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL).on('error', () => {});

export default {
  calls: {
    async send({ id, effect }) {
      const hasLock = await redis.set(`lock:${id}`, 1, 'EX', 30, 'NX');
      if (!hasLock) return;
      if (!(await redis.get(`sent:${id}`))) {
        await effect('mail');
        await redis.set(`sent:${id}`, 1);
      }
      await redis.del(`lock:${id}`);
    },
  },
};
