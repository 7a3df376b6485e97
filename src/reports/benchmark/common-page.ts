/** The parts that the reports of a lock and of an application have in common. */
import { exportedResult } from '../../measure/metrics/status.js';
import { commandLine } from '../../base/command-line.js';
import { shellQuoted } from '../../base/shell-text.js';
import { formatNumber } from '../../base/units.js';
import type { Result, RunResult } from '../../contract/index.js';
import { windowMs } from '../../measure/metrics/warnings/of-measurement.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { subjectOf, type Subject } from '../../rules/subject.js';
import { startupWords } from '../../user-code/permission.js';
import type { Summary } from '../shared/first-screen.js';
import {
  type Block,
  type Facts,
  type Finding,
  type Page,
  type PageContent,
  type Table,
  type Timeline,
} from '../shared/page.js';
import { capitalised } from '../shared/text.js';
import { isCutOff } from '../shared/timeline.js';
import { partialText } from './answer.js';
import { csvTableOf } from './columns.js';
import { growthOf } from './diagnosis.js';
import { type LogLines } from './errors.js';
import { rateFacts, thresholdFacts } from './facts.js';
import { failoverSummary } from './failover-answer.js';
import { failoverBars, failoverRuns } from './failover-table.js';
import { faultFacts } from './faults.js';
import { pointsOf, suiteOf, type SuiteTexts } from './for-ci.js';
import { sharedReplay } from './recording.js';
import { simulatedLocks, withDiagnostics } from './simulated.js';
import { thresholdBarsOf } from './threshold-bars.js';
import { excerptTraces, unseenCommands } from './traffic.js';
import { withViolations } from './violations.js';
import { exactWaitsUpTo } from './waits.js';
import { shareZones, zoneMapOf } from './zones.js';
import type { OverviewParts } from './load-test-verdict.js';
import { serverProgramsOf } from '../shared/tested-on.js';
import { requestTraces } from './one-request.js';

/** Builds the reports of one subject. A sweep passes all its runs as one result. */
export interface SubjectReport {
  page(result: Result, logLines?: LogLines): PageContent;
  overview(page: PageContent, result: Result): OverviewParts;
  /** Returns the sentence that explains the exit code. Empty if the answer starts with it. */
  verdict(result: Result): readonly string[];
  sweepSummary(all: Result): Summary;
  sweepTables(all: Result): readonly Table[];
  /** Returns the tables and diagnostics of a sweep that belong to no single value of its options. Default: none */
  sweepDetails?(runs: readonly RunResult[]): { readonly tables: readonly Table[]; readonly blocks: readonly Block[] };
  /** Ranks the rows of one run of a sweep. Default: the sweep ranks its values instead */
  ranking?(result: Result): readonly string[];
  findings(result: Result): readonly Block[];
}

export function commonPage(
  result: Result,
  summary: () => Summary,
  texts: SuiteTexts,
): Omit<PageContent, 'intro' | 'blocks'> {
  const { runs, environment, folder, seed } = result;
  const { cores, cpu, os, node, commit } = environment;
  const repeat =
    folder === null
      ? { text: 'To repeat this run, use the same options and add:', command: `--seed ${seed}` }
      : {
          text: `To repeat this run with the same seed (${seed}):`,
          command: commandLine(['--plan', shellQuoted(`${folder}/plan.json`), ...startupWords()].join(' ')),
        };
  const isElsewhere = runs.length > 0 && runs.every(({ lockTest }) => lockTest?.usedServers?.length === 0);
  const servers = isElsewhere ? ['servers that lockbench did not provide'] : serverProgramsOf(environment);
  const machine = [`${cores} cores`, cpu, os, `Node ${node}`, ...(commit === null ? [] : [`commit ${commit}`])];
  const failovers = failoverRuns(runs);
  return {
    title: 'lockbench',
    ...(failovers.length > 0 ? failoverSummary(result, failovers) : summary()),
    ...(failovers.length > 0 && { failovers: failoverBars(failovers) }),
    repeat,
    servers,
    environment: `${[...servers, ...machine].join(', ')}.`,
    startedAt: result.startedAt,
    partial: result.partial ? partialText(result) : null,
    folder,
    document: exportedResult(result),
    suites: runs.map((run) => suiteOf(run, result, texts)),
    csvTable: csvTableOf(result),
    points: runs.filter((run) => !runsWithoutLock(run)).flatMap((run) => pointsOf(run, result)),
    ...thresholdBarsOf(runs.map((run) => ({ run }))),
    exactWaitsUpTo: exactWaitsUpTo(runs),
    recordedWaitsMs: sharedReplay(runs)?.recorded?.curveMs,
    overTime: runs.filter((run) => !isEventful(run) && run.series.length > 0).map(timelineOf),
    ...(shareZones(runs) && { zones: zoneMapOf(runs) }),
  };
}

export type RampLine = Pick<RunResult, 'strategy' | 'load' | 'series' | 'capacityHz'>;

/** Returns the chart of the latency against the rate, if the run is a ramp. */
export function rampTrends(lines: readonly RampLine[], { words }: Subject): Pick<Page, 'trends'> {
  const curves = lines.flatMap(({ strategy, series, load, capacityHz }) => {
    const known = series.filter((point) => (point.p90Us ?? 0) > 0 && point.wantedHz !== undefined && !isCutOff(point));
    if (load.rampToHz === undefined || known.length < 2) return [];
    const growth = growthOf(series);
    // If the requests at the bend never ended, the ring marks the last point before it.
    const bend = growth === null ? -1 : known.findLastIndex(({ tMs }) => tMs <= series[growth.at].tMs);
    const points = known.map(({ wantedHz, p90Us, p50Us }) => ({
      x: wantedHz ?? 0,
      value: p90Us ?? 0,
      median: p50Us ?? 0,
    }));
    const detail = bend < 0 ? 'no knee' : `knee at ${formatNumber(points[bend].x)} per second`;
    return { label: strategy, detail, points, ...(bend >= 0 && { bend }), ...(capacityHz && { capacityHz }) };
  });
  if (curves.length === 0) return {};
  const title = `${capitalised(words.latency)} by request rate`;
  const hint =
    'The thick line is the p90, and the thin one the median. A ring marks the knee: from there on, the p90 stays above three times its starting value. A dashed line marks the capacity. Rates at which 10 % or more of the requests never finished are omitted. Both axes are logarithmic.';
  return { trends: [{ title, hint, others: '', unit: 'us', xAxis: `${words.operation}s per second`, curves }] };
}

/** Returns whether a run had faults, outages or a rising rate. Only such runs get a timeline in the text reports. */
function isEventful({ faults, course, load }: RunResult): boolean {
  return faults.length > 0 || (course?.outages.length ?? 0) > 0 || load.rampToHz !== undefined;
}

export function timelineOf(run: RunResult): Timeline['locks'][number] {
  const { strategy: label, course, joinedSeries } = run;
  if (joinedSeries !== undefined && !isEventful(run))
    return {
      label,
      windowMs: joinedSeries.at(-1)?.tMs ?? 1,
      series: joinedSeries,
      faults: [],
      isJoined: true,
      subject: subjectOf(run),
    };
  const outages = run.outages
    ?.filter(({ round }) => round === run.seriesRound)
    .map((one) => ({ ...one, silentServers: [] }));
  return {
    label,
    windowMs: run.series.at(-1)?.tMs ?? windowMs(run),
    series: run.series,
    ...(run.repeats.length > 1 && { rounds: { shown: run.seriesRound, all: run.repeats.length } }),
    subject: subjectOf(run),
    faults: run.faults.filter(({ round }) => round === run.seriesRound),
    ...(course === undefined ? {} : course),
    ...(run.faults.length > 0 && outages !== undefined && { outages }),
    ...(run.capacityHz != null && { capacityHz: run.capacityHz }),
  };
}

/** Puts the diagnostics of the runs around their tables. */
export function explained(runs: readonly RunResult[], tables: readonly Block[], isSweep = false): readonly Block[] {
  return withDiagnostics(
    simulatedLocks(runs, isSweep),
    withViolations(runs, [
      ...excerptTraces(runs),
      ...requestTraces(isSweep ? [] : runs),
      ...tables,
      ...unseenCommands(runs),
    ]),
  );
}

export function factsBlock(title: string, facts: Facts['facts']): Facts[] {
  return facts.length === 0 ? [] : [{ kind: 'facts', title, facts, isDetail: true }];
}

/** Returns the sections that follow the tables. */
export function laterBlocks(result: Result, findings: readonly Block[]): readonly Block[] {
  const locks = result.runs.filter(isEventful).map(timelineOf);
  const title = result.runs.some(({ repeats }) => repeats.length > 1) ? 'Timeline of one round' : 'Timeline';
  return [
    ...(locks.length === 0 ? [] : [{ kind: 'timeline', isDetail: true, title, locks } as const]),
    ...factsBlock('Arrival rate', rateFacts(result)),
    ...findings,
    ...factsBlock('Thresholds', thresholdFacts(result)).map((block) => ({ ...block, isDetail: false })),
    ...factsBlock('Faults', faultFacts(result)),
  ];
}

export function findingsBlock(findings: readonly Finding[]): Block[] {
  return findings.length === 0 ? [] : [{ kind: 'findings', title: 'Findings', findings }];
}
