// Wrong: the app keeps its data in Redis, and adds points by GET and SET. The calls answer nothing.
import { createClient } from 'redis';

const redis = await createClient({ url: process.env.REDIS_URL }).on('error', () => {}).connect();

export default {
  async setup({ ids }) {
    for (const id of ids) await redis.set(`points:${id}`, 100);
  },
  calls: {
    async earn({ id }) {
      const points = Number(await redis.get(`points:${id}`));
      await redis.set(`points:${id}`, points + 5);
    },
  },
};
