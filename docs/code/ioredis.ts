import { Redis } from 'ioredis';

/** Opens one connection, which never reconnects or sends a command twice. Add options such as `tls` here. */
export function connect(url: string, onError: (error: Error) => void) {
  // `enableAutoPipelining` is faster under heavy load, but sends nothing while a test fakes `setImmediate`.
  const options = { lazyConnect: true, retryStrategy: () => null, disconnectTimeout: 0 };
  const redis = new Redis(url, options).on('error', onError).on('end', () => onError(new Error('connection closed')));
  return {
    ready: redis.connect(),
    setIfFree: (key: string, value: string, ttlMs: number) => redis.set(key, value, 'PX', ttlMs, 'NX'),
    run: (script: string, key: string, ...values: string[]) => redis.eval(script, 1, key, ...values),
    call: (command: string, values: string[]) => redis.call(command, ...values), // Sentinel only
    destroy: () => redis.disconnect(),
  };
}
