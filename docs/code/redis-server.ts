import { connect } from './ioredis.js';

/** Keeps locks apart from the keys of the app. Processes with different prefixes do not exclude each other. */
const keyPrefix = 'lock:';
/** The limit for one command, with the time to connect. The server can still run a command that has timed out. */
const timeoutMs = 1_000;
/** The shortest time between two new connections to one server. */
const reconnectMs = 100;
// After a pause, the key can belong to the next holder. Each script checks the owner in the same step.
const extendScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('pexpire', KEYS[1], ARGV[2])";
const releaseScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

type Command = (client: ReturnType<typeof connect>) => Promise<unknown>;

/** A retry cannot cure this error. */
export class PermanentError extends Error {}
const permanent = /WRONGPASS|NOAUTH|NOPERM|password|certificate|DB index|unknown command|^MOVED/;

/** Connects for the first command, and again after a failure. `variable` is the source of `url`, for messages. */
export function serverAt(url: string, variable: string) {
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
    let isReady = false;
    client.ready.then(() => (isReady = true), fail);
    broken.signal.addEventListener('abort', client.destroy);
    // A silent connection can stay open for many minutes, so a timeout ends it. The timeout counts ten ticks, because
    // one timer would also fire if only this process was busy, before it has read the answer.
    const waiting = new Set<{ reject: (error: unknown) => void; ticks: number }>();
    let timer: NodeJS.Timeout | undefined;
    const tick = () => {
      timer = waiting.size === 0 ? undefined : setTimeout(tick, timeoutMs / 10);
      for (const command of waiting) if (++command.ticks > 10) fail(new Error(`no answer within ${timeoutMs} ms`));
    };
    broken.signal.addEventListener('abort', () => {
      clearTimeout(timer);
      for (const { reject } of waiting) reject(broken.signal.reason);
    });
    const send = (command: Command, yes: unknown) =>
      new Promise<boolean>((resolve, reject) => {
        broken.signal.throwIfAborted();
        const answer = isReady ? command(client) : client.ready.then(() => command(client));
        const entry = { reject, ticks: 0 };
        waiting.add(entry);
        timer ??= setTimeout(tick, timeoutMs / 10);
        answer.then(
          (value) => {
            waiting.delete(entry);
            resolve(value === yes);
          },
          (error: Error) => {
            // The server has become a replica. A new connection can reach the new primary.
            if (error.message.includes('READONLY')) fail(error);
            waiting.delete(entry);
            reject(errorOf(error));
          },
        );
      });
    return { send, fail, broken: broken.signal, openedAt: performance.now() };
  };
  let current: ReturnType<typeof open> | undefined;
  /** Resolves with whether the server answers `yes`. */
  const send = (command: Command, yes: unknown) => {
    if (!current || (current.broken.aborted && performance.now() - current.openedAt > reconnectMs)) current = open();
    return current.send(command, yes);
  };
  return {
    address,
    take: (name: string, owner: string, ttlMs: number) =>
      send((client) => client.setIfFree(keyPrefix + name, owner, ttlMs), 'OK'),
    extend: (name: string, owner: string, ttlMs: number) =>
      send((client) => client.run(extendScript, keyPrefix + name, owner, String(ttlMs)), 1),
    release: (name: string, owner: string) => send((client) => client.run(releaseScript, keyPrefix + name, owner), 1),
    close: () => current?.fail(new Error('close() was called')),
  };
}
