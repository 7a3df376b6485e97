// Right: the points are added by INCRBY.
import { createClient } from 'redis';

const redis = await createClient({ url: process.env.REDIS_URL }).on('error', () => {}).connect();

export default {
  async setup({ ids }) {
    for (const id of ids) await redis.set(`points:${id}`, 100);
  },
  calls: {
    async earn({ id }) {
      const points = Number(await redis.get(`points:${id}`));
      if (points < 1e6) await redis.incrBy(`points:${id}`, 5);
    },
  },
};
