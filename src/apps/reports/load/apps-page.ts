/** The report of several application tests: one table of all, and the details of each below it. */
import { countOf, inWords } from '../../../base/words.js';
import type { Result, RunResult } from '../../../contract/index.js';
import { hasFailed } from '../../../measure/metrics/assessment.js';
import { missedFaults } from '../../../verify/checks/shared/run-checks.js';
import { diagnosticOf } from '../../../reports/shared/diagnostic.js';
import { sentence } from '../../../reports/shared/evidence.js';
import { noted, type Summary } from '../../../reports/shared/first-screen.js';
import type { Block } from '../../../reports/shared/page.js';
import { partialAnswer, thresholdAnswer } from '../../../reports/benchmark/answer.js';
import { appRatioTables, appsRanking, nameOf, pacingTexts } from './apps-ranking.js';
import { appsTable, raceCell, resultsTables, sameResultsText } from './apps-table.js';
import { callsDetails, callsProblems, callsTables } from './calls.js';
import { factsBlock } from '../../../reports/benchmark/common-page.js';
import { diagnosisOf } from '../../../reports/benchmark/diagnosis.js';
import { mainTable } from '../../../reports/benchmark/main-table.js';
import { bugAnswer } from '../../../reports/benchmark/simulated.js';
import { understatedAnswer } from '../../../reports/benchmark/starvation.js';
import { soakAnswer } from '../../../reports/benchmark/soak.js';

/** Says what went wrong, the files with a bug first. */
export function appsProblems(result: Result): readonly string[] {
  const runs = result.runs.filter(({ calls }) => calls !== undefined);
  const ofRun = (run: RunResult): readonly string[] => [
    ...bugAnswer(run),
    ...callsProblems(run),
    ...missedFaults(run.faults).map((reason) => `${run.strategy}: ${sentence(reason)}.`),
  ];
  return [
    ...runs.filter(hasFailed).flatMap(ofRun),
    ...partialAnswer(result),
    ...runs.flatMap(soakAnswer),
    ...thresholdAnswer(runs),
    ...runs.filter((run) => !hasFailed(run)).flatMap(ofRun),
    ...runs.filter(({ load }) => load.targetHz !== null).flatMap(diagnosisOf),
    ...understatedAnswer(runs),
  ];
}

function skippedTexts({ appTest }: RunResult): readonly string[] {
  return appTest?.skipped.length ? [`the simulation skipped ${inWords(appTest.skipped)}.`] : [];
}

/** Explains the cells of the column "race conditions" that say less than "none found". */
export function simulationTexts(runs: readonly RunResult[]): readonly string[] {
  return runs.flatMap((run) => {
    const { strategy, appTest } = run;
    if (appTest === undefined || raceCell(run).level === 'violation') return [];
    if (appTest.whyUntested !== null)
      return `${strategy} was not tested for race conditions. Reason: ${appTest.whyUntested.replace(/\.$/, '')}.`;
    return raceCell(run).level === undefined ? skippedTexts(run).map((text) => `${strategy}: ${text}`) : [];
  });
}

/** Says what a pass means for these files. */
export function appsPassText(runs: readonly RunResult[]): string {
  const open = runs.filter((run) => raceCell(run).level !== undefined);
  if (open.length === 0) return `The simulation found no race condition in ${countOf(runs.length, 'file')}.`;
  return `No bug fails this run, but note ${inWords(open.map(nameOf))}.`;
}

export function orderText(runs: readonly RunResult[]): string {
  const rounds = Math.max(...runs.map(({ repeats }) => repeats.length));
  const order = rounds > 1 ? `, in ${rounds} rounds of random order` : '';
  return `The files ran one after another${order}, each on fresh servers.`;
}

export function summaryOfApps(result: Result): Summary {
  const { runs } = result;
  const sameResults = sameResultsText(runs);
  return {
    answer: appsProblems(result),
    notes: [
      ...noted('always', [...appsRanking(result), ...pacingTexts(runs), ...simulationTexts(runs)]),
      ...noted('always', [...(sameResults === null ? [] : [sameResults]), orderText(runs)]),
    ],
  };
}

export function appsTables(result: Result): readonly Block[] {
  const apps = result.runs.filter(({ calls }) => calls !== undefined);
  // Only `lockbench report` with several folders can mix locks and applications.
  const locks = result.runs.filter((run) => !apps.includes(run));
  return [
    appsTable(apps),
    ...(locks.length === 0 ? [] : [mainTable(locks)]),
    ...appRatioTables(result),
    ...resultsTables(apps),
  ];
}

/** Returns the diagnostics of the simulation that do not fail the run, such as a race condition after a stall. */
export function simulationWarnings(runs: readonly RunResult[]): readonly Block[] {
  return runs.flatMap(({ strategy: subject, appTest }) =>
    (appTest?.findings ?? [])
      .filter(({ isMistake }) => !isMistake)
      .map((finding) => diagnosticOf(finding, { subject, trace: 'detail', isDetail: true })),
  );
}

export function detailsOfApp(run: RunResult): readonly Block[] {
  const { strategy, calls } = run;
  if (calls === undefined) return [];
  const facts = [...callsDetails(run, [], false), ...skippedTexts(run)].map((text) => ({ labels: [], text }));
  return [
    ...factsBlock(`Details of ${strategy}`, facts),
    ...callsTables(calls, run).map((table) => ({
      ...table,
      title: `${strategy}, ${table.title ?? `by ${table.label}`}`,
      isDetail: true,
    })),
  ];
}
