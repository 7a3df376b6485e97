import { endedBeforeMetrics } from '../../measure/metrics/metrics.js';
import { countOf, plural } from '../../base/words.js';
import { isUndecided } from '../../measure/metrics/status.js';
import {
  sentinelCount,
  type Result,
  type RunResult,
  type ThresholdResult,
  type Verdict,
} from '../../contract/index.js';
import { holdText } from '../../rules/lease-text.js';
import {
  formatCount,
  formatFigure,
  formatMs,
  formatNumber,
  formatPercent,
  formatSettingMs,
  formatUs,
} from '../../base/units.js';
import { isInvalid, isViolation, isExclusion } from '../../verify/checks/shared/run-checks.js';
import { failedShare, sharesText } from '../../measure/metrics/failed.js';
import type { Fact } from '../shared/page.js';
import { libraryOf, roundsWord } from './run-facts.js';
import { headingText, shortLoadHeading } from './loads.js';
import { assess } from '../../measure/metrics/assessment.js';
import { openShareFor } from '../../measure/metrics/thresholds.js';
import { isMetricLowerBound } from '../../measure/metrics/exported.js';
import { busyErrorsText } from './errors.js';
import { replayLines } from '../../rules/replay-text.js';
import { neededDurationOf } from '../../measure/metrics/run-validity.js';

export const versionLine = ({ environment, seed, startedAt }: Result): string =>
  `lockbench ${environment.lockbench}, seed ${seed}, ${startedAt}`;

export function clientsText({ workers, contenders, isolate }: RunResult): string {
  const threads = isolate === 'thread' ? plural(workers, 'thread') : plural(workers, 'process', 'processes');
  return `${contenders} ${plural(contenders, 'client')} in ${workers} ${threads}`;
}

/** Returns text such as "1 key for 10.0s (3 rounds)". */
export function keysAndTimeText(run: RunResult, noun: string): string {
  const { keys, keyChoice, repeats, durationMs } = run;
  const choice = keys > 1 && keyChoice !== 'recorded' ? ` (--key-choice ${keyChoice})` : '';
  const rounds = repeats.length > 1 ? ` (${repeats.length} ${roundsWord(run)})` : '';
  return `${formatCount(keys)} ${plural(keys, noun)}${choice} for ${formatMs(durationMs)}${rounds}`;
}

export function planLines(result: Result): readonly string[] {
  const { runs } = result;
  const run = runs.at(0);
  if (run === undefined) return [versionLine(result), 'no run was measured'];
  const { workers, contenders, load, thinkMs } = run;
  const machines =
    run.machines === undefined ? '' : ` on ${run.machines.length} ${plural(run.machines.length, 'machine')}`;
  const pace =
    load.targetHz === null
      ? `Each client held the lock for ${holdText(run)}, with a think time of ${formatSettingMs(thinkMs)}`
      : `Together, they requested the lock ${formatNumber(load.targetHz)}${load.rampToHz === undefined ? '' : ` to ${formatNumber(load.rampToHz)}`} times per second (--load ${load.shape}), and held each lock for ${holdText(run)}`;
  return [
    versionLine(result),
    `${clientsText(run)}${machines}${workers === 1 ? '' : ` (--contenders ${contenders / workers} in each)`} used ${keysAndTimeText(run, 'key')}. ${pace}.`,
    ...replayLines(run.replay),
    `options: --ttl ${formatSettingMs(run.givenTtlMs ?? run.ttlMs)}, --wait ${formatSettingMs(run.waitMs)}, --workload ${run.workload}${run.holder === 'naive' ? ', --holder naive (clients did not check their lease)' : ''}`,
    ...otherTtls(runs),
  ];
}

/** Returns a line for each test that ignores `--ttl` and uses its own TTL. */
function otherTtls(runs: readonly RunResult[]): readonly string[] {
  const parts = [
    ['the simulation', ({ lockTest }: RunResult) => lockTest?.ttlMs],
    ['the late-release phase', ({ lateHolders }: RunResult) => lateHolders?.ttlMs ?? undefined],
  ] as const;
  return parts.flatMap(([part, ttlOf]) => {
    const leased = runs.filter((run) => ttlOf(run) !== undefined);
    const groups = [...Map.groupBy(leased, (run) => formatSettingMs(ttlOf(run)!))];
    const texts = groups.map(([ttl, of]) =>
      groups.length === 1 ? ttl : `${ttl} (${of.map(({ strategy }) => strategy).join(', ')})`,
    );
    return texts.length === 0 ? [] : [`TTL in ${part}: ${texts.join(', ')}`];
  });
}

export function setupFacts({ runs, environment }: Result): readonly Fact[] {
  return sharedFacts(runs, (run) => {
    if (run.topology.kind === 'none') return ['no server', ...resourceTexts(run)].join('; ');
    if (run.lockTest?.usedServers?.length === 0)
      return ['servers that lockbench did not provide', ...resourceTexts(run)].join('; ');
    const library = libraryOf(run);
    const version = environment.clients[library];
    const { package: published } = run.clientOptions;
    const design = typeof published === 'string' ? `${published} on ` : '';
    const name = library === 'node:http2' ? 'HTTP/2 of Node.js' : library;
    const client =
      run.lockTest !== undefined
        ? 'connected with its own client'
        : `connected with ${design}${version === undefined ? name : `${name} ${version}`}`;
    return [topologyText(run), ...latencyTexts(run), durabilityText(run), client, ...resourceTexts(run)].join('; ');
  });
}

function topologyText({ topology: { kind, nodes, replicas } }: RunResult): string {
  const withReplicas = `a primary with ${replicas} ${plural(replicas, 'replica')}`;
  switch (kind) {
    case 'cluster':
      return nodes === 1 ? '1 node' : `a cluster of ${nodes} nodes`;
    case 'quorum':
      return `${nodes} independent ${plural(nodes, 'master')}`;
    case 'redis-cluster':
      return `a Redis Cluster with ${nodes} primaries and ${replicas} replicas`;
    case 'replicated':
      return withReplicas;
    case 'sentinel':
      return `${withReplicas} and ${sentinelCount} sentinels`;
    default:
      return '1 server';
  }
}

/**
 * Returns text about the latency that the user added, such as `--latency makes round trips longer: 2ms for server 1,
 * 40ms for server 2`.
 */
function latencyTexts({ latencyMs, nodes, zones }: RunResult): readonly string[] {
  if (zones !== undefined)
    return zones.servers.flatMap((names, at) =>
      names.length === 0 ? [] : `zone ${at + 1}, ${formatSettingMs(zones.roundTripsMs[at])} away: ${names.join(', ')}`,
    );
  if (latencyMs.every((ms) => ms === 0)) return [];
  if (latencyMs.length === 1) return [`--latency makes each round trip ${formatSettingMs(latencyMs[0])} longer`];
  const added = latencyMs.slice(0, nodes).map((ms, at) => {
    const beyond = at === latencyMs.length - 1 && nodes > latencyMs.length ? ' and all further servers' : '';
    return `${formatSettingMs(ms)} for server ${at + 1}${beyond}`;
  });
  return [`--latency makes each round trip longer: ${added.join(', ')}`];
}

function resourceTexts({ resource, fencing }: RunResult): readonly string[] {
  if (resource === 'none') return [];
  if (resource === 'memory') return ['the protected data is in shared memory'];
  if (fencing === 'off') return ['the protected data is in a separate process, which does not check fencing tokens'];
  if (fencing === 'unique')
    return ['the protected data is in a separate process, which rejects duplicates with a unique key'];
  const rejected = fencing === 'writes' ? 'writes' : 'reads and writes';
  return [`the protected data is in a separate process, which rejects ${rejected} with an old fencing token`];
}

function durabilityText({ backend, durability, persistence, topology: { nodes } }: RunResult): string {
  if (backend !== 'redis') {
    if (durability === 'none') return 'locks are not stored on disk (a restart deletes all locks)';
    if (durability === 'unknown') return 'it is unknown whether the servers write locks to disk';
    const who = nodes === 1 ? 'the server has' : 'most nodes have';
    const synced = `an acquire succeeds when ${who} written it to disk`;
    if (['fsync', 'quorum fsync'].includes(durability)) return synced;
    if (['fsync (assumed)', 'quorum fsync (assumed)'].includes(durability))
      return `${synced} (assumed, because the servers do not report it)`;
    return `an acquire succeeds when ${who} confirmed it, even if it is not on disk yet`;
  }
  switch (persistence) {
    case 'none':
      return 'no persistence (a restart deletes all locks)';
    case 'everysec':
      return 'append-only file, written to disk every second (a crash can delete the locks of the last second)';
    case 'unknown':
      return 'persistence unknown (the servers do not report it)';
    case 'always':
      return 'append-only file, written to disk before every reply';
  }
}

/**
 * Returns the results of all checks for each lock, such as `FAILED: mutual-exclusion (412 times). 8 checks passed`.
 */
export function checkFacts({ runs }: Result): readonly Fact[] {
  return sharedFacts(runs, (run) => {
    const { verdicts } = run;
    const titles = { fail: 'FAILED', undecided: 'Inconclusive' } as const;
    const parts = (['fail', 'undecided'] as const).flatMap((kind) => {
      const found = verdicts.filter(({ verdict }) => verdict === kind);
      // Two checks test mutual exclusion. If both have the same result, list only the first.
      const second = found.filter(isExclusion).at(1);
      const shown = found.filter((verdict) => verdict !== second);
      return shown.length === 0 ? [] : `${titles[kind]}: ${shown.map((one) => checkText(one, run)).join(', ')}`;
    });
    const passed = verdicts.filter(({ verdict }) => verdict === 'pass').length;
    if (passed > 0) parts.push(`${passed} ${plural(passed, 'check')} passed`);
    return parts.length === 0 ? 'no checks ran' : parts.join('. ');
  });
}

function checkText(verdict: Verdict, run: RunResult): string {
  if (verdict.verdict !== 'fail') return verdict.check;
  const blame = isViolation(verdict) || isInvalid(verdict) ? '' : ', not guaranteed by this lock';
  const { violations } = (isExclusion(verdict) && assess(run).failures.find(isExclusion)) || verdict;
  return `${verdict.check} (${countOf(violations, 'time')}${blame})`;
}

/**
 * Describes runs with a fixed request rate. Response times are measured from each request's scheduled start, so they
 * include any delay in sending it.
 */
export function rateFacts({ runs }: Result): readonly Fact[] {
  return runs
    .filter(({ load }) => load.targetHz !== null && load.achievedHz !== null && load.rampToHz === undefined)
    .map(({ strategy, load: { achievedHz, targetHz }, latencyUs }) => ({
      labels: [strategy],
      text:
        `${formatNumber(achievedHz)} requests/s (${formatPercent(achievedHz! / targetHz!)} of --rate), ` +
        `p99 response time ${formatUs(latencyUs.response.p99)}, started ${formatUs(latencyUs.sendDelay.p99)} late (p99)`,
    }));
}

export function thresholdFacts({ runs }: Result): readonly Fact[] {
  const facts = runs.flatMap((run) =>
    run.thresholds.map((threshold) => ({
      labels: [run.strategy],
      text: endedBeforeMetrics(run)
        ? `? ${threshold.text}: not measured, because the run ended early`
        : `${isUndecided(threshold, run) ? '?' : threshold.ok ? '✓' : '✗'} ${threshold.text}${loadOfThreshold(threshold, run, run.freeKey ? ' (contended)' : '')}: ${thresholdText(threshold, run)}`,
    })),
  );
  const byText = Map.groupBy(facts, ({ text }) => text);
  return [...byText].map(([text, of]) => ({ text, labels: of.flatMap(({ labels }) => labels) }));
}

/** Returns the measured value of a threshold, such as `631us` or `at least 2.00s`. */
export function measuredText(threshold: ThresholdResult, run?: RunResult): string {
  const { observed, unit, metric } = threshold;
  if (threshold.isUpperBound)
    return `at most ${formatFigure(observed, unit)} (the maximum, because there are too few samples for the percentile)`;
  if (threshold.lowerPercentile !== undefined)
    return `at least ${formatFigure(observed, unit)} (the ${threshold.lowerPercentile}, because there are too few samples for the percentile)`;
  const bound = run !== undefined && isMetricLowerBound(metric, run) ? 'at least ' : '';
  const scope = /^acquire\.(?!count)/.test(metric) ? ' without waiting' : '';
  return bound + formatFigure(observed, unit) + scope;
}

/** Returns the result of a threshold, such as `631us` or `631us, failed`. */
export function thresholdText(threshold: ThresholdResult, run?: RunResult): string {
  const { observed, ok, why } = threshold;
  if (neededDurationOf(threshold) !== undefined) return `inconclusive, because ${why}`;
  if (run !== undefined && isUndecided(threshold, run))
    return `inconclusive, because this run ${ok ? 'could not have shown a violation' : 'cannot be trusted'}`;
  if (threshold.isUnconfirmed) return `cannot be confirmed, because ${why}`;
  if (observed === null) return `failed, because ${why}`;
  const value = measuredText(threshold, run) + omittedText(threshold, run);
  if (!ok) return `${value}, failed`;
  return run === undefined ? value : value + failedHint(threshold, run);
}

/** Says what the metric of a threshold leaves out. */
function omittedText(threshold: ThresholdResult, run: RunResult | undefined): string {
  if (threshold.isSimulated) return ' in the simulation';
  if (run !== undefined && threshold.metric === 'errors') return busyErrorsText(run);
  if (threshold.metric !== 'failed' || run === undefined) return '';
  const open = openShareFor(threshold, run);
  return open === 0 ? ' (0 % unfinished)' : ` (${sharesText(open, threshold.observed ?? 0)})`;
}

/** Points to the metric `failed`, because requests can fail quickly and without an error. */
function failedHint({ metric, unit }: ThresholdResult, run: RunResult): string {
  const share = failedShare(run) ?? 0;
  const missesFailures = metric === 'errors' || unit === 'us';
  if (share === 0 || !missesFailures || run.thresholds.some((one) => one.metric === 'failed')) return '';
  return `, but ${formatPercent(share)} of requests failed. To check that, add --threshold failed==0`;
}

function sharedFacts(runs: readonly RunResult[], textOf: (run: RunResult) => string): readonly Fact[] {
  return [...Map.groupBy(runs, textOf)].map(([text, of]) => ({ labels: of.map(({ strategy }) => strategy), text }));
}

/**
 * Returns the name of the load that a threshold has evaluated, in brackets. Calls have only one load.
 * @param main The name of the main load. Default: its settings
 */
export function loadOfThreshold({ metric }: ThresholdResult, run: RunResult, main?: string): string {
  if (run.calls !== undefined) return '';
  if (metric === 'errors' && run.lockTest !== undefined && run.freeKey !== null) return ' (both loads)';
  if (/^(cost|growth)\./.test(metric)) return ' (on the simulated clock)';
  return metric.startsWith('uncontended.') ? ' (uncontended)' : (main ?? ` (${headingText(shortLoadHeading(run))})`);
}
