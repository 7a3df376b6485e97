/**
 * Builds the report for a sweep. Its table has a row for each combination of option values.
 */
import { omit } from '../../base/omit.js';
import type { Settings } from '../../contract/index.js';
import { inWords, plural } from '../../base/words.js';
import { assessResult } from '../../measure/metrics/status.js';
import { commandLine } from '../../base/command-line.js';
import { shellQuoted } from '../../base/shell-text.js';
import { rateRangeOf } from '../../measure/sweeps/rate-search.js';
import { settingsText } from '../../measure/sweeps/runs.js';
import { type Sweep } from '../../measure/sweeps/sweep.js';
import { isTuning } from '../../measure/sweeps/tuning.js';
import { csvTableOf } from '../benchmark/columns.js';
import { factsBlock, type SubjectReport } from '../benchmark/common-page.js';
import { sharedRetryHeading } from '../benchmark/loads.js';
import { designRisks, loadTexts, titleOf, untriedCaveats } from '../benchmark/overview.js';
import { runPage } from '../benchmark/page.js';
import { noted } from '../shared/first-screen.js';
import type { Fact, Page } from '../shared/page.js';
import { trendsOf } from './curves.js';
import { measuredLocks, resultsOf, withSettings } from './measured.js';
import { missingRunSuites } from './missing-runs.js';
import { goalText } from './rate-answer.js';
import { reportOfRows } from './rows.js';
import { loadTestVerdict } from '../benchmark/load-test-verdict.js';
import { tuningRows } from './tuning.js';
import { optionHeading } from '../../rules/env-values.js';
import { mostLocksAtOnce, sweepTurns } from '../../rules/sweep-turns.js';

const noiseRemark = 'Each value was measured in a separate run, so small differences may be noise.';

const factOf = (settings: Settings, text: string): Fact => ({ labels: [settingsText(settings)], text });

const openText = (finished: number, all: number): string =>
  finished < all ? `${finished} of ${all} runs are finished` : 'All runs are finished, but not the search for bugs';

export function sweepPage(sweep: Sweep, appReport?: SubjectReport): Page {
  const { options, runs, seed, exitCode, partial, folder, startedAt } = sweep;
  const results = resultsOf(sweep);
  const finished = runs.filter((run) => run.exitCode !== null).length;
  const pages = results.map(({ settings, result }) => runPage(withSettings(result, settings), { appReport }));
  const csvTables = results.map(({ result }) => csvTableOf(result));
  const missing = runs
    .filter(({ exitCode: code, result }) => code !== null && result === null)
    .map(({ settings, why }) => factOf(settings, why));
  const folders = results.map(({ settings, result }) => factOf(settings, result.folder ?? 'not stored'));
  const usual = reportOfRows(sweep, appReport);
  const locks = results.at(0)?.result.runs ?? [];
  const tunes = isTuning(
    options,
    locks,
    locks.flatMap(({ faults }) => faults),
  );
  const { statements, conclusions, coversWarning, ...report } = tunes ? tuningRows(sweep, usual) : usual;
  const isSearch = sweep.thresholds !== undefined;
  const renamed = results.map(({ settings, result }) => withSettings(result, settings));
  const named = renamed.flatMap((result) => result.runs);
  const recordedWarnings = renamed.flatMap((result) => result.recordedWarnings);
  const assessment = assessResult({ exitCode, runs: named, recordedWarnings }, isSearch);
  const hasIntervals = named.every(({ repeats, faults }) => repeats.length >= sweepTurns && faults.length === 0);
  const showsNoise =
    (hasIntervals && named.length <= mostLocksAtOnce) || named.some(({ isConcurrent }) => isConcurrent);
  const caveats = [...(showsNoise ? [] : [noiseRemark]), ...untriedCaveats(named)];
  const [risks, load] = [designRisks(named), loadTexts(named, sharedRetryHeading)];
  const kind = isSearch ? 'Highest rate of' : `Sweep of ${inWords(options.map(({ name }) => optionHeading(name)))} for`;
  const title = titleOf(
    kind,
    results.flatMap(({ result }) => result.runs),
  );
  return {
    title: isSearch ? 'Highest rate' : 'Parameter sweep',
    verdict: loadTestVerdict(
      { title, statements, risks, load, caveats, coversWarning },
      { assessment, exitCode, runs: named, conclusions, blocks: report.blocks },
    ),
    warnings: assessment.warnings,
    ...report,
    notes: [...(report.notes ?? []), ...noted('always', repeatRemark(sweep))],
    intro: [
      sweep.thresholds !== undefined
        ? `lockbench tried ${runs.length} ${plural(runs.length, 'rate')} to find the highest one that ${goalText(sweep.thresholds)}.`
        : `${runs.length} runs, one for each combination of ${inWords(options.map(({ name, values }) => settingsText({ [name]: values.join(', ') })))}. They ran ${named.every(({ isConcurrent }) => isConcurrent) ? 'side by side' : 'in random order'} (seed ${seed}).`,
    ],
    blocks: [
      ...report.blocks,
      ...factsBlock('Not measured', missing).map((block) => omit(block, 'isDetail')),
      ...factsBlock('Folder of each run', folders),
    ],
    repeat: null,
    environment: pages[0]?.environment ?? '',
    servers: [...new Set(pages.flatMap((page) => page.servers ?? []))],
    startedAt,
    partial: partial ? `${openText(finished, runs.length)}. To continue, run the same command again.` : null,
    folder,
    document: sweep,
    suites: [...pages.flatMap(({ suites }) => suites), ...missingRunSuites(sweep)],
    csvTable: {
      columns: [...options.map(({ name }) => `option ${name}`), ...(csvTables[0]?.columns ?? [])],
      rows: csvTables.flatMap(({ rows }, at) =>
        rows.map((row) => [...options.map(({ name }) => results[at].settings[name]), ...row]),
      ),
    },
    points: pages.flatMap(({ points }) => points),
    trends: trendsOf(sweep),
  };
}

/** After `--rate max`, returns a hint that tells the user how to repeat the run with the best rate. */
function repeatRemark({ runs, thresholds }: Sweep): readonly string[] {
  if (thresholds === undefined) return [];
  const best = [...measuredLocks({ runs }).keys()].flatMap((strategy) => rateRangeOf(runs, strategy).met ?? []);
  return best
    .slice(0, 1)
    .flatMap(({ rateHz, result: { folder } }) =>
      folder === null
        ? []
        : [`To repeat the run with --rate ${rateHz}: ${commandLine(`--plan ${shellQuoted(folder)}`)}`],
    );
}
