// Right: each call has its own connection for WATCH.
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL).on('error', () => {});

async function spend(client, key) {
  for (;;) {
    await client.watch(key);
    const balance = Number(await client.get(key));
    if (await client.multi().set(key, balance - 10).exec()) return 'spent';
  }
}

export default {
  async setup({ ids }) {
    for (const id of ids) await redis.set(`balance:${id}`, 100);
  },
  calls: {
    spend({ id }) {
      const own = redis.duplicate().on('error', () => {});
      return spend(own, `balance:${id}`).finally(() => own.disconnect());
    },
  },
};
