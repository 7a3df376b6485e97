import { Redis } from 'ioredis';

/** Opens one connection, which never reconnects or sends a command twice. Add options such as `tls` here. */
export function connect(url: string, onError: (error: Error) => void) {
  // With maintenance notifications, the client would open a second connection by itself.
  const options = {
    lazyConnect: true,
    retryStrategy: () => null,
    disconnectTimeout: 0,
    maintNotifications: 'disabled',
  } as const;
  const redis = new Redis(url, options).on('error', onError).on('end', () => onError(new Error('connection closed')));
  const stream = () => (redis as { stream?: { cork(): void; uncork(): void } }).stream;
  return {
    ready: redis.connect(),
    // not for single-fair
    setIfFree: (key: string, value: string, ttlMs: number) => redis.set(key, value, 'PX', ttlMs, 'NX'),
    run: (script: string, keys: string[], ...values: string[]) => redis.eval(script, keys.length, ...keys, ...values),
    // only for failover-sentinel
    call: (command: string, values: string[]) => redis.call(command, ...values),
    // only for single-fair
    listen(channel: string, onMessage: (text: string) => void) {
      if (redis.listenerCount('message') === 0) redis.on('message', (_, text) => onMessage(text));
      return redis.subscribe(channel);
    },
    // A mock may have no stream.
    cork: () => stream()?.cork(),
    uncork: () => stream()?.uncork(),
    destroy: () => redis.disconnect(),
  };
}
