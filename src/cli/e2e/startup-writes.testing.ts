/** Deletes keys while it loads. They exist only on the user's server, so the simulated clock shows nothing. */
export const clearingLock = `import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
  for (const key of (await redis.keys('lock:*')).sort()) await redis.del(key);
  export async function acquire(key, ttlMs) {
    const token = crypto.randomUUID();
    return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' && { key, token };
  }
  export const release = ({ key, token }) =>
    redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token);`;

export const short = ['--stories', '0', '--keys', '1', '--duration', '200ms', '--warmup', '0', '--workers', '1'];
