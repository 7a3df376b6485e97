/** Format of `against.json`, the result of `compare --against`. results/schema/against.schema.json describes it, too. */
import { exitCodes, type Costs, type Coverage, type LockFinding, type ThresholdResult } from '../../contract/index.js';
import type { PackageChange } from '../../plan/revisions/packages.js';
import type { CostChange } from './cost-changes.js';
import type { OverallVerdict } from './document.js';
import type { Metric } from './judge.js';

export const againstFile = 'against.json';
/** The name with which `--accept` accepts a regression in real time. */
export const realTimeName = 'real-time';

/** The mistakes and the costs of one version of the lock. */
export interface Version {
  /** Null if the lock cannot run in virtual time. */
  readonly costs: Costs | null;
  /** Names of the mistakes that are not accepted. */
  readonly mistakes: readonly string[];
  readonly coverage: Coverage | null;
  /** False if the search proves nothing. */
  readonly isDecided: boolean;
}

/** For a lock that runs in virtual time, this part is the same in every run. */
export interface ExactPart {
  /** Null if the revision has no lock that works. */
  readonly baseline: Version | null;
  readonly candidate: Version;
  readonly costs: readonly CostChange[];
  readonly newMistakes: readonly LockFinding[];
  /** Mistakes that the revision has, too. */
  readonly oldMistakes: readonly LockFinding[];
  readonly newNotes: readonly LockFinding[];
  readonly thresholds: readonly ThresholdResult[];
}

export interface RealTimePart {
  readonly keys: 'free' | 'contended';
  readonly verdict: OverallVerdict;
  /** The reason why there is no verdict. Empty if there is one, or if the measurements only vary too much. */
  readonly why: string;
  readonly metrics: readonly Metric[];
  /** How often two clients held the lock at the same time. */
  readonly violations: { readonly baseline: number; readonly candidate: number };
  /** The folder with compare.json. Null if nothing was measured. */
  readonly folder: string | null;
}

export interface AgainstDocument {
  readonly schemaVersion: 1;
  readonly kind: 'against';
  readonly strategy: string;
  readonly startedAt: string;
  readonly folder: string | null;
  readonly partial: boolean;
  readonly exitCode: number;
  readonly revision: { readonly name: string; readonly commit: string };
  readonly workTree: { readonly commit: string | null; readonly hasChanges: boolean };
  /** The reason why there is no baseline, such as "main does not have lock.mjs yet". Null if there is one. */
  readonly whyNoBaseline: string | null;
  readonly packages: readonly PackageChange[];
  readonly accepted: readonly string[];
  readonly inconclusiveFails: boolean;
  readonly exact: ExactPart;
  /** Empty if the exact part has decided, or with `--budget 0`. */
  readonly realTime: readonly RealTimePart[];
}

type Judged = Pick<AgainstDocument, 'exact' | 'realTime' | 'accepted' | 'inconclusiveFails'>;

export function regressionsOf({ costs }: ExactPart): readonly CostChange[] {
  return costs.filter(({ verdict, isAccepted }) => verdict === 'worse' && !isAccepted);
}

/** Returns the costs that could be counted before the change, but not after it. */
export function lostCostsOf({ costs }: ExactPart): readonly CostChange[] {
  return costs.filter(({ baseline, candidate, isAccepted }) => baseline !== null && candidate === null && !isAccepted);
}

/** Two holders in real time are news only if the search has not found a mistake that explains them. */
export function hasNewViolation({ exact, realTime }: Judged): boolean {
  const isNew = ({ violations }: RealTimePart): boolean => violations.candidate > 0 && violations.baseline === 0;
  return exact.oldMistakes.length === 0 && realTime.some(isNew);
}

export function slowerInRealTime({ realTime, accepted }: Judged): readonly RealTimePart[] {
  return accepted.includes(realTimeName) ? [] : realTime.filter(({ verdict }) => verdict === 'regression');
}

export function undecidedInRealTime({ realTime }: Judged): readonly RealTimePart[] {
  return realTime.filter(({ verdict }) => verdict === 'inconclusive' || verdict === 'invalid');
}

export function exitCodeAgainst(judged: Judged): number {
  const { exact, inconclusiveFails } = judged;
  if (exact.newMistakes.length > 0 || hasNewViolation(judged)) return exitCodes.violation;
  if (!exact.candidate.isDecided) return exitCodes.invalid;
  const isWorse = regressionsOf(exact).length + slowerInRealTime(judged).length > 0;
  if (isWorse || exact.thresholds.some(({ ok }) => !ok)) return exitCodes.threshold;
  if (lostCostsOf(exact).length > 0) return exitCodes.invalid;
  return inconclusiveFails && undecidedInRealTime(judged).length > 0 ? exitCodes.threshold : exitCodes.ok;
}
