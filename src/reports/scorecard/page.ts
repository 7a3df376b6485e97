/** Builds the report of `lockbench scorecard`: recommendations, and a table of how each lock handles each fault. */
import { omit } from '../../base/omit.js';
import { exitCodes } from '../../contract/index.js';
import { commandLine } from '../../base/command-line.js';
import { shellQuoted } from '../../base/shell-text.js';
import { formatCount, formatSettingMs } from '../../base/units.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { isGood, isOpen, type ScorecardCell } from '../../scorecard/cell.js';
import { choose } from '../../scorecard/choice.js';
import { mistakesOf, type ScorecardRow } from '../../scorecard/row.js';
import { noted, summaryOf } from '../shared/first-screen.js';
import { lockNotes } from '../shared/lock-findings.js';
import { type Block, type Fact, type Page, type TestCase, type Note } from '../shared/page.js';
import { aboutLock, brokenTexts, notesOf, rejectedTexts, adviceOf, recommendationOf } from './answers.js';
import { isUnexpected, outcomeTexts, wordsOf, sessionNotes } from './cells.js';
import { deathCellOf, titleOf } from '../../scorecard/events.js';
import { conditionNotes } from './conditions.js';
import { cureTables } from './cures.js';
import { eventTables } from './events.js';
import { designAnswer, ownAnswer } from './first-sentence.js';
import { carryText, impossibleTexts, loadBlocks, settingsTexts } from './load.js';
import { groupBy } from '../shared/text.js';

export function scorecardPage(
  card: Scorecard,
  exitCode: number,
  environment: string,
  folder: string | null = null,
): Page {
  const { rows, trials, partial, startedAt, load, tuning, full, known } = card;
  const shown = rows.filter((row) => mistakesOf(row.lockTest).length === 0 && row.breaksWithoutFault === undefined);
  const own = rows
    .slice(0, 1)
    .find((row) => shown.includes(row) && row.lockTest && row.cells.some(({ event }) => event));
  const mine = own === undefined ? [] : eventTables([own, ...(known ? [known] : [])], 'own', trials);
  // A user's lock is compared with other designs on the first screen only if that decides the exit code.
  const isDetail = known !== undefined && load === undefined && exitCode === exitCodes.ok;
  const designs = eventTables(shown, 'designs', trials).map((table) => ({ ...table, isDetail }));
  const isMeasured = rows.some(({ freeLockUs }) => freeLockUs !== null);
  const statements = [
    ...noted('always', [...leadingTexts(card, own, shown), ...sessionNotes(isDetail ? mine : [...mine, ...designs])]),
    ...noted(isDetail ? 'in full report' : 'always', [...timerNotes(shown), ...conditionNotes(shown)]),
    ...noted('always', notesOf(rows, tuning?.strategy)),
    ...noted('in full report', [...explainHint(shown), ...(isMeasured ? adviceOf(rows) : [])]),
    ...shown.flatMap(searchNotes),
  ];
  const factBlocks = [
    ['All faults', full ? shown.flatMap(allFaults) : []],
    ['Predictions that did not come true', shown.flatMap(disagreements)],
    ['Tests without a result', shown.flatMap(reasons)],
  ] as const;
  return {
    title: 'Scorecard',
    outcome: exitCode === exitCodes.ok ? 'passed' : 'failed',
    ...summaryOf(statements),
    intro:
      shown.length === 0
        ? []
        : [
            trials === 1
              ? 'Each lock was tested once with each fault. If an expected error did not occur, the test was repeated up to two times.'
              : `Each lock was tested ${trials} times with each fault.`,
            ...shown.map((row) => `${row.strategy}: ${aboutLock(row)}.`),
          ],
    blocks: [
      ...mine,
      ...designs,
      ...cureTables(shown),
      ...(load === undefined ? [] : loadBlocks(load, shown, tuning)),
      ...(isMeasured ? [{ ...recommendationOf(rows), isDetail }] : []),
      ...eventTables(shown, 'further', trials),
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
      summary: row.cells.map((cell) => `${cell.event ?? cell.fault}: ${wordsOf(row, cell, trials).text}`).join(', '),
      durationMs: 0,
      properties: { servers: row.servers, trials },
      cases: row.cells.filter(({ event }) => event === undefined).map(testCaseOf),
    })),
    csvTable: {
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
    },
    points: [],
  };
}

function leadingTexts(
  { rows, load, tuning, known, partial }: Scorecard,
  own: ScorecardRow | undefined,
  shown: readonly ScorecardRow[],
): readonly string[] {
  const texts = [...brokenTexts(rows), ...(load === undefined ? [] : impossibleTexts(load))];
  if (partial) texts.push('The scorecard was interrupted, so some tests are missing.');
  if (rows.every(({ freeLockUs }) => freeLockUs === null))
    return texts.length > 0 ? texts : ['No lock could be measured.'];
  if (own !== undefined) texts.push(...ownAnswer(own, known));
  if (load !== undefined) texts.push(carryText(load, choose(rows).simplest, rows));
  else if (own === undefined && shown.length > 0) texts.push(designAnswer(shown));
  return [...texts, ...rejectedTexts(rows), ...(load && tuning ? settingsTexts(load, tuning) : [])];
}

/** The table shows these findings already. */
const inTable = /^(no-renewal|never-reconnects|works-after-disconnect|kept-after-failure|no-signal|no-stories)$/;

function searchNotes({ strategy, lockTest, cells }: ScorecardRow): readonly Note[] {
  if (lockTest === undefined) return [];
  const all = lockNotes(strategy, lockTest);
  if (!cells.some(({ event }) => event)) return noted('always', all);
  const findings = lockTest.findings.filter(({ name }) => !inTable.test(name));
  const others = lockNotes(strategy, { ...omit(lockTest, 'coverage'), findings });
  const { coverage } = lockTest;
  const tried =
    coverage === undefined
      ? []
      : [`The search tried ${formatCount(coverage.singles[0] + coverage.pairs[0])} stories with faults.`];
  return [
    ...noted(
      'in full report',
      all.filter((text) => !others.includes(text)),
    ),
    ...noted('always', [...others, ...tried]),
  ];
}

function explainHint(rows: readonly ScorecardRow[]): readonly string[] {
  const broken = rows.flatMap(({ strategy, cells }) =>
    cells.flatMap(({ fault, outcome, event }) => (outcome === 'BROKEN' && !event ? `${strategy}:${fault}` : [])),
  );
  return broken
    .slice(0, 1)
    .map(
      (one) =>
        `On the web page, a click on a cell shows what happened. In a terminal: ${commandLine(`scorecard --explain ${shellQuoted(one)}`)}`,
    );
}

/** Names the timers on which the times rest, because production usually has longer ones. */
function timerNotes(rows: readonly ScorecardRow[]): readonly string[] {
  const timers = rows.flatMap((row) => {
    const timer = deathCellOf(row)?.timer;
    return timer === undefined ? [] : `${row.strategy} ${formatSettingMs(timer.ms)}`;
  });
  const ttl = rows.some(({ cells }) => cells.some(({ event }) => event)) ? ['TTL 1s'] : [];
  return ttl.length + timers.length === 0 ? [] : [`The times rest on short timers: ${[...ttl, ...timers].join(', ')}.`];
}

/** Lists a lock's faults, grouped by test outcome. There are too many faults for one table column each. */
function allFaults({ strategy, cells }: ScorecardRow): readonly Fact[] {
  return Object.entries(outcomeTexts).flatMap(([outcome, [word]]) => {
    const faults = cells.flatMap((cell) => (cell.outcome === outcome && !cell.event ? cell.fault : []));
    return faults.length === 0 ? [] : { labels: [strategy], text: `${word}: ${faults.join(', ')}` };
  });
}

function disagreements({ strategy, cells }: ScorecardRow): readonly Fact[] {
  return cells.filter(isUnexpected).map(({ fault, outcome, prediction }) => ({
    labels: [strategy],
    text: `${fault}: ${outcomeTexts[outcome][0]} instead of ${outcomeTexts[prediction!.outcome][0]}. The prediction was: ${prediction!.why}`,
  }));
}

/** Lists a lock's tests that have no result, grouped by the reason. A lock that is `missing` has a note instead. */
function reasons(row: ScorecardRow): readonly Fact[] {
  const { strategy, cells, missing } = row;
  if (missing !== undefined) return [];
  return groupBy(cells.filter(isOpen), ({ outcome, why }) => `${outcome}. Reason: ${why}`).map(([text, of]) => ({
    labels: [strategy],
    text: `${of.length === cells.length ? '' : `${of.map((cell) => titleOf(row, cell)).join('; ')}: `}${text}`,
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
