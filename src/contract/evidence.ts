import type { LockFinding, LockTestPart } from './lock-test.js';

/**
 * Data that explains the result of a correctness check. The reports turn it into text. Times are in ms since the start
 * of the measurement. A client name such as "w0.1" means client 1 of worker 0.
 */
export type Evidence =
  | OverlapEvidence
  | LeaseEvidence
  | StallEvidence
  | ResourceEvidence
  | CountEvidence
  | ReasonEvidence
  | TextEvidence
  | LockFindingEvidence
  | UntestedEvidence;

export interface OverlapEvidence {
  readonly kind: 'overlap';
  readonly key: number;
  readonly atMs: number;
  readonly entering: string;
  readonly inside: string;
  /**
   * Remaining time in ms of the first holder's lease when the second client acquired the lock. Negative if the lease
   * had already expired. Null if the lock never expires.
   */
  readonly leaseLeftMs?: number | null;
  /** True if that time includes a renewal that lockbench has only assumed. */
  readonly isRenewalAssumed?: true;
  readonly moreEntered: number;
  /**
   * The client that released another holder's lock, or null if there was none. It did so `lateMs` after its own lease
   * had expired.
   */
  readonly wrongReleaser: { readonly contender: string; readonly lateMs: number } | null;
  readonly diagram: Diagram | null;
}

/**
 * A problem with one lease.
 * - granted-late: the lease had already expired when the acquire returned.
 * - vanished: the lock was gone, or belonged to another client, although the lease was still valid.
 * - loss-not-told: the holder lost the lock, but was not notified.
 */
export interface LeaseEvidence {
  readonly kind: 'lease';
  readonly what: 'granted-late' | 'vanished' | 'loss-not-told';
  readonly key: number;
  readonly contender: string;
  readonly atMs: number;
  /** Remaining time of the lease in ms. Null if the lock never expires. */
  readonly leaseLeftMs: number | null;
  /** How long the client had waited for the lock, in ms. Set only for `granted-late`. */
  readonly waitedMs?: number;
}

/** A period in which nobody held the lock, but no waiting client acquired it. */
export interface StallEvidence {
  readonly kind: 'stall';
  readonly key: number;
  readonly fromMs: number;
  readonly untilMs: number;
  /** Names of the servers that were stopped or disconnected while the clients waited. */
  readonly serversDown: readonly string[];
  readonly toleratesDown: number;
  readonly leaseMs: number | null;
}

export interface ResourceOperation {
  readonly contender: string;
  readonly grant: number;
  /** Time of the operation in ms. For the problem `token-fell`, this is the time at which the lock was acquired. */
  readonly atMs: number;
  readonly item: number;
  /** The value that was read or written. Null if the operation was refused, because its fencing token was too old. */
  readonly value: number | null;
  /** Fencing token in decimal digits. Null if the operation had no token. */
  readonly token: string | null;
}

/**
 * A read or write that should not have happened, or that the storage refused.
 * - late: an older lock holder read or wrote data after a newer holder had started.
 * - written-twice: two holders wrote the same value.
 * - old-token: a write was accepted, although its fencing token was older than the token of an earlier write.
 * - no-token: a holder had no fencing token.
 * - shared-token: two holders had the same fencing token.
 * - token-fell: a holder had a smaller fencing token than an earlier holder.
 * - refused-read, refused-write: the storage refused the operation, because its fencing token was too old. This is no
 *   problem, but shows that the tokens protect the data.
 */
export interface ResourceEvidence {
  readonly kind: 'resource';
  readonly what:
    | 'late'
    | 'written-twice'
    | 'old-token'
    | 'no-token'
    | 'shared-token'
    | 'token-fell'
    | 'refused-read'
    | 'refused-write';
  readonly key: number;
  readonly operation: ResourceOperation;
  /** The conflicting operation of another lock holder. Null if no other holder was involved. */
  readonly other: ResourceOperation | null;
  /** Description of the damage, such as "unit oversold". Null if there is no damage. */
  readonly harm: string | null;
  readonly diagram: Diagram | null;
}

export interface CountEvidence {
  readonly kind: 'count';
  readonly what: CountName;
  readonly seen: number;
  readonly expected: number;
  /** Number of the lock. Null if `seen` is the total for all locks. */
  readonly key: number | null;
}

export type CountName =
  | 'outcomes-of-attempts'
  | 'records-of-grants'
  | 'records-of-unknown-outcomes'
  | 'releases-of-grants'
  | 'updates'
  | 'records-read'
  | 'records-backwards'
  | 'records-out-of-order'
  | 'standstill-ms'
  | 'run-ms'
  | 'outage-ms'
  | 'servers-down'
  | 'servers-silent'
  | 'leaderless-ms'
  | 'locks-lost-with-data'
  | 'reads-with-old-token'
  | 'arrivals-per-second'
  | 'grants-in-all';

export interface ReasonEvidence {
  readonly kind: 'reason';
  readonly what: ReasonName;
  readonly names: readonly string[];
  readonly text?: string;
}

export type ReasonName =
  | 'records-missing'
  | 'nothing-granted'
  | 'too-short'
  | 'blocked'
  | 'nothing-written'
  | 'nothing-released'
  | 'no-tokens'
  | 'empty-window'
  | 'late-holder'
  | 'no-cpu'
  | 'worker-killed'
  | 'still-waiting'
  | 'no-answer'
  | 'servers-gone'
  | 'keys-left'
  | 'fault-without-effect'
  | 'fault-untested';

/** A bug in a user's own lock, found by the correctness test that runs before the benchmark. */
export interface LockFindingEvidence {
  readonly kind: 'lock-finding';
  readonly finding: LockFinding;
}

/** The correctness test of a user's lock was incomplete. `parts` lists the inconclusive parts. */
export interface UntestedEvidence {
  readonly kind: 'untested';
  readonly parts: readonly LockTestPart[];
}

export interface TextEvidence {
  readonly kind: 'text';
  readonly text: string;
}

export interface Diagram {
  readonly contenders: readonly string[];
  readonly servers: readonly string[];
  readonly moments: readonly Moment[];
  readonly holders: readonly {
    readonly contender: number;
    readonly fromMs: number;
    readonly untilMs: number;
    /** End of the lease in ms. Null if the lock never expires. */
    readonly validUntilMs: number | null;
  }[];
  readonly leftOut: number;
  /**
   * How often other clients acquired the lock. The diagram does not show them. Null if there were too many to count.
   */
  readonly otherGrants: number | null;
}

/** One event in a sequence diagram. The event `fault` is the start of an injected fault, and `healed` is its end. */
export interface Moment {
  readonly atMs: number;
  readonly event: 'enter' | 'lease-end' | 'leave' | 'step' | 'fault' | 'healed';
  /** Index of the client in `Diagram.contenders`. Null if the event is a fault. */
  readonly contender: number | null;
  /** Description of the event, such as "SET" or "writes 58". Empty if the event needs no description. */
  readonly text: string;
  /** Name of the fault that begins. Missing for other events, and if `text` names the fault. */
  readonly fault?: string;
  /**
   * The replies of the servers, if the event is a command. `server` is an index in `Diagram.servers`. `answer` is null
   * if the server did not reply.
   */
  readonly answers: readonly { readonly server: number; readonly answer: string | null }[];
  readonly hit: readonly number[];
}
