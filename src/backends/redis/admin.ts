/**
 * A connection to a Redis server for administration, not for locks. Uses lockbench's own Redis client, because ioredis
 * and node-redis take longer to load.
 */
import { after } from '../../base/clock.js';
import { LockbenchError, type Endpoint, type Reply } from '../../contract/index.js';
import { isForbidden, unlessForbidden, type Admin } from '../../servers/admin-commands.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { connectPipelined } from './client/pipelined-connection.js';
import { passwordHint, accessError } from './server-errors.js';
import type { CloseCause, RawConnection, RawConnectionEvents } from './client/raw-connection.js';
import { hideSecrets, rememberPassword } from '../../base/passwords.js';

export interface RedisAdmin extends Admin {
  /**
   * Resolves when the server has confirmed the subscription. After that, the connection can no longer run other
   * commands.
   */
  subscribe(channel: string, listener: (payload: string) => void): Promise<void>;
}

/** An error reply from Redis, as opposed to a connection error or a timeout. */
class ErrorReply extends Error {}

type ConnectionProblem = CloseCause | 'timeout';

/** A lost connection or a timeout. `problem` is missing if the message comes from the socket. */
class ConnectionError extends Error {
  constructor(
    message: string,
    readonly problem?: ConnectionProblem,
  ) {
    super(message);
  }
}

/** Returns true for an error reply from Redis, and false for a connection error or a timeout. */
export function isRefusal(error: unknown): error is Error {
  return error instanceof ErrorReply || isForbidden(error);
}

/**
 * Sends an optional command, and returns undefined if Redis answers with any error. Hosted Redis services disable many
 * administrative commands, and each provider words the error differently.
 */
export async function callIfAllowed(
  admin: Pick<Admin, 'call'>,
  name: string,
  ...args: readonly (string | number)[]
): Promise<Reply | undefined> {
  try {
    return await admin.call(name, ...args);
  } catch (error) {
    if (isRefusal(error)) return undefined;
    throw error;
  }
}

/**
 * Sends PING to check the connection. A permission error counts as success, because it proves that the login worked.
 */
export async function ping(admin: Admin): Promise<void> {
  await unlessForbidden(admin.call('PING'));
}

/**
 * Opens an administrative connection to a Redis server and logs in.
 * @param timeoutMs Timeout for each step: connecting, logging in, and every later command.
 */
export async function openAdmin(endpoint: NodeEndpoint, timeoutMs: number): Promise<RedisAdmin> {
  const admin = new AdminConnection(endpoint, timeoutMs);
  try {
    await admin.opened;
    if (endpoint.password !== undefined)
      await admin.call('AUTH', ...(endpoint.username === undefined ? [] : [endpoint.username]), endpoint.password);
    await ping(admin);
    if (endpoint.database !== undefined)
      await admin.call('SELECT', endpoint.database).catch((cause: Error) => {
        throw new LockbenchError(
          'BAD_ARGUMENT',
          `${endpoint.host}:${endpoint.port} refuses the database ${endpoint.database}: ${cause.message}`,
          'Use another database number in --redis, or omit it.',
        );
      });
  } catch (error) {
    admin.close();
    if (error instanceof LockbenchError) throw error;
    throw unreachable(endpoint, timeoutMs, error);
  }
  return admin;
}

type Settle<T> = (resolve: (value: T) => void, refuse: (message: string) => void) => void;

class AdminConnection implements RedisAdmin {
  readonly opened: Promise<void>;
  readonly #connection: RawConnection;
  readonly #waiting = new Set<(reason: ConnectionError) => void>();
  readonly #listeners = new Set<() => void>();
  #onMessage = (_payload: string): void => {};
  /** The reason why the connection has ended. Null while the connection is open. */
  #endReason: ConnectionError | null = null;

  constructor(
    private readonly endpoint: NodeEndpoint,
    private readonly timeoutMs: number,
  ) {
    let opened = (): void => {};
    this.opened = this.#withTimeout((resolve) => (opened = resolve));
    const events: RawConnectionEvents = {
      opened: () => opened(),
      closed: (reason, cause) => {
        if (this.#endWith(new ConnectionError(reason, cause))) for (const listener of this.#listeners) listener();
      },
      message: (_, payload) => this.#onMessage(payload),
    };
    this.#connection = connectPipelined(endpoint, timeoutMs, events, true);
  }

  call(name: string, ...args: readonly (string | number)[]): Promise<Reply> {
    return this.#withTimeout((resolve, refuse) => {
      this.#connection.push({ name, args }, { reply: resolve, refuse });
      this.#connection.flush();
    });
  }

  subscribe(channel: string, listener: (payload: string) => void): Promise<void> {
    this.#onMessage = listener;
    return this.#withTimeout((resolve, refuse) => {
      this.#connection.subscribe(channel).then(resolve, (error: Error) => refuse(error.message));
    });
  }

  onLost(listener: () => void): void {
    this.#listeners.add(listener);
  }

  close(): void {
    this.#endWith(new ConnectionError('closed', 'closed'));
    this.#connection.destroy();
  }

  #withTimeout<T>(settle: Settle<T>): Promise<T> {
    return new Promise((resolve, rejectWith) => {
      const end = (): void => {
        stopTimer();
        this.#waiting.delete(reject);
      };
      const reject = (reason: ConnectionError): void => {
        end();
        rejectWith(reason);
      };
      const stopTimer = after(this.timeoutMs, () => reject(new ConnectionError('timed out', 'timeout')));
      if (this.#endReason !== null) return reject(this.#endReason);
      this.#waiting.add(reject);
      settle(
        (value) => {
          end();
          resolve(value);
        },
        (message) => {
          end();
          rejectWith(message.startsWith('NOPERM') ? accessError(this.endpoint, message) : new ErrorReply(message));
        },
      );
    });
  }

  #endWith(reason: ConnectionError): boolean {
    if (this.#endReason !== null) return false;
    this.#endReason = reason;
    for (const reject of this.#waiting) reject(reason);
    return true;
  }
}

export function addressText(endpoint: Endpoint): string {
  const host = endpoint.host.includes(':') ? `[${endpoint.host}]` : endpoint.host;
  return `${endpoint.tls ? 'rediss' : 'redis'}://${host}:${endpoint.port}`;
}

type Explanation = readonly [reason: string, hint: string];

const problems: Readonly<Record<ConnectionProblem, Explanation>> = {
  protocol: ['this is not a Redis server, because it uses another protocol', 'Correct the host and port in --redis.'],
  timeout: ['the server did not reply', 'Check that the server is running and that no firewall blocks the connection.'],
  closed: [
    'the server closed the connection',
    'The server may expect TLS. In this case, use rediss:// instead of redis://.',
  ],
};

/** Explains the error messages of Redis and Node. The first matching pattern wins. */
const reasons: readonly (readonly [RegExp, Explanation])[] = [
  [/NOAUTH/, ['the server asks for a password', passwordHint]],
  [/WRONGPASS|invalid password/, ['the server refuses this user name or password', passwordHint]],
  [
    /AUTH.*without any password/s,
    [
      'the server uses no password, but you have set one',
      'Unset LOCKBENCH_REDIS_PASSWORD, or remove --redis-auth-file.',
    ],
  ],
  [
    /ECONNREFUSED/,
    ['no server is listening at this address', 'Start the server, or correct the host and port in --redis.'],
  ],
  [/ENOTFOUND|EAI_AGAIN/, ['there is no host with this name', 'Correct the host name in --redis.']],
  [/timed out|ETIMEDOUT/i, problems.timeout],
  [
    /self.signed|unable to (verify|get)|certificate|altname/i,
    [
      'this machine does not trust the TLS certificate of the server',
      'Set NODE_EXTRA_CA_CERTS to the file with the CA certificate of the server, such as /path/to/ca.pem.',
    ],
  ],
  [
    /wrong version number|EPROTO|packet length/i,
    ['the server does not use TLS on this port', 'Use redis:// instead of rediss://.'],
  ],
  [/closed|ECONNRESET|EPIPE/i, problems.closed],
];

function unreachable(endpoint: NodeEndpoint, timeoutMs: number, error: unknown): LockbenchError {
  const { message } = error as Error;
  const problem = error instanceof ConnectionError ? error.problem : undefined;
  const match = problem === undefined ? reasons.find(([pattern]) => pattern.test(message))?.[1] : problems[problem];
  rememberPassword(endpoint.password);
  const text = hideSecrets(message);
  const limit = match === problems.timeout ? ` within ${timeoutMs} ms` : '';
  const reason = match === undefined ? text : `${match[0]}${limit} (${text})`;
  // A timeout or a closed connection during the TLS handshake often means that the server does not use TLS.
  const hint =
    endpoint.tls && (match === problems.timeout || match === problems.closed)
      ? 'The server may not use TLS on this port. In this case, use redis:// instead of rediss://.'
      : (match?.[1] ?? '');
  return new LockbenchError('UNREACHABLE', `cannot connect to ${addressText(endpoint)}: ${reason}`, hint);
}
