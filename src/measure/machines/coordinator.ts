/**
 * Connects the machines of one run. They exchange messages through lists on a Redis server, so no machine has to accept
 * connections from another one. This server must not be one of the servers under test.
 */
import type { Socket } from 'node:net';
import { Redis } from 'ioredis';
import { LockbenchError, type Endpoint } from '../../contract/index.js';
import { nowNs } from '../../base/clock.js';
import { ownVariable } from '../../base/own-variable.js';
import { serverNameOption, type NodeEndpoint } from '../../servers/endpoint.js';
import { addressText } from '../../backends/redis/admin.js';
import { ioredisOptions } from '../../backends/redis/client/client-options.js';
import { rememberPassword } from '../../base/passwords.js';
import { errorText } from '../../base/error-text.js';

const defaultPort = 6379;
const connectTimeoutMs = 5000;
/**
 * A message list in Redis expires after this many seconds without a new message, so a crashed machine leaves no data.
 */
const listExpiryS = 60;
/** Maximum time for which one command waits for the next message. */
const receiveS = 1;
const clockSamples = 16;

export interface ClockReading {
  /** Clock offset in ns: the server's time minus this machine's monotonic time. */
  readonly aheadNs: number;
  /** Shortest round trip to the server. The error of `aheadNs` is at most half of it. */
  readonly roundTripNs: number;
}

/**
 * Parses the Redis URL of `--join`. Credentials come from environment variables, because other users can see command
 * lines.
 */
export function coordinatorEndpoint(text: string, env: NodeJS.ProcessEnv): NodeEndpoint {
  const url = URL.parse(text);
  const isRedis = url !== null && ['redis:', 'rediss:'].includes(url.protocol) && url.hostname !== '';
  if (!isRedis || text.includes('@') || !['', '/'].includes(url.pathname + url.search))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      '--join needs the address of a Redis server, without a password, such as redis://coordinator:6379',
      'If the server needs a password, set the environment variable LOCKBENCH_JOIN_PASSWORD.',
    );
  const username = ownVariable('LOCKBENCH_JOIN_USERNAME', env);
  const password = ownVariable('LOCKBENCH_JOIN_PASSWORD', env);
  rememberPassword(password);
  return {
    host: url.hostname.replace(/^\[(.*)\]$/, '$1'),
    port: Number(url.port || defaultPort),
    tls: url.protocol === 'rediss:',
    ...(username === undefined ? {} : { username }),
    ...(password === undefined ? {} : { password }),
  };
}

export class Coordinator {
  /** Resolves with the reason when the connection has ended. */
  readonly lost: Promise<string>;

  private constructor(
    readonly endpoint: Endpoint,
    /** Connection for non-blocking commands. */
    private readonly sender: Redis,
    /** Connection for the blocking command that waits for messages. */
    private readonly receiver: Redis,
    /** Pub/Sub connection. Its subscription shows other machines that this process is alive. */
    private readonly listener: Redis,
  ) {
    this.lost = Promise.race(
      [sender, receiver, listener].map(
        (redis) => new Promise<string>((resolve) => redis.once('end', () => resolve('the connection was closed'))),
      ),
    );
  }

  static async connect(endpoint: NodeEndpoint): Promise<Coordinator> {
    const connections = [1, 2, 3].map(() => openConnection(endpoint));
    let reason: Error | null = null;
    connections[0].on('error', (error: Error) => (reason ??= error));
    try {
      await Promise.all(connections.map((redis) => redis.connect()));
      // Fail early if the server lacks TIME or PUBSUB, as some hosted Redis services do.
      await Promise.all([connections[0].time(), connections[0].pubsub('NUMSUB')]);
    } catch (error) {
      for (const redis of connections) redis.disconnect();
      throw new LockbenchError(
        'UNREACHABLE',
        `the coordinating Redis server ${addressText(endpoint)} cannot be used: ${errorText(reason ?? error)}`,
        'Start a Redis server that all machines can reach, and pass its address to --join. If it needs a password, set LOCKBENCH_JOIN_PASSWORD.',
      );
    }
    const [sender, receiver, listener] = connections;
    return new Coordinator(endpoint, sender, receiver, listener);
  }

  /** Address of this machine in the network of the coordinating server. */
  get localAddress(): string {
    return (this.sender.stream as Socket).localAddress ?? '127.0.0.1';
  }

  /** Appends a message to a list. Returns the number of messages that wait in this list. */
  async send(list: string, message: Buffer | string): Promise<number> {
    const answers = await this.sender.pipeline().rpush(list, message).expire(list, listExpiryS).exec();
    const [error, length] = answers![0];
    if (error !== null) throw error;
    return length as number;
  }

  /** Returns the next message, or null if there was none for a second. */
  async receive(list: string): Promise<Buffer | null> {
    const found = await this.receiver.blpopBuffer(list, receiveS);
    return found === null ? null : found[1];
  }

  async waiting(list: string): Promise<number> {
    return this.sender.llen(list);
  }

  /**
   * Subscribes to a channel to show other machines that this process is alive. The subscription ends when this process
   * exits.
   */
  async announce(name: string): Promise<void> {
    await this.listener.subscribe(name);
  }

  async isAnnounced(name: string): Promise<boolean> {
    const [, count] = (await this.sender.pubsub('NUMSUB', name)) as [string, number];
    return Number(count) > 0;
  }

  /**
   * Measures the offset between the local clock and the Redis server's clock. Uses the sample with the shortest round
   * trip.
   */
  async readClock(): Promise<ClockReading> {
    let best: ClockReading = { aheadNs: 0, roundTripNs: Infinity };
    for (let i = 0; i < clockSamples; i += 1) {
      const sentNs = nowNs();
      const [seconds, us] = await this.sender.time();
      const roundTripNs = nowNs() - sentNs;
      const serverNs = (Number(seconds) * 1e6 + Number(us)) * 1e3;
      if (roundTripNs < best.roundTripNs) best = { aheadNs: serverNs - sentNs - roundTripNs / 2, roundTripNs };
    }
    return best;
  }

  /**
   * Throws if the coordination server is also a server under test. The coordination traffic would distort the results.
   */
  async refuseIfTested(tested: readonly NodeEndpoint[]): Promise<void> {
    const ownId = await this.sender.info('server').then(runIdIn, () => null);
    for (const endpoint of tested) {
      const isSameAddress = addressText(endpoint) === addressText(this.endpoint);
      if (!isSameAddress && (ownId === null || (await runIdOf(endpoint)) !== ownId)) continue;
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `--join ${addressText(this.endpoint)} is the server ${addressText(endpoint)}, which is under test. Coordination traffic would distort the results`,
        'Use another Redis server for --join. A small one is enough.',
      );
    }
  }

  close(): void {
    for (const redis of [this.sender, this.receiver, this.listener]) redis.disconnect();
  }
}

function openConnection({ host, port, tls, username, password }: NodeEndpoint): Redis {
  const redis = new Redis({
    ...ioredisOptions,
    host,
    port,
    ...(username === undefined ? {} : { username }),
    ...(password === undefined ? {} : { password }),
    ...(tls ? { tls: serverNameOption(host) } : {}),
    connectTimeout: connectTimeoutMs,
    retryStrategy: () => null,
  });
  // Ignore 'error' events. `connect()` and the 'end' event already report connection failures.
  redis.on('error', () => {});
  return redis;
}

/** Returns the ID that a Redis server gives itself when it starts. Returns null if the server does not answer. */
async function runIdOf(endpoint: NodeEndpoint): Promise<string | null> {
  const redis = openConnection(endpoint);
  try {
    await redis.connect();
    return runIdIn(await redis.info('server'));
  } catch {
    // Ignore this error. The run reports it when it connects to the server.
    return null;
  } finally {
    redis.disconnect();
  }
}

/** Returns null if the server hides its ID, as some hosted servers do. */
function runIdIn(info: string): string | null {
  return /^run_id:(\S+)/m.exec(info)?.[1] ?? null;
}
