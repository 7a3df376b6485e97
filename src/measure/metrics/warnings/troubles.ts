/** The warnings that turn a PASS into a WARN, unless a threshold on their metric allows them. */
import { sum } from '../../../base/sum.js';
import type { ErrorKind, RunResult, Warning, WarningCode } from '../../../contract/index.js';
import { longestJobMs } from '../../../rules/hold.js';
import { subjectOf } from '../../../rules/subject.js';
import { exportedAssessment } from '../exported.js';
import { failedShare } from '../failed.js';
import { hasUnderstatedWaits } from '../open-requests.js';
import { isRecurring } from '../outage.js';
import { heapGrowthOf, notableGrowth } from '../../../rules/soak.js';

/** From this share, failed requests or late jobs are worth a warning. */
export const notableShare = 0.01;
/** A single late job can come from a stall of the machine. */
const leastJobs = 2;

/** The threshold that fails on a warning. Any threshold on its metric takes the warning's place. */
export const thresholdsOfWarnings: Partial<Record<WarningCode, { readonly metric: string; readonly text: string }>> = {
  'not-recovered': { metric: 'outage', text: 'outage<1s' },
  'requests-failed': { metric: 'failed', text: 'failed<1%' },
  'uncontended-failed': { metric: 'uncontended.failed', text: 'uncontended.failed<1%' },
  starved: { metric: 'starved', text: 'starved==0' },
  'cpu-growing': { metric: 'cpu.growth', text: 'cpu.growth<2' },
  'heap-growing': { metric: 'heap.growth', text: 'heap.growth<50MB' },
};

/** Returns whether this is the control run, `--strategy none`, in which the checks should find violations. */
export function runsWithoutLock(run: RunResult): boolean {
  return run.topology.kind === 'none' && !run.claims.exclusion;
}

export const hasThreshold = ({ thresholds }: RunResult, metric: string | undefined): boolean =>
  thresholds.some((one) => one.metric === metric && one.call === undefined);

export const areNotableJobs = (run: RunResult, jobs = 0): boolean =>
  jobs >= leastJobs && jobs >= notableShare * run.requests.succeeded;

const outlastingJobs = ({ cutShortJobs = 0, overrunJobs = 0 }: RunResult): number => cutShortJobs + overrunJobs;

/** Returns the share of the jobs that outlasted their lease, whether or not they stopped at its end. */
export const outlastedShare = (run: RunResult): number => outlastingJobs(run) / Math.max(1, run.requests.succeeded);

/** Returns whether many jobs outlasted their lease, and no fault explains that. */
export function outlastsLease(run: RunResult): boolean {
  const isOwnDoing =
    run.faults.length === 0 ||
    run.overrunJobs !== undefined ||
    (longestJobMs(run) >= run.ttlMs && run.latencyUs.extend.count === 0 && run.claims.lease === undefined);
  return subjectOf(run).recordsHolders && isOwnDoing && areNotableJobs(run, outlastingJobs(run));
}

/** At a given rate, a client can be without a lock only because there were too few requests for all. */
export function showsFairness(run: RunResult): boolean {
  const { contenders, grants, load } = run;
  return !runsWithoutLock(run) && contenders > 1 && grants >= (load.targetHz === null ? 1 : 5 * contenders);
}

export function starvedClients(run: RunResult): number {
  return subjectOf(run).recordsHolders && showsFairness(run) ? (run.fairness.starved ?? 0) : 0;
}

export function starvationWarnings(run: RunResult): Warning[] {
  const { strategy: lock, contenders: clients, repeats, fairness } = run;
  const starved = starvedClients(run);
  // Without `overtaken`, `starved` counts each round on its own, so a client may have acquired the lock in the others.
  const isPerRound = repeats.length > 1 && fairness.overtaken === null;
  return starved === 0 ? [] : [{ code: 'starved', lock, values: { starved, clients, isPerRound } }];
}

export function growthWarnings({ strategy: lock, soak }: RunResult): Warning[] {
  if (soak === undefined) return [];
  const { cpu, heap } = soak;
  const bytes = heapGrowthOf(soak);
  const found: Warning[] = [];
  if (typeof cpu !== 'string' && !cpu.followsMachine && cpu.factor >= notableGrowth.cpuFactor)
    found.push({ code: 'cpu-growing', lock, values: { factor: cpu.factor } });
  if (heap.keepsRising && bytes >= notableGrowth.heapBytes)
    found.push({ code: 'heap-growing', lock, values: { bytes } });
  return found;
}

export function thrownByLock(run: RunResult): readonly ErrorKind[] {
  if (!subjectOf(run).recordsHolders) return [];
  return run.errorTable.kinds.filter(({ source, during }) => source === 'thrown' && during !== 'job');
}

function programmingErrorWarnings(run: RunResult): Warning[] {
  const kinds = thrownByLock(run).filter(({ programmingError }) => programmingError !== undefined);
  if (kinds.length === 0) return [];
  const errors = [...new Set(kinds.flatMap(({ programmingError }) => programmingError ?? []))];
  const places = [...new Set(kinds.flatMap(({ place }) => place ?? []))];
  return [
    { code: 'code-threw', lock: run.strategy, values: { count: sum(kinds, ({ count }) => count), errors, places } },
  ];
}

/** Returns what went wrong in a run without a threshold that allows it, the worst first. */
export function troublesOf(run: RunResult): readonly Warning[] {
  if (runsWithoutLock(run)) return [];
  const lock = run.strategy;
  const failed = failedShare(run);
  const uncontendedFailed = run.freeKey?.failedShare ?? 0;
  const found: Warning[] = [];
  if (exportedAssessment(run).neverRecovered)
    found.push({ code: 'not-recovered', lock, values: isRecurring(run) ? { isRecurring: true } : {} });
  if ((run.faults.length === 0 || run.overrunJobs !== undefined) && outlastsLease(run))
    found.push({ code: 'lease-outlasted', lock, values: { share: outlastedShare(run) } });
  found.push(...growthWarnings(run));
  if ((failed ?? 0) >= notableShare) found.push({ code: 'requests-failed', lock, values: { share: failed } });
  if (uncontendedFailed >= notableShare)
    found.push({ code: 'uncontended-failed', lock, values: { share: uncontendedFailed } });
  found.push(...starvationWarnings(run));
  // The warning about starved clients says the same, unless a threshold has removed it.
  if (hasUnderstatedWaits(run) && (starvedClients(run) === 0 || hasThreshold(run, 'starved')))
    found.push({ code: 'waits-understated', lock, values: {} });
  found.push(...programmingErrorWarnings(run));
  return found.filter(({ code }) => !hasThreshold(run, thresholdsOfWarnings[code]?.metric));
}
