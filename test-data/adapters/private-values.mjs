// A broken lock whose keys, commands, replies and errors contain made-up secrets and personal data.
import Redis from 'ioredis';

const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
const settings = { apiKey: 'sk_live_abcdefghijklmnop', password: 'Sommer-2027!', phone: '01701234567' };
const keyOf = (name) => `user1@example.com:${name}`;
let calls = 0;

export default {
  async acquire(name, ttlMs) {
    await redis.set('session:user2@example.com', 'IBAN DE89 3704 0044 0532 0130 00');
    await redis.get('session:user2@example.com');
    await redis.hset('owner', settings);
    await redis.call('NOTHING', settings.password).catch(() => {});
    if ((calls += 1) % 50 === 0) throw new Error(`no luck for "${settings.password}"`);
    if (await redis.exists(keyOf(name))) return false;
    await redis.set(keyOf(name), settings.apiKey, 'PX', ttlMs);
    await redis.incr(`${keyOf(name)}:${settings.phone}`);
    return { name };
  },
  release: ({ name }) => redis.del(keyOf(name)),
  close: () => redis.disconnect(),
};
