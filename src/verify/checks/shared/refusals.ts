/**
 * Finds a write that the storage refused because its fencing token was too old. Reports show this write as proof that
 * fencing protects the data.
 */
import { resourceOps, type ResourceRows } from '../../../contract/index.js';

/** A storage operation that was refused, and the operation that caused the refusal. Both are row indices. */
export interface Refusal {
  readonly refused: number;
  /** Row index of the earlier operation whose fencing token was newer than that of the refused operation. */
  readonly newer: number;
}

/** Returns the first refused write, or else the first refused read. Returns null if there is none. */
export function findRefusal(rows: ResourceRows): Refusal | null {
  const firstOf = (op: number): Refusal | null => {
    const refused = rows.op.indexOf(op);
    const newer = refused < 0 ? null : newerOperation(rows, refused);
    return newer === null ? null : { refused, newer };
  };
  return firstOf(resourceOps.refusedWrite) ?? firstOf(resourceOps.refusedRead);
}

/**
 * Finds the cause of a refusal: an earlier operation with a newer fencing token. Returns its row index. Prefers writes
 * to reads, because the storage may ignore the tokens of reads.
 */
function newerOperation({ op, key, fence }: ResourceRows, refused: number): number | null {
  const firstOf = (wanted: number): number =>
    op
      .subarray(0, refused)
      .findIndex((one, row) => one === wanted && key[row] === key[refused] && fence[row] > fence[refused]);
  const newer = [firstOf(resourceOps.write), firstOf(resourceOps.read)].find((row) => row >= 0);
  return newer ?? null;
}
