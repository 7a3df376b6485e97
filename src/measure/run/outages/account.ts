/** Adds the outages of a round to its figures, and the requests that a closed loop did not send in them. */
import type { RunResult, UnsentRequests } from '../../../contract/index.js';
import { withLowerBounds } from '../../metrics/failed.js';
import { summariseLatency } from '../../record/hdr.js';
import { addHistogram, quantileNs } from '../../record/histogram.js';
import { slotMsOf } from '../../record/request-log.js';
import { withMedians, withQuantiles } from '../../record/request-series.js';
import type { Histograms, Round } from '../../record/round.js';
import type { MeasuredRound } from '../measure.js';
import { findOutages, outagesToStore, withSilentServers } from './find-outages.js';
import type { GrantGaps } from './grant-gaps.js';
import { correctionOf } from './unsent.js';
import { judgeFailover } from '../failover/recovery-verdict.js';

/** @param histograms Receives the added waits. */
export function withOutages(
  round: Round,
  { spec, measured }: Pick<MeasuredRound, 'spec' | 'measured'>,
  gaps: GrantGaps,
  histograms: Histograms,
): Round {
  const { plan, strategy, shape } = spec;
  const { course, history } = round;
  const silences = course?.outages.filter(({ silentServers }) => silentServers.length > 0) ?? [];
  // A call includes its job, so a slow call has no holder that explains it.
  const quickNs = quantileNs(histograms.service, strategy.calls === undefined ? 0.001 : 0.5);
  const quickMs = round.grantsInWindow === 0 ? 0 : (quickNs ?? 0) / 1e6;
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
  const loop = { logs, slotMs, faultMs, clients: plan.workers * plan.contenders, warmup: gaps.warmup };
  const correction = shape.open || started.length === 0 ? null : correctionOf(loop, outages);
  if (correction !== null) addHistogram(histograms.wait, correction.waits);
  const allLogs = [...logs, { call: null, slots: correction?.slots ?? [], responseNs: null }];

  const run = strategy.failover;
  const judged =
    run &&
    measured.failover &&
    judgeFailover(measured.failover, { ...facts, run, ttlMs: plan.ttlMs, sharedOutages: outages });
  const stored = outagesToStore(judged?.outages ?? outages);
  return {
    ...round,
    ...judged,
    outages: stored,
    history: { ...history, faults: history.faults.map((fault) => withMedians(fault, allLogs, slotMs)) },
    ...(course && { course: { ...course, outages: stored.map((outage) => withSilentServers(outage, silences)) } }),
    ...(correction && { unsent: correction.unsent, series: withQuantiles(round.series, allLogs, slotMs) }),
  };
}

/**
 * Returns the number of waits that the end of a round has cut short. lockbench then ends its faults, so a request that
 * has waited until then can succeed only through this help.
 */
function cutShortIn({ outages = [], series, requests, unsent }: Round): number {
  const hasRecovered = outages.every(({ hasEnded }) => hasEnded);
  const waiting = hasRecovered ? requests?.open : series.at(-1)?.planned?.backlog;
  return (waiting ?? 0) + (unsent?.open ?? 0);
}

/** Combines the outages and the waits of all rounds. */
export function accountOf(
  rounds: readonly Round[],
  waits: Float64Array,
): Pick<RunResult, 'waitUs' | 'outages' | 'unsent'> {
  const total = (name: keyof UnsentRequests): number =>
    rounds.reduce((sum, { unsent }) => sum + (unsent?.[name] ?? 0), 0);
  const unsent = { count: total('count'), failed: total('failed'), open: total('open'), surplus: total('surplus') };
  const summary = summariseLatency(waits, unsent.count);
  const cutShort = rounds.reduce((sum, round) => sum + cutShortIn(round), 0);
  return {
    waitUs: withLowerBounds(summary, cutShort / Math.max(1, summary.count + unsent.count)),
    outages: rounds.flatMap(({ outages = [] }) => outages),
    ...(unsent.count + unsent.surplus > 0 && { unsent }),
  };
}
