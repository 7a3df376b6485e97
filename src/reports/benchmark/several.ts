import { assessResult } from '../../measure/metrics/status.js';
import { exitCodes, mostSeriousExitCode, type Result, type StoredHistograms } from '../../contract/index.js';
import type { Page } from '../shared/page.js';
import { omit } from '../../base/omit.js';
import { noted } from '../shared/first-screen.js';
import { failureAnswer, partialAnswer, tableNotes } from './answer.js';
import type { SubjectReport } from './common-page.js';
import { historyAnswer, historyTrends } from './history.js';
import { designRisks, figureTexts, titleOf, untriedCaveats } from './overview.js';
import { reportFor, runPage } from './page.js';
import { runTags } from './run-names.js';
import { hasFailed } from '../../measure/metrics/assessment.js';
import { loadTestVerdict } from './load-test-verdict.js';

export interface StoredRun {
  readonly result: Result;
  readonly histograms: () => readonly StoredHistograms[];
}

/** A violation comes first, also if its run or another one was interrupted. */
function jointExitCode(results: readonly Result[]): number {
  const hasViolation = results.some(({ runs }) => runs.some(hasFailed));
  return hasViolation ? exitCodes.violation : mostSeriousExitCode(results.map(({ exitCode }) => exitCode));
}

/**
 * Creates one report of several runs, with a row for each lock of each run. It does not say which lock is faster,
 * because the machine may have been busier during one of the runs.
 */
export function severalRunsPage(stored: readonly StoredRun[], appReport?: SubjectReport): Page {
  const originals = stored.map(({ result }) => result);
  const tagOf = runTags(originals);
  const renamed = stored.map(({ result, histograms }) => {
    const rename = <T extends { readonly strategy: string }>(one: T): T => {
      const tag = tagOf(result, one.strategy);
      return tag === '' ? one : { ...one, strategy: `${one.strategy} (${tag})` };
    };
    const recordedWarnings = result.recordedWarnings.map((warning) =>
      warning.lock === null ? warning : { ...warning, lock: rename({ strategy: warning.lock }).strategy },
    );
    return {
      result: { ...result, recordedWarnings, runs: result.runs.map(rename) },
      histograms: () => histograms().map(rename),
    };
  });
  const results = renamed.map(({ result }) => result);
  const pages = results.map((result) => runPage(result, { appReport }));
  const all: Result = {
    ...omit(results[0], 'baseline'),
    partial: results.some(({ partial }) => partial),
    exitCode: jointExitCode(results),
    environment: { ...results[0].environment, servers: results.flatMap(({ environment }) => environment.servers) },
    folder: null,
    recordedWarnings: results.flatMap(({ recordedWarnings }) => recordedWarnings),
    runs: results.flatMap(({ runs }) => runs),
    comparisons: [],
  };
  const chance = `These are ${results.length} separate runs, so small differences in speed between them may be noise.`;
  const joint = runPage(all, { histograms: () => renamed.flatMap(({ histograms }) => histograms()), appReport });
  const answer = [...failureAnswer(all.runs), ...partialAnswer(all), ...historyAnswer(originals)];
  const overview = {
    title: titleOf(
      `${results.length} runs of`,
      originals.flatMap(({ runs }) => runs),
    ),
    statements: [...reportFor(all.runs, appReport).verdict(all), ...answer, ...figureTexts(all.runs)],
    risks: designRisks(all.runs),
    caveats: [chance, ...untriedCaveats(all.runs)],
  };
  return {
    ...joint,
    answer,
    verdict: loadTestVerdict(overview, {
      ...all,
      assessment: assessResult(all),
      conclusions: null,
      blocks: joint.blocks,
    }),
    notes: [...noted('always', [chance]), ...tableNotes(all.runs)],
    intro: results.map(({ folder, runs }, at) =>
      [`${folder ?? `Run ${at + 1}`} (${runs.map(({ strategy }) => strategy).join(', ')})`, ...pages[at].intro].join(
        ': ',
      ),
    ),
    repeat: null,
    ...(historyTrends(originals).length > 0 && { trends: historyTrends(originals) }),
    environment: [...new Set(pages.map(({ environment }) => environment))].join(' '),
    partial: pages.find(({ partial }) => partial !== null)?.partial ?? null,
    document: pages.map(({ document }) => document),
    csvTable: { columns: pages[0].csvTable.columns, rows: pages.flatMap(({ csvTable }) => csvTable.rows) },
    suites: pages.flatMap(({ suites }) => suites),
    points: pages.flatMap(({ points }) => points),
  };
}
