/**
 * Summarises the waits of a run, and marks the statistics that are only lower bounds. Two kinds of request make them
 * so: those that were unfinished at the end, and those that starved from the warm-up on, and were never measured.
 */
import type { LatencySummary, Plan, RunResult, WaitCheck } from '../../contract/index.js';
import { waitsPerRound } from '../../rules/waiting-load.js';
import { withLowerBounds } from '../metrics/failed.js';
import { summariseLatency } from '../record/hdr.js';
import { exactSumNs } from '../record/histogram.js';
import { windowMs, type Histograms, type Round, type RoundWaiting } from '../record/round.js';
import { sum } from '../../base/sum.js';

type Settings = Pick<Plan, 'waitMs' | 'durationMs' | 'operations'>;
type Waits = Pick<RunResult, 'waitUs' | 'latencyUs' | 'starvedRequests' | 'unservedRequests'> & {
  readonly waitCheck: WaitCheck;
};

/** The waits are understated if the reported requests explain less than this share of all waiting. */
const leastExplainedShare = 0.5;

const unmeasuredIn = ({ isUnderstated, carriedOver }: WaitCheck): number => (isUnderstated ? carriedOver : 0);

const totalOf = (rounds: readonly Round[], name: keyof RoundWaiting): number =>
  sum(rounds, ({ waiting }) => waiting[name]);

/** Returns a `--duration` for one lock on its own. Null if the rounds were that long, or `--operations` ends them. */
function neededDurationMs({ waitMs, durationMs, operations }: Settings, rounds: readonly Round[]): number | null {
  const neededMs = waitsPerRound * waitMs;
  if (operations !== null || rounds.every((round) => windowMs(round) >= neededMs)) return null;
  // Without a threshold, a default run gives its contended phase only a part of the duration.
  const measuredShare = rounds[0].measurement === 'hot' ? Math.min(1, sum(rounds, windowMs) / durationMs) : 1;
  return 1000 * Math.ceil(Math.round(neededMs / measuredShare) / 1000);
}

function checkWaits(plan: Settings, rounds: readonly Round[], waits: Float64Array): WaitCheck {
  const waitingMs = totalOf(rounds, 'waitingNs') / 1e6;
  const reportedMs = exactSumNs(waits) / 1e6;
  const carriedOver = totalOf(rounds, 'carriedOver');
  // A slow start can also exceed the short waits of a healthy lock, but it ends early in the measurement.
  const isUnderstated = carriedOver > 0 && reportedMs < leastExplainedShare * waitingMs;
  const suggestedDurationMs = isUnderstated ? neededDurationMs(plan, rounds) : null;
  return {
    waitingMs,
    reportedMs,
    unfinishedMs: totalOf(rounds, 'unfinishedWaitNs') / 1e6,
    carriedOver,
    carriedOverMs: totalOf(rounds, 'carriedOverNs') / 1e6,
    longestCarriedOverMs: Math.max(0, ...rounds.map(({ waiting }) => waiting.longestCarriedOverNs)) / 1e6,
    unfinishedCarriedOver: totalOf(rounds, 'unfinishedFromWarmup'),
    isUnderstated,
    ...(suggestedDurationMs !== null && { suggestedDurationMs }),
  };
}

/**
 * Returns the number of real requests whose wait the end of a round has cut short. lockbench then ends its faults, so a
 * request that has waited until then can succeed only through this help.
 */
function cutShortIn({ outages, series, requests }: Round): number {
  const hasRecovered = outages.every(({ hasEnded, blockedKeys }) => hasEnded || blockedKeys !== undefined);
  return (hasRecovered ? requests.open : series.at(-1)?.planned?.backlog) ?? 0;
}

/** Raises the maximum to the longest wait of a request from the warm-up. */
function withWarmupMaximum(waits: LatencySummary, rounds: readonly Round[]): LatencySummary {
  const longestUs = Math.max(0, ...rounds.map(({ starvedRequests }) => starvedRequests?.longestWaitUs ?? 0));
  const raised = longestUs > Math.ceil(waits.max ?? 0) ? { ...waits, max: longestUs } : waits;
  return totalOf(rounds, 'unfinishedFromWarmup') > 0 ? { atLeast: ['max'], ...raised } : raised;
}

/** Returns the number of waits that the end of a round has cut short, or that the statistics lack. */
export function incompleteWaits(rounds: readonly Round[], waitCheck: WaitCheck): number {
  return sum(rounds, cutShortIn) + sum(rounds, ({ unsent }) => unsent?.open ?? 0) + unmeasuredIn(waitCheck);
}

/** @param histograms The merged histograms of `rounds`. */
export function waitsOf(plan: Settings, rounds: readonly Round[], histograms: Histograms): Waits {
  const waitCheck = checkWaits(plan, rounds, histograms.wait);
  const unmeasured = unmeasuredIn(waitCheck);
  const cutShort = sum(rounds, cutShortIn);
  const bounded = (histogram: Float64Array, added = { count: 0, open: 0 }): LatencySummary => {
    const summary = summariseLatency(histogram, added.count);
    const all = summary.count + added.count + unmeasured;
    return withLowerBounds(summary, (cutShort + added.open + unmeasured) / Math.max(1, all));
  };
  const added = {
    count: sum(rounds, ({ unsent }) => unsent?.count ?? 0),
    open: sum(rounds, ({ unsent }) => unsent?.open ?? 0),
  };
  const starvedRequests = sum(rounds, (round) => round.starvedRequests?.count ?? 0);
  const unservedRequests = totalOf(rounds, 'unservedFromWarmup');
  return {
    waitUs: withWarmupMaximum(bounded(histograms.wait, added), rounds),
    latencyUs: {
      acquire: summariseLatency(histograms.acquire),
      release: summariseLatency(histograms.release),
      extend: summariseLatency(histograms.extend),
      service: bounded(histograms.service),
      response: bounded(histograms.response),
      sendDelay: summariseLatency(histograms.sendDelay),
    },
    waitCheck,
    ...(starvedRequests > 0 && { starvedRequests }),
    ...(unservedRequests > 0 && { unservedRequests }),
  };
}
