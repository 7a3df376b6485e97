/** Simple but slow versions of two checks. Tests use them to verify the results of the fast versions. */
import { rowFlags, type GrantRows, type Wait } from '../../contract/index.js';

const isEntry = (rows: GrantRows, row: number): boolean => (rows.flags[row] & rowFlags.unknown) === 0;
const heldUntilNs = (rows: GrantRows, row: number): number => Math.min(rows.leaveNs[row], rows.validUntilNs[row]);

/**
 * Counts how often a lock was granted while the previous holder was still working. `rows` must be sorted by grant time.
 * - brokenLeases: the previous holder's lease was still valid
 * - overstays: the previous holder's lease had ended
 */
export function bruteForceOverlaps(rows: GrantRows): { readonly brokenLeases: number; readonly overstays: number } {
  const broken = new Set<number>();
  let overstays = 0;
  for (let row = 0; row < rows.count; row += 1) {
    if (!isEntry(rows, row)) continue;
    const enterNs = rows.enterNs[row];
    const before = Array.from({ length: row }, (_, one) => one).filter(
      (one) => isEntry(rows, one) && rows.key[one] === rows.key[row],
    );
    const longestOf = (of: (one: number) => number): number =>
      before.reduce((found, one) => (found < 0 || of(one) > of(found) ? one : found), -1);
    const longest = longestOf((one) => heldUntilNs(rows, one));
    const last = longestOf((one) => rows.leaveNs[one]);
    if (longest >= 0 && rows.validUntilNs[row] > enterNs && heldUntilNs(rows, longest) > enterNs) broken.add(longest);
    else if (last >= 0 && rows.leaveNs[last] > enterNs && rows.validUntilNs[last] <= enterNs) overstays += 1;
  }
  return { brokenLeases: broken.size, overstays };
}

/**
 * Returns the longest time in ns for which a lock was free although contenders waited for it. Returns 0 if this time is
 * shorter than `leastNs`.
 */
export function bruteForceGap(
  rows: GrantRows,
  waits: readonly Wait[],
  leastNs: number,
  [openNs, closeNs]: readonly [number, number],
): number {
  const free: Wait[] = [];
  const freeSinceNs = new Map<number, number>();
  const all = [...waits];
  for (let row = 0; row < rows.count; row += 1) {
    if (!isEntry(rows, row)) continue;
    const [key, enterNs] = [rows.key[row], rows.enterNs[row]];
    all.push({ key, sinceNs: enterNs - rows.acquireUs[row] * 1e3, untilNs: enterNs });
    const sinceNs = freeSinceNs.get(key) ?? openNs;
    free.push({ key, sinceNs, untilNs: Math.min(enterNs, closeNs) });
    const isOpen = (rows.flags[row] & rowFlags.open) !== 0;
    const validUntilNs = rows.validUntilNs[row];
    const heldNs = isOpen ? (validUntilNs === Infinity ? enterNs : validUntilNs) : heldUntilNs(rows, row);
    freeSinceNs.set(key, Math.max(sinceNs, heldNs));
  }
  for (const key of new Set(all.map((wait) => wait.key)))
    free.push({ key, sinceNs: freeSinceNs.get(key) ?? openNs, untilNs: closeNs });
  const gapsNs = free.flatMap(({ key, sinceNs, untilNs }) => {
    const own = all.filter((wait) => wait.key === key);
    return own.map((wait) => {
      const fromNs = Math.max(sinceNs, wait.sinceNs);
      return Math.min(untilNs, waitedUntilNs(own, fromNs)) - fromNs;
    });
  });
  return Math.max(0, ...gapsNs.filter((ns) => ns >= leastNs));
}

function waitedUntilNs(waits: readonly Wait[], fromNs: number): number {
  const next = Math.max(fromNs, ...waits.filter((one) => one.sinceNs <= fromNs).map(({ untilNs }) => untilNs));
  return next === fromNs ? fromNs : waitedUntilNs(waits, next);
}
