import { nextTick } from 'node:process';
import { Redis } from 'ioredis';

/** Opens one connection, which never reconnects or sends a command twice. Add options such as `tls` here. */
export function connect(url: string, onError: (error: Error) => void) {
  const options = { lazyConnect: true, retryStrategy: () => null, disconnectTimeout: 0 };
  const redis = new Redis(url, options).on('error', onError).on('end', () => onError(new Error('connection closed')));
  // Sends the commands of one turn of the event loop in one write. Auto-pipelining would wait for earlier answers.
  const batched = () => {
    const { stream } = redis;
    if (stream.writableCorked === 0) {
      stream.cork();
      nextTick(() => stream.uncork());
    }
    return redis;
  };
  return {
    ready: redis.connect(),
    setIfFree: (key: string, value: string, ttlMs: number) => batched().set(key, value, 'PX', ttlMs, 'NX'),
    run: (script: string, key: string, ...values: string[]) => batched().eval(script, 1, key, ...values),
    destroy: () => redis.disconnect(),
  };
}
