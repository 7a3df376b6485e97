/**
 * Builds the report of `bench scorecard`: a recommendation, and a table with a row for each lock and a column for each
 * fault.
 */
import { exitCodes, type FaultOutcome, type LockFindingName } from '../../contract/index.js';
import { commandLine, withFullStop } from '../../base/command-line.js';
import { formatCount, formatMs, formatUs, noFigure } from '../../base/units.js';
import { mistakesOf, type Scorecard, type ScorecardRow } from '../../run/scorecard.js';
import type { ScorecardCell } from '../../run/scorecard-cell.js';
import { situations, type Situation } from '../../run/scorecard-tests.js';
import { mistakeText, lockNotes } from '../shared/lock-findings.js';
import { numberCell, type Block, type Cell, type Fact, type Page, type TestCase } from '../shared/page.js';
import { inWords, plural } from '../shared/text.js';

/** Results that are no problem for the user of a lock. */
const goodOutcomes: ReadonlySet<ScorecardCell['outcome']> = new Set(['held', 'refused']);
/** Results that let no two clients change the same data. */
const safeOutcomes: ReadonlySet<ScorecardCell['outcome']> = new Set([...goodOutcomes, 'no lock']);
const openOutcomes: ReadonlySet<ScorecardCell['outcome']> = new Set(['not decided', 'not tested']);

export function scorecardPage(card: Scorecard, exitCode: number, environment: string): Page {
  const { rows, trials, partial, startedAt } = card;
  const differences = rows.flatMap(disagreements);
  return {
    title: 'Scorecard',
    outcome: exitCode === exitCodes.ok ? 'passed' : 'failed',
    answer: [
      ...rows.flatMap(({ strategy, lockTest }) =>
        mistakesOf(lockTest).map((one) => withFullStop(`${strategy}: ${mistakeText(one)}`)),
      ),
      ...recommendation(rows),
      ...rows.flatMap(({ strategy, lockTest, hasMistake }) =>
        lockTest === undefined || hasMistake ? [] : lockNotes(strategy, lockTest),
      ),
    ],
    intro: [
      trials === 1
        ? 'Each lock was tested once with each fault. If an expected error did not occur, the test was repeated up to two times.'
        : `Each lock was tested ${trials} times with each fault.`,
    ],
    blocks: [
      {
        kind: 'table',
        label: 'lock',
        rows: rows.map(({ strategy }) => ({ label: strategy })),
        columns: [
          {
            title: 'free lock',
            head: ['free', 'lock'],
            cells: rows.map(({ freeLockUs }) => numberCell(freeLockUs, formatUs)),
          },
          ...situations.map((situation) => {
            const [first, ...others] = situation.title.split(' ');
            const cells = rows.map((row) => cellText(row, situation, trials));
            return { title: situation.title, head: [first, others.join(' ')] as const, cells };
          }),
          {
            title: 'outage',
            rank: 3,
            cells: rows.map((row) => numberCell(cellOf(row, situations[0])?.outageMs ?? null, formatMs)),
          },
          { title: 'tokens', rank: 1, cells: rows.map(tokensCell) },
          {
            title: 'servers',
            rank: 2,
            cells: rows.map(({ servers }) => ({ text: servers === 0 ? noFigure : String(servers) })),
          },
        ],
        remarks: remarks(card),
      },
      ...(card.full ? [allFaults(rows)] : []),
      ...(differences.length === 0
        ? []
        : [{ kind: 'facts', title: 'Predictions that did not come true', facts: differences } as const]),
      { kind: 'facts', title: 'Details', facts: rows.flatMap(explanations) },
    ],
    repeat: null,
    environment,
    startedAt,
    partial: partial ? 'The scorecard was interrupted, so some tests are missing.' : null,
    folder: null,
    document: card,
    suites: rows.map((row) => ({
      name: row.strategy,
      summary: row.cells.map((cell) => `${cell.fault}: ${textOf(cell, trials).text}`).join(', '),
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

/** The plan does not say whether a user's own lock has fencing tokens. */
function tokensCell({ hasTokens, lockTest }: ScorecardRow): Cell {
  return { text: hasTokens ? 'yes' : lockTest === undefined ? 'no' : noFigure };
}

/** Returns undefined if this situation cannot happen to the lock. */
function cellOf({ cells }: ScorecardRow, { faults }: Situation): ScorecardCell | undefined {
  return faults.flatMap((name) => cells.find(({ fault }) => fault === name) ?? [])[0];
}

const unknown = 'unknown';

/** The sign for "no figure" means that the situation does not matter to this lock. */
function cellText(row: ScorecardRow, situation: Situation, trials: number): Cell {
  const cell = cellOf(row, situation);
  if (cell !== undefined) {
    const { prediction } = cell;
    const shown = textOf(cell, trials);
    return prediction !== null && isUnexpected(cell) ? { ...shown, remark: `predicted: ${prediction.outcome}` } : shown;
  }
  return situation.alsoPossible?.some((name) => name === row.backend || name === row.strategy.split('@')[0]) === true
    ? { text: unknown, level: 'warning' }
    : { text: noFigure };
}

/** With several trials, the text says how many of them had an error. */
function textOf({ outcome, outcomes, trials: decided }: ScorecardCell, trials: number): Cell {
  if (outcome === 'held') return { text: decided >= 10 ? 'held' : 'held once', isGood: true };
  if (outcome === 'refused') return { text: outcome, isGood: true };
  const count = outcomes?.[outcome as FaultOutcome];
  const text = trials > 1 && count !== undefined ? `${outcome} ${count} of ${decided}` : outcome;
  return { text, level: outcome === 'BROKEN' ? 'violation' : 'warning' };
}

function remarks({ rows, trials }: Scorecard): readonly string[] {
  const outcomes = new Set(rows.flatMap(({ cells }) => cells.map(({ outcome }) => outcome)));
  const [example] = rows.flatMap(({ strategy, cells }) =>
    cells.flatMap(({ fault, outcome }) => (outcome === 'BROKEN' ? `${strategy}:${fault}` : [])),
  );
  return [
    'BROKEN: two clients had the lock at once, or one got it after its lease. held: this did not happen. no lock: nobody could get it. -: the fault does not apply to this lock.',
    ...(example === undefined
      ? []
      : [`To see what happened to a lock, name it and the fault: ${commandLine(`scorecard --explain ${example}`)}`]),
    ...(trials < 10
      ? ['With so few trials, an unsafe lock can pass by chance. Use --trials 10 to run each test ten times.']
      : []),
    ...(rows.some(({ cells }) => cells.some(({ simulated }) => simulated))
      ? [
          'The safety of locks on Redis was tested in virtual time, so the result is the same on every machine. Everything else was tested in real time.',
        ]
      : []),
    'outage: the longest time in which no client could get the lock, while one server was dead for 3s.',
    ...(rows.some((row) => situations.some((one) => cellText(row, one, trials).text === unknown))
      ? ['unknown: this can happen to the lock, but lockbench cannot cause it there.']
      : []),
    ...(rows.some(({ backend }) => backend === 'postgres')
      ? ['pause, disconnect: the connection of the paused client also ends. Only locks without a lease depend on it.']
      : []),
    ...(rows.some(({ topology }) => topology === 'quorum')
      ? [
          'server restarts, clock jumps: the client with the lock has first lost the connection to two of five servers, if the lock needs a majority of them. This is the worst case.',
        ]
      : []),
    'server restarts: Redis comes back without its data, because it saves nothing to disk by default. The other servers keep their data.',
    ...(outcomes.has('late write')
      ? [
          'late write: a client paused until its lease had ended, and then wrote. No lock can prevent this, but storage that refuses old fencing tokens can.',
        ]
      : []),
    ...(outcomes.has('refused')
      ? ['refused: the storage refused the late write, because its fencing token was too old.']
      : []),
  ];
}

/** Lists the results of all faults, grouped by result. A table with so many columns would not fit. */
function allFaults(rows: readonly ScorecardRow[]): Block {
  const order = ['BROKEN', 'late write', 'no lock', 'refused', 'held', 'not decided', 'not tested'] as const;
  return {
    kind: 'facts',
    title: 'All faults',
    facts: rows.flatMap(({ strategy, cells }) =>
      order.flatMap((outcome) => {
        const faults = cells.flatMap((cell) => (cell.outcome === outcome ? cell.fault : []));
        return faults.length === 0 ? [] : { labels: [strategy], text: `${outcome}: ${faults.join(', ')}` };
      }),
    ),
  };
}

function isUnexpected({ outcome, prediction, simulated }: ScorecardCell): boolean {
  // Stories in virtual time show only whether the lock is safe.
  if (simulated === true && outcome === 'held' && prediction?.outcome === 'no lock') return false;
  return prediction !== null && !openOutcomes.has(outcome) && prediction.outcome !== outcome;
}

function disagreements({ strategy, cells }: ScorecardRow): Fact[] {
  return cells.filter(isUnexpected).map(({ fault, outcome, prediction }) => ({
    labels: [strategy],
    text: `${fault}: ${outcome} instead of ${prediction!.outcome}. The prediction was: ${prediction!.why}`,
  }));
}

function testCaseOf({ fault, outcome, why }: ScorecardCell): TestCase {
  const isGood = goodOutcomes.has(outcome);
  return {
    name: fault,
    group: 'fault',
    outcome: isGood ? 'passed' : openOutcomes.has(outcome) ? 'skipped' : 'failure',
    message: isGood ? '' : [outcome, why].filter((text) => text !== '').join(': '),
  };
}

function explanations({ strategy, cells }: ScorecardRow): Fact[] {
  // Several faults can have the same explanation, for example that a server program is missing. Print it only once.
  const reasons = new Map(cells.map((cell) => [detailOf(cell), cell] as const));
  return [...reasons.keys()].flatMap((text) => (text === '' ? [] : { labels: [strategy], text }));
}

/** Returns an empty text if there is nothing to explain. */
function detailOf({ fault, outcome, refusedOperations, why }: ScorecardCell): string {
  if (outcome === 'refused')
    return `${fault}: the storage refused ${formatCount(refusedOperations)} stale ${refusedOperations === 1 ? 'write' : 'reads and writes'}`;
  if (outcome === 'not tested') return `not tested. Reason: ${why}`;
  if (outcome === 'not decided') return `${fault}: not decided. Reason: ${why}`;
  return '';
}

/**
 * The speed of each lock is measured for only two seconds, so it must not change the recommendation by chance. Smaller
 * differences than these also hardly matter to a job.
 */
const clearFactor = 10;
const clearUs = 5_000;

/** Returns the locks that are not clearly slower than the fastest one. The simplest locks come first. */
function fastestOf(rows: readonly ScorecardRow[]): readonly ScorecardRow[] {
  const fastestUs = Math.min(...rows.map(({ freeLockUs }) => freeLockUs!));
  return rows.filter(({ freeLockUs }) => freeLockUs! <= fastestUs * clearFactor || freeLockUs! <= fastestUs + clearUs);
}

/** People want to choose between a few locks. The simplest ones come first. */
const mostNamed = 3;

/** Findings of a user's own lock that are no mistakes, but prevent a recommendation. */
const unwanted: ReadonlySet<LockFindingName> = new Set([
  'other-servers',
  'kept-after-failure',
  'story',
  'crashes',
  'stuck',
  'blocks-itself',
  'never-reconnects',
  'release-fails',
]);

/**
 * A user's own lock is recommended only if its test was complete and found no mistake, and if no fault broke it that
 * `single` survives.
 */
function isUsable({ hasMistake, lockTest, cells }: ScorecardRow, rows: readonly ScorecardRow[]): boolean {
  if (lockTest === undefined) return !hasMistake;
  const single = rows.find(({ strategy }) => strategy === 'single');
  const isExpected = (fault: string): boolean =>
    single?.cells.some((cell) => cell.fault === fault && cell.outcome === 'BROKEN') === true;
  const isOpen = lockTest.untested.length > 0 || lockTest.findings.some(({ name }) => unwanted.has(name));
  return !hasMistake && !isOpen && !cells.some(({ fault, outcome }) => outcome === 'BROKEN' && !isExpected(fault));
}

/** Returns a sentence about the servers on which users can keep their own lock. A lock on one server can still fail when a replica takes over. */
function keepText(row: ScorecardRow, recommended: ScorecardRow): string {
  const { strategy, topology, servers } = row;
  if (servers > 1 && cellOf(row, situations[0])?.outcome === 'no lock')
    return `When one of ${servers} servers dies, no client gets the lock ${strategy}. Check that it uses the others, and that it finds a new primary.`;
  const others = ['sentinel', 'redis-cluster'].filter((kind) => kind !== topology).map((kind) => `--topology ${kind}`);
  return `${strategy} did as well as ${recommended.strategy} in these tests, so you can keep it on such servers. If yours have replicas or are a cluster, also test it with ${inWords(others, 'or')}.`;
}

/**
 * Recommends locks by speed and safety. For data that two clients must never change, a lock must survive all tested faults and
 * have fencing tokens. The rules are in docs/scorecard.md.
 */
function recommendation(rows: readonly ScorecardRow[]): readonly string[] {
  const measured = rows.filter(({ freeLockUs }) => freeLockUs !== null);
  const untested = rows.flatMap(({ strategy, missing }) =>
    missing === undefined ? [] : [`${strategy} was not tested: ${missing}`],
  );
  if (measured.length === 0) return [...untested, 'No lock could be measured.'];
  const usable = measured.filter((row) => isUsable(row, rows));
  const fast = fastestOf(usable);
  // The servers of the tests are simpler than those of many users, so a known design comes before a user's own lock.
  const cheapest = fast.find(({ lockTest }) => lockTest === undefined) ?? fast[0];
  if (cheapest === undefined) return ['None of these locks can be recommended.'];
  const robust = fastestOf(usable.filter((row) => cellOf(row, situations[0])?.outcome === 'held'));
  const withTokens = rows.filter((row) => row.hasTokens && isUsable(row, rows));
  const results = (row: ScorecardRow): ScorecardCell['outcome'][] => row.cells.map(({ outcome }) => outcome);
  const sound = withTokens.filter((row) => results(row).every((outcome) => safeOutcomes.has(outcome)));
  const open = withTokens.filter(
    (row) =>
      !sound.includes(row) && results(row).every((outcome) => safeOutcomes.has(outcome) || openOutcomes.has(outcome)),
  );
  const namesOf = (some: readonly ScorecardRow[]): string =>
    inWords(
      some.map(({ strategy }) => strategy),
      'or',
    );
  return [
    ...untested,
    `If the lock only prevents duplicate work, use ${cheapest.strategy}, because none of the others is clearly faster.` +
      (robust.length === 0 || robust.includes(cheapest)
        ? ''
        : ` If clients must still get the lock when a server dies, use ${namesOf(robust.slice(0, mostNamed))}.`),
    ...fast.flatMap((row) => (row.lockTest === undefined || row === cheapest ? [] : keepText(row, cheapest))),
    sound.length === 0
      ? 'If two clients must never change the same data, use none of these locks, because each one failed a test, has no fencing tokens, or was not tested completely.'
      : `If two clients must never change the same data, use ${namesOf(sound)}, and let the storage reject old fencing tokens. No lock is enough by itself.`,
    `If work must never be done twice, such as a payment, let the storage refuse the second one with a unique key. Then even a broken lock does no harm: ${commandLine('--strategy none --workload payments --fencing unique')}`,
    `To get the code for your app: ${commandLine('init lock.ts --like single')}. Instead of single, also redlock, postgres-lease or unique-key.`,
    ...open.map(({ strategy, cells }) => {
      const faults = cells.filter(({ outcome }) => openOutcomes.has(outcome)).map(({ fault }) => fault);
      return `${strategy} passed all other tests, but ${inWords(faults)} ${plural(faults.length, 'has', 'have')} no result, so it cannot be recommended yet.`;
    }),
  ];
}
