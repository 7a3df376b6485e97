/**
 * Stores the test data that the lock protects. With fencing, the storage remembers the highest fencing token so far. It
 * refuses operations with a lower token, because they come from a previous lock holder.
 * Source: Kleppmann, "How to do distributed locking" (2016).
 */
import { resourceOps, type Fencing } from '../../../contract/index.js';

export interface Operation {
  readonly write: boolean;
  readonly key: number;
  readonly contender: number;
  /** Number of earlier acquires by this client. */
  readonly grant: number;
  readonly item: number;
  /** The value to write. Ignored if the operation is a read. */
  readonly value: number;
  /** Fencing token of the operation. -1 if the lock has no fencing tokens. */
  readonly fence: bigint;
}

export interface Outcome {
  /** Type of the operation, for example `resourceOps.read`. */
  readonly op: number;
  /** The value that was written or read. NaN if the operation was refused. */
  readonly value: number;
}

interface KeyState {
  readonly items: Map<number, number>;
  highestFence: bigint;
}

const refusedWrite: Outcome = { op: resourceOps.refusedWrite, value: NaN };
const refusedRead: Outcome = { op: resourceOps.refusedRead, value: NaN };

export class Ledger {
  readonly #keys = new Map<number, KeyState>();

  constructor(private readonly fencing: Fencing) {}

  apply(operation: Operation): Outcome {
    const state = this.#stateOf(operation.key);
    const isFenced = this.fencing === 'reads+writes' || (this.fencing === 'writes' && operation.write);
    if (isFenced) {
      if (operation.fence < state.highestFence) return operation.write ? refusedWrite : refusedRead;
      state.highestFence = operation.fence;
    }
    const stored = state.items.get(operation.item) ?? 0;
    if (!operation.write) return { op: resourceOps.read, value: stored };
    // Simulates a unique constraint. Values are increasing IDs, so a value that does not increase is a duplicate.
    if (this.fencing === 'unique' && operation.value <= stored) return refusedWrite;
    state.items.set(operation.item, operation.value);
    return { op: resourceOps.write, value: operation.value };
  }

  #stateOf(key: number): KeyState {
    return this.#keys.getOrInsertComputed(key, () => ({ items: new Map(), highestFence: -1n }));
  }
}
