/** Runs the commands of a lock on one Redis server, and handles timeouts, retries, and late or lost replies. */
import type {
  AcquireOutcome,
  AcquireRequest,
  Command,
  ExtendOutcome,
  Grant,
  LockSession,
  RedisNode,
  ReleaseOutcome,
  Reply,
  StrategyEnv,
} from '../../src/contract/index.js';
import { Lease, letGo, maxExtensionsOption } from './lease.js';
import { Releases, type OnAnswer } from './releases.js';
import { acquireWithRetry, type Try } from '../../src/base/retry.js';
import { checksOwner, isOwned, scripted, type OwnerCommands } from './owner-commands.js';
import { setIfAbsent } from './scripts.js';
import { call, type Answer } from './send.js';

export interface SingleOptions {
  readonly timeout: number;
  readonly maxExtensions: number;
}

export const singleOptions = {
  timeout: {
    kind: 'duration',
    default: 500,
    minMs: 1,
    maxMs: 60_000,
    roundTrips: 4,
    help: 'timeout of each Redis command',
  },
  maxExtensions: maxExtensionsOption,
} as const;

export interface LockCommands {
  /** Asks the server for the lock. The client has got the lock if the reply is "OK" or a positive number. */
  take(key: string, token: string, ttlMs: number): Promise<Answer>;
  /** Reads the fencing token from the reply of `take`. Missing if the lock has no fencing tokens. */
  fenceOf?(reply: Reply): bigint;
  prolong(command: Command): Promise<Answer>;
  extendCommand(key: string, token: string, ttlMs: number): Command;
  /** Returns the command that releases the lock. The server replies with 1 if the client still held the lock. */
  releaseCommand(key: string, token: string): Command;
  readonly expires: boolean;
  /** True if the release checks the token, and can therefore be repeated. Default: depends on the command */
  readonly checksOwner?: boolean;
}

export class SingleSession implements LockSession {
  protected readonly releases: Releases;

  constructor(
    private readonly node: RedisNode,
    protected readonly env: StrategyEnv,
    private readonly options: SingleOptions,
    private readonly variation: LockCommands = standardCommands(node, options.timeout),
  ) {
    this.releases = new Releases([node], env, options.timeout);
  }

  acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    return acquireWithRetry(this.env, request, () => this.tryOnce(key, request.ttlMs));
  }

  protected async tryOnce(key: string, ttlMs: number): Promise<Try> {
    const token = this.env.token();
    const startMs = this.env.nowMs();
    const validUntilMs = this.variation.expires ? startMs + ttlMs : Infinity;
    const { failure, reply } = await this.variation.take(key, token, ttlMs);
    if (failure?.fate === 'not-executed') {
      this.env.onFailure?.('acquire', failure);
      return { kind: 'refused', why: 'unreachable' };
    }
    if (failure !== null) {
      this.#undo(key, token, startMs, validUntilMs);
      return { kind: 'unknown', failure };
    }
    if (reply !== 'OK' && !(Number(reply) >= 1)) return { kind: 'refused', why: 'busy' };
    const decidedMs = this.env.nowMs();
    if (decidedMs >= validUntilMs) {
      this.#undo(key, token, startMs, validUntilMs);
      return { kind: 'refused', why: 'too-late' };
    }
    const fence = this.variation.fenceOf?.(reply);
    return { kind: 'granted', grant: new Lease(key, token, validUntilMs, startMs, fence), decidedMs };
  }

  release(grant: Grant): Promise<ReleaseOutcome> {
    letGo(grant);
    return new Promise((resolve) =>
      this.giveBack(grant as Lease, (reply, failure) => {
        if (reply !== undefined) resolve({ kind: reply === 1 ? 'released' : 'lost' });
        else resolve({ kind: 'unknown', failure: failure && !noReplyCodes.has(failure.code) ? failure : noAnswer });
      }),
    );
  }

  protected giveBack(lease: Lease, onAnswer: OnAnswer): void {
    const { key, token, startedMs, validUntilMs } = lease;
    const command = this.variation.releaseCommand(key, token);
    this.releases.sendAll(
      [this.node],
      { command, sinceMs: startedMs, untilMs: validUntilMs, isRepeatable: this.variation.checksOwner },
      onAnswer,
    );
  }

  async extend(grant: Grant, ttlMs: number): Promise<ExtendOutcome> {
    const lease = grant as Lease;
    if (lease.isOver(this.env.nowMs())) return { kind: 'lost' };
    if (!this.variation.expires || lease.extensions >= this.options.maxExtensions) return { kind: 'refused' };
    lease.extensions += 1;
    const startMs = this.env.nowMs();
    const command = this.variation.extendCommand(lease.key, lease.token, ttlMs);
    const { failure, reply } = await this.variation.prolong(command);
    const isConfirmed = failure === null && isOwned(reply);
    return lease.settleExtension(this.env.nowMs(), startMs + ttlMs, isConfirmed, failure !== null);
  }

  /**
   * Cleans up after an unanswered lock request, in case the server has granted the lock. Does nothing if the release is
   * a plain DEL, because a DEL could delete another client's lock.
   */
  #undo(key: string, token: string, sinceMs: number, untilMs: number): void {
    const command = this.variation.releaseCommand(key, token);
    const isRepeatable = this.variation.checksOwner ?? checksOwner(command);
    if (isRepeatable) this.releases.sendAll([this.node], { command, sinceMs, untilMs, isRepeatable });
  }

  quiesce = (): Promise<void> => this.releases.quiesce();
  backlog = (): ReturnType<Releases['backlog']> => this.releases.backlog();
  close = (): Promise<void> => Promise.resolve(this.releases.close());
}

const noReplyCodes: ReadonlySet<string> = new Set(['TIMEOUT', 'DOWN', 'RESET']);
const noAnswer = {
  code: 'DOWN',
  fate: 'maybe-executed',
  message: 'the server did not confirm the release',
} as const;

export function standardCommands(node: RedisNode, timeoutMs: number, owner: OwnerCommands = scripted): LockCommands {
  return {
    take: (key, token, ttlMs) => call(node.shared, setIfAbsent(key, token, ttlMs), timeoutMs),
    prolong: (command) => call(node.shared, command, timeoutMs),
    releaseCommand: owner.release,
    extendCommand: owner.extend,
    expires: true,
  };
}
