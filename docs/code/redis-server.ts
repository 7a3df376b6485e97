import { connect } from './ioredis.js';

/** Keeps locks apart from the keys of the app. Processes with different prefixes do not exclude each other. */
const keyPrefix = 'lock:';
/** The limit for one command, with the time to connect. The server can still run a command that has timed out. */
const timeoutMs = 1_000;
// After a pause, the key can belong to the next holder. Each script checks the owner in the same step.
const extendScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('pexpire', KEYS[1], ARGV[2])";
const releaseScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

/** A retry cannot cure this error. */
export class PermanentError extends Error {}
const permanent = /WRONGPASS|NOAUTH|NOPERM|password|certificate|DB index|unknown command|^MOVED/;

/** Connects when a command needs it, at most once in `reconnectMs`. `variable` is the source of `url`, for messages. */
export function serverAt(url: string, variable: string, reconnectMs = 100) {
  if (!/^rediss?:\/\/[^/]+(\/\d*)?(\?.*)?$/.test(url) || /%(?![\da-f]{2})/i.test(url) || !URL.canParse(url))
    throw new PermanentError(
      `${variable} must be set to redis[s]://[:PASSWORD@]HOST:PORT, with a URL-encoded password`,
    );
  const { hostname, port } = new URL(url);
  const address = `${hostname}:${port || 6379}`;
  // Takes only the text, because an error of the client can carry the password in its other fields.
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
      // A silent connection can stay open for many minutes, so a timeout ends it. The timeout counts ten ticks, because
      // one timer would also fire if only this process was busy, before it has read the answer.
      let ticks = 0;
      const timer = setInterval(() => {
        if (++ticks < 10) return;
        clearInterval(timer);
        fail(new Error(`no answer within ${timeoutMs} ms`));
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
