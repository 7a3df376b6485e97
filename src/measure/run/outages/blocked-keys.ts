/**
 * Finds the keys that a crashed or stalled holder, or a failed shard, blocked. That is an outage even while other keys work, and whether or
 * not a client happened to ask for the key in that time.
 */
import {
  rowFlags,
  type GrantRows,
  type MeasuredOutage,
  type Plan,
  type StrategyPlan,
  type Wait,
} from '../../../contract/index.js';
import type { CompletedFault } from '../../../faults/shared/completed-fault.js';
import { lengthOf, longestFirst, overlapOf, shortestOutageMs, type Span } from '../../../rules/outages.js';
import type { Round } from '../../record/round.js';
import { downTimeOf, withSilentServers } from './find-outages.js';
import { longestSleepMs, type Waiter } from '../../../rules/retry-name.js';

type KeyOutage = Required<Omit<MeasuredOutage, 'round'>>;

interface Setup {
  readonly plan: Pick<Plan, 'contenders' | 'keyChoice' | 'ttlMs'>;
  readonly strategy: Pick<StrategyPlan, 'claims' | 'topology'> & Waiter;
}

type Fault = Pick<CompletedFault, 'stall' | 'record'>;

interface Block {
  readonly key: number;
  readonly fromMs: number;
  /** The end of the lease or of the stall, or the next grant if that comes first. */
  untilMs: number;
  /** False if the servers can have freed the key at any time. Only a client's wait then shows that it was blocked. */
  readonly isCertain: boolean;
  /** The wait that ended with the next grant. Null until that grant. */
  nextWait: Span | null;
  readonly isOfShard?: true;
}

export class BlockedKeys {
  readonly #blocks: Block[] = [];
  readonly #stalls: readonly NonNullable<Fault['stall']>[];
  readonly #hasLostLocks: boolean;
  readonly #shardsDown: readonly Span[];
  /** The end of the latest job on each key. Only for a sharded lock. */
  readonly #leftMs = new Map<number, number>();

  /** @param waits The longest waits that began with a failed request. */
  constructor(
    private readonly windowNs: readonly [openNs: number, closeNs: number],
    private readonly setup: Setup,
    private readonly faults: readonly Fault[],
    private readonly waits: readonly Wait[],
  ) {
    this.#stalls = faults.flatMap(({ stall }) => stall ?? []);
    this.#hasLostLocks = faults.some(({ record }) => record.lost.length > 0);
    const { expires, lease } = setup.strategy.claims;
    // A client that stalls during its acquire has no record of the lock until it continues.
    const leaseMs = expires && lease !== 'session' ? setup.plan.ttlMs : Infinity;
    for (const { key, fromMs, untilMs, isAcquiring } of this.#stalls)
      if (isAcquiring) this.#add(key, fromMs, Math.min(untilMs, fromMs + leaseMs), lease !== 'session');
    const { strategy } = setup;
    this.#shardsDown = strategy.claims.isSharded ? faults.flatMap(({ record }) => downTimeOf(record, strategy)) : [];
    for (const { key, sinceNs, untilNs } of waits) this.#addShardWait(key, this.#msOf(sinceNs), this.#msOf(untilNs));
  }

  rows(rows: GrantRows): void {
    if (this.faults.length === 0) return;
    for (let row = 0; row < rows.count; row += 1) if ((rows.flags[row] & rowFlags.unknown) === 0) this.#row(rows, row);
  }

  /** Returns one outage for all keys that were blocked at the same time. */
  result(): readonly KeyOutage[] {
    const { plan, strategy } = this.setup;
    if (strategy.topology.kind === 'none') return [];
    const blocks = this.#blocks.filter(({ isOfShard }) => isOfShard === true || plan.keyChoice !== 'own');
    const spans = blocks.flatMap((block) => this.#provenSpanOf(block) ?? []);
    const groups: (typeof spans)[] = [];
    for (const span of spans.sort((one, other) => one.fromMs - other.fromMs)) {
      const group = groups.at(-1);
      if (group?.some(({ untilMs }) => untilMs > span.fromMs)) group.push(span);
      else groups.push([span]);
    }
    return groups.map((group) => {
      const unended = group.filter(({ untilMs }) => untilMs === this.#msOf(this.windowNs[1]));
      const [{ fromMs, untilMs }] = longestFirst(unended.length > 0 ? unended : group);
      return {
        fromMs,
        untilMs,
        hasEnded: unended.length === 0,
        blockedKeys: new Set(group.map(({ key }) => key)).size,
      };
    });
  }

  #row(rows: GrantRows, row: number): void {
    const key = rows.key[row];
    const enterMs = this.#msOf(rows.enterNs[row]);
    if (this.#shardsDown.length > 0) {
      // A request that is retried can outlast the fault, and never fail.
      const freeMs = Math.max(enterMs - rows.acquireUs[row] / 1000, this.#leftMs.get(key) ?? 0);
      if (enterMs - freeMs > shortestOutageMs + longestSleepMs(this.setup.strategy))
        this.#addShardWait(key, freeMs, enterMs);
      this.#leftMs.set(key, this.#msOf(rows.leaveNs[row]));
    }
    for (const block of this.#blocks) {
      if (block.key !== key || block.nextWait !== null || enterMs <= block.fromMs) continue;
      block.untilMs = Math.min(block.untilMs, enterMs);
      block.nextWait = { fromMs: enterMs - rows.acquireUs[row] / 1000, untilMs: enterMs };
    }
    const leftMs = this.#msOf(rows.leaveNs[row]);
    const leaseEndMs = this.#msOf(rows.validUntilNs[row]);
    if ((rows.flags[row] & rowFlags.open) !== 0) {
      const endsWithSession = this.setup.strategy.claims.lease === 'session';
      this.#add(key, leftMs, endsWithSession ? Infinity : leaseEndMs, !endsWithSession);
    }
    // A stall stops all clients of a worker.
    for (const { contender, fromMs, untilMs } of this.#stalls)
      if (enterMs <= fromMs && fromMs < leftMs && this.#workerOf(contender) === this.#workerOf(rows.contender[row]))
        this.#add(key, fromMs, Math.min(untilMs, leaseEndMs), true);
  }

  /** Blocks a key for which a request has waited in vain while a shard was down, until its next grant at most. */
  #addShardWait(key: number, fromMs: number, untilMs: number): void {
    for (const down of this.#shardsDown.filter((span) => lengthOf(overlapOf(span, { fromMs, untilMs })) > 0)) {
      const span = overlapOf(down, { fromMs, untilMs: Infinity });
      this.#blocks.push({ key, ...span, isCertain: true, nextWait: null, isOfShard: true });
    }
  }

  #add(key: number, fromMs: number, untilMs: number, isCertain: boolean): void {
    this.#blocks.push({ key, fromMs, untilMs, isCertain: isCertain && !this.#hasLostLocks, nextWait: null });
  }

  /** Returns the measured time in which the key is known to have been blocked. Null if that is too short for an outage. */
  #provenSpanOf(block: Block): (Span & { readonly key: number }) | null {
    const { key, isCertain, nextWait } = block;
    const measured = overlapOf(block, { fromMs: 0, untilMs: this.#msOf(this.windowNs[1]) });
    if (isCertain) return lengthOf(measured) > shortestOutageMs ? { key, ...measured } : null;
    const waits = this.waits
      .filter((wait) => wait.key === key)
      .map(({ sinceNs, untilNs }) => ({ fromMs: this.#msOf(sinceNs), untilMs: this.#msOf(untilNs) }))
      .concat(nextWait ?? []);
    const longest = longestFirst(waits.map((wait) => overlapOf(wait, measured))).at(0);
    // A waiter can sleep for one retry delay while the key is free.
    const leastMs = shortestOutageMs + longestSleepMs(this.setup.strategy);
    return longest !== undefined && lengthOf(longest) > leastMs ? { key, ...longest } : null;
  }

  #msOf(ns: number): number {
    return (ns - this.windowNs[0]) / 1e6;
  }

  #workerOf(contender: number): number {
    return Math.floor(contender / this.setup.plan.contenders);
  }
}

/**
 * Adds the outages of single keys to a round. They get no correction for unsent requests, because the clients of the
 * other keys keep sending.
 * @param keys The number of keys in the load. An outage of the only key may be known already.
 */
export function withBlockedKeys<T extends Pick<Round, 'round' | 'outages' | 'course'>>(
  round: T,
  blocked: readonly KeyOutage[],
  keys: number,
): T {
  const isKnown = (one: Span): boolean =>
    keys === 1 && round.outages.some((other) => lengthOf(overlapOf(one, other)) > 0);
  const added = blocked.filter((one) => !isKnown(one)).map((one) => ({ round: round.round, ...one }));
  if (added.length === 0) return round;
  const inOrder = <S extends Span>(all: readonly S[]): S[] => all.toSorted((one, other) => one.fromMs - other.fromMs);
  const drawn = added.map((one) => withSilentServers(one, []));
  const { outages, course } = round;
  return {
    ...round,
    outages: inOrder([...outages, ...added]),
    ...(course && { course: { ...course, outages: inOrder([...course.outages, ...drawn]) } }),
  };
}
