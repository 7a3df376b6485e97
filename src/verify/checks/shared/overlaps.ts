/**
 * Finds contenders that got a lock while another contender was still using it. To save memory, remembers only two
 * holders of each lock.
 */
import { rowFlags, type GrantRows } from '../../../contract/index.js';

/** A period in which a contender used a lock, from the grant until the contender stopped. */
export interface HoldingPeriod {
  readonly key: number;
  readonly contender: number;
  readonly enterNs: number;
  readonly leaveNs: number;
  /** Duration of the request that released the lock. Missing if it is unknown. */
  readonly releaseNs?: number;
  readonly validUntilNs: number;
  readonly flags: number;
  /** Fencing token of the grant. Missing if it has none, or if the token is unknown. */
  readonly fence?: bigint;
}

export interface Overlap {
  readonly entering: HoldingPeriod;
  readonly inside: HoldingPeriod;
}

/** A violation in which other clients got the lock during a valid lease. `entered` counts their grants. */
export interface BrokenLease extends Overlap {
  entered: number;
}

/** Maximum number of examples that are kept for the report, for each kind of violation. All violations are counted. */
const keptLimit = 16;

export class OverlapSweep {
  /** Number of successful acquires. A request without a reply has a row too, but does not count. */
  grants = 0;
  /** Number of leases during which another client also got the lock. Each lease counts at most once. */
  brokenLeases = 0;
  /** Counts how often a client got the lock while the previous holder was still working with an expired lease. */
  overstays = 0;
  readonly broken: BrokenLease[] = [];
  readonly overstayed: Overlap[] = [];
  /**
   * Stores two holders for each lock:
   * - the holder whose valid use of the lock ends last
   * - the holder that stops working last, even if its lease has expired
   * Each holder takes four numbers. The constant `at` has their offsets.
   */
  readonly #inside: Float64Array;
  /**
   * Contains the locks whose current lease was already counted as violated. The value is the example for the report, or
   * null if the report has enough examples.
   */
  readonly #brokenOf = new Map<number, BrokenLease | null>();

  constructor(
    keys: number,
    private readonly onFound: (atNs: number, kind: 'double grant' | 'overstay') => void = () => {},
  ) {
    this.#inside = new Float64Array(keys * keyFields).fill(-Infinity);
  }

  rows(rows: GrantRows): void {
    const inside = this.#inside;
    for (let row = 0; row < rows.count; row += 1) {
      if ((rows.flags[row] & rowFlags.unknown) !== 0) continue;
      this.grants += 1;
      const key = rows.key[row];
      const enterNs = rows.enterNs[row];
      const leaveNs = rows.leaveNs[row];
      const validUntilNs = rows.validUntilNs[row];
      const longest = key * keyFields;
      const last = longest + sectionFields;
      const longestNs = Math.min(inside[longest + at.leaveNs], inside[longest + at.validUntilNs]);
      if (validUntilNs > enterNs && longestNs > enterNs) this.#doubleGrant(rows, row);
      else if (inside[last + at.leaveNs] > enterNs && inside[last + at.validUntilNs] <= enterNs)
        this.#overstay(rows, row);
      if (Math.min(leaveNs, validUntilNs) > longestNs && (rows.flags[row] & rowFlags.leftLate) === 0) {
        this.#put(longest, rows, row);
        if (this.#brokenOf.size > 0) this.#brokenOf.delete(key);
      }
      if (leaveNs > inside[last + at.leaveNs]) this.#put(last, rows, row);
    }
  }

  #doubleGrant(rows: GrantRows, row: number): void {
    const key = rows.key[row];
    const known = this.#brokenOf.get(key);
    if (known !== undefined) {
      if (known !== null) known.entered += 1;
      return;
    }
    this.brokenLeases += 1;
    this.onFound(rows.enterNs[row], 'double grant');
    const lease = { inside: this.#get(key, key * keyFields), entering: sectionOf(rows, row), entered: 1 };
    const kept = this.broken.length < keptLimit;
    if (kept) this.broken.push(lease);
    this.#brokenOf.set(key, kept ? lease : null);
  }

  #overstay(rows: GrantRows, row: number): void {
    this.overstays += 1;
    this.onFound(rows.enterNs[row], 'overstay');
    if (this.overstayed.length === keptLimit) return;
    const key = rows.key[row];
    this.overstayed.push({ inside: this.#get(key, key * keyFields + sectionFields), entering: sectionOf(rows, row) });
  }

  #put(section: number, rows: GrantRows, row: number): void {
    const inside = this.#inside;
    inside[section + at.enterNs] = rows.enterNs[row];
    inside[section + at.leaveNs] = rows.leaveNs[row];
    inside[section + at.validUntilNs] = rows.validUntilNs[row];
    inside[section + at.contenderAndFlags] = rows.contender[row] * flagValues + rows.flags[row];
  }

  #get(key: number, section: number): HoldingPeriod {
    const inside = this.#inside;
    const contenderAndFlags = inside[section + at.contenderAndFlags];
    return {
      key,
      contender: Math.floor(contenderAndFlags / flagValues),
      enterNs: inside[section + at.enterNs],
      leaveNs: inside[section + at.leaveNs],
      validUntilNs: inside[section + at.validUntilNs],
      flags: contenderAndFlags % flagValues,
    };
  }
}

/** Offsets of the four numbers that describe one lock holder. Two holders fit into one CPU cache line. */
const at = { enterNs: 0, leaveNs: 1, validUntilNs: 2, contenderAndFlags: 3 } as const;
const sectionFields = 4;
const keyFields = 2 * sectionFields;
const flagValues = 2 ** 16;

/**
 * Returns when the holder received the answer to its release. If this time is unknown, returns when the holder sent the
 * release.
 */
export function releasedNs({ leaveNs, releaseNs = 0 }: HoldingPeriod): number {
  return leaveNs + releaseNs;
}

export function sectionOf(rows: GrantRows, row: number): HoldingPeriod {
  return {
    key: rows.key[row],
    contender: rows.contender[row],
    enterNs: rows.enterNs[row],
    leaveNs: rows.leaveNs[row],
    releaseNs: rows.releaseUs[row] * 1000,
    validUntilNs: rows.validUntilNs[row],
    flags: rows.flags[row],
  };
}
