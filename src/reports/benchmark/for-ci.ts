/** The test cases and chart values that CI servers read. */
import type { Result, RunResult, ThresholdResult, Verdict } from '../../contract/index.js';
import { isInvalid, isViolation } from '../../verify/checks/shared/run-checks.js';
import { timings } from '../../measure/compare/history.js';
import { assess } from '../../measure/metrics/assessment.js';
import { isMetricLowerBound } from '../../measure/metrics/exported.js';
import { tripsToLock } from '../../measure/metrics/free-lock.js';
import { metricNamed, valueOf } from '../../measure/metrics/metrics.js';
import { evidenceItemsOf, reasonOf, sentence } from '../shared/evidence.js';
import { type ChartPoint, type JunitCase, type TestSuite } from '../shared/page.js';
import { baselineCases } from './baseline.js';
import { libraryOf } from './run-facts.js';
import { loadOfThreshold, thresholdText } from './facts.js';
import { isUndecided } from '../../measure/metrics/status.js';

export interface SuiteTexts {
  summary(run: RunResult): string;
  failure(run: RunResult, verdict: Verdict): string;
}

/** Converts checks and thresholds to test cases for CI. Only results that cause a non-zero exit code are failures. */
export function suiteOf(run: RunResult, result: Result, texts: SuiteTexts): TestSuite {
  const reasons = assess(run).whyInvalid.map(sentence);
  return {
    name: run.strategy,
    summary: texts.summary(run),
    durationMs: run.durationMs,
    properties: {
      seed: result.seed,
      plan: result.folder === null ? 'not stored' : `${result.folder}/plan.json`,
      lockbench: result.environment.lockbench,
      client: libraryOf(run),
      nodes: run.nodes,
      exitCode: result.exitCode,
      partial: result.partial,
    },
    cases: [
      ...run.verdicts.map((verdict): JunitCase => ({
        name: verdict.check,
        group: 'check',
        ...caseOf(run, verdict, texts),
      })),
      ...baselineCases(result, run),
      ...run.thresholds.map((threshold): JunitCase => ({
        name: threshold.text,
        group: 'threshold',
        outcome: thresholdOutcome(threshold, run),
        message: thresholdText(threshold, run) + loadOfThreshold(threshold, run),
      })),
      {
        name: 'validity',
        group: 'validity',
        outcome: reasons.length > 0 ? 'error' : 'passed',
        message: reasons.join('; '),
      },
    ],
  };
}

function thresholdOutcome(threshold: ThresholdResult, run: RunResult): JunitCase['outcome'] {
  if (isUndecided(threshold, run)) return 'skipped';
  return threshold.ok ? 'passed' : 'failure';
}

function caseOf(
  run: RunResult,
  verdict: Verdict,
  texts: SuiteTexts,
): Pick<JunitCase, 'outcome' | 'message' | 'evidence'> {
  const evidence = evidenceItemsOf(verdict);
  if (verdict.verdict === 'pass') return { outcome: 'passed', message: '', evidence };
  if (verdict.verdict === 'undecided')
    return { outcome: 'skipped', message: `inconclusive: ${reasonOf(verdict)}`, evidence };
  const message = texts.failure(run, verdict);
  if (isInvalid(verdict)) return { outcome: 'error', message, evidence };
  if (isViolation(verdict)) return { outcome: 'failure', message, evidence };
  return { outcome: 'skipped', message: `not guaranteed by this lock: ${message}`, evidence };
}

/** The metrics that are exported to github-action-benchmark. Do not rename them: the names identify stored values. */
const charts: readonly (readonly [metric: string, better: ChartPoint['better'], name: string, unit: string])[] = [
  ['acquire.p50', 'smaller', 'acquire p50', 'us'],
  ['acquire.p99', 'smaller', 'acquire p99', 'us'],
  ['release.p99', 'smaller', 'release p99', 'us'],
  ['wait.p99', 'smaller', 'wait p99', 'us'],
  ['commandsPerGrant', 'smaller', 'commands per grant', 'commands'],
  ['violations', 'smaller', 'violations', 'violations'],
  ['throughput', 'bigger', 'grants', 'per second'],
  ['handoffs', 'bigger', 'hand-offs', 'per second'],
  ['jain', 'bigger', 'fairness', "Jain's index"],
  ['uncontended.wait.p50', 'smaller', 'uncontended wait p50', 'us'],
  ['uncontended.wait.p99', 'smaller', 'uncontended wait p99', 'us'],
  ['uncontended.throughput', 'bigger', 'uncontended throughput', 'per second'],
];

/** The exported costs of an uncontended acquire. Smaller is better, and their names identify stored values too. */
const costCharts: readonly (readonly [name: string, unit: string, of: (run: RunResult) => number | null])[] = [
  ['uncontended p50 of 1 client', 'us', timings.oneClientP50],
  ['uncontended client CPU time', 'us', timings.clientCpu],
  ['uncontended round trips', 'round trips', tripsToLock],
  ['uncontended commands', 'commands', ({ freeKey }) => freeKey?.commandsPerGrant ?? null],
];

/** Returns the values for charts. Leaves out missing values and lower bounds, which would look like improvements. */
export function pointsOf(run: RunResult, { seed }: Result): readonly ChartPoint[] {
  const extra = `grants: ${run.grants}, servers: ${run.nodes}, client: ${libraryOf(run)}, seed: ${seed}`;
  const ofMetrics = charts.flatMap(([metricName, better, name, unit]) => {
    const metric = metricNamed(metricName);
    if (!metric) return [];
    const value = valueOf(metric, run);
    if (value === null || isMetricLowerBound(metricName, run)) return [];
    const rounds = run.repeats.flatMap((round) => metric.ofRound?.(round) ?? []);
    const range = rounds.length < 2 ? {} : { range: [Math.min(...rounds), Math.max(...rounds)] as const };
    return [{ better, name: `${run.strategy}: ${name}`, unit, value, ...range, extra }];
  });
  const ofCosts = costCharts.flatMap(([name, unit, of]): ChartPoint[] => {
    const value = of(run);
    return value === null ? [] : [{ better: 'smaller', name: `${run.strategy}: ${name}`, unit, value, extra }];
  });
  return [...ofMetrics, ...ofCosts];
}
