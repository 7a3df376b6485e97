/**
 * A lock on a Redis primary with replicas. Replication is asynchronous, so if the primary fails, the replicas may not
 * have the newest locks. With the option `waitReplicas`, a client gets the lock only after some replicas have confirmed
 * the lock. Source: Redis documentation, "Distributed locks with Redis", section "Why failover-based implementations
 * are not enough".
 */
import type {
  Claims,
  Command,
  Guarantees,
  LockSession,
  LockStrategy,
  RedisNode,
  Reply,
  StrategyEnv,
  Topology,
} from '../src/contract/index.js';
import { defaultTtlRules } from '../src/contract/strategy.js';
import { noCancel } from '../src/base/cancel.js';
import { ownerCommands, releaseOptions, type ReleaseOptions } from './shared/owner-commands.js';
import { compareAndDelete, compareAndExpire, setIfAbsent, withSource } from './shared/scripts.js';
import { call, callGroup, type Answer } from './shared/send.js';
import {
  standardCommands,
  singleOptions,
  SingleSession,
  type SingleOptions,
  type LockCommands,
} from './shared/single-session.js';

export interface FailoverOptions extends SingleOptions, ReleaseOptions {
  readonly waitReplicas: string;
  readonly waitTimeout: number;
}

export function replicasNeeded(options: FailoverOptions, topology: Pick<Topology, 'replicas'>): number {
  return options.waitReplicas === 'all' ? topology.replicas : Number(options.waitReplicas);
}

/**
 * Sends a command to the primary, and waits until `needed` replicas have confirmed it. Uses a separate connection,
 * because the Redis command WAIT blocks its connection.
 * @param undo Command that reverts the change if too few replicas confirm it in time.
 */
async function acknowledged(
  node: RedisNode,
  { timeout, waitTimeout }: FailoverOptions,
  needed: number,
  command: Command,
  undo: Command | null,
): Promise<Answer> {
  const borrowed = await node.borrow(noCancel).catch(() => null);
  if (borrowed === null)
    return {
      failure: { code: 'DOWN', fate: 'not-executed', message: 'there was no connection to the primary' },
      reply: null,
    };
  const { lane } = borrowed;
  try {
    const answer = await callGroup(
      lane,
      [command, { name: 'WAIT', args: [needed, waitTimeout] }],
      timeout + waitTimeout,
    );
    if (answer.failure !== null) {
      if (undo !== null) await call(lane, undo, timeout);
      return answer;
    }
    const [reply, replicas] = answer.reply as readonly [Reply, number];
    if (reply === null || reply === 0 || replicas >= needed) return { failure: null, reply };
    const undone = undo === null ? null : await call(lane, undo, timeout);
    const fate = undone?.failure === null ? 'not-executed' : 'maybe-executed';
    return {
      failure: {
        code: 'TIMEOUT',
        fate,
        message: `only ${replicas} of the ${needed} required replicas confirmed the lock in time`,
      },
      reply: null,
    };
  } finally {
    borrowed.giveBack();
  }
}

/**
 * The guarantees of this lock. It tolerates no data loss, even with replicas: if the primary restarts empty, the
 * replicas copy that state and lose their locks too.
 */
const claims: Claims = { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 };

export const failoverOptions = {
  ...singleOptions,
  ...releaseOptions,
  waitReplicas: {
    kind: 'choice',
    default: '0',
    choices: ['all'],
    integers: { min: 0, max: 16 },
    help: 'number of replicas that must acknowledge the lock (WAIT) before an acquire succeeds',
  },
  waitTimeout: {
    kind: 'duration',
    default: 100,
    minMs: 1,
    maxMs: 60_000,
    roundTrips: 4,
    help: 'how long to wait for the replicas to acknowledge the lock',
  },
} as const;

export const failoverScripts = [compareAndDelete, compareAndExpire] as const;

export function failoverGuarantees(
  options: FailoverOptions,
  topology: Topology,
  more: Partial<Claims> = {},
): Guarantees {
  const needed = replicasNeeded(options, topology);
  return needed > topology.replicas
    ? {
        refused: `waitReplicas=${needed} needs at least ${needed} replicas; add --replicas ${needed}`,
      }
    : { claims: { ...claims, ...more }, ttl: defaultTtlRules };
}

export async function openFailover(
  [primary, ...replicas]: readonly RedisNode[],
  env: StrategyEnv,
  options: FailoverOptions,
): Promise<LockSession> {
  const needed = replicasNeeded(options, { replicas: replicas.length });
  const owner = await ownerCommands([primary, ...replicas], options, options.timeout, env);
  const plain = standardCommands(primary, options.timeout, owner);
  const waiting: LockCommands = {
    ...plain,
    take: (key, token, ttlMs) =>
      acknowledged(primary, options, needed, setIfAbsent(key, token, ttlMs), owner.release(key, token)),
    // Sends the whole Lua script, not only its hash, because the server may not know the hash.
    prolong: (command) =>
      acknowledged(primary, options, needed, command.script === undefined ? command : withSource(command), null),
  };
  return new SingleSession(primary, env, options, needed === 0 ? plain : waiting);
}

export default {
  name: 'failover',
  help: 'one Redis primary with replicas. Set waitReplicas if replicas must acknowledge each lock',
  backend: 'redis',
  topology: 'replicated',
  options: failoverOptions,
  scripts: failoverScripts,
  guarantees: (options, topology) => failoverGuarantees(options, topology),
  open: openFailover,
} satisfies LockStrategy<'redis', FailoverOptions>;
