import type { CallFigures, Result, RunResult, StoredHistograms, Verdict } from '../../contract/index.js';
import { commandLine } from '../../base/command-line.js';
import { withEarlierNames } from '../../base/earlier-names.js';
import { omit } from '../../base/omit.js';
import { shellQuoted } from '../../base/shell-text.js';
import { formatCount, formatNumber, formatUs } from '../../base/units.js';
import { isInvalid, isViolation } from '../../judge/checks/shared/run-checks.js';
import { metricNamed, valueOf } from '../../measure/metrics/metrics.js';
import { evidenceItemsOf, reasonOf, sentence } from '../shared/evidence.js';
import {
  levels,
  outcomeOf,
  type Block,
  type ChartPoint,
  type Facts,
  type Finding,
  type Page,
  type TestCase,
  type TestSuite,
  type Timeline,
  type Table,
} from '../shared/page.js';
import { partialText, safetyAnswer, summaryOfRun } from './answer.js';
import { callsTables } from './calls.js';
import { growthOf } from './diagnosis.js';
import { nounOf, createFinding, runsWithoutLock, libraryOf, throughputOf, windowMs } from './contestant.js';
import { simulatedLocks, uncheckedBugs, withDiagnostics } from './simulated.js';
import { isCutOff } from '../shared/timeline.js';
import {
  checkFacts,
  isUndecided,
  judgedLoad,
  planLines,
  rateFacts,
  setupFacts,
  thresholdFacts,
  thresholdText,
} from './facts.js';
import { faultFacts, faultFindings } from './faults.js';
import { figuresOf } from './figures.js';
import { firstVersionOf } from './first-version.js';
import { baselineCases, withBaselineAnswer } from './baseline.js';
import { machinesOf } from './machines.js';
import { csvTableOf } from './columns.js';
import { refusalFindings } from './refusals.js';
import { failureText } from './failed-checks.js';
import { cleanFindings, harmFindings, invalidityFindings, undecidedFindings } from './verdicts.js';
import { withViolations } from './violations.js';
import { shareZones, zoneMapOf } from './zones.js';
import { failoverSummary } from './failover-answer.js';
import { failoverBars, failoverRuns } from './failover-table.js';
import { plural } from '../shared/text.js';
import { costTables, troubleTables } from './further-tables.js';
import { mainTable, metricCell } from './main-table.js';
import { storedWarningTexts, warningsOf } from './warnings.js';
import { assess, isSafetyInconclusive } from '../../measure/metrics/assessment.js';
import { withExportedFields } from '../../measure/metrics/exported.js';
import { errorTables, type LogLines } from './errors.js';
import { exitLineOf } from './exit-line.js';
import { contentionTables } from './contention.js';

/**
 * Creates the report of a run. `histograms` reads the recorded latencies from files, and is called only by formats that
 * need them. Pass `logLines` only for a page that a terminal prints, because logs can contain secrets.
 */
export function runPage(
  result: Result,
  histograms: () => readonly StoredHistograms[] = () => [],
  logLines?: LogLines,
): Page {
  const { runs, environment, exitCode, folder, seed } = result;
  const { cores, cpu, os, node, commit } = environment;
  const repeat =
    folder === null
      ? { text: 'To repeat this run, use the same options and add:', command: `--seed ${seed}` }
      : {
          text: `To repeat this run with the same seed (${seed}):`,
          command: commandLine(`--plan ${shellQuoted(`${folder}/plan.json`)}`),
        };
  const isElsewhere = runs.length > 0 && runs.every(({ lockTest }) => lockTest?.usedServers?.length === 0);
  const servers = isElsewhere
    ? 'servers that lockbench did not provide'
    : [...new Set(environment.servers.map(({ version }) => version))].join(', ');
  const failovers = failoverRuns(runs);
  const page: Page = {
    title: 'lockbench',
    outcome: outcomeOf(exitCode, !runs.some(isSafetyInconclusive)),
    ...(failovers.length > 0 ? failoverSummary(result, failovers) : summaryOfRun(result)),
    ...(failovers.length > 0 && { failovers: failoverBars(failovers) }),
    ...exitLineOf(exitCode, runs),
    intro: planLines(result),
    blocks: blocksOf(result, logLines),
    repeat,
    ...(servers === '' ? {} : { servers }),
    environment: `${servers === '' ? '' : `${servers}, `}${cores} cores, ${cpu}, ${os}, Node ${node}${commit === null ? '' : `, commit ${commit}`}.`,
    startedAt: result.startedAt,
    partial: result.partial ? partialText(result) : null,
    folder,
    document: withEarlierNames({ ...result, runs: runs.map(withExportedFields) }),
    firstVersion: () => firstVersionOf(result),
    suites: runs.map((run) => suiteOf(run, result)),
    csvTable: csvTableOf(result),
    points: runs.filter((run) => !runsWithoutLock(run)).flatMap((run) => pointsOf(run, result)),
    histograms,
    overTime: runs
      .filter((run) => !isEventful(run) && run.series.length > 0)
      .map(timelineOf)
      .concat(runs.flatMap(timelinesOfCalls)),
    ...rampTrends(runs),
    ...(shareZones(runs) && { zones: zoneMapOf(runs) }),
    ...(hasCalls(runs) && { hasCalls: true }),
    shares: runs.flatMap(({ strategy, calls, fairness: { grantsOf = [], waitUsOf = [] } }) =>
      grantsOf.length < 2 || calls !== undefined ? [] : [{ label: strategy, grantsOf, waitUsOf }],
    ),
  };
  return withBaselineAnswer(page, result);
}

const mostCurves = 6;

/** Returns the calls that get charts of their own, the slowest one first. */
function callsOfMix({ calls }: RunResult): readonly CallFigures[] {
  const all = calls?.calls.filter(({ requests, series }) => requests?.asked && series?.length) ?? [];
  return all.length < 2 ? [] : all.sort((a, b) => b.responseUs!.mean! - a.responseUs!.mean!);
}

function timelinesOfCalls(run: RunResult): Timeline['contestants'] {
  const whole = timelineOf(omit(run, 'joinedSeries'));
  return callsOfMix(run).map(({ name, series }) => ({ ...whole, label: name, series: series! }));
}

const hasCalls = (runs: readonly RunResult[]): boolean => runs.some(({ calls }) => calls !== undefined);

/** Returns the chart of the waiting time against the rate, if the run is a ramp. */
function rampTrends(runs: readonly RunResult[]): Pick<Page, 'trends'> {
  // Each call of a mix gets a curve, against the rate of all calls.
  const lines = runs.flatMap<Pick<RunResult, 'strategy' | 'load' | 'series' | 'capacityHz'>>((run) =>
    callsOfMix(run).length === 0
      ? run
      : callsOfMix(run)
          .slice(0, mostCurves)
          .map(({ name, series }) => ({
            strategy: name,
            load: run.load,
            capacityHz: run.capacityHz ?? null,
            series: series!.map((point, at) => ({ ...point, wantedHz: run.series[at]!.wantedHz! })),
          })),
  );
  const curves = lines.flatMap(({ strategy, series, load, capacityHz }) => {
    const known = series.filter((point) => (point.p90Us ?? 0) > 0 && point.wantedHz !== undefined && !isCutOff(point));
    if (load.rampToHz === undefined || known.length < 2) return [];
    const growth = growthOf(series);
    // If the requests at the bend never ended, the ring marks the last point before it.
    const bend = growth === null ? -1 : known.findLastIndex(({ tMs }) => tMs <= series[growth.at].tMs);
    const points = known.map(({ wantedHz, p90Us, p50Us }) => ({ x: wantedHz!, value: p90Us!, median: p50Us ?? 0 }));
    const detail = bend < 0 ? 'no knee' : `knee at ${formatNumber(points[bend]!.x)} per second`;
    return { label: strategy, detail, points, ...(bend >= 0 && { bend }), ...(capacityHz && { capacityHz }) };
  });
  if (curves.length === 0) return {};
  const title = `${hasCalls(runs) ? 'Call duration' : 'Wait'} by request rate`;
  const hint =
    'The thick line is the p90, and the thin one the median. A ring marks the knee: from there on, the p90 stays above three times its starting value. A dashed line marks the capacity. Rates at which 10 % or more of the requests never finished are omitted. Both axes are logarithmic.';
  return { trends: [{ title, hint, others: '', unit: 'us', xAxis: `${nounOf(runs[0]!)}s per second`, curves }] };
}

/** Creates the report of `bench check`, which contains only the results of the checks. */
export function checkedPage(result: Result, histograms: () => readonly StoredHistograms[]): Page {
  const checks: Facts = { kind: 'facts', title: 'Checks', facts: checkFacts(result) };
  const missing = storedWarningTexts(result).map((text) => createFinding('warning', null, text));
  const invalid = result.runs.flatMap(invalidityFindings);
  const findings = [...result.runs.flatMap(harmFindings), ...invalid, ...missing, ...undecidedFindings(result)];
  return {
    ...omit(runPage(result, histograms), 'notes', 'status', 'exitLine', 'exitWarning'),
    answer: [...safetyAnswer(result), ...uncheckedBugs(result.runs)],
    blocks: [...withViolations(result.runs, [checks]), ...findingsBlock(findings)],
  };
}

/** Returns whether a run had faults, outages or a rising rate. Only such runs get a timeline in the text reports. */
function isEventful({ faults, course, load }: RunResult): boolean {
  return faults.length > 0 || (course?.outages.length ?? 0) > 0 || load.rampToHz !== undefined;
}

function timelineOf(run: RunResult): Timeline['contestants'][number] {
  const { strategy: label, course, joinedSeries } = run;
  if (joinedSeries !== undefined && !isEventful(run))
    return { label, windowMs: joinedSeries.at(-1)?.tMs ?? 1, series: joinedSeries, faults: [], isJoined: true };
  const outages = run.outages
    ?.filter(({ round }) => round === run.seriesRound)
    .map((one) => ({ ...one, silentServers: [] }));
  return {
    label,
    windowMs: run.series.at(-1)?.tMs ?? windowMs(run),
    series: run.series,
    ...(run.calls !== undefined && { hasCalls: true }),
    faults: run.faults.filter(({ round }) => round === run.seriesRound),
    ...(course === undefined ? {} : course),
    ...(run.faults.length > 0 && outages !== undefined && { outages }),
    ...(run.capacityHz != null && { capacityHz: run.capacityHz }),
  };
}

export function mainTables({ runs, baseline }: Result): readonly Table[] {
  return [mainTable(runs), ...troubleTables(runs), ...contentionTables(runs), ...(baseline ? [] : costTables(runs))];
}

function blocksOf(result: Result, logLines?: LogLines): readonly Block[] {
  const { runs } = result;
  if (runs.length === 0) return findingsOf(result);
  const facts = (title: string, found: Facts['facts']): Facts[] =>
    found.length === 0 ? [] : [{ kind: 'facts', title, facts: found, isDetail: true }];
  const withFaults = runs.filter(isEventful);
  const ofRound = runs.some(({ repeats }) => repeats.length > 1) ? ' of one round' : '';
  const tables = hasCalls(runs)
    ? runs.flatMap(({ calls }) => (calls === undefined ? [] : callsTables(calls, runs[0]!)))
    : [...mainTables(result), ...machinesOf(runs), { ...figuresOf(runs), isDetail: true }];
  return [
    ...withDiagnostics(simulatedLocks(runs), withViolations(runs, [...tables, ...errorTables(runs, logLines)])),
    ...(withFaults.length === 0
      ? []
      : [
          {
            kind: 'timeline' as const,
            isDetail: true,
            title: `Timeline${ofRound}`,
            contestants: withFaults.map(timelineOf),
          },
        ]),
    ...facts('Arrival rate', rateFacts(result)),
    ...findingsOf(result),
    ...facts('Thresholds', thresholdFacts(result)).map((block) => ({ ...block, isDetail: false })),
    ...facts('Faults', faultFacts(result)),
    ...(hasCalls(runs) ? [] : [...facts('Setup', setupFacts(result)), ...facts('Checks', checkFacts(result))]),
  ];
}

/** Returns the report section "Findings", with the most serious findings first. */
export function findingsOf(result: Result): Block[] {
  if (hasCalls(result.runs)) return findingsBlock(warningsOf(result));
  const all = [
    ...[...result.runs.flatMap(harmFindings), ...refusalFindings(result.runs)].map((one) => ({
      ...one,
      isInAnswer: one.level !== 'warning',
    })),
    ...result.runs.flatMap(invalidityFindings),
    ...warningsOf(result),
    ...faultFindings(result),
    ...cleanFindings(result),
    ...undecidedFindings(result),
  ];
  return findingsBlock(levels.flatMap((level) => all.filter((one) => one.level === level)));
}

function findingsBlock(findings: readonly Finding[]): Block[] {
  return findings.length === 0 ? [] : [{ kind: 'findings', title: 'Findings', findings }];
}

/** Converts checks and thresholds to test cases for CI. Only results that cause a non-zero exit code are failures. */
function suiteOf(run: RunResult, result: Result): TestSuite {
  const reasons = assess(run).whyInvalid.map(sentence);
  return {
    name: run.strategy,
    summary: figuresText(run),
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
      ...run.verdicts.map((verdict): TestCase => ({ name: verdict.check, group: 'check', ...caseOf(run, verdict) })),
      ...baselineCases(result, run),
      ...run.thresholds.map((threshold): TestCase => ({
        name: threshold.text,
        group: 'threshold',
        outcome: isUndecided(threshold, run) ? 'skipped' : threshold.ok ? 'passed' : 'failure',
        message: thresholdText(threshold, run) + judgedLoad(threshold, run),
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

function caseOf(run: RunResult, verdict: Verdict): Pick<TestCase, 'outcome' | 'message' | 'evidence'> {
  const evidence = evidenceItemsOf(verdict);
  if (verdict.verdict === 'pass') return { outcome: 'passed', message: '', evidence };
  if (verdict.verdict === 'undecided')
    return { outcome: 'skipped', message: `inconclusive: ${reasonOf(verdict)}`, evidence };
  const message = run.calls === undefined ? failureText(run, verdict) : reasonOf(verdict);
  if (isInvalid(verdict)) return { outcome: 'error', message, evidence };
  if (isViolation(verdict)) return { outcome: 'failure', message, evidence };
  return { outcome: 'skipped', message: `not guaranteed by this lock: ${message}`, evidence };
}

function figuresText(run: RunResult): string {
  if (run.calls !== undefined)
    return `${formatNumber(throughputOf(run))} calls per second, p99 ${formatUs(run.waitUs.p99)}`;
  const figures = ['throughput', 'wait.mean', 'wait.p99'].map((name) => `${name} ${metricCell(name, run).text}`);
  return [...figures, violationsText(run)].join(', ');
}

function violationsText(run: RunResult): string {
  const { violations, checkedAcquires } = assess(run);
  if (isSafetyInconclusive(run)) return 'violations inconclusive';
  if (violations === null) return 'violations not checked';
  return `${formatCount(violations)} ${plural(violations, 'violation')} found in ${formatCount(checkedAcquires)} acquires`;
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
];

/** Returns the values for charts. Missing values are left out, because a chart would draw them as 0. */
function pointsOf(run: RunResult, { seed }: Result): readonly ChartPoint[] {
  const extra = `grants: ${run.grants}, servers: ${run.nodes}, client: ${libraryOf(run)}, seed: ${seed}`;
  return charts.flatMap(([metricName, better, name, unit]) => {
    const metric = metricNamed(metricName)!;
    const value = valueOf(metric, run);
    if (value === null) return [];
    const rounds = run.repeats.flatMap((round) => metric.ofRound?.(round) ?? []);
    const range = rounds.length < 2 ? {} : { range: [Math.min(...rounds), Math.max(...rounds)] as const };
    return [{ better, name: `${run.strategy}: ${name}`, unit, value, ...range, extra }];
  });
}
