/**
 * Detects when two clients hold the same lock at the same time. For each lock, shared memory contains the number of the
 * client that holds it. A client that gets the lock writes its own number there, and reports a conflict if it finds the
 * number of another client.
 */
import type { CellConflict } from '../../contract/index.js';
import { nowNs } from '../../base/clock.js';
import {
  conflictFields,
  conflictLimit,
  controlIndex,
  controlOf,
  keyColumns,
  windowIndex,
  type Control,
  type KeyColumns,
  type SharedBuffers,
} from './shared.js';

const never = 0x7fffffff;
/**
 * Maximum number of attempts to read a lease's expiry time from shared memory. The holder writes this time just after
 * it gets the lock, so the first attempts may find nothing.
 */
const maxReads = 1000;

export class ConflictDetector {
  readonly #keys: KeyColumns;
  readonly #control: Control;
  readonly #conflicts: Float64Array;
  readonly #originNs: number;

  constructor(
    buffers: SharedBuffers,
    /**
     * Whether clients stop working when their lease ends. If they do, a client with an expired lease does not count as
     * a second holder.
     */
    private readonly guarded: boolean,
    private readonly clockNs: () => number = nowNs,
  ) {
    this.#keys = keyColumns(buffers);
    this.#control = controlOf(buffers);
    this.#conflicts = new Float64Array(buffers.conflicts);
    this.#originNs = this.#control.window[windowIndex.originNs];
  }

  /**
   * Records that a client got a lock, and reports a conflict if another client still holds it.
   * @param validUntilNs End of the lease, on the monotonic clock.
   */
  enter(key: number, contender: number, validUntilNs: number): void {
    const { owner, deadline } = this.#keys;
    const inside = Atomics.compareExchange(owner, key, 0, contender + 1);
    if (inside !== 0) {
      // Report a conflict only if the new lease is still valid. The lease may have expired while this thread waited for
      // a CPU core.
      const now = this.clockNs();
      if (validUntilNs > now) this.#conflict(key, inside - 1, contender, now);
      // Such a client will not work. In the place of the real holder, it would hide the next conflict.
      else if (this.guarded) return;
      Atomics.store(owner, key, contender + 1);
    }
    Atomics.store(deadline, key, this.#tenthsOfMs(validUntilNs));
  }

  /** Returns whether a client is inside the lock. A worker process knows only its own clients. */
  isHeld(key: number): boolean {
    return Atomics.load(this.#keys.owner, key) !== 0;
  }

  moveLeaseEnd(key: number, contender: number, validUntilNs: number): void {
    if (Atomics.load(this.#keys.owner, key) === contender + 1)
      Atomics.store(this.#keys.deadline, key, this.#tenthsOfMs(validUntilNs));
  }

  leave(key: number, contender: number): void {
    const { owner, deadline } = this.#keys;
    if (Atomics.load(owner, key) !== contender + 1) return;
    Atomics.store(deadline, key, 0);
    Atomics.compareExchange(owner, key, contender + 1, 0);
  }

  #conflict(key: number, inside: number, entering: number, atNs: number): void {
    let until = Atomics.load(this.#keys.deadline, key);
    for (let read = 0; until === 0 && read < maxReads; read += 1) {
      if (Atomics.load(this.#keys.owner, key) !== inside + 1) return;
      until = Atomics.load(this.#keys.deadline, key);
    }
    // The holder has not stored its expiry time yet, so skip this conflict. Overlapping leases are still detected after
    // the measurement.
    if (until === 0) return;
    const insideValid = until > this.#tenthsOfMs(atNs);
    if (!insideValid && this.guarded) return;
    Atomics.add(this.#control.words, insideValid ? controlIndex.doubleGrants : controlIndex.overstays, 1);
    const slot = Atomics.add(this.#control.words, controlIndex.conflictCount, 1);
    if (slot < conflictLimit)
      this.#conflicts.set([key, atNs, inside, entering, insideValid ? 1 : 0], slot * conflictFields);
  }

  #tenthsOfMs(ns: number): number {
    return ns === Infinity ? never : Math.min(never, Math.max(1, Math.floor((ns - this.#originNs) / 1e5)));
  }
}

export function readConflicts(buffers: SharedBuffers): {
  doubleGrants: number;
  overstays: number;
  conflicts: CellConflict[];
} {
  const { words } = controlOf(buffers);
  const fields = new Float64Array(buffers.conflicts);
  const kept = Math.min(conflictLimit, words[controlIndex.conflictCount]);
  const conflicts = Array.from({ length: kept }, (_, slot) => {
    const [key, atNs, insideContender, enteringContender, valid] = fields.subarray(slot * conflictFields);
    return { key, atNs, insideContender, enteringContender, insideValid: valid === 1 };
  });
  return { doubleGrants: words[controlIndex.doubleGrants], overstays: words[controlIndex.overstays], conflicts };
}
