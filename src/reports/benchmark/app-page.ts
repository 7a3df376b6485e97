/** The report of an application's load test. */
import { omit } from '../../base/omit.js';
import { formatNumber, formatSettingMs, formatUs } from '../../base/units.js';
import type { CallFigures, Result, RunResult } from '../../contract/index.js';
import { exitCodes } from '../../contract/index.js';
import { appSubject } from '../../rules/subject.js';
import { missedFaults } from '../../verify/checks/shared/run-checks.js';
import { reasonOf, sentence } from '../shared/evidence.js';
import { noted, summaryOf, type Summary } from '../shared/first-screen.js';
import { type Table, type Timeline } from '../shared/page.js';
import { partialAnswer, thresholdAnswer } from './answer.js';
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
} from './common-page.js';
import { errorTables } from './errors.js';
import { clientsText, keysAndTimeText, versionLine } from './facts.js';
import type { SuiteTexts } from './for-ci.js';
import { metricCell } from './main-table.js';
import { outageColumns } from './outages.js';
import { overviewOf, titleOf } from './overview.js';
import { hasPassed, throughputOf } from './run-facts.js';
import { understatedAnswer } from './starvation.js';
import { lossColumns, waitNotes } from './waits.js';
import { warningsOf } from './warnings.js';

const suiteTexts: SuiteTexts = {
  summary: (run) => `${formatNumber(throughputOf(run))} calls per second, p99 ${formatUs(run.waitUs.p99)}`,
  failure: (_, verdict) => reasonOf(verdict),
};

export const appReport: SubjectReport = {
  page(result, logLines) {
    const { runs } = result;
    const common = commonPage(result, () => summaryOfApp(result), suiteTexts);
    const tables = runs.flatMap((run) => run.calls ?? []).flatMap((calls) => callsTables(calls, runs[0]));
    return {
      ...common,
      subject: appSubject,
      shares: [],
      intro: [versionLine(result), loadLine(runs[0])],
      blocks: [
        ...explained(runs, [...tables, ...errorTables(runs, logLines)]),
        ...laterBlocks(result, appReport.findings(result)),
      ],
      overTime: [...(common.overTime ?? []), ...runs.flatMap(timelinesOfCalls)],
      ...rampTrends(runs.flatMap(rampLines), appSubject),
    };
  },
  overview: (page, result) =>
    overviewOf(page, {
      title: titleOf('Load test of', result.runs),
      exitCode: result.exitCode,
      statements: [...appReport.verdict(result), ...page.answer, ...(page.notes ?? []).map(({ text }) => text)],
      caveats: [],
    }),
  verdict: ({ exitCode, runs }) => (exitCode === exitCodes.threshold ? thresholdAnswer(runs) : []),
  sweepSummary: (all) => summaryOfApp({ ...all, runs: all.runs.filter((run) => !hasPassed(run)) }),
  sweepTables: ({ runs }) => [callsTable(runs)],
  findings: (result) => findingsBlock(warningsOf(result)),
};

function summaryOfApp(result: Result): Summary {
  const texts = [...result.runs.flatMap(callsTexts), ...partialAnswer(result)];
  return texts.length === 0 ? { answer: [], notes: [] } : summaryOf(noted('always', texts));
}

function callsTexts(run: RunResult): readonly string[] {
  if (run.calls === undefined) return [];
  const missed = missedFaults(run.faults).map((reason) => `${run.strategy}: ${sentence(reason)}.`);
  return [
    ...callsAnswer(run, [...missed, ...thresholdAnswer([run])]),
    ...understatedAnswer([run]),
    ...waitNotes([run], []).map(({ text }) => text),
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

function callsTable(runs: readonly RunResult[]): Table {
  const cellsOf = (metric: string) => runs.map((run) => metricCell(metric, run));
  const columns = [
    ...['mean', 'p90', 'p99'].map((title) => ({ title, group: 'call duration', cells: cellsOf(`wait.${title}`) })),
    { title: 'calls', hasBars: true, cells: cellsOf('throughput') },
    { title: 'failed', cells: cellsOf('failed') },
    ...outageColumns(runs),
    ...lossColumns(runs),
  ];
  return {
    kind: 'table',
    label: 'strategy',
    rows: runs.map(({ strategy }) => ({ label: strategy })),
    columns,
    remarks: [],
  };
}

const mostCurves = 6;

/** Returns the calls that get charts of their own, the slowest one first. */
function callsOfMix({ calls }: RunResult): readonly CallFigures[] {
  const all = calls?.calls.filter(({ requests, series }) => requests?.asked && series?.length) ?? [];
  return all.length < 2 ? [] : all.sort((a, b) => (b.responseUs?.mean ?? 0) - (a.responseUs?.mean ?? 0));
}

function timelinesOfCalls(run: RunResult): Timeline['locks'] {
  const whole = timelineOf(omit(run, 'joinedSeries'));
  return callsOfMix(run).map(({ name, series = [] }) => ({ ...whole, label: name, series }));
}

/** Gives each call of a mix its own curve, against the rate of all calls. */
function rampLines(run: RunResult): readonly RampLine[] {
  const calls = callsOfMix(run).slice(0, mostCurves);
  if (calls.length === 0) return [run];
  return calls.map(({ name, series = [] }) => ({
    strategy: name,
    load: run.load,
    capacityHz: run.capacityHz ?? null,
    series: series.map((point, at) => ({ ...point, wantedHz: run.series[at].wantedHz ?? 0 })),
  }));
}
