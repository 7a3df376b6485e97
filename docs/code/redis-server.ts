import { connect } from './ioredis.js';

/** Separates locks from the app's keys. Processes with different prefixes do not exclude each other. */
export const keyPrefix = 'lock:';
/** Timeout for one command, including the time to connect. The server may still run a command that has timed out. */
const timeoutMs = 1_000;
// After a stall, the key may belong to the next holder, so each script checks the owner atomically.
const extendScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('pexpire', KEYS[1], ARGV[2])";
// not for single-fair
const releaseScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

/** An error that retrying cannot fix. */
export class PermanentError extends Error {}
/** Matches the error replies of Redis, which start with a code, and the login and TLS errors of a client. */
const refusal = /^[A-Z]{3,} |password|certificate/;
/** The refusals that can end by themselves. A script may put its own text around them. */
const temporary =
  /\b(OOM|NOREPLICAS|READONLY|BUSY|LOADING|MISCONF|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|UNBLOCKED)\b|max number of clients|Script killed/;
const isPermanent = (message: string) => refusal.test(message) && !temporary.test(message);

type Command = (client: ReturnType<typeof connect>) => Promise<unknown>;

/** Opens one connection. Commands that start together share one write to the socket, and one timeout. */
function open(url: string, errorOf: (error: Error) => Error) {
  let broken: Error | undefined, batch: ReturnType<typeof startBatch> | undefined;
  let isReady = false;
  const fail = (error: Error) => {
    if (broken) return;
    broken = errorOf(error);
    client.destroy();
  };
  const client = connect(url, fail);
  client.ready.then(() => (isReady = true), fail);
  const startBatch = () => {
    client.cork();
    // Write before the event loop goes on, or other work of this process could hold up a release.
    void Promise.resolve().then(() => {
      batch = undefined;
      client.uncork();
    });
    const pending = new Set<(error: unknown) => void>();
    // An unresponsive connection can stay open for many minutes, so close it on timeout. Count ten ticks, because a
    // single timer would also fire when this process was merely too busy to read the reply.
    let ticks = 0;
    const timer = setInterval(() => {
      if (++ticks < 10) return;
      clearInterval(timer);
      fail(new Error(`no reply within ${timeoutMs} ms`));
      for (const reject of pending) reject(broken);
    }, timeoutMs / 10);
    return { pending, timer };
  };
  const send = (command: Command) =>
    new Promise((resolve, reject) => {
      if (broken) throw broken;
      const { pending, timer } = (batch ??= startBatch());
      pending.add(reject);
      const finish = (settle: (result: unknown) => void, result: unknown) => {
        pending.delete(reject);
        if (pending.size === 0) clearInterval(timer);
        settle(result);
      };
      (isReady ? command(client) : client.ready.then(() => command(client))).then(
        (reply) => (broken ? finish(reject, broken) : finish(resolve, reply)),
        (error: Error) => {
          // The server has become a replica. A new connection can reach the new primary.
          if (error.message.includes('READONLY')) fail(error);
          finish(reject, broken ?? errorOf(error));
        },
      );
    });
  return { send, fail, openedAt: performance.now(), isBroken: () => broken !== undefined };
}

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
    new (isPermanent(message) ? PermanentError : Error)(`Redis at ${address} (${variable}): ${message || code}`);
  let current: ReturnType<typeof open> | undefined;
  const send = (command: Command) => {
    if (!current || (current.isBroken() && performance.now() - current.openedAt > reconnectMs))
      current = open(url, errorOf);
    return current.send(command);
  };
  return {
    // not for single
    address,
    // not for single-fair
    take: async (name: string, owner: string, ttlMs: number) =>
      (await send((client) => client.setIfFree(keyPrefix + name, owner, ttlMs))) === 'OK',
    extend: async (name: string, owner: string, ttlMs: number) =>
      (await send((client) => client.run(extendScript, [keyPrefix + name], owner, String(ttlMs)))) === 1,
    // not for single-fair
    release: (name: string, owner: string) => send((client) => client.run(releaseScript, [keyPrefix + name], owner)),
    // only for single-fair
    run: (script: string, keys: string[], ...values: string[]) => send((client) => client.run(script, keys, ...values)),
    // only for single-fair
    listen: (channel: string, onMessage: (text: string) => void) => send((client) => client.listen(channel, onMessage)),
    // only for failover-sentinel
    call: (command: string, ...values: string[]) => send((client) => client.call(command, values)),
    // only for failover-sentinel
    isBroken: () => current?.isBroken() === true,
    // only for failover-sentinel
    fail: (error: Error) => current?.fail(error),
    close: () => current?.fail(new Error('close() was called')),
  };
}
