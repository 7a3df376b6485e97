/**
 * Finds a write that the storage refused, because its fencing token was too old. Reports show it, because it proves that
 * the tokens protect the data.
 */
import { resourceOps, type ResourceRows } from '../../../contract/index.js';

/** Row numbers of two operations. */
export interface Refusal {
  readonly refused: number;
  /** The first operation of a later holder, whose newer fencing token is the reason. */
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

/** Prefers a write, because some storage does not look at the fencing tokens of reads. */
function newerOperation({ op, key, fence }: ResourceRows, refused: number): number | null {
  const firstOf = (wanted: number): number =>
    op
      .subarray(0, refused)
      .findIndex((one, row) => one === wanted && key[row] === key[refused] && fence[row] > fence[refused]);
  const newer = [firstOf(resourceOps.write), firstOf(resourceOps.read)].find((row) => row >= 0);
  return newer ?? null;
}
