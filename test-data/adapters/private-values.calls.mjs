// An app with a race, whose commands contain made-up secrets and personal data.
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
const [user, apiKey, account] = ['user1@example.com', 'sk_live_abcdefghijklmnop', 'DE89370400440532013000'];

export const calls = {
  async earn({ id }) {
    const lock = `session:${user}:${id}`;
    await redis.set(lock, apiKey, 'PX', 1000, 'NX');
    await redis.get(`settings:${account}`);
    const points = Number(await redis.get(`points:${id}`));
    await redis.set(`points:${id}`, points + 5);
    await redis.del(lock);
  },
};
