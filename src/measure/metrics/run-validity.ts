/** Finds reasons why the result of a run is invalid, for example because the measured load was lower than planned. */
import { hasOutageExcerpt, hungRequestOf } from './symptoms.js';
import type { Evidence, FailureCode, NodeFailure, RunResult, ThresholdResult } from '../../contract/index.js';
import { standstillEvidence } from '../../verify/checks/assumptions.js';
import { isInvalid, missedFaults } from '../../verify/checks/shared/run-checks.js';
import { because, counted } from '../../verify/checks/shared/verdict.js';
import { backlogGrows, keyLimitOf, lostShare, overloadOf, standingQueueOf, type Overload } from './capacity.js';
import { durationAdvice } from '../../rules/fault-times.js';
import { subjectOf } from '../../rules/subject.js';
import { isUnanswered } from '../record/counters.js';
import { hasBursts } from '../../rules/replay.js';

/** The planned request rate counts as reached if the measured rate is at least this share of the planned rate. */
const reachedShare = 0.99;
const fewOperations = 2;

/** Calls pile up if less than this share of them ends during the run, after an allowance for chance. */
const endedShare = 0.98;
const endedTooFew = (ended: number, asked: number): boolean => ended < endedShare * asked - 1.5 * Math.sqrt(asked);

/**
 * Decides from the totals whether calls piled up, if their backlog was not recorded. Long calls also end after the
 * run, so the calls must have spent most of their time waiting.
 */
function piledUpByTotals({ calls: seen, series, attempts }: RunResult): boolean {
  if (seen === undefined) return false;
  const ended = series.reduce((sum, { grants, failed, errors }) => sum + grants + (failed ?? 0) + (errors ?? 0), 0);
  const blockedShare = (seen.sessions?.blocked ?? 0) / (seen.sessions?.inUse || 1);
  let [waitUs, allUs] = [0, 0];
  for (const { partsUs, timeUs } of seen.calls) {
    const { lockWait, poolWait, database } = partsUs;
    waitUs += timeUs.count * ((lockWait ?? 0) + (poolWait ?? 0) + blockedShare * (database ?? 0));
    allUs += timeUs.count * (timeUs.mean ?? 0);
  }
  return endedTooFew(ended, attempts) && waitUs > allUs / 2;
}

/** Returns true if requests begin faster than they end. They can still begin on time, because many run at once. */
export function pileUp(run: RunResult): boolean {
  const { series, faults, load, calls, holdSpread } = run;
  if (load.targetHz === null || load.rampToHz !== undefined || hasBursts(load) || faults.length > 0) return false;
  if ((series[0]?.planned ?? null) === null) return piledUpByTotals(run);
  // A few long jobs can keep a queue growing for a whole run, although the key could sustain the rate.
  if (holdSpread !== undefined && load.targetHz < keyLimitOf(run)) return false;
  return (calls?.calls ?? [run]).some((one) => backlogGrows(one.series ?? [], standingQueueOf(run)));
}

export const rateReached = (run: RunResult): boolean => startedOnTime(run) && !pileUp(run);

/** Returns why a run has not sustained its constant rate. Null if it has. See `capacity.ts`. */
export function overloadOfRun(run: RunResult): Overload | null {
  const all = [run.requests, ...(run.calls?.calls.flatMap(({ requests }) => requests ?? []) ?? [])];
  return overloadOf(
    run.load.targetHz ?? 0,
    keyLimitOf(run),
    rateReached(run),
    Math.max(...all.map((one) => lostShare([one], standingQueueOf(run)))),
  );
}

/** Returns the rate of the requests that were due. In an uneven load, it differs from `--rate`. */
export function dueHzOf({ load, attempts, durationMs }: RunResult): number {
  return load.shape === 'rate' ? (load.targetHz ?? 0) : Math.round((10_000 * attempts) / durationMs) / 10;
}

export function startedOnTime(run: RunResult): boolean {
  const { load, durationMs, attempts } = run;
  const { achievedHz, shape } = load;
  // In an uneven load, the number of requests that were due differs from the average.
  const targetHz = load.targetHz === null || shape === 'rate' ? load.targetHz : (1000 * attempts) / durationMs;
  // A run with a rising request rate is meant to overload the lock, so it need not reach its target rate.
  if (targetHz === null || achievedHz === null || load.rampToHz !== undefined) return true;
  const missing = ((targetHz - achievedHz) * durationMs) / 1000;
  return achievedHz >= targetHz * reachedShare || missing <= Math.max(fewOperations, standingQueueOf(run));
}

/** Returns true if the run has missed its rate, and was already behind before its first fault began. */
export function missedRateBeforeFault(run: RunResult): boolean {
  const { load, faults, series } = run;
  if (load.targetHz === null || faults.length === 0 || rateReached(run)) return false;
  if (load.targetHz >= keyLimitOf(run)) return true;
  const faultMs = Math.min(...faults.map(({ startedMs }) => startedMs ?? Infinity));
  // The last burst before the fault has had no time to end.
  const untilMs =
    load.shape === 'bursts' && run.thinkMs > 0 ? run.thinkMs * Math.floor(faultMs / run.thinkMs) : faultMs;
  const before = series.filter(({ tMs }) => tMs <= untilMs);
  const asked = before.reduce((sum, { planned }) => sum + (planned?.asked ?? 0), 0);
  const ended = before.reduce((sum, { grants, failed }) => sum + grants + (failed ?? 0), 0);
  const standingQueue = standingQueueOf(run);
  return endedTooFew(ended + standingQueue, asked) || (!hasBursts(load) && backlogGrows(before, standingQueue));
}

/** Returns true if clients got locks until the end, as after a failover that the user caused. */
function worksAtEnd({ outages, series }: RunResult): boolean {
  if (outages === null) return false;
  return (series.at(-1)?.grants ?? 0) > 0 || (outages.length > 0 && outages.every(({ hasEnded }) => hasEnded));
}

export function hasLostTooManyServers(run: RunResult): boolean {
  const canFailOver = ['sentinel', 'replicated', 'redis-cluster'].includes(run.topology.kind);
  return run.unreachable.length > run.claims.toleratesDown && !(canFailOver && worksAtEnd(run));
}

/**
 * Redis errors which mean that the server refuses all writes, for example because it is a replica or has no memory
 * left.
 */
const refusesWrites: ReadonlySet<FailureCode> = new Set(['READONLY', 'OOM', 'MISCONF', 'NOREPLICAS', 'NOPERM']);

/**
 * Returns the errors of servers that refused all writes. The list is empty if the lock tolerates that many failed
 * servers. It is also empty in runs with injected faults, where such errors are expected.
 */
export function refusedWrites(run: RunResult): readonly NodeFailure[] {
  const { nodeFailures, faults, claims } = run;
  // After a planned switch, the old primary answers READONLY until the clients have found the new one.
  const refusing = nodeFailures.filter(
    ({ code }) => refusesWrites.has(code) && !(code === 'READONLY' && worksAtEnd(run)),
  );
  const servers = new Set(refusing.map(({ node }) => node)).size;
  return faults.length === 0 && servers > claims.toleratesDown ? refusing : [];
}

/** Returns true if clients got locks only before or after the measured time. The throughput is then unknown. */
export function hasNoRate({ grants, repeats, faults }: Pick<RunResult, 'grants' | 'repeats' | 'faults'>): boolean {
  return (
    grants > 0 && faults.length === 0 && repeats.length > 0 && repeats.every(({ throughputHz }) => throughputHz === 0)
  );
}

/** Returns true if the measurement without contention has successful acquires, but no throughput value. */
export function hasNoFreeRate({ freeKey }: RunResult): boolean {
  return freeKey !== null && freeKey.grants > 0 && !freeKey.throughputHz;
}

/** Returns true if the outage of a failover explains a missed rate. That is a result, so the run is valid. */
export function fellBehindInFailover(run: RunResult): boolean {
  return run.failover !== undefined && run.failover.worksMs !== 0 && !missedRateBeforeFault(run);
}

function missedRate(run: RunResult): Evidence[] {
  if (rateReached(run) || fellBehindInFailover(run)) return [];
  if (startedOnTime(run))
    return [
      {
        kind: 'text',
        text: `the ${subjectOf(run).words.request}s arrived faster than they completed`,
      },
    ];
  return [counted('arrivals-per-second', run.load.achievedHz ?? 0, dueHzOf(run))];
}

function undecidedFailover({ failover, faults }: RunResult): Evidence[] {
  if (failover?.recovery !== 'not decided' || faults.some(({ effective }) => !effective)) return [];
  if (failover.wasStarved === true) return [because('no-cpu')];
  return [{ kind: 'text', text: 'it ended too early to tell whether the lock recovers from the failover' }];
}

/** Returns the `--duration` in ms that a threshold needs, if the run was too short to decide it. */
export const neededDurationOf = ({ missingJobs, neededDurationMs }: ThresholdResult): number | undefined =>
  missingJobs?.neededDurationMs ?? neededDurationMs;

/** A threshold that has failed is a result, whatever time another threshold lacks. */
function undecidedThresholds({ thresholds }: RunResult): Evidence[] {
  const unmet = thresholds.filter(({ ok }) => !ok);
  const neededMs = unmet.flatMap((threshold) => neededDurationOf(threshold) ?? []);
  if (neededMs.length === 0 || neededMs.length < unmet.length) return [];
  const limits = unmet.map(({ text }) => text).join(' and ');
  const why = unmet.some(({ missingJobs }) => missingJobs !== undefined)
    ? `the rare long jobs that decide ${limits} did not run`
    : `it ended before the holder's lease, which decides ${limits}`;
  return [{ kind: 'text', text: `${why}. ${durationAdvice(Math.max(...neededMs))}` }];
}

export function invalidity(run: RunResult): readonly (Evidence | NodeFailure)[] {
  const { verdicts, faults, unreachable, grants, grantsInWindow, operations, repeats, freeKey } = run;
  const empty = repeats.filter(({ throughputHz }) => throughputHz === 0).map(({ round }) => String(round));
  const wanted = (operations ?? 0) * repeats.length;
  // With a long backlog, or before a fault that blocks the lock, all grants can go to requests of the warm-up.
  const servedOnlyBacklog = grantsInWindow > 0 && (faults.length > 0 || !startedOnTime(run));
  const reasons = [
    ...verdicts
      .filter(isInvalid)
      .map(
        ({ check, verdict, evidence }) => evidence.at(0) ?? ({ kind: 'text', text: `${check}: ${verdict}` } as const),
      ),
    ...[standstillEvidence(freeKey?.standstillMs ?? 0) ?? []].flat(),
    ...missedRate(run),
    ...undecidedFailover(run),
    // The run is invalid if no client got a lock. Exception: the run was interrupted after the phase without contention
    // (`freeKey`), and that phase worked.
    ...(grants === 0 && !servedOnlyBacklog && (freeKey === null || freeKey.grants === 0 || repeats.length > 0)
      ? [because('nothing-granted')]
      : []),
    ...(grants > 0 && (hasNoRate(run) || hasNoFreeRate(run))
      ? [because(hungRequestOf(run) ? 'blocked' : 'too-short')]
      : []),
    // Each measurement must have at least one successful acquire. Runs with a phase without contention (`freeKey`) skip
    // this check, because their measurements are very short.
    ...(grants > 0 && freeKey === null && repeats.length > 1 && empty.length > 0
      ? [because('nothing-granted', empty)]
      : []),
    ...(grantsInWindow >= wanted ? [] : [counted('grants-in-all', grantsInWindow, wanted)]),
    ...(hasLostTooManyServers(run) ? [because('servers-gone', unreachable)] : []),
    ...refusedWrites(run),
    ...missedFaults(faults),
    ...undecidedThresholds(run),
  ];
  const cause = whyNothingMeasured(run);
  return cause === null
    ? reasons
    : reasons.map((one) => ('what' in one && one.what === 'nothing-granted' ? because(cause) : one));
}

/** Explains a measurement without an acquire of its own. Null if the lock was simply not granted. */
function whyNothingMeasured(run: RunResult): 'too-short' | 'blocked' | null {
  const { grants, grantsInWindow, faults } = run;
  if (hungRequestOf(run) !== undefined) return 'blocked';
  if (faults.length === 0 && hasOutageExcerpt(run)) return grantsInWindow > 0 ? 'blocked' : null;
  // Requests of the warm-up can take all acquires of a short measurement.
  const servedOnlyWarmup = grants === 0 && grantsInWindow > 0;
  return wasTooShort(run) || servedOnlyWarmup ? 'too-short' : null;
}

/** If a measurement is shorter than this time in ms, it is normal that no client gets a contended lock. */
const minMeasuredMs = 1000;
const minHoldsPerMeasurement = 3;

/** Returns whether no client ever acquired the lock, and a server replied with errors. */
export function wasOnlyRejected({ grants, grantsInWindow, freeKey, nodeFailures }: RunResult): boolean {
  return grants + grantsInWindow + (freeKey?.grants ?? 0) === 0 && nodeFailures.some((one) => !isUnanswered(one));
}

function wasTooShort(run: RunResult): boolean {
  const { durationMs, holdMs, unknown, errors, refused, lockTest } = run;
  if (wasOnlyRejected(run)) return false;
  const keptMs = lockTest?.handOverMs ?? 0;
  // Only a lock that stays taken after its job can need a longer run for its next acquire.
  if (run.lastActivity !== undefined && keptMs === 0) return false;
  const hasFailed = unknown !== 0 || (refused.unreachable ?? 0) > 0 || Object.values(errors).some((count) => count > 0);
  return !hasFailed && durationMs < Math.max(minMeasuredMs, minHoldsPerMeasurement * (holdMs + keptMs));
}
