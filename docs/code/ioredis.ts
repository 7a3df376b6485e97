import { Redis } from 'ioredis';

export function connect(url: string) {
  const redis = new Redis(url, {
    commandTimeout: 500,
    socketTimeout: 2_000,
    enableAutoPipelining: true,
    // A command that is sent twice would find its own key, and take it for the lock of another client.
    autoResendUnfulfilledCommands: false,
  });
  // The calls report the errors. The client connects again by itself.
  redis.on('error', () => {});
  return {
    setIfFree: async (key: string, value: string, ttlMs: number) =>
      (await redis.set(key, value, 'PX', ttlMs, 'NX')) === 'OK',
    run: async (script: string, key: string, ...values: string[]) =>
      (await redis.eval(script, 1, key, ...values)) === 1,
    close: () => redis.disconnect(),
  };
}
