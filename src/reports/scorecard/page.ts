/** Builds the report of `lockbench scorecard`: recommendations, and a table of how each lock handles each fault. */
import { failureTimerIn } from '../../backends/registry.js';
import { timerText } from '../benchmark/outages.js';
import { exitCodes } from '../../contract/index.js';
import { commandLine } from '../../base/command-line.js';
import { shellQuoted } from '../../base/shell-text.js';
import { formatMs, formatUs, noFigure } from '../../base/units.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import type { ScorecardCell } from '../../scorecard/cell.js';
import { cellOf, choose, isOpen, isOutOfReach } from '../../scorecard/choice.js';
import { mistakesOf, type ScorecardRow } from '../../scorecard/row.js';
import { situations } from '../../scorecard/tests.js';
import { numberCell, type Block, type Cell, type Fact, type Page, type TestCase } from '../shared/page.js';
import { aboutLock, brokenTexts, notesOf, sentinelNote, questionsOf, rejectedTexts } from './answers.js';
import { cellFor, isGood, isUnexpected, outcomeTexts, wordsOf } from './cells.js';
import { carryText, impossibleTexts, loadBlocks, settingsTexts } from './load.js';
import { groupBy } from '../shared/text.js';

export function scorecardPage(
  card: Scorecard,
  exitCode: number,
  environment: string,
  folder: string | null = null,
): Page {
  const { rows, trials, partial, startedAt, load, tuning, full } = card;
  const impossible = load === undefined ? [] : impossibleTexts(load);
  const shown = rows.filter((row) => mistakesOf(row.lockTest).length === 0 && row.breaksWithoutFault === undefined);
  const isMeasured = rows.some(({ freeLockUs }) => freeLockUs !== null);
  const questions = isMeasured ? questionsOf(rows) : [];
  const first = [
    ...brokenTexts(rows),
    ...impossible,
    ...(load === undefined || !isMeasured ? [] : [carryText(load, choose(rows).simplest, rows)]),
    ...rejectedTexts(rows),
    ...(load && tuning ? settingsTexts(load, tuning) : []),
    ...(isMeasured || impossible.length > 0 ? [] : ['No lock could be measured.']),
  ];
  const factBlocks = [
    ['All faults', full ? shown.flatMap(allFaults) : []],
    ['Predictions that did not come true', shown.flatMap(disagreements)],
    ['Tests without a result', shown.flatMap(reasons)],
  ] as const;
  return {
    title: 'Scorecard',
    outcome: exitCode === exitCodes.ok ? 'passed' : 'failed',
    answer: [
      ...first,
      ...questions.flatMap(({ lines }) => lines),
      ...notesOf(rows, tuning?.strategy),
      ...sentinelNote(shown),
    ],
    ...(questions.length === 0
      ? {}
      : { questions: { headline: first.length > 0 ? null : 'Which lock should you use?', all: questions } }),
    intro:
      shown.length === 0
        ? []
        : [
            trials === 1
              ? 'Each lock was tested once with each fault. If an expected error did not occur, the test was repeated up to two times.'
              : `Each lock was tested ${trials} times with each fault.`,
            'Outage is the longest time in which no client could get the lock, while one server was dead for 3s.',
          ],
    blocks: [
      ...(shown.length === 0 ? [] : [faultTable(shown, trials)]),
      ...(load === undefined ? [] : loadBlocks(load, shown, tuning)),
      ...factBlocks.flatMap(([title, facts]): readonly Block[] =>
        facts.length === 0 ? [] : [{ kind: 'facts', title, facts }],
      ),
    ],
    repeat: null,
    environment,
    startedAt,
    partial: partial ? 'The scorecard was interrupted, so some tests are missing.' : null,
    folder,
    document: card,
    suites: rows.map((row) => ({
      name: row.strategy,
      summary: row.cells.map((cell) => `${cell.fault}: ${wordsOf(cell, trials).text}`).join(', '),
      durationMs: 0,
      properties: { servers: row.servers, trials },
      cases: row.cells.map(testCaseOf),
    })),
    csvTable: {
      columns: ['lock', 'fault', 'outcome', 'predicted', 'outageMs', 'refusedOperations', 'trials', 'why', 'command'],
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
        ]),
      ),
    },
    points: [],
  };
}

const otherMeanings = [
  { cell: { text: noFigure }, meaning: 'This cannot happen to the lock.' },
  { cell: { text: 'free lock' }, meaning: 'The median time to get a lock that nobody holds.' },
  {
    cell: { text: 'outage' },
    meaning:
      'The longest time without any lock, while one server was dead for 3s. Without a failover, it lasts until the server is back.',
  },
  {
    cell: { text: 'tokens' },
    meaning: 'Fencing tokens: numbers with which storage can reject a holder that is too late.',
  },
];

function faultTable(rows: readonly ScorecardRow[], trials: number): Block {
  const [example] = rows.flatMap(({ strategy, cells }) =>
    cells.flatMap(({ fault, outcome }) => (outcome === 'BROKEN' ? shellQuoted(`${strategy}:${fault}`) : [])),
  );
  const possible = situations.filter((one) =>
    rows.some((row) => cellOf(row, one) !== undefined || isOutOfReach(row, one)),
  );
  const cells = possible.map((situation) => rows.map((row) => cellFor(row, situation, trials)));
  return {
    kind: 'table',
    label: 'lock',
    rows: rows.map((row) => ({ label: row.strategy, about: aboutLock(row) })),
    columns: [
      {
        title: 'free lock',
        head: ['free', 'lock'],
        rank: 4,
        cells: rows.map(({ freeLockUs }) => numberCell(freeLockUs, formatUs)),
      },
      ...possible.map((situation, at) => {
        const [first, ...others] = situation.title.split(' ');
        return { title: situation.title, head: [first, others.join(' ')] as const, cells: cells[at]! };
      }),
      {
        title: 'outage',
        rank: 3,
        cells: rows.map((row) => numberCell(cellOf(row, situations[0])?.outageMs ?? null, formatOutage)),
      },
      { title: 'tokens', rank: 1, cells: rows.map(tokensCell) },
      {
        title: 'servers',
        rank: 2,
        cells: rows.map(({ servers }) => ({ text: servers === 0 ? noFigure : String(servers) })),
      },
    ],
    legend: [
      ...Object.values(outcomeTexts).flatMap(([word, meaning]) => {
        const cell = cells.flat().find(({ text }) => text.startsWith(word));
        return cell === undefined ? [] : { cell: { ...cell, text: word }, meaning };
      }),
      ...otherMeanings,
    ],
    remarks: timerRemarks(rows).concat(
      example === undefined
        ? []
        : [
            `On the web page, a click on a cell shows what happened. In a terminal: ${commandLine(`scorecard --explain ${example}`)}`,
          ],
    ),
  };
}

const formatOutage = (ms: number | null): string => (ms === 0 ? 'none' : formatMs(ms));

/** Names the timer on which each outage rests, because production usually has a longer one. */
function timerRemarks(rows: readonly ScorecardRow[]): string[] {
  const texts = rows.flatMap((row) => {
    const { timer, outageMs = null } = cellOf(row, situations[0]) ?? {};
    if (timer === undefined || outageMs === null) return [];
    const described = failureTimerIn(timer.backend, row.topology);
    return described === null ? [] : `outage: ${timerText(described, timer.ms)}.`;
  });
  return [...new Set(texts)];
}

/** Returns the cell that says whether a lock has fencing tokens. For a user's own lock, this can be unknown. */
function tokensCell({ hasTokens, lockTest }: ScorecardRow): Cell {
  return { text: hasTokens ? 'yes' : lockTest === undefined ? 'no' : noFigure };
}

/** Lists a lock's faults, grouped by test outcome. There are too many faults for one table column each. */
function allFaults({ strategy, cells }: ScorecardRow): readonly Fact[] {
  return Object.entries(outcomeTexts).flatMap(([outcome, [word]]) => {
    const faults = cells.flatMap((cell) => (cell.outcome === outcome ? cell.fault : []));
    return faults.length === 0 ? [] : { labels: [strategy], text: `${word}: ${faults.join(', ')}` };
  });
}

function disagreements({ strategy, cells }: ScorecardRow): readonly Fact[] {
  return cells.filter(isUnexpected).map(({ fault, outcome, prediction }) => ({
    labels: [strategy],
    text: `${fault}: ${outcomeTexts[outcome][0]} instead of ${outcomeTexts[prediction!.outcome][0]}. The prediction was: ${prediction!.why}`,
  }));
}

/** Lists a lock's tests that have no result, grouped by the reason, such as a missing server program. */
function reasons({ strategy, cells }: ScorecardRow): readonly Fact[] {
  return groupBy(cells.filter(isOpen), ({ outcome, why }) => `${outcome}. Reason: ${why}`).map(([text, of]) => ({
    labels: [strategy],
    text: `${of.length === cells.length ? '' : `${of.map(({ fault }) => fault).join(', ')}: `}${text}`,
  }));
}

function testCaseOf(cell: ScorecardCell): TestCase {
  const { fault, outcome, why } = cell;
  return {
    name: fault,
    group: 'fault',
    outcome: isGood(cell) ? 'passed' : isOpen(cell) ? 'skipped' : 'failure',
    message: isGood(cell) ? '' : [outcome, why].filter((text) => text !== '').join(': '),
  };
}
