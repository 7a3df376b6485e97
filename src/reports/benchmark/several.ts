import { exitCodes, mostSeriousExitCode, type Result, type StoredHistograms } from '../../contract/index.js';
import type { Page } from '../shared/page.js';
import { omit } from '../../base/omit.js';
import { noted } from '../shared/first-screen.js';
import { failureAnswer, partialAnswer, tableNotes } from './answer.js';
import { historyAnswer, historyTrends, shortCommit } from './history.js';
import { runPage } from './page.js';
import { hasFailed } from '../../measure/metrics/assessment.js';

export interface StoredRun {
  readonly result: Result;
  readonly histograms: () => readonly StoredHistograms[];
}

/** Names a lock that is in several runs by commit and date, such as "redlock (1a2b3c4, 2026-01-31)". */
function nameAmong(results: readonly Result[], own: Result, strategy: string): string {
  const others = results.filter((one) => one !== own && one.runs.some((run) => run.strategy === strategy));
  if (others.length === 0) return strategy;
  const tagOf = ({ environment: { projectCommit }, startedAt }: Result, length: number): string =>
    `${projectCommit === undefined ? '' : `${shortCommit(projectCommit)}, `}${startedAt.slice(0, length).replace('T', ' ')}`;
  // The day is enough unless another run has it too. Then come the minute and the second.
  const length = [10, 16, 19].find((one) => others.every((other) => tagOf(other, one) !== tagOf(own, one)));
  return `${strategy} (${length === undefined ? `${tagOf(own, 10)}, run ${results.indexOf(own) + 1}` : tagOf(own, length)})`;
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
export function severalRunsPage(stored: readonly StoredRun[]): Page {
  const originals = stored.map(({ result }) => result);
  const renamed = stored.map(({ result, histograms }) => {
    const names = new Map(result.runs.map(({ strategy }) => [strategy, nameAmong(originals, result, strategy)]));
    const rename = <T extends { readonly strategy: string }>(one: T): T => ({
      ...one,
      strategy: names.get(one.strategy) ?? one.strategy,
    });
    return { result: { ...result, runs: result.runs.map(rename) }, histograms: () => histograms().map(rename) };
  });
  const results = renamed.map(({ result }) => result);
  const pages = results.map((result) => runPage(result));
  const all: Result = {
    ...omit(results[0], 'baseline'),
    partial: results.some(({ partial }) => partial),
    exitCode: jointExitCode(results),
    environment: { ...results[0].environment, servers: results.flatMap(({ environment }) => environment.servers) },
    folder: null,
    warnings: results.flatMap(({ warnings }) => warnings),
    runs: results.flatMap(({ runs }) => runs),
    comparisons: [],
  };
  const chance = `These are ${results.length} separate runs, so small differences in speed between them may be noise.`;
  return {
    ...omit(
      runPage(all, () => renamed.flatMap(({ histograms }) => histograms())),
      'exitLine',
      'exitWarning',
    ),
    answer: [...failureAnswer(all.runs), ...partialAnswer(all), ...historyAnswer(originals)],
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
    firstVersion: () => pages.map(({ firstVersion }) => firstVersion?.()),
    csvTable: { columns: pages[0].csvTable.columns, rows: pages.flatMap(({ csvTable }) => csvTable.rows) },
    suites: pages.flatMap(({ suites }) => suites),
    points: pages.flatMap(({ points }) => points),
  };
}
