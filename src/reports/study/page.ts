/**
 * Builds the report for a series of benchmarks (a study). Its table has a row for each combination of option values.
 */
import type { Result, RunResult, Settings } from '../../contract/index.js';
import { commandLine } from '../../base/command-line.js';
import { withEarlierNames } from '../../base/earlier-names.js';
import { shellQuoted } from '../../base/shell-text.js';
import { noFigure } from '../../base/units.js';
import { heldTwice } from '../../judge/checks/shared/run-checks.js';
import { rateRangeOf } from '../../measure/studies/rate-search.js';
import { mapResults, settingsText, type Study } from '../../measure/studies/study.js';
import { csvTableOf } from '../benchmark/columns.js';
import { speedColumns } from '../benchmark/overview.js';
import { runPage } from '../benchmark/page.js';
import { hasPassed, runsWithoutLock, throughputOf } from '../benchmark/contestant.js';
import { outcomeOf, type Cell, type Page, type Table } from '../shared/page.js';
import { inWords, plural } from '../shared/text.js';
import { studyAnswer } from './answer.js';
import { trendsOf } from './curves.js';
import { isValid, measuredLocks, resultsOf } from './measured.js';
import { costColumns, hasCosts } from '../benchmark/costs.js';

/** Number of locks in one table. More would not fit into a terminal. */
const locksPerTable = 2;
/** A longer table of costs stands below the charts. */
const mostLeadingRows = 12;

export function studyPage(study: Study): Page {
  const { options, runs, seed, exitCode, partial, folder, startedAt } = study;
  const results = resultsOf(study);
  const finished = runs.filter((run) => run.exitCode !== null).length;
  // Appends the option values to each lock's name, because the same lock appears in several runs.
  const pages = results.map(({ settings, result }) => runPage(withSettings(result, settings)));
  const csvTables = results.map(({ result }) => csvTableOf(result));
  const isDecided = results.every(({ result }) =>
    result.runs.every((run) => runsWithoutLock(run) || heldTwice(run) !== 'not decided'),
  );
  const missing = runs.filter(({ exitCode: code, result }) => code !== null && result === null);
  return {
    title: 'Study',
    outcome: outcomeOf(exitCode, isDecided),
    answer: results.length === 0 ? ['No run is finished yet.'] : studyAnswer(study),
    intro: [
      study.thresholds !== undefined
        ? `${runs.length} ${plural(runs.length, 'run')} with different rates searched for the highest rate that meets ${inWords(study.thresholds)}.`
        : `${runs.length} runs, one for each combination of ${inWords(options.map(({ name, values }) => `--${name} ${values.join(', ')}`))}. They ran in random order (seed ${seed}).`,
    ],
    blocks: [
      ...tablesOf(study),
      ...freeLockTables(study),
      ...(missing.length === 0
        ? []
        : [
            {
              kind: 'facts',
              title: 'Not measured',
              facts: missing.map(({ settings, why }) => ({ labels: [settingsText(settings)], text: why })),
            } as const,
          ]),
      {
        kind: 'facts',
        title: 'Folder of each run',
        isDetail: true,
        facts: results.map(({ settings, result }) => ({
          labels: [settingsText(settings)],
          text: result.folder ?? 'not stored',
        })),
      },
    ],
    repeat: null,
    environment: pages[0]?.environment ?? '',
    ...(pages[0]?.servers === undefined ? {} : { servers: pages[0].servers }),
    startedAt,
    partial: partial
      ? `${finished} of ${runs.length} runs are finished. To continue, run the same command again.`
      : null,
    folder,
    document: mapResults(study, withEarlierNames),
    suites: pages.flatMap(({ suites }) => suites),
    csvTable: {
      columns: [...options.map(({ name }) => `option ${name}`), ...(csvTables[0]?.columns ?? [])],
      rows: csvTables.flatMap(({ rows }, at) =>
        rows.map((row) => [...options.map(({ name }) => results[at].settings[name]), ...row]),
      ),
    },
    points: pages.flatMap(({ points }) => points),
    trends: trendsOf(study),
  };
}

/** After `--rate max`, returns a hint that tells the user how to repeat the run with the best rate. */
function repeatRemark({ runs, thresholds }: Study): readonly string[] {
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

function withSettings(result: Result, settings: Settings): Result {
  const rename = (run: RunResult): RunResult => ({ ...run, strategy: `${run.strategy} ${settingsText(settings)}` });
  return { ...result, runs: result.runs.map(rename), comparisons: [] };
}

/** Returns a table for each lock whose costs were measured, which happens unless the user has chosen a load. */
function freeLockTables(study: Study): readonly Table[] {
  return [...measuredLocks(study)].flatMap(([strategy, all]): Table | [] => {
    const measured = all.filter(({ run }) => hasCosts(run));
    const runs = measured.map(({ run }) => run);
    if (runs.length === 0) return [];
    const [median] = speedColumns(
      'free key',
      'lock',
      runs.map(({ freeKey }) => freeKey!.acquireUs),
      [],
    );
    return {
      kind: 'table',
      isLeading: runs.length <= mostLeadingRows,
      label: study.options.map(({ name }) => name).join(', '),
      rows: measured.map(({ settings }) => ({ label: Object.values(settings).join(', ') })),
      columns: [median!, ...costColumns(runs).slice(0, 4)],
      remarks: [`The cost of a free lock of ${strategy}.`],
    };
  });
}

function tablesOf(study: Study): readonly Table[] {
  const { options, runs } = study;
  const locks = [...measuredLocks(study)];
  return Array.from({ length: Math.ceil(locks.length / locksPerTable) }, (_, at) => {
    const shown = locks.slice(at * locksPerTable, (at + 1) * locksPerTable).map(([strategy, measured]) => ({
      strategy,
      found: runs.map(({ settings }) => measured.find((one) => one.settings === settings)?.run ?? null),
    }));
    const byRow = runs.map((_run, row) => shown.flatMap(({ found }) => found[row] ?? []));
    const hasCalls = byRow.flat().some(({ calls }) => calls !== undefined);
    const areAllValid = byRow.flat().every(isValid);
    return {
      kind: 'table',
      label: options.map(({ name }) => name).join(', '),
      rows: runs.map(({ settings }) => ({ label: Object.values(settings).join(', ') })),
      columns: [
        ...shown.flatMap(({ strategy, found }) =>
          speedColumns(
            strategy,
            hasCalls ? 'time' : 'wait',
            found.map((run) => run?.waitUs ?? null),
            found.map((run) => (run === null ? null : throughputOf(run))),
            hasCalls ? 'calls/s' : 'locks/s',
          ).map((column) => ({ ...column, hasBars: false })),
        ),
        ...(hasCalls
          ? []
          : [{ title: 'held twice', head: ['held', 'twice'] as const, cells: byRow.map(heldTwiceCell) }]),
        ...(areAllValid ? [] : [{ title: 'valid', cells: byRow.map(validCell) }]),
      ],
      remarks: [
        ...(areAllValid
          ? []
          : ['valid: the figures of a run that is not valid cannot be trusted. The report of the run says why.']),
        ...(options.some(({ name }) => name === 'contenders') ? [contendersRemark(study)] : []),
        ...repeatRemark(study),
      ],
    };
  });
}

/** Returns a table footnote: `--contenders` is the number of clients per worker, not the total. */
function contendersRemark(study: Study): string {
  const workers = new Set(resultsOf(study).flatMap(({ result }) => result.runs.map((run) => run.workers)));
  return `contenders: number of clients in each worker. There ${workers.size === 1 && workers.has(1) ? 'is' : 'are'} ${[...workers].join(' or ')} ${workers.size === 1 && workers.has(1) ? 'worker' : 'workers'}.`;
}

/** Returns "yes" if all runs are valid and "NO" if none is. Otherwise, also lists the locks of the invalid runs. */
function validCell(runs: readonly RunResult[]): Cell {
  if (runs.length === 0) return { text: noFigure };
  const invalid = runs.filter((run) => !isValid(run)).map(({ strategy }) => strategy);
  if (invalid.length === 0) return { text: 'yes' };
  return { text: invalid.length === runs.length ? 'NO' : `NO: ${invalid.join(', ')}`, level: 'warning' };
}

/** Returns the table cell that says whether any lock in a row had two holders at once. Names the broken locks. */
function heldTwiceCell(runs: readonly RunResult[]): Cell {
  const locks = runs.filter((run) => !runsWithoutLock(run));
  const broken = locks.filter((run) => heldTwice(run) === 'BROKEN').map(({ strategy }) => strategy);
  if (broken.length > 0)
    return { text: locks.length === 1 ? 'BROKEN' : `BROKEN: ${broken.join(', ')}`, level: 'violation' };
  if (locks.length === 0) return { text: noFigure };
  return locks.every((run) => heldTwice(run) === 'never')
    ? { text: 'never', isGood: locks.every(hasPassed) }
    : { text: 'not decided', level: 'warning' };
}
