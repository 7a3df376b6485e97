/** Adds the outages of a round to its figures, and the requests that a closed loop did not send in them. */
import type { MeasuredOutage, RunResult, UnsentRequests } from '../../../contract/index.js';
import { lengthOf } from '../../../rules/outages.js';
import { addHistogram, quantileNs } from '../../record/histogram.js';
import { slotMsOf } from '../../record/request-log.js';
import { withMedians, withQuantiles } from '../../record/request-series.js';
import type { Histograms, Round } from '../../record/round.js';
import type { MeasuredRound } from '../measure.js';
import { findCutOffs, hasFailedIn, hasLoopRun } from './cut-off.js';
import { findOutages, outagesToStore, withSilentServers } from './find-outages.js';
import type { GrantGaps } from './grant-gaps.js';
import { correctionOf, type Correction } from './unsent.js';
import { evaluateFailover } from '../failover/recovery-verdict.js';
import { subjectOf } from '../../../rules/subject.js';
import { lastActivityOf } from './last-activity.js';
import { sum } from '../../../base/sum.js';

/**
 * Returns how long a normal reply takes, from successful requests and their last attempts. Failed requests do not
 * count, because their long waits would hide the outage that caused them.
 */
function quickReplyMs({ waits }: GrantGaps, { acquire }: Histograms, quantile: number): number {
  const times = [waits, acquire].flatMap((histogram) => quantileNs(histogram, quantile) ?? []);
  return times.length === 0 ? 0 : Math.min(...times) / 1e6;
}

/** @param histograms Receives the added waits. */
export function withOutages(
  round: Round,
  { spec, measured }: Pick<MeasuredRound, 'spec' | 'measured'>,
  gaps: GrantGaps,
  histograms: Histograms,
  workerGaps: readonly GrantGaps[] = [],
): Round {
  const { plan, strategy, shape } = spec;
  const { course, history } = round;
  const silences = course?.outages.filter(({ silentServers }) => silentServers.length > 0) ?? [];
  const quickMs = quickReplyMs(gaps, histograms, subjectOf(strategy).quickQuantile);
  const failures = measured.reports.flatMap((report) => report.failures);
  const isPlannedSwitch = plan.faults.every(
    ({ options }) => options['how'] === 'command' || options['how'] === 'planned',
  );
  const facts = { isPlannedSwitch, round: round.round, strategy, faults: history.faults, silences, quickMs };
  const outages = findOutages(gaps.close(failures), facts);

  const logs = measured.reports.flatMap(({ requests }) => requests);
  const slotMs = slotMsOf(plan);
  const started = measured.faults.filter(({ record }) => record.startedMs !== null);
  const faultMs = Math.min(...started.map(({ preparationStartMs }) => preparationStartMs));
  const { reports } = measured;
  // Without a fault, a time without grants can also be a stall of this machine.
  const isProven = (outage: MeasuredOutage): boolean =>
    reports.every((report) => hasLoopRun(report, outage)) &&
    (withSilentServers(outage, silences).silentServers.length > 0 ||
      reports.some((report) => hasFailedIn(report, outage, slotMs)));
  const shared = started.length > 0 ? outages : outages.filter(isProven);
  const cutOffs = findCutOffs(workerGaps, reports, { ...facts, slotMs, sharedOutages: outages });
  const troubleMs =
    started.length > 0 ? faultMs : Math.min(...[...shared, ...cutOffs.flat()].map(({ fromMs }) => fromMs));
  const loop = { logs, slotMs, faultMs: troubleMs, clients: plan.workers * plan.contenders, warmup: gaps.warmup };
  const ofWorker = (own: readonly MeasuredOutage[], at: number): Correction | null =>
    correctionOf({ ...loop, logs: reports[at].requests, clients: plan.contenders, warmup: workerGaps[at].warmup }, own);
  const corrections = shape.open
    ? []
    : [correctionOf(loop, shared), ...cutOffs.map(ofWorker)].filter((one) => one !== null);
  for (const { waits } of corrections) addHistogram(histograms.wait, waits);
  const allLogs = [...logs, ...corrections.map(({ slots }) => ({ call: null, slots, responseNs: null }))];
  const cutOff = {
    clients: plan.contenders * cutOffs.filter(({ length }) => length > 0).length,
    ms: Math.max(...cutOffs.flat().map(lengthOf)),
  };

  const run = strategy.failover;
  const evaluated =
    run &&
    measured.failover &&
    evaluateFailover(measured.failover, { ...facts, run, ttlMs: plan.ttlMs, sharedOutages: outages, history });
  const stored = outagesToStore(evaluated?.outages ?? outages);
  const activities = reports.flatMap(({ activity }) => activity ?? []);
  const lastActivity = lastActivityOf(activities, stored, history.counters.grants);
  return {
    ...round,
    ...(lastActivity && { lastActivity }),
    ...evaluated,
    outages: stored,
    history: { ...history, faults: history.faults.map((fault) => withMedians(fault, allLogs, slotMs)) },
    ...(course && { course: { ...course, outages: stored.map((outage) => withSilentServers(outage, silences)) } }),
    ...(cutOff.clients > 0 && { cutOff }),
    ...(corrections.length > 0 && {
      unsent: totalUnsent(corrections),
      series: withQuantiles(round.series, allLogs, slotMs),
    }),
  };
}

function totalUnsent(parts: readonly Pick<Round, 'unsent'>[]): UnsentRequests {
  const total = (name: keyof UnsentRequests): number => sum(parts, ({ unsent }) => unsent?.[name] ?? 0);
  return { count: total('count'), failed: total('failed'), open: total('open'), surplus: total('surplus') };
}

/** Counts the requests with this outcome that began, or else those that ended, in a time slot with an outage. */
function lostInOutagesOf({ series, outages }: Round, outcome: 'gaveUp' | 'failed'): number {
  const slots = series.filter(({ tMs }, at) =>
    outages.some(({ fromMs, untilMs }) => fromMs < tMs && (series[at - 1]?.tMs ?? 0) < untilMs),
  );
  return Math.max(
    sum(slots, ({ planned }) => planned?.[outcome] ?? 0),
    sum(slots, ({ ended }) => ended?.[outcome] ?? 0),
  );
}

/** Combines the outages of all rounds, and their effects. */
export function accountOf(
  rounds: readonly Round[],
): Pick<
  RunResult,
  | 'outages'
  | 'lastActivity'
  | 'unsent'
  | 'lostInOutages'
  | 'cutOff'
  | 'cutShortJobs'
  | 'assumedLeaseStops'
  | 'overrunJobs'
  | 'longestMeasuredJobMs'
> {
  const unsent = totalUnsent(rounds);
  const lostInOutages = {
    gaveUp: sum(rounds, (round) => lostInOutagesOf(round, 'gaveUp')),
    failed: sum(rounds, (round) => lostInOutagesOf(round, 'failed')),
  };
  const cutOff = rounds
    .flatMap((round) => round.cutOff ?? [])
    .sort((one, other) => other.ms - one.ms)
    .at(0);
  const cutShortJobs = sum(rounds, (round) => round.cutShortJobs ?? 0);
  const assumedLeaseStops = sum(rounds, (round) => round.assumedLeaseStops ?? 0);
  const overrunJobs = sum(rounds, (round) => round.overrunJobs ?? 0);
  const longestJobs = rounds.flatMap((round) => round.longestMeasuredJobMs ?? []);
  // The longest outage without recovery is the one that the reports describe.
  const stuckMs = ({ outages }: Round): number => Math.max(0, ...outages.filter((one) => !one.hasEnded).map(lengthOf));
  const stuck = rounds.filter(
    (round) => round.lastActivity !== undefined && (stuckMs(round) > 0 || round === rounds.at(-1)),
  );
  const lastActivity = stuck.sort((one, other) => stuckMs(other) - stuckMs(one)).at(0)?.lastActivity;
  return {
    outages: rounds.flatMap(({ outages }) => outages),
    ...(lastActivity && { lastActivity }),
    ...(unsent.count + unsent.surplus > 0 && { unsent }),
    ...(lostInOutages.gaveUp + lostInOutages.failed > 0 && { lostInOutages }),
    ...(cutOff && { cutOff }),
    ...(cutShortJobs > 0 && { cutShortJobs }),
    ...(assumedLeaseStops > 0 && { assumedLeaseStops }),
    ...(overrunJobs > 0 && { overrunJobs }),
    ...(longestJobs.length > 0 && { longestMeasuredJobMs: Math.max(...longestJobs) }),
  };
}
