/**
 * Redlock: a client holds the lock if enough of several independent Redis servers (a quorum) have granted the lock in
 * time. Each attempt uses a new random token. The lock is valid for the TTL, minus the duration of the attempt, minus a
 * reserve for differences between clocks. Source: Redis documentation, "Distributed locks with Redis".
 */
import type {
  AcquireOutcome,
  AcquireRequest,
  Command,
  ExtendOutcome,
  Grant,
  Guarantees,
  LockSession,
  LockStrategy,
  RedisNode,
  ReleaseOutcome,
  Reply,
  StrategyEnv,
  Topology,
} from '../src/contract/index.js';
import { Lease, letGo, maxExtensionsOption } from './shared/lease.js';
import { Releases, type OnAnswer } from './shared/releases.js';
import { acquireWithRetry, type Try } from '../src/base/retry.js';
import {
  isOwned,
  ownerCommands,
  releaseOptions,
  scripted,
  type OwnerCommands,
  type ReleaseOptions,
} from './shared/owner-commands.js';
import { compareAndDelete, compareAndExpire, setIfAbsent } from './shared/scripts.js';
import { ballot, ballotSequentially, type Tally } from './shared/send.js';

export interface RedlockOptions {
  readonly quorum: string;
  readonly fanout: string;
  readonly nodeTimeout: number;
  readonly driftFactor: number;
  readonly maxExtensions: number;
}

/** Fixed part of the safety margin for clock drift. The value is the same as in antirez/redlock-rb. */
const driftFloorMs = 2;

export interface Taken extends Tally {
  readonly fence?: bigint;
}

export class RedlockSession implements LockSession {
  protected readonly quorum: number;
  protected readonly releases: Releases;
  readonly #ballot: typeof ballot;

  constructor(
    protected readonly nodes: readonly RedisNode[],
    protected readonly env: StrategyEnv,
    private readonly options: RedlockOptions,
    private readonly owner: OwnerCommands = scripted,
  ) {
    this.releases = new Releases(nodes, env, options.nodeTimeout);
    this.quorum = quorumOf(options, nodes.length);
    this.#ballot = options.fanout === 'sequential' ? ballotSequentially : ballot;
  }

  acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    return acquireWithRetry(this.env, request, () => this.#tryOnce(key, request.ttlMs));
  }

  async #tryOnce(key: string, ttlMs: number): Promise<Try> {
    const token = this.env.token();
    const startMs = this.env.nowMs();
    const { yes, failed, fence } = await this.take(key, token, ttlMs);
    const validUntilMs = startMs + ttlMs - this.driftMs(ttlMs);
    const decidedMs = this.env.nowMs();
    if (yes >= this.quorum && decidedMs < validUntilMs) {
      return { kind: 'granted', grant: new Lease(key, token, validUntilMs, startMs, fence), decidedMs };
    }
    this.releases.sendAll(this.nodes, {
      command: this.owner.release(key, token),
      sinceMs: startMs,
      untilMs: Infinity,
    });
    if (yes >= this.quorum) return { kind: 'refused', why: 'too-late' };
    return { kind: 'refused', why: this.nodes.length - failed < this.quorum ? 'unreachable' : 'busy' };
  }

  /**
   * Asks all servers for the lock and counts the servers that have granted it. The caller must check that the lock has
   * not expired in the meantime.
   */
  protected take(key: string, token: string, ttlMs: number): Promise<Taken> {
    return this.vote(setIfAbsent(key, token, ttlMs), (reply) => reply === 'OK');
  }

  /** Releases the lock on all servers. Resolves as soon as enough servers have answered. */
  release(grant: Grant): Promise<ReleaseOutcome> {
    letGo(grant);
    return new Promise((resolve) => {
      let released = 0;
      let lost = 0;
      let silent = 0;
      const total = this.nodes.length;
      this.giveBack(grant as Lease, (reply) => {
        if (reply === undefined) silent += 1;
        else if (isOwned(reply)) released += 1;
        else lost += 1;
        if (released === this.quorum) resolve({ kind: 'released' });
        else if (total - lost < this.quorum) resolve({ kind: 'lost' });
        else if (released + lost + silent === total) resolve({ kind: 'unknown', failure: noQuorum });
      });
    });
  }

  /**
   * Extends the lease if enough servers agree in time. The number of extensions is limited, because a client could
   * otherwise keep the lock forever.
   */
  async extend(grant: Grant, ttlMs: number): Promise<ExtendOutcome> {
    const lease = grant as Lease;
    if (lease.isOver(this.env.nowMs())) return { kind: 'lost' };
    if (lease.extensions >= this.options.maxExtensions) return { kind: 'refused' };
    lease.extensions += 1;
    const startMs = this.env.nowMs();
    const tally = await this.vote(this.owner.extend(lease.key, lease.token, ttlMs), isOwned);
    const validUntilMs = startMs + ttlMs - this.driftMs(ttlMs);
    const mayHaveQuorum = tally.yes + tally.failed >= this.quorum;
    return lease.settleExtension(this.env.nowMs(), validUntilMs, tally.yes >= this.quorum, mayHaveQuorum);
  }

  protected vote(command: Command, isYes: (reply: Reply) => boolean): Promise<Tally> {
    return this.#ballot(this.nodes, command, this.options.nodeTimeout, this.quorum, isYes);
  }

  protected giveBack({ key, token, startedMs }: Lease, onAnswer: OnAnswer): void {
    const command = this.owner.release(key, token);
    this.releases.sendAll(this.nodes, { command, sinceMs: startedMs, untilMs: Infinity }, onAnswer);
  }

  protected driftMs(ttlMs: number): number {
    return ttlMs * this.options.driftFactor + driftFloorMs;
  }

  quiesce = (): Promise<void> => this.releases.quiesce();
  backlog = (): ReturnType<Releases['backlog']> => this.releases.backlog();
  close = (): Promise<void> => Promise.resolve(this.releases.close());
}

const noQuorum = {
  code: 'TIMEOUT',
  fate: 'maybe-executed',
  message: 'too few servers confirmed the release of the lock',
} as const;

function quorumOf(options: RedlockOptions, nodes: number): number {
  if (options.quorum === 'majority') return Math.floor(nodes / 2) + 1;
  return options.quorum === 'all' ? nodes : Number(options.quorum);
}

/**
 * Returns which safety properties the lock promises on the given servers. They follow from how far two quorums overlap:
 * with 5 servers and a quorum of 3, they share at least one server. So two clients can hold the lock at the same time
 * only if that server loses its data.
 */
function guarantees(options: RedlockOptions, topology: Topology): Guarantees {
  const quorum = quorumOf(options, topology.nodes);
  if (quorum > topology.nodes)
    return {
      refused: `quorum=${quorum} needs at least ${quorum} nodes; add --nodes ${quorum}`,
    };
  const common = 2 * quorum - topology.nodes;
  return {
    claims: {
      exclusion: common > 0,
      expires: true,
      ownerRelease: true,
      toleratesDown: topology.nodes - quorum,
      toleratesLoss: Math.max(0, common - 1),
    },
    ttl: { minMs: Math.ceil((options.nodeTimeout + driftFloorMs + 1) / (1 - options.driftFactor)), maxMs: 86_400_000 },
  };
}

export default {
  name: 'redlock',
  help: 'Redlock on several independent Redis masters: a client holds the lock once it has acquired it on a quorum',
  backend: 'redis',
  topology: 'quorum',
  options: {
    quorum: {
      kind: 'choice',
      default: 'majority',
      choices: ['majority', 'all'],
      integers: { min: 1, max: 99 },
      help: 'number of servers on which an acquire must succeed. If it is less than a majority, two clients can hold the lock at the same time',
    },
    fanout: {
      kind: 'choice',
      default: 'parallel',
      choices: ['parallel', 'sequential'],
      help: 'whether to contact all servers concurrently (parallel) or one at a time (sequential)',
    },
    nodeTimeout: {
      kind: 'duration',
      default: 50,
      minMs: 1,
      maxMs: 60_000,
      roundTrips: 3,
      help: 'timeout of each command to one server',
    },
    driftFactor: {
      kind: 'number',
      default: 0.01,
      min: 0,
      max: 0.5,
      help: 'fraction of the TTL reserved as a margin for clock drift. 0.01 means 1 %',
    },
    maxExtensions: maxExtensionsOption,
    ...releaseOptions,
  },
  scripts: [compareAndDelete, compareAndExpire],
  guarantees,
  open: async (nodes, env, options) =>
    new RedlockSession(nodes, env, options, await ownerCommands(nodes, options, options.nodeTimeout, env)),
} satisfies LockStrategy<'redis', RedlockOptions & ReleaseOptions>;
