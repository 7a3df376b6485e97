/** Assesses a sweep over the settings of a user's lock: which of them meet the thresholds, and which one to recommend. */
import {
  exitCodes,
  mostSeriousExitCode,
  type Plan,
  type RunResult,
  type Settings,
  type VariedOption,
} from '../../contract/index.js';
import { variableOf } from '../../rules/env-values.js';
import { closeCallsOf, isTie, type CloseCall } from '../metrics/close-calls.js';
import { hasFailed } from '../metrics/assessment.js';
import { isLatency, metricNamed, valueOrReason } from '../metrics/metrics.js';
import { assessAlone, lacksRecords } from '../metrics/status.js';
import type { SweepRun } from './runs.js';
import { batchSize } from './side-by-side.js';
import { takesTurns } from '../../rules/sweep-turns.js';

export type SettingOutcome = 'meets' | 'too close' | 'warns' | 'inconclusive' | 'fails' | 'unsafe';

export interface AssessedSetting {
  readonly settings: Settings;
  readonly run: RunResult;
  readonly outcome: SettingOutcome;
  readonly closeCalls: readonly CloseCall[];
}

/** The plan or the result of a lock. */
interface Lock {
  readonly env?: readonly string[];
  readonly calls?: unknown;
}

/** Returns true if a sweep varies an environment variable of one adapter, without faults. */
export function isTuning(
  options: readonly VariedOption[],
  locks: readonly Lock[],
  faults: readonly unknown[],
): boolean {
  const isOneAdapter = locks.length === 1 && locks[0].env !== undefined && locks[0].calls === undefined;
  return isOneAdapter && faults.length === 0 && options.some(({ name }) => variableOf(name) !== null);
}

/** In the usual 30 s at 100 requests per second, a p99 varies by a factor of two, which leaves most limits undecided. */
export const decisiveRoundMs = 65_000;

/** Returns true if a longer round helps to decide the thresholds, and all settings share the time that it takes. */
export function needsDecisiveRound(options: readonly VariedOption[], plans: readonly Plan[]): boolean {
  const isShort = ({ strategies, faults, thresholds, replay, durationMs }: Plan): boolean =>
    isTuning(options, strategies, faults) && thresholds.length > 0 && !replay && durationMs < decisiveRoundMs;
  return plans.length > 1 && plans.every(isShort) && !plans.some(takesTurns) && batchSize(plans) === plans.length;
}

function outcomeOf(run: RunResult, isIncomplete: boolean, closeCalls: readonly CloseCall[]): SettingOutcome {
  if (hasFailed(run)) return 'unsafe';
  const { status } = assessAlone(run, isIncomplete);
  if (status === 'INCONCLUSIVE') return 'inconclusive';
  if (run.thresholds.some(({ ok }) => !ok)) return 'fails';
  if (closeCalls.length > 0) return 'too close';
  return status === 'WARN' ? 'warns' : 'meets';
}

export function assessSettings(runs: readonly SweepRun[]): readonly AssessedSetting[] {
  return runs.flatMap(({ settings, result }) => {
    const run = result?.runs.at(0);
    if (result === null || run === undefined) return [];
    const closeCalls = closeCallsOf(run);
    return { settings, run, closeCalls, outcome: outcomeOf(run, lacksRecords(result), closeCalls) };
  });
}

export function valueOfMetric(name: string, run: RunResult): number {
  const metric = metricNamed(name);
  const value = metric && valueOrReason(metric, run);
  return typeof value === 'number' ? value : Infinity;
}

/**
 * Returns the settings that meet the thresholds, the best first, the metric that ranks them, and those that tie with the
 * best. If none meets them clearly, ranks those that stayed within them.
 */
export function rankedSettings(all: readonly AssessedSetting[]): {
  metric: string;
  ranked: readonly AssessedSetting[];
  tied: readonly AssessedSetting[];
} {
  const byOutcome = Map.groupBy(all, ({ outcome }) => outcome);
  const meeting = byOutcome.get('meets') ?? byOutcome.get('too close') ?? [];
  const limited = meeting
    .at(0)
    ?.run.thresholds.find(({ metric, operator }) => isLatency(metric) && operator.startsWith('<'));
  const isKnown = (name: string): boolean => meeting.every(({ run }) => valueOfMetric(name, run) < Infinity);
  const metric = [limited?.metric ?? 'wait.p99'].find(isKnown) ?? 'wait.mean';
  const measured = ({ run }: AssessedSetting) => ({ run, us: valueOfMetric(metric, run) });
  const ranked = meeting.toSorted((a, b) => measured(a).us - measured(b).us);
  return { metric, ranked, tied: ranked.slice(1).filter((one) => isTie(metric, measured(ranked[0]), measured(one))) };
}

/** Returns whether a setting has had all the simulation that the user has asked for. */
export const isSimulated = ({ lockTest }: RunResult): boolean =>
  lockTest !== undefined && (lockTest.isUnsearched !== true || lockTest.isSearchSkipped === true);

/** Like any sweep, it passes only if all its settings do. A limit that was met, but lies within an interval, is no pass. */
export function tuningExitCode(runs: readonly SweepRun[]): number {
  const all = assessSettings(runs);
  const close = all.filter(({ outcome }) => outcome === 'too close').map(({ settings }) => settings);
  const decided = runs.flatMap(({ settings, exitCode }) =>
    close.includes(settings) ? [] : (exitCode ?? exitCodes.ok),
  );
  const worst = mostSeriousExitCode(decided);
  const isOpen = close.length > 0 || !all.some(({ run }) => isSimulated(run));
  return worst === exitCodes.ok && isOpen ? exitCodes.invalid : worst;
}

/**
 * Returns the setting to simulate next: the best one that has shown no bug. If no setting meets the thresholds, one is
 * still simulated, because the lock may have a bug with all of them. Null if nothing is left to do.
 */
export function nextToSimulate(runs: readonly SweepRun[]): AssessedSetting | null {
  const all = assessSettings(runs);
  const best = rankedSettings(all).ranked.at(0);
  if (best !== undefined) return isSimulated(best.run) ? null : best;
  if (all.some(({ run }) => isSimulated(run))) return null;
  return all.at(0) ?? null;
}
