import {
  type CheckContext,
  type CountEvidence,
  type CountName,
  type Evidence,
  type GrantRows,
  type History,
  type LeaseEvidence,
  type ReasonEvidence,
  type ReasonName,
  type Verdict,
  rowFlags,
} from '../../../contract/index.js';
import type { HoldingPeriod } from './overlaps.js';

export function evaluated(
  check: string,
  claimed: boolean,
  violations: number,
  samples: number,
  evidence: readonly Evidence[],
): Verdict {
  return { check, verdict: violations > 0 ? 'fail' : 'pass', claimed, violations, samples, evidence };
}

/** Returns the verdict of a check. A run without violations passes only if its records are complete. */
export function evaluatedIfComplete(
  history: Pick<History, 'lost'>,
  ...[check, claimed, violations, samples, evidence]: Parameters<typeof evaluated>
): Verdict {
  const missing = violations === 0 ? recordsMissing(history) : null;
  return missing === null
    ? evaluated(check, claimed, violations, samples, evidence)
    : undecided(check, claimed, missing);
}

/**
 * Returns the result of a check that could neither pass nor fail.
 * @param reason Why the check could not decide.
 * @param seen Other observations for the report.
 */
export function undecided(check: string, claimed: boolean, reason: Evidence, seen: readonly Evidence[] = []): Verdict {
  return { check, verdict: 'undecided', claimed, violations: 0, samples: 0, evidence: [reason, ...seen] };
}

export function because(what: ReasonName, names: readonly string[] = []): ReasonEvidence {
  return { kind: 'reason', what, names };
}

/** Returns the evidence that a number differs from the expected one. It concerns the whole run, and not one key. */
export function counted(what: CountName, seen: number, expected: number): CountEvidence {
  return { kind: 'count', what, seen, expected, key: null };
}

/** Returns the reason `records-missing` if the records of a worker were lost. Otherwise returns null. */
export function recordsMissing({ lost }: Pick<History, 'lost'>): ReasonEvidence | null {
  return lost.length === 0 ? null : because('records-missing', lost);
}

/** Converts a time in ns to ms since the start of the measurement. */
export function sinceOpeningMs({ windowNs }: Pick<History, 'windowNs'>, atNs: number): number {
  return (atNs - windowNs[0]) / 1e6;
}

/** Returns the duration in ms. Returns null if `toNs` is infinite, because JSON cannot store infinity. */
export function spanMs(fromNs: number, toNs: number): number | null {
  return toNs === Infinity ? null : (toNs - fromNs) / 1e6;
}

export function leaseEvidence(
  what: LeaseEvidence['what'],
  history: Pick<History, 'windowNs'>,
  { contenderNames }: Pick<CheckContext, 'contenderNames'>,
  { key, contender, enterNs, validUntilNs }: GrantRows,
  row: number,
): LeaseEvidence {
  return {
    kind: 'lease',
    what,
    key: key[row],
    contender: contenderNames(contender[row]),
    atMs: sinceOpeningMs(history, enterNs[row]),
    leaseLeftMs: spanMs(enterNs[row], validUntilNs[row]),
  };
}

/** A job that needs this share of its lease or more has too little safety margin. An overrun is then not ignored. */
const riskyShare = 0.8;

/**
 * Checks whether an outside delay, such as a slow machine, can explain why a holder overran its lease.
 * Returns that reason, or null. In a run with injected faults, only a starved machine counts.
 * @param wereAllStarved True if `wasStarvedAt` explains every violation of the check.
 */
export function whyLatenessIsIgnored(
  history: Pick<History, 'faults'>,
  { holder, holdMs, ttlMs }: CheckContext,
  section: Pick<HoldingPeriod, 'enterNs' | 'validUntilNs' | 'flags'> | undefined,
  wereAllStarved: boolean,
): ReasonEvidence | null {
  if (holdMs === null) return null;
  if (holder !== 'guarded' && section !== undefined && (section.flags & rowFlags.tooLong) !== 0) return null;
  if (history.faults.length > 0 && !wereAllStarved) return null;
  const wasExtended = section !== undefined && (section.flags & rowFlags.extended) !== 0;
  const leaseMs = section === undefined ? ttlMs : (section.validUntilNs - section.enterNs) / 1e6;
  const wasDelayed = holder !== 'naive' || wasExtended || holdMs < riskyShare * leaseMs;
  return wasDelayed ? because('late-holder') : null;
}

const starvationMarginMs = 1000;

/**
 * Returns whether CPU starvation, and no fault, can explain a failure at `atNs`. Its effects can last for one more lease
 * and one retry delay.
 */
export function wasStarvedAt(
  { faults, starved = [] }: Pick<History, 'faults' | 'starved'>,
  { ttlMs, retryMaxMs }: Pick<CheckContext, 'ttlMs' | 'retryMaxMs'>,
  atNs: number,
): boolean {
  if (faults.some(({ name }) => name.startsWith('pause-'))) return false;
  const aftermathNs = (ttlMs + retryMaxMs + starvationMarginMs) * 1e6;
  return starved.some(({ fromNs, toNs }) => fromNs <= atNs && atNs <= toNs + aftermathNs);
}
