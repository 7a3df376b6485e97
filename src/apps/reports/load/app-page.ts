/** The report of an application's load test. */
import { omit } from '../../../base/omit.js';
import { formatNumber, formatSettingMs, formatUs } from '../../../base/units.js';
import { exitCodes, type CallFigures, type Result, type RunResult } from '../../../contract/index.js';
import { appSubject } from '../../../rules/subject.js';
import { missedFaults } from '../../../verify/checks/shared/run-checks.js';
import { reasonOf, sentence } from '../../../reports/shared/evidence.js';
import { noted, summaryOf, type Summary } from '../../../reports/shared/first-screen.js';
import type { PageContent, Timeline } from '../../../reports/shared/page.js';
import { partialAnswer, thresholdAnswer } from '../../../reports/benchmark/answer.js';
import { callsAnswer, callsTables } from './calls.js';
import {
  commonPage,
  explained,
  findingsBlock,
  laterBlocks,
  rampTrends,
  timelineOf,
  type RampLine,
  type SubjectReport,
} from '../../../reports/benchmark/common-page.js';
import { errorTables, type LogLines } from '../../../reports/benchmark/errors.js';
import { clientsText, keysAndTimeText, versionLine } from '../../../reports/benchmark/facts.js';
import type { SuiteTexts } from '../../../reports/benchmark/for-ci.js';
import { hottestKeyTables } from '../../../reports/benchmark/hottest-keys.js';
import { titleOf } from '../../../reports/benchmark/overview.js';
import { hasPassed, throughputOf } from '../../../reports/benchmark/run-facts.js';
import { understatedAnswer } from '../../../reports/benchmark/starvation.js';
import { waitNotes } from '../../../reports/benchmark/waits.js';
import { warningsOf } from '../../../reports/benchmark/warnings.js';
import {
  appsPassText,
  appsProblems,
  appsTables,
  detailsOfApp,
  orderText,
  simulationTexts,
  simulationWarnings,
  summaryOfApps,
} from './apps-page.js';
import { appsRanking, pacingTexts } from './apps-ranking.js';
import { appHeading, appLatencyText, appsTable, resultsTables, sameResultsText } from './apps-table.js';
import { bugAnswer, simulatedLocks } from '../../../reports/benchmark/simulated.js';
import { uncheckedDataTexts } from '../../../reports/benchmark/exit-line.js';
import { withFullStop } from '../../../base/command-line.js';
import type { OverviewParts } from '../../../reports/benchmark/load-test-verdict.js';
import { headingText } from '../../../reports/benchmark/loads.js';
import { soakAnswer, soakNotes, soakTrends } from '../../../reports/benchmark/soak.js';

const suiteTexts: SuiteTexts = {
  summary: (run) => `${formatNumber(throughputOf(run))} calls per second, p99 ${formatUs(run.waitUs.p99)}`,
  failure: (_, verdict) => reasonOf(verdict),
};

/** Returns whether a result has several application tests, or is one step of their search for the highest rate. */
const hasSeveral = ({ runs }: Result): boolean => runs.length > 1 || runs.some(({ appTest }) => appTest !== undefined);

function pageOfSeveral(result: Result, logLines?: LogLines): PageContent {
  const { runs } = result;
  return {
    ...commonPage(result, () => summaryOfApps(result), suiteTexts),
    subject: appSubject,
    shares: [],
    intro: [versionLine(result), loadLine(runs[0])],
    blocks: [
      ...explained(runs, [...appsTables(result), ...hottestKeyTables(runs), ...errorTables(runs, logLines)]),
      ...simulationWarnings(runs),
      ...runs.flatMap(detailsOfApp),
      ...laterBlocks(result, appReport.findings(result)),
    ],
    ...rampTrends(runs, appSubject),
    ...soakTrends(runs),
  };
}

function pageOfOne(result: Result, logLines?: LogLines): PageContent {
  const { runs } = result;
  const common = commonPage(result, () => summaryOfApp(result), suiteTexts);
  const tables = runs.flatMap((run) => run.calls ?? []).flatMap((calls) => callsTables(calls, runs[0]));
  return {
    ...common,
    subject: appSubject,
    shares: [],
    intro: [versionLine(result), loadLine(runs[0])],
    blocks: [
      ...explained(runs, [...tables, ...hottestKeyTables(runs), ...errorTables(runs, logLines)]),
      ...laterBlocks(result, appReport.findings(result)),
    ],
    overTime: [...(common.overTime ?? []), ...runs.flatMap(timelinesOfCalls)],
    ...rampTrends(runs.flatMap(rampLines), appSubject),
    ...soakTrends(runs),
  };
}

function overviewOfSeveral(page: PageContent, result: Result): OverviewParts {
  const { runs } = result;
  const conclusions = [...appReport.verdict(result), ...page.answer, ...appsRanking(result)];
  return {
    title: titleOf('Comparison of', runs),
    statements: conclusions,
    load: [`Load: ${headingText(appHeading(runs[0]))}.`],
    caveats: [...pacingTexts(runs), ...simulationTexts(runs), orderText(runs)],
  };
}

function overviewOfOne(page: PageContent, result: Result): OverviewParts {
  return {
    title: titleOf('Load test of', result.runs),
    statements: [...appReport.verdict(result), ...page.answer, ...(page.notes ?? []).map(({ text }) => text)],
    caveats: result.exitCode === exitCodes.ok ? uncheckedDataTexts(result.runs).map(withFullStop) : [],
  };
}

function sweepSummary(all: Result): Summary {
  const failed = { ...all, runs: all.runs.filter((run) => !hasPassed(run)) };
  if (all.runs.every(({ appTest }) => appTest === undefined)) return summaryOfApp(failed);
  const files = simulatedLocks(all.runs, true);
  const sameResults = sameResultsText(all.runs);
  const bugs = files.flatMap(bugAnswer);
  const others = appsProblems(failed).filter((text) => !failed.runs.flatMap(bugAnswer).includes(text));
  const notes = [...simulationTexts(files), ...(sameResults === null ? [] : [sameResults]), orderText(all.runs)];
  return { answer: [...bugs, ...others], notes: noted('always', notes) };
}

export const appReport: SubjectReport = {
  page: (result, logLines) => (hasSeveral(result) ? pageOfSeveral : pageOfOne)(result, logLines),
  overview: (page, result) => (hasSeveral(result) ? overviewOfSeveral : overviewOfOne)(page, result),
  verdict({ exitCode, runs }) {
    if (exitCode === exitCodes.threshold) return thresholdAnswer(runs);
    const areSimulated = runs.every(({ appTest }) => appTest !== undefined);
    return exitCode === exitCodes.ok && areSimulated ? [appsPassText(simulatedLocks(runs, true))] : [];
  },
  sweepSummary,
  sweepTables: ({ runs }) => [appsTable(runs, true)],
  sweepDetails: (runs) => ({ tables: resultsTables(runs), blocks: simulationWarnings(simulatedLocks(runs, true)) }),
  ranking: appsRanking,
  findings: (result) => findingsBlock(warningsOf(result)),
};

function summaryOfApp(result: Result): Summary {
  const texts = [...result.runs.flatMap(callsTexts), ...partialAnswer(result)];
  return texts.length === 0 ? { answer: [], notes: [] } : summaryOf(noted('always', texts));
}

function callsTexts(run: RunResult): readonly string[] {
  if (run.calls === undefined) return [];
  const missed = missedFaults(run.faults).map((reason) => `${run.strategy}: ${sentence(reason)}.`);
  const latency = appLatencyText(run);
  return [
    ...callsAnswer(run, [...missed, ...soakAnswer(run), ...thresholdAnswer([run])]),
    ...soakNotes(run),
    ...understatedAnswer([run]),
    ...waitNotes([run], []).map(({ text }) => text),
    ...(latency ? [`Each round trip includes the added ${latency}.`] : []),
  ];
}

function loadLine(run: RunResult): string {
  const { targetHz, rampToHz, shape } = run.load;
  const rates = [targetHz ?? [], rampToHz ?? []].flat().map((hz) => formatNumber(hz));
  const pace =
    targetHz === null
      ? `The think time between two calls was ${formatSettingMs(run.thinkMs)}`
      : `Together, they started ${rates.join(' to ')} calls per second (--load ${shape})`;
  return `${clientsText(run)} made calls with ${keysAndTimeText(run, 'id')}. ${pace}.`;
}

const mostCurves = 6;

/** Returns the calls that get charts of their own, the slowest one first. */
function callsOfMix({ calls }: RunResult): readonly CallFigures[] {
  const all = calls?.calls.filter(({ requests, series }) => requests?.asked && series?.length) ?? [];
  return all.length < 2 ? [] : all.sort((a, b) => (b.responseUs?.mean ?? 0) - (a.responseUs?.mean ?? 0));
}

function timelinesOfCalls(run: RunResult): Timeline['locks'] {
  const whole = timelineOf(omit(run, 'joinedSeries'));
  return callsOfMix(run).map(({ name, series }) => ({ ...whole, label: name, series: series ?? [] }));
}

/** Gives each call of a mix its own curve, against the rate of all calls. */
function rampLines(run: RunResult): readonly RampLine[] {
  const calls = callsOfMix(run).slice(0, mostCurves);
  if (calls.length === 0) return [run];
  return calls.map(({ name, series }) => ({
    strategy: name,
    load: run.load,
    capacityHz: run.capacityHz ?? null,
    series: (series ?? []).map((point, at) => ({ ...point, wantedHz: run.series[at].wantedHz ?? 0 })),
  }));
}
