/** The result of an injected fault, before its effect on the throughput is measured. */
import type { FaultRecord } from '../../contract/index.js';

/** The fields of a `FaultRecord` that describe the effect on the throughput. */
export type Flow = 'longestGap' | 'firstGrantMs' | 'dipped' | 'recoveredMs' | 'gapBeforeMs' | 'medianUs';
export type FaultRecordBase = Omit<FaultRecord, Flow>;

/**
 * A holder that lockbench paused, or forced to keep its lock. The times are in ms since the start of the measurement.
 */
export interface AffectedHolder {
  readonly key: number;
  readonly contender: number;
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface CompletedFault {
  readonly record: FaultRecordBase;
  /**
   * Time at which lockbench began to prepare the fault, in ms since the start of the measurement. The preparation can
   * already reduce the throughput.
   */
  readonly preparationStartMs: number;
  /** The holder that the fault paused. Missing if the fault did not pause a holder. */
  readonly sleep?: AffectedHolder;
  /**
   * The client whose worker the fault stalled, even if it kept its lock. `isAcquiring` is true if the servers granted
   * that lock during the stall.
   */
  readonly stall?: AffectedHolder & { readonly isAcquiring: boolean };
  /** Becomes `FaultRecord.whyNoEffect` if no other client has acquired the lock of the holder `sleep`. */
  readonly whyNoTakeover?: string;
  /** The holder that lockbench forced to keep its lock. Missing if there was none. */
  readonly kept?: AffectedHolder;
  /** Becomes `FaultRecord.whyUntested`, unless another client has got the lock of the holder `kept`. */
  readonly whyUntested?: string | null;
  /** Time at which a replica without the lock took over. The fault has missed unless a client acquires after that. */
  readonly promotedMs?: number;
}

export const nobodyOnNewPrimary = 'no client acquired a lock on the new primary';
