/** The warnings that say how to read the numbers of a run. They do not change its status. */
import type { RunResult, Warning } from '../../../contract/index.js';
import { areSharesLuck, favoursHolder, shortRoundMs } from '../../../rules/starvation.js';
import { subjectOf } from '../../../rules/subject.js';
import { serversWaitForEachOther } from '../free-lock.js';
import { hasLostTooManyServers, rateReached } from '../run-validity.js';
import { runsWithoutLock, showsFairness, starvationWarnings, starvedClients } from './troubles.js';
import { hasUsualDelays } from '../../../rules/retry-name.js';

const limits = {
  runQueueWait: 0.1,
  /** A smaller share saves less of the handoff time than two runs differ by. */
  localHandoffs: 0.1,
  machineBusy: 0.9,
  eventLoopDelayUs: 20_000,
  /** Share of the median response time that late starts may cause. */
  sendDelay: 0.25,
  jain: 0.8,
  /** Share of the time in which no job may be running while clients wait. */
  unheld: 0.1,
  /** A lock that never retries in this many estimated conflicts ignores `--retry`. */
  conflicts: 20,
  /** From this many new connections per acquire, a lock does not reuse them. */
  reconnectsPerAcquire: 0.8,
  /** With fewer acquires, a pool that closes its idle connections once could reach that ratio. */
  acquiresForReconnects: 20,
};

export const isRamp = ({ load }: RunResult): boolean => load.rampToHz !== undefined;

/** Returns the length of one measurement in ms. `durationMs` is the total length of all repetitions. */
export function windowMs({ durationMs, repeats }: RunResult): number {
  return durationMs / Math.max(1, repeats.length);
}

function hasLateStarts(run: RunResult): boolean {
  const { sendDelay, response } = run.latencyUs;
  // In an overload or a ramp, requests are expected to start late.
  if (run.load.targetHz === null || !rateReached(run) || isRamp(run)) return false;
  return (sendDelay.p50 ?? 0) > limits.sendDelay * (response.p50 ?? Infinity);
}

/** Returns the share of the run in which clients waited and no job was running, unless a fault explains that. */
function unheldShare(run: RunResult): number {
  const { unheld, faults, orphans, course } = run;
  const isExplained =
    faults.length > 0 || orphans.count > 0 || course?.outages.some(({ silentServers }) => silentServers.length > 0);
  if (unheld === null || isExplained || runsWithoutLock(run)) return 0;
  return Math.min(1, unheld.ms / windowMs(run));
}

function ignoresRetry(run: RunResult): boolean {
  const { retry, options, attempts, tries, contenders, keys, throughputHz, holdMs, latencyUs } = run;
  const isDefault = hasUsualDelays(retry) && retry.limit === null;
  if (isDefault || runsWithoutLock(run)) return false;
  if (options['profile'] === 'default') return true;
  // The retries of a client that never acquires the lock are not counted, so few retries prove nothing then.
  if (starvedClients(run) > 0 || run.fairness.starved === null) return false;
  const cycleMs = holdMs + ((latencyUs.acquire.p50 ?? 0) + (latencyUs.release.p50 ?? 0)) / 1000;
  const conflicts = contenders > keys ? (attempts * (throughputHz ?? 0) * cycleMs) / 1000 / keys : 0;
  return retry.limit !== 0 && tries <= attempts && conflicts >= limits.conflicts;
}

function hasUnevenShares(run: RunResult): boolean {
  const { jain, overtaken, longestStreakMs = 0 } = run.fairness;
  if (jain === null || jain >= limits.jain || overtaken === 0) return false;
  // The index describes one round, or all rounds together if they are short.
  const measuredMs = windowMs(run) < shortRoundMs ? run.durationMs : windowMs(run);
  const handoffsPerClient = ((run.handoffHz ?? 0) * measuredMs) / 1000 / run.contenders;
  return !areSharesLuck({ jain, handoffsPerClient, longestStreakShare: longestStreakMs / measuredMs });
}

function fairnessWarnings(run: RunResult): Warning[] {
  if (!showsFairness(run)) return [];
  const { strategy: lock, fairness, handoffHz, throughputHz } = run;
  const found: Warning[] = [];
  if (hasUnevenShares(run)) found.push({ code: 'uneven-shares', lock, values: { jain: fairness.jain } });
  const share = 1 - (handoffHz ?? NaN) / (throughputHz ?? NaN);
  if (run.keys < run.contenders && fairness.overtaken !== 0 && favoursHolder(share, run.grants))
    found.push({ code: 'same-holder', lock, values: { share } });
  return found;
}

function reconnectWarnings({ strategy: lock, serverLoad, faults, outages }: RunResult): Warning[] {
  const { count = 0, acquires = 0 } = serverLoad?.reconnects ?? {};
  // A fault or an outage breaks connections, and prevents acquires.
  if (faults.length > 0 || (outages?.length ?? 0) > 0 || acquires < limits.acquiresForReconnects) return [];
  const perAcquire = count / acquires;
  return perAcquire < limits.reconnectsPerAcquire
    ? []
    : [{ code: 'connection-per-acquire', lock, values: { perAcquire } }];
}

function lockWarnings(run: RunResult): Warning[] {
  const { strategy: lock, resources, backlog, unheld, localHandoffShare = 0 } = run;
  const found: Warning[] = [];
  if (resources.limitedBy === 'generator') found.push({ code: 'generator-saturated', lock, values: {} });
  if (backlog.dropped > 0)
    found.push({ code: 'releases-dropped', lock, values: { dropped: backlog.dropped, pending: backlog.peak } });
  if (unheld !== null && unheldShare(run) >= limits.unheld)
    found.push({
      code: 'key-idle',
      lock,
      values: { share: unheldShare(run), key: unheld.key, waiting: unheld.waiting },
    });
  found.push(...reconnectWarnings(run), ...starvationWarnings(run), ...fairnessWarnings(run));
  if (localHandoffShare >= limits.localHandoffs)
    found.push({ code: 'local-handoffs', lock, values: { share: localHandoffShare } });
  if (ignoresRetry(run)) found.push({ code: 'retry-ignored', lock, values: {} });
  if (run.latencyMs.some(Boolean) && serversWaitForEachOther(run))
    found.push({ code: 'latency-not-between-servers', lock, values: {} });
  return found;
}

function machineWarnings(run: RunResult): Warning[] {
  const { strategy: lock, resources, warmup, unreachable } = run;
  const { limitedBy, runQueueWaitRatio, machineBusyRatio: busyShare, eventLoopDelayUsP99: p99Us } = resources;
  const coreWaitShare = (runQueueWaitRatio ?? 0) >= limits.runQueueWait ? runQueueWaitRatio : null;
  const found: Warning[] = [];
  if (limitedBy === 'machine' || coreWaitShare !== null || (busyShare ?? 0) >= limits.machineBusy)
    found.push({ code: 'cpu-contention', lock, values: { busyShare, coreWaitShare } });
  if (limitedBy === 'server') found.push({ code: 'server-saturated', lock, values: {} });
  if ((p99Us ?? 0) >= limits.eventLoopDelayUs) found.push({ code: 'event-loop-lag', lock, values: { p99Us } });
  if (run.grants > 0 && warmup && warmup.unsteady > 0)
    found.push({ code: 'unsteady-warmup', lock, values: { warmupMs: warmup.longestMs } });
  if (hasLateStarts(run)) found.push({ code: 'late-starts', lock, values: { p50Us: run.latencyUs.sendDelay.p50 } });
  if (run.faults.length === 0 && !hasLostTooManyServers(run) && unreachable.length > 0)
    found.push({ code: 'server-unreachable', lock, values: { servers: unreachable } });
  return found;
}

export function measurementWarnings(run: RunResult): readonly Warning[] {
  const incidents = run.incidents.map((text): Warning => ({ code: 'incident', lock: run.strategy, values: { text } }));
  return [...incidents, ...(subjectOf(run).recordsHolders ? lockWarnings(run) : []), ...machineWarnings(run)];
}
