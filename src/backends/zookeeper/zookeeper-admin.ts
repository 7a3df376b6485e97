import { LockbenchError, type Reply, type ZookeeperAnswer } from '../../contract/index.js';
import type { Admin } from '../../servers/admin-commands.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { ZkSession, type SessionSettings } from './zookeeper-session.js';
import { isProhibited } from './zookeeper-wire.js';
import { sendAdminCommand, modeIn, unreachable } from './zookeeper-four-letter-words.js';

/** Timeout in ms of the ZooKeeper session for administrative commands. */
const sessionMs = 10_000;
const alreadyDeleted: ReadonlySet<string> = new Set(['no-node', 'not-empty']);

type Command = (...args: readonly (string | number)[]) => Promise<Reply>;

export async function openZookeeperAdmin(endpoint: NodeEndpoint, limitMs: number): Promise<Admin> {
  let session: Promise<ZkSession> | null = null;
  const openSession = (): Promise<ZkSession> => {
    session ??= connectSession(endpoint, limitMs).then((one) => {
      one.onEvent((event) => {
        if (event === 'expired') session = null;
      });
      return one;
    });
    session.catch(() => (session = null));
    return session;
  };
  const commands: Readonly<Record<string, Command>> = {
    /**
     * Returns "standalone", "leader" or "follower". Returns an empty string if the server does not serve requests at
     * the moment.
     */
    ROLE: async () => modeIn(await sendAdminCommand('srvr', endpoint, limitMs)) ?? '',
    /** Sends a ZooKeeper "four-letter word" command, such as `ruok`. A forbidden command returns an error text. */
    WORD: async (word) => {
      const answer = await sendAdminCommand(String(word), endpoint, limitMs);
      if (answer === '') throw unreachable(endpoint, 'the server closed the connection without a reply');
      return answer;
    },
    CHILDREN: async (path) => {
      const one = await openSession();
      valueOf(await one.sync('/', limitMs));
      const answer = await one.children(String(path), limitMs);
      return answer.failure?.refusal === 'no-node' ? [] : valueOf(answer);
    },
    /**
     * Creates a znode that disappears when its session ends. Returns the path of the znode, because ZooKeeper appends a
     * number to it.
     */
    CREATE: async (path) =>
      valueOf(await (await openSession()).create(String(path), 'ephemeral-sequential', limitMs)).path,
    /** Returns the ID of the session that owns the znode, or null if the znode does not exist. */
    OWNER: async (path) => {
      const answer = await (await openSession()).get(String(path), null, limitMs);
      return answer.failure?.refusal === 'no-node' ? null : valueOf(answer).owner;
    },
    DELETE: async (path) => {
      const answer = await (await openSession()).delete(String(path), limitMs);
      if (answer.failure !== null && !alreadyDeleted.has(String(answer.failure.refusal))) valueOf(answer);
      return answer.failure === null ? 1 : 0;
    },
    /** Returns the session timeout in ms that the server grants if a client asks for `requestedMs`. */
    TIMEOUT: async (requestedMs) => {
      const one = await connectSession(endpoint, limitMs, { timeoutMs: Number(requestedMs) });
      const { timeoutMs } = one;
      await one.close();
      return timeoutMs;
    },
    /**
     * Ends the session of another client, as if the session had expired. Returns 1, or 0 if the session does not exist.
     */
    EXPIRE: (id) => expire(endpoint, String(id), limitMs),
  };
  await commands['WORD']!('ruok');
  return {
    async call(name, ...args) {
      const command = commands[name];
      if (command === undefined)
        throw new LockbenchError(
          'BAD_PLAN',
          `lockbench cannot send the command ${name} to ZooKeeper`,
          `Supported commands: ${Object.keys(commands).join(', ')}.`,
        );
      return command(...args);
    },
    onLost: () => {},
    close: () => void session?.then((one) => one.abandon()).catch(() => {}),
  };
}

async function expire(endpoint: NodeEndpoint, id: string, limitMs: number): Promise<number> {
  const identity = { id: Buffer.from(id, 'hex'), password: passwordOf(BigInt(`0x${id}`)) };
  const session = await connectSession(endpoint, limitMs, { identity }).catch(() => null);
  if (session === null || session.id !== id) return 0;
  await session.close();
  return 1;
}

function connectSession(
  endpoint: NodeEndpoint,
  limitMs: number,
  changes: Partial<Pick<SessionSettings, 'identity' | 'timeoutMs'>> = {},
): Promise<ZkSession> {
  const session = new ZkSession({
    endpoints: [endpoint],
    first: 0,
    timeoutMs: sessionMs,
    connectTimeoutMs: limitMs,
    meter: { commands: 0, roundTrips: 0 },
    failed: () => {},
    ...changes,
  });
  return session.ready(limitMs).then(() => session);
}

function valueOf<T>({ failure, value }: ZookeeperAnswer<T>): T {
  if (failure !== null)
    throw new LockbenchError(isProhibited(failure) ? 'NO_PERMISSION' : 'UNREACHABLE', failure.message);
  return value;
}

/**
 * To end the session of another client, lockbench must know the session's password. ZooKeeper calculates the password
 * from the session ID and this constant. Source: method `generatePasswd` of ZooKeeper's class `ZooKeeperServer`
 */
const passwordSalt = 0xb3415c00n;
const passwordBytes = 16;

// Constants of java.util.Random, the random number generator that ZooKeeper uses for passwords.
const multiplier = 0x5deece66dn;
const increment = 0xbn;
const mask = (1n << 48n) - 1n;

function passwordOf(session: bigint): Buffer {
  const password = Buffer.alloc(passwordBytes);
  let state = (BigInt.asUintN(64, session) ^ passwordSalt ^ multiplier) & mask;
  for (let at = 0; at < passwordBytes; at += 4) {
    state = (state * multiplier + increment) & mask;
    // Writes the lowest byte first, as `Random.nextBytes` does in Java.
    password.writeInt32LE(Number(BigInt.asIntN(32, state >> 16n)), at);
  }
  return password;
}
