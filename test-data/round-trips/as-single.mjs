// The built-in single as a lock file. It also uses ioredis in the same way: EVALSHA, and one write for each turn of the event loop.
import { Command, Redis } from 'ioredis';
import { randomUUID } from 'node:crypto';

const free = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

export default async ({ urls }) => {
  const redis = new Redis(urls[0]).on('error', () => {});
  const sha = await redis.script('LOAD', free);
  let batch = '';

  function flush() {
    redis.stream.write(batch);
    batch = '';
  }

  function write(chunk) {
    if (batch === '') setImmediate(flush);
    batch += chunk;
  }

  const stream = { isPipeline: true, destination: { redis }, write };
  const send = (name, args) => redis.sendCommand(new Command(name, args), stream);

  return {
    async acquire(key, ttlMs) {
      const token = randomUUID();
      const reply = await send('set', [key, token, 'PX', ttlMs, 'NX']);
      return reply !== null && { key, token };
    },
    release: ({ key, token }) => send('evalsha', [sha, 1, key, token]),
    close: () => redis.disconnect(),
  };
};
