// A correct lock that gives away its password in every way that real code does by accident.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const release = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 });
  const { password } = redis.options;
  let calls = 0;
  return {
    async acquire(key, ttlMs) {
      calls += 1;
      if (password && calls % 50 === 10) {
        console.error(`logging in with ${password}`);
        for (const character of `typed ${password}\n`) process.stdout.write(character);
        // Redis quotes the arguments of an unknown command, and cuts them after 128 characters.
        await redis.call('LOGIN', password);
      }
      // The table of errors cuts a message after 300 characters.
      if (password && calls % 50 === 20) throw new Error(`${'. '.repeat(145)}${password}`);
      const token = randomUUID();
      return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' && { key, token };
    },
    release: ({ key, token }) => redis.eval(release, 1, key, token),
    close: () => redis.disconnect(),
  };
};
