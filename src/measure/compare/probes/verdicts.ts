/** The rules from the readings of probes to their verdicts. */
import { isRise } from '../../../contract/costs.js';
import {
  probeKinds,
  type CpuChange,
  type JobsAtOnce,
  type ProbeCause,
  type ProbeChange,
  type ProbeName,
} from '../../../contract/probes.js';
import { accepts } from '../../../rules/limits.js';
import { realTimeName, type ExactPart } from '../against-document.js';

export interface Reading {
  readonly value: number;
  /** The value without all that the machine can explain. Default: `value` */
  readonly least?: number;
  readonly cause?: ProbeCause;
}

/** A text is the reason why the probe could not finish. A probe that does not apply to the lock has no entry. */
export type Readings = Partial<Record<ProbeName, Reading | string>>;
export type Pair<T> = readonly [baseline: T, candidate: T];

export function verdictOf(name: ProbeName, pair: Pair<Readings>): ProbeChange['verdict'] {
  const [before, now] = pair.map((readings) => readings[name]);
  if (typeof before !== 'object' || typeof now !== 'object') return 'unknown';
  if (isRise(probeKinds[name], before.value, now.least ?? now.value)) return 'worse';
  return isRise(probeKinds[name], now.value, before.least ?? before.value) ? 'better' : 'same';
}

/** A change counts only if both measurements show it. Returns null if the probe applies to neither version. */
export function changeOf(
  name: ProbeName,
  first: Pair<Readings>,
  second: Pair<Readings>,
): Omit<ProbeChange, 'isAccepted'> | null {
  const shown = ['worse', 'better'].includes(verdictOf(name, first)) ? second : first;
  const both = shown.map((readings) => readings[name]);
  if (both.every((one) => one === undefined)) return null;
  const [before, now] = both.map((one) => (typeof one === 'object' ? one : undefined));
  const figures = { name, baseline: before?.value ?? null, candidate: now?.value ?? null };
  const verdict = verdictOf(name, shown);
  if (verdict === 'unknown') {
    const why = both.findLast((one) => typeof one === 'string') ?? 'it applies to only one of the versions';
    return { ...figures, verdict, why };
  }
  if (verdict !== verdictOf(name, first)) return { ...figures, verdict: 'same' };
  return { ...figures, verdict, ...(verdict === 'worse' && now?.cause && { cause: now.cause }) };
}

/** An accepted cost covers its consequences. With a size, it does so only in the change that raises it. */
export function isProbeAccepted(
  { name, candidate }: Pick<ProbeChange, 'name' | 'candidate'>,
  { costs, newGrowths = [] }: Pick<ExactPart, 'costs' | 'newGrowths'>,
  accepted: readonly string[],
): boolean {
  const kind = probeKinds[name];
  if (accepts(accepted, name, kind, candidate) || (kind.isTime && accepted.includes(realTimeName))) return true;
  const covered = [
    ...accepted.filter((text) => !text.includes('=')),
    ...costs.filter(({ verdict, isAccepted }) => verdict === 'worse' && isAccepted).map((one) => one.name),
    ...newGrowths.filter(({ isAccepted }) => isAccepted).map((one) => one.candidate.name),
  ];
  return covered.some((one) => kind.follows.test(one));
}

/** Returns the verdict on which all counts of the jobs at once agree. A change counts from a third. */
export function jobsVerdictOf(counts: readonly Pair<number>[]): JobsAtOnce['verdict'] {
  const isLoss = (from: number, to: number): boolean => from > to && 3 * to <= 2 * from;
  if (counts.every(([before, now]) => isLoss(before, now))) return 'lower';
  return counts.every(([before, now]) => isLoss(now, before)) ? 'better' : 'same';
}

const cpuNote = { times: 1.2, by: 5 };
export const cpuFailure = { times: 2, by: 20 };

/**
 * Returns the verdict on which all measurements of the CPU time agree.
 * @param allowance The factor that accepted costs explain
 */
export function cpuVerdictOf(measured: readonly Pair<number>[], allowance: number): CpuChange['verdict'] {
  if (measured.every(([before, now]) => isRise(cpuFailure, allowance * before, now))) return 'worse';
  if (measured.every(([before, now]) => isRise(cpuNote, before, now))) return 'higher';
  return measured.every(([before, now]) => isRise(cpuNote, now, before)) ? 'better' : 'same';
}
