// Right: only a call that has got the lock deletes it.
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
        if (hasLock) await redis.del(`lock:${id}`);
      }
    },
  },
};
