/**
 * Profiles of settings for lock libraries from npm:
 * - `default`: the library's own defaults.
 * - `tuned`: the same client settings and retries as lockbench's built-in locks.
 * - `pipelined`: like `tuned`, but commands are sent in batches and have no timeout.
 */
import type { LibraryClientOptions, RetryPolicy, Claims, Guarantees, Topology } from '../../src/contract/index.js';

export interface PeerOptions {
  readonly profile: string;
  readonly nodeTimeout: number;
}

const profile = {
  kind: 'choice',
  default: 'tuned',
  choices: ['tuned', 'pipelined', 'default'],
  help: 'settings for the library and its Redis client. "tuned" applies lockbench\'s settings, "pipelined" also pipelines commands, "default" keeps the library\'s defaults',
} as const;

/**
 * Default command timeout in ms for Redlock libraries. It is longer than the 50 ms of lockbench's own Redlock, because
 * the libraries do not retry a release after a timeout.
 */
export const quorumTimeoutMs = 200;

export function peerOptions(nodeTimeoutMs: number) {
  return {
    profile,
    nodeTimeout: {
      kind: 'duration',
      default: nodeTimeoutMs,
      minMs: 1,
      maxMs: 60_000,
      roundTrips: 4,
      help: 'timeout of each Redis command. Used with profile=tuned, and by redlock-universal also with profile=pipelined',
    },
  } as const;
}

export function isTuned(options: PeerOptions): boolean {
  return options.profile !== 'default';
}

const clientDefaults: LibraryClientOptions = { ioredis: {}, nodeRedis: {}, reconnectMs: null };

export function clientOptionsFor(options: PeerOptions): LibraryClientOptions {
  if (!isTuned(options)) return clientDefaults;
  const pipelined = options.profile === 'pipelined';
  return {
    ioredis: {
      // The same settings as in lockbench's own Redis client, so that a comparison shows only differences between the
      // locks.
      protocol: 2,
      family: 0,
      noDelay: true,
      keepAlive: 30_000,
      enableAutoPipelining: pipelined,
      disableClientInfo: true,
      // Commands fail immediately while the server is down. By default, ioredis 6 queues them for about 73 s.
      enableOfflineQueue: false,
      maxRetriesPerRequest: 0,
      // Does not repeat commands after a lost connection. A repeated SET could arrive after the release and take the
      // lock again.
      autoResendUnfulfilledCommands: false,
      // By default, ioredis waits for an answer without a time limit.
      ...(pipelined ? {} : { commandTimeout: options.nodeTimeout }),
      // The ready check would delay the first commands on each new connection.
      enableReadyCheck: false,
    },
    nodeRedis: {
      RESP: 2,
      disableClientInfo: true,
      maintNotifications: 'disabled',
      pingInterval: 0,
      disableOfflineQueue: true,
      // Without `rejectInFlight`, the timeout would cover only the time until the command is sent, and not the reply.
      ...(pipelined ? {} : { commandOptions: { timeout: options.nodeTimeout, rejectInFlight: true } }),
      socket: { family: 0, noDelay: true, keepAlive: true, keepAliveInitialDelay: 30_000 },
    },
    reconnectMs: [10, 500],
  };
}

/** The delay before each retry is random, between `delayMs - jitterMs` and `delayMs + jitterMs`. */
export interface LibraryRetry {
  readonly delayMs: number;
  readonly jitterMs: number;
  /** Maximum number of retries. Null: no limit. */
  readonly limit: number | null;
}

/** Lock libraries do not support backoff. They use the delay of the third retry as a constant delay. */
const typicalRetry = 3;
const maxRetries = 10_000;

/**
 * Converts the retry settings of lockbench to those of a library. If the delays grow with each retry, the result is
 * only approximate.
 */
export function libraryRetry(policy: RetryPolicy): LibraryRetry {
  let limit = 0;
  while (limit < maxRetries && policy.delayMs(limit + 1, () => 0) !== null) limit += 1;
  const typical = Math.min(typicalRetry, limit);
  const [leastMs, mostMs] =
    typical === 0 ? [0, 0] : [policy.delayMs(typical, () => 0) ?? 0, policy.delayMs(typical, () => 1) ?? 0];
  return {
    delayMs: Math.round((leastMs + mostMs) / 2),
    jitterMs: Math.round((mostMs - leastMs) / 2),
    limit: limit === maxRetries ? null : limit,
  };
}

/**
 * Returns how many retries fit into `waitMs`. Needed for libraries that can limit the number of retries, but not the
 * total time.
 */
export function retriesWithin(waitMs: number, { delayMs, limit }: LibraryRetry): number {
  const fitting = Math.ceil(waitMs / Math.max(1, delayMs));
  return Math.min(fitting, limit ?? fitting);
}

/** Allowed range of the lock's TTL. Below 10 ms, the rounding in the libraries would be too inexact. */
const ttl = { minMs: 10, maxMs: 86_400_000 } as const;

export function majorityOf(nodes: number): number {
  return Math.floor(nodes / 2) + 1;
}

type ExtraClaims = Partial<Claims> | ((options: PeerOptions) => Partial<Claims>);

const resolveClaims = (more: ExtraClaims, options: PeerOptions): Partial<Claims> =>
  typeof more === 'function' ? more(options) : more;

/**
 * Returns a function that lists the guarantees of a Redlock library, such as how many servers may fail.
 * @param more Adds or overrides guarantees for a particular library.
 */
export function quorumGuarantees(more: ExtraClaims): (options: PeerOptions, topology: Topology) => Guarantees {
  return (options, { kind, nodes: primaries }) => {
    // In a Redis Cluster, each lock is stored on only one primary.
    const nodes = kind === 'redis-cluster' ? 1 : primaries;
    const quorum = majorityOf(nodes);
    const common = 2 * quorum - nodes;
    const claims = { exclusion: true, expires: true, ownerRelease: true, toleratesDown: nodes - quorum };
    return { claims: { ...claims, toleratesLoss: common - 1, ...resolveClaims(more, options) }, ttl };
  };
}

export function singleGuarantees(more: ExtraClaims): (options: PeerOptions) => Guarantees {
  const claims = { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 };
  return (options) => ({ claims: { ...claims, ...resolveClaims(more, options) }, ttl });
}
