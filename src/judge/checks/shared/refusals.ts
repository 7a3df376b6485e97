/**
 * Finds a write that the storage refused because its fencing token was too old. Reports show this write as proof that
 * fencing protects the data.
 */
import { resourceOps, type ResourceRows } from '../../../contract/index.js';

/** A storage operation that was refused, and the operation that caused the refusal. Both are row indices. */
export interface Refusal {
  readonly refused: number;
  /** Row index of the first operation with a newer fencing token than the refused one. */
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
 * Returns the row of an operation that preceded the refused one and had a newer fencing token. Prefers a write, because
 * some storage ignores the tokens of reads.
 */
function newerOperation({ op, key, fence }: ResourceRows, refused: number): number | null {
  const firstOf = (wanted: number): number =>
    op
      .subarray(0, refused)
      .findIndex((one, row) => one === wanted && key[row] === key[refused] && fence[row] > fence[refused]);
  const newer = [firstOf(resourceOps.write), firstOf(resourceOps.read)].find((row) => row >= 0);
  return newer ?? null;
}
