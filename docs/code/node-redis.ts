import { createClient } from 'redis';

/** Never connects. It exists for `duplicate`, because `createClient` can build a large class for each new address. */
const template = createClient({});

/** Opens one connection, which never reconnects or sends a command twice. Add options such as `socket.ca` here. */
export function connect(url: string, onError: (error: Error) => void) {
  // Unlike `disconnect`, the signal also closes a socket that is still connecting.
  const end = new AbortController();
  const socket = { reconnectStrategy: false, signal: end.signal } as const;
  // With maintenance notifications, the client would open a second connection whose errors cannot be caught.
  const options = { url, socket, maintNotifications: 'disabled' } as const;
  const redis = template.duplicate(options);
  const disconnect = async () => redis.disconnect();
  return {
    ready: redis.on('error', onError).connect(),
    // not for single-fair
    setIfFree: (key: string, value: string, ttlMs: number) =>
      redis.sendCommand(['SET', key, value, 'PX', String(ttlMs), 'NX']),
    run: (script: string, keys: string[], ...values: string[]) =>
      redis.sendCommand(['EVAL', script, String(keys.length), ...keys, ...values]),
    // only for failover-sentinel
    call: (command: string, values: string[]) => redis.sendCommand([command, ...values]),
    // only for single-fair
    async listen(channel: string, onMessage: (text: string) => void) {
      await redis.subscribe(channel, onMessage);
      // A repeated subscription sends nothing, so it would not notice a silent connection.
      await redis.ping();
    },
    // The client itself collects commands until the next turn of the event loop, and has no way to send them sooner. So
    // other work that keeps this process busy can delay a release. With ioredis, it cannot.
    cork() {},
    uncork() {},
    destroy() {
      end.abort();
      // Removes the client from the metrics of node-redis. Older versions throw if it is already closed.
      disconnect().catch(() => {});
    },
  };
}
