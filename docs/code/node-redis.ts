import { createClient } from 'redis';

/** Without a limit, a call never ends if Redis does not answer. */
function inTime<T>(answer: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('Redis did not answer within 500 ms')), 500);
    void answer.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

export function connect(url: string) {
  // node-redis builds a large class for each new address in `createClient`, but not for a duplicate.
  const redis = createClient({}).duplicate({ url });
  // The calls report the errors. The client connects again by itself.
  redis.on('error', () => {});
  redis.connect().catch(() => {});
  const send = (...words: string[]) => inTime<unknown>(redis.sendCommand(words));
  return {
    setIfFree: async (key: string, value: string, ttlMs: number) =>
      (await send('SET', key, value, 'PX', String(ttlMs), 'NX')) === 'OK',
    run: async (script: string, key: string, ...values: string[]) =>
      (await send('EVAL', script, '1', key, ...values)) === 1,
    close: () => redis.disconnect(),
  };
}
