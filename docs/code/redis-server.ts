import { connect } from './ioredis.js';

/** Separates locks from the app's keys. Processes with different prefixes do not exclude each other. */
const keyPrefix = 'lock:';
/** Timeout for one command, including the time to connect. The server may still run a command that has timed out. */
const timeoutMs = 1_000;
// After a stall, the key may belong to the next holder, so each script checks the owner atomically.
const extendScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('pexpire', KEYS[1], ARGV[2])";
const releaseScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

/** An error that retrying cannot fix. */
export class PermanentError extends Error {}
const permanent = /WRONGPASS|NOAUTH|NOPERM|password|certificate|DB index|unknown command|^MOVED/;

/** Connects on demand, at most once per `reconnectMs`. `variable` names the source of `url` in error messages. */
export function serverAt(url: string, variable: string, reconnectMs = 100) {
  if (!/^rediss?:\/\/[^/]+(\/\d*)?(\?.*)?$/.test(url) || /%(?![\da-f]{2})/i.test(url) || !URL.canParse(url))
    throw new PermanentError(
      `${variable} must be set to redis[s]://[:PASSWORD@]HOST:PORT, with a URL-encoded password`,
    );
  const { hostname, port } = new URL(url);
  const address = `${hostname}:${port || 6379}`;
  // Copy only the message, because other fields of the client's error can contain the password.
  const errorOf = ({ message, code }: NodeJS.ErrnoException) =>
    new (permanent.test(message) ? PermanentError : Error)(`Redis at ${address} (${variable}): ${message || code}`);
  const open = () => {
    const broken = new AbortController();
    const fail = (error: Error) => broken.abort(errorOf(error));
    const client = connect(url, fail);
    client.ready.catch(fail);
    broken.signal.addEventListener('abort', client.destroy);
    return { client, fail, broken: broken.signal, openedAt: performance.now() };
  };
  let current: ReturnType<typeof open> | undefined;
  const send = (command: (client: ReturnType<typeof connect>) => Promise<unknown>) =>
    new Promise((resolve, reject) => {
      if (!current || (current.broken.aborted && performance.now() - current.openedAt > reconnectMs)) current = open();
      const { client, fail, broken } = current;
      broken.throwIfAborted();
      // An unresponsive connection can stay open for many minutes, so close it on timeout. Count ten ticks, because a
      // single timer would also fire when this process was merely too busy to read the reply.
      let ticks = 0;
      const timer = setInterval(() => {
        if (++ticks < 10) return;
        clearInterval(timer);
        fail(new Error(`no reply within ${timeoutMs} ms`));
        reject(broken.reason);
      }, timeoutMs / 10);
      void client.ready
        .then(() => command(client))
        .then(resolve, (error: Error) => {
          // The server has become a replica. A new connection can reach the new primary.
          if (error.message.includes('READONLY')) fail(error);
          reject(broken.reason ?? errorOf(error));
        })
        .finally(() => clearInterval(timer));
    });
  return {
    address,
    take: async (name: string, owner: string, ttlMs: number) =>
      (await send((client) => client.setIfFree(keyPrefix + name, owner, ttlMs))) === 'OK',
    extend: async (name: string, owner: string, ttlMs: number) =>
      (await send((client) => client.run(extendScript, keyPrefix + name, owner, String(ttlMs)))) === 1,
    release: (name: string, owner: string) => send((client) => client.run(releaseScript, keyPrefix + name, owner)),
    call: (command: string, ...values: string[]) => send((client) => client.call(command, values)), // Sentinel only
    isBroken: () => current?.broken.aborted === true, // Sentinel only
    fail: (error: Error) => current?.fail(error), // Sentinel only
    close: () => current?.fail(new Error('close() was called')),
  };
}
