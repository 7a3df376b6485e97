/** Builds the report of `lockbench scorecard`: the decision with its table, how each lock handles each fault, and the recommendations. */
import { commandLine } from '../../base/command-line.js';
import { shellQuoted } from '../../base/shell-text.js';
import { exitCodes } from '../../contract/index.js';
import { isGood, isOpen, type ScorecardCell } from '../../scorecard/cell.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { noted } from '../shared/first-screen.js';
import type { Block, Note, Page, JunitCase, TestSuite } from '../shared/page.js';
import { aboutLock, adviceOf, notesOf, recommendationOf, rejectedTexts } from './answers.js';
import { resultOf } from './cells.js';
import { conditionNotes } from './conditions.js';
import { decisionTable } from './decision-table.js';
import { mitigationBlocks } from './mitigations.js';
import { eventTables, hasEvents } from './events.js';
import { listsOf } from './lists.js';
import { loadBlocks } from './load.js';
import { bugBlocks, coverageBlocks, hasBug, problemBlocks, warningBlocks } from './own-lock.js';
import { openingOf } from './verdict.js';
import { cellOf } from './vocabulary.js';

interface Layout {
  /** The locks that the tables show. */
  readonly shown: readonly ScorecardRow[];
  /** The user's lock, if it has a table of its own. */
  readonly own: ScorecardRow | undefined;
  /** True if only the full report compares the user's lock with other designs. */
  readonly areDesignsDetail: boolean;
  readonly isMeasured: boolean;
}

function layoutOf({ rows, known, load, benchmark }: Scorecard, exitCode: number): Layout {
  const shown = rows.filter((row) => !hasBug(row) && row.breaksWithoutFault === undefined);
  return {
    shown,
    own: rows.slice(0, 1).find((row) => shown.includes(row) && row.lockTest && hasEvents(row)),
    areDesignsDetail: known !== undefined && (load ?? benchmark) === undefined && exitCode === exitCodes.ok,
    isMeasured: rows.some(({ freeLockUs }) => freeLockUs !== null),
  };
}

export function scorecardPage(
  card: Scorecard,
  exitCode: number,
  environment: string,
  folder: string | null = null,
): Page {
  const { rows, trials, partial, startedAt } = card;
  const layout = layoutOf(card, exitCode);
  return {
    title: 'Scorecard',
    ...openingOf(card, exitCode, layout.shown),
    notes: pageNotes(card, layout),
    intro: introOf(layout.shown, trials),
    blocks: blocksOf(card, layout),
    repeat: null,
    environment,
    startedAt,
    partial: partial ? 'The scorecard was interrupted, so some tests are missing.' : null,
    folder,
    document: card,
    suites: rows.map((row) => suiteOf(row, trials)),
    csvTable: csvTableOf(rows),
    points: [],
  };
}

function blocksOf(card: Scorecard, { shown, own, areDesignsDetail, isMeasured }: Layout): readonly Block[] {
  const { rows, known, trials, load, tuning, full } = card;
  const comparison = [
    ...eventTables(shown, 'designs', trials),
    ...(isMeasured && !card.partial ? [recommendationOf(rows)] : []),
    ...(load === undefined ? [] : loadBlocks(load, shown, tuning)),
    ...mitigationBlocks(shown),
  ];
  const ofOwn = [
    ...(own === undefined
      ? []
      : [...eventTables(known ? [own, known] : [own], 'own', trials), ...problemBlocks(own, card)]),
    ...warningBlocks(rows),
    ...coverageBlocks(rows),
  ];
  const tested = shown.filter(({ missing }) => missing === undefined);
  return [
    ...bugBlocks(rows),
    ...(tested.length === 0 ? [] : [decisionTable(tested, card)]),
    ...(areDesignsDetail
      ? [...ofOwn, ...comparison.map((block) => ({ ...block, isDetail: true }))]
      : [...comparison, ...ofOwn]),
    ...eventTables(shown, 'further', trials),
    ...listsOf(shown, full, trials),
  ];
}

function pageNotes({ rows, tuning }: Scorecard, { shown, own, areDesignsDetail, isMeasured }: Layout): readonly Note[] {
  const ciHint =
    "To fail a CI job on a fault, run its benchmark command with --threshold 'outage<10s'. Two holders always give exit code 5 there.";
  return [
    ...noted('always', [...rejectedTexts(rows), ...notesOf(rows, tuning?.strategy), ...(own ? [ciHint] : [])]),
    ...noted(areDesignsDetail ? 'in full report' : 'always', conditionNotes(shown)),
    ...noted('in full report', [...explainHint(shown), ...(isMeasured ? adviceOf(rows) : [])]),
  ];
}

function introOf(shown: readonly ScorecardRow[], trials: number): readonly string[] {
  if (shown.length === 0) return [];
  return [
    trials === 1
      ? 'Each lock was tested once with each fault. If an expected failure did not occur, the test was repeated up to twice.'
      : `Each lock was tested ${trials} times with each fault, except on the simulated clock, where results do not vary.`,
    'A test can show that a lock is unsafe, but cannot prove that it is safe.',
    ...shown.map((row) => `${row.strategy}: ${aboutLock(row)}.`),
  ];
}

/** Starts the first note that only the full report shows. */
export const explainIntro = 'To see what happened in a test, click its cell in the HTML report, or run it again';

function explainHint(rows: readonly ScorecardRow[]): readonly string[] {
  const broken = rows.flatMap(({ strategy, cells }) =>
    cells.flatMap(({ fault, outcome, event }) => (outcome === 'BROKEN' && !event ? `${strategy}:${fault}` : [])),
  );
  return broken.slice(0, 1).map((one) => `${explainIntro}: ${commandLine(`scorecard --explain ${shellQuoted(one)}`)}`);
}

function suiteOf(row: ScorecardRow, trials: number): TestSuite {
  const results = row.cells.map((cell) => `${cell.event ?? cell.fault}: ${cellOf(resultOf(row, cell, trials)).text}`);
  return {
    name: row.strategy,
    summary: results.join(', '),
    durationMs: 0,
    properties: { servers: row.servers, trials },
    cases: row.cells.filter(({ event }) => event === undefined).map(testCaseOf),
  };
}

function testCaseOf(cell: ScorecardCell): JunitCase {
  const { fault: name, outcome, why } = cell;
  if (isGood(cell)) return { name, group: 'fault', outcome: 'passed', message: '' };
  const message = why === '' ? outcome : `${outcome}: ${why}`;
  return { name, group: 'fault', outcome: isOpen(cell) ? 'skipped' : 'failure', message };
}

function csvTableOf(rows: readonly ScorecardRow[]): Page['csvTable'] {
  return {
    columns: [
      'lock',
      'fault',
      'outcome',
      'predicted',
      'outageMs',
      'refusedOperations',
      'trials',
      'why',
      'command',
      'event',
    ],
    rows: rows.flatMap(({ strategy, cells }) =>
      cells.map((cell) => [
        strategy,
        cell.fault,
        cell.outcome,
        cell.prediction?.outcome ?? null,
        cell.outageMs,
        cell.refusedOperations,
        cell.trials,
        cell.why,
        cell.command,
        cell.event ?? null,
      ]),
    ),
  };
}
