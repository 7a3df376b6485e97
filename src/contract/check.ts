/**
 * The data that a benchmark records, and the interface of the correctness checks. A check searches the data for
 * violations, such as two clients that hold the same lock.
 */
import type { Claims } from './design.js';
import type { Fencing, Holder } from './plan.js';
import type { Evidence } from './evidence.js';
import type { FaultRecord } from './fault.js';
import type { Harm } from './workload.js';

export const rowFlags = {
  /** The request for the lock was sent during the measurement, not during the warm-up. */
  measured: 1,
  /** The acquire got no reply, so it is unknown whether it succeeded. */
  unknown: 2,
  /** The acquire returned a lease that had already expired. */
  lateGrant: 4,
  /** When the holder released the lock, the lock no longer existed or belonged to another client. */
  releaseLost: 8,
  releaseUnknown: 16,
  /** The holder never released the lock, because the run ended or the holder's process was killed. */
  open: 32,
  extended: 64,
  /** The holder lost the lock before it had finished its work. Only recorded in runs that renew leases. */
  lost: 128,
  /** The holder was notified through `Grant.onLost` that it had lost the lock. */
  lossTold: 256,
  /**
   * The storage server did not confirm the end of the holder's work before the lease expired. This record therefore
   * cannot prove that two clients held the lock concurrently. Only set in runs on several machines.
   */
  leftLate: 512,
  /**
   * By the holder's own clock, the lease had expired when the release returned. In runs on several machines, the
   * recorded times cannot show this, because they exclude the network delay to the storage server.
   */
  releasedLate: 1024,
  /** An adapter did not report the end of this lease, so lockbench assumed it. The job was shorter than the TTL. */
  assumedLease: 2048,
  /**
   * The job was longer than its lease, and no stall or fault caused that. Also set if the end of the run cut the job off
   * before its lease ended.
   */
  tooLong: 4096,
  /** The previous holder passed the lock on within its worker, without waiting for a server. */
  localHandoff: 8192,
  /** See `Grant.isRenewalAssumed`. */
  assumedRenewal: 16_384,
} as const;

export interface GrantRows {
  readonly count: number;
  readonly enterNs: Float64Array;
  readonly leaveNs: Float64Array;
  /** End of the lease. Infinity if the lock never expires. */
  readonly validUntilNs: Float64Array;
  readonly sendDelayUs: Uint32Array;
  readonly acquireUs: Uint32Array;
  readonly releaseUs: Uint32Array;
  readonly key: Uint32Array;
  readonly contender: Uint16Array;
  readonly flags: Uint16Array;
}

/** All acquires of a run. They are read in blocks, because they may not fit into memory together. */
export interface GrantHistory {
  readonly count: number;
  /** Number of different locks. Each lock is identified by a number from 0 to `keys - 1`. */
  readonly keys: number;
  /**
   * Returns all acquires, the earliest first. Each block overwrites the arrays of the previous block, so copy the data
   * that you need later.
   */
  blocks(): Iterable<GrantRows>;
  /**
   * Returns the holders of the lock `key` in a period, in time order. Long lists are cut to `duringLimit` items,
   * keeping the first and the last holders. Slow, because it reads from files.
   */
  during(key: number, fromNs: number, toNs: number): GrantRows;
}

export const duringLimit = 512;

export interface Counters {
  attempts: number;
  tries: number;
  grants: number;
  busy: number;
  tooLate: number;
  unreachable: number;
  cancelled: number;
  unknown: number;
  errors: number;
  released: number;
  releaseLost: number;
  releaseUnknown: number;
  releaseErrors: number;
  extended: number;
  extendFailed: number;
}

export interface CellConflict {
  readonly key: number;
  readonly atNs: number;
  readonly insideContender: number;
  readonly enteringContender: number;
  /**
   * True if the first holder's lease was still valid when the second client acquired the lock, which violates mutual
   * exclusion.
   */
  readonly insideValid: boolean;
}

export interface Wait {
  readonly key: number;
  readonly sinceNs: number;
  readonly untilNs: number;
}

/**
 * All reads and writes of the data that the lock protects, in the order in which they were executed. Each field is a
 * column with one item per operation.
 */
export interface ResourceRows {
  readonly count: number;
  readonly atNs: Float64Array;
  readonly key: Uint32Array;
  readonly contender: Uint16Array;
  readonly grant: Uint32Array;
  readonly op: Uint8Array;
  readonly item: Float64Array;
  /** The value that was read or written. NaN if the operation was refused, because its fencing token was too old. */
  readonly value: Float64Array;
  /** Fencing token of the operation. -1n if the operation had no token. */
  readonly fence: BigInt64Array;
}

export const resourceOps = { read: 0, write: 1, refusedRead: 2, refusedWrite: 3 } as const;

export type ResourceHistory =
  /**
   * Update counts for each lock. `believed` counts the updates that the lock holders made. `found` counts the updates
   * in the stored data. A difference means that updates were lost.
   */
  | { readonly kind: 'memory'; readonly believed: readonly number[]; readonly found: readonly number[] }
  | { readonly kind: 'server'; readonly rows: ResourceRows };

export interface TraceStep {
  readonly atNs: number;
  readonly worker: number;
  /** Index of the server that received the command or sent the reply. Null if no server was involved. */
  readonly node: number | null;
  readonly key: string;
  readonly token: string;
  readonly what: string;
  /** The server's reply, such as "OK", "nil" or "TIMEOUT". Null if this record is not a reply. */
  readonly answer: string | null;
}

export interface History {
  readonly rows: GrantHistory;
  readonly counters: Readonly<Counters>;
  /**
   * Cases in which two clients held the same lock concurrently. Worker threads detect them through shared memory. Null
   * if the workers are separate processes.
   */
  readonly cell: {
    readonly doubleGrants: number;
    readonly overstays: number;
    readonly conflicts: readonly CellConflict[];
  } | null;
  readonly waits: readonly Wait[];
  readonly resource: ResourceHistory | null;
  readonly faults: readonly FaultRecord[];
  readonly trace: readonly TraceStep[];
  readonly windowNs: readonly [openNs: number, closeNs: number];
  readonly lost: readonly string[];
  /** Keys that were still on the servers after all locks had been released. Null if this was not checked. */
  readonly keysLeft: readonly string[] | null;
  /**
   * True if clients were still waiting for a lock at the end of the run. The keys in `keysLeft` may then belong to
   * those clients. Default: false
   */
  readonly hasWaiters?: boolean;
  readonly silentServers: number;
  /** Periods in which a cluster had no working leader, or Sentinel no primary. Sorted by time. Default: none */
  readonly leaderless?: readonly { readonly fromNs: number; readonly toNs: number }[];
  /** Periods in which a worker or a server got less than 15 % of the CPU time that it requested. Default: none */
  readonly starved?: readonly { readonly fromNs: number; readonly toNs: number }[];
  readonly unreachable: readonly string[];
  /** Events outside of lockbench that can break any lock, such as "primary was restarted". */
  readonly disturbances: readonly string[];
  /** Events that can make a correct lock look broken, such as "primary was unresponsive for 2.5 s". */
  readonly doubts: readonly string[];
  readonly standstillMs: number;
  /**
   * Maximum time for which the servers keep the lock of a crashed holder. On etcd and ZooKeeper, it is longer than the
   * TTL. Default: the TTL
   */
  readonly longestLeaseMs?: number;
}

export interface CheckContext {
  readonly claims: Claims;
  readonly holder: Holder;
  readonly fencing: Fencing;
  /** Planned time in ms for which a holder keeps the lock. Null in simulations. */
  readonly holdMs: number | null;
  readonly ttlMs: number;
  readonly waitMs: number;
  /** Longest time in ms that a waiting client needs to notice that the lock is free. */
  readonly retryMaxMs: number;
  /** True if the TTL is not a whole number of seconds. A user's lock may not support such a TTL. Default: false */
  readonly isTtlDoubtful?: boolean;
  /** The damage that a broken lock causes, such as "unit oversold". Null if nothing can be damaged. */
  readonly harm: Harm | null;
  readonly nodeNames: readonly string[];
  /** Servers whose round trip exceeds one of the lock's timeouts, so that they count as down. Default: none */
  readonly tooFar?: readonly string[];
  /** True if every replica must confirm an acquire. A promotion then leaves one replica too few. Default: false */
  readonly needsAllReplicas?: boolean;
  /** True for etcd, ZooKeeper and Sentinel, whose elections are in `History.leaderless`. Default: false */
  readonly hasElections?: boolean;
  readonly contenderNames: (contender: number) => string;
  /** Returns the index of the worker (thread or process) that runs this client. Returns null in simulations. */
  readonly workerOf: (contender: number) => number | null;
}

export interface Verdict {
  readonly check: string;
  readonly verdict: 'pass' | 'fail' | 'undecided';
  readonly claimed: boolean;
  /**
   * True if the check failed, but a unique key in the storage prevented all damage (`--fencing unique`). Such a failure
   * does not count as a violation. Default: false
   */
  readonly isHarmless?: true;
  readonly violations: number;
  /** Number of cases that the check has examined. Null if it was not recorded. */
  readonly samples: number | null;
  /** Reasons for the verdict, the most important one first. */
  readonly evidence: readonly Evidence[];
}

export interface CheckResult extends Verdict {
  /** An external cause that may explain the violations, such as an overloaded machine. Default: none */
  readonly excuse?: Evidence | null;
}

/** Checks the data of one run. An implementation must not store all rows, because they may not fit into memory. */
export interface RunChecker {
  /**
   * Receives the next block of records, one row per acquire, in time order. Omit this method if the check does not need
   * the rows.
   */
  rows?(block: GrantRows): void;
  /** Called after the last row. Returns the result, or null if the check does not apply to this run. */
  close(): CheckResult | null;
}

export interface Check {
  readonly name: string;
  readonly help: string;
  /**
   * Starts the check of one run. Returns an object that receives the recorded data, or null if the check does not apply
   * to this run. Must have no side effects.
   */
  open(history: History, context: CheckContext): RunChecker | null;
}
