/** Chooses the locks that a scorecard recommends. The rules are in docs/scorecard-rules.md. */
import type { LockFindingName } from '../contract/index.js';
import type { ScorecardCell } from './cell.js';
import type { ScorecardRow } from './row.js';
import { situations, type Situation } from './tests.js';

export interface Choice {
  /** The recommended lock for avoiding duplicate work. Missing if no lock can be recommended. */
  readonly simplest?: ScorecardRow;
  /** All locks that are suitable for avoiding duplicate work, and not clearly slower than the fastest one. */
  readonly fast: readonly ScorecardRow[];
  /** Locks that can still be acquired while one server is down. */
  readonly available: readonly ScorecardRow[];
  /** Locks whose fencing tokens kept shared data safe in all tests. */
  readonly fenced: readonly ScorecardRow[];
}

/** Maximum number of locks in one recommendation. */
export const mostNamed = 3;

/** Returns the first lock for which `init --like` has code. */
export function withCode(rows: readonly ScorecardRow[]): ScorecardRow | undefined {
  return rows.find(({ strategy }) => ['single', 'failover-sentinel', 'redlock', 'postgres-lease'].includes(strategy));
}

/** Test results in which two clients never changed the same data. */
const safeOutcomes: ReadonlySet<ScorecardCell['outcome']> = new Set(['held', 'refused', 'no lock']);

export function isOpen({ outcome }: ScorecardCell): boolean {
  return outcome === 'not decided' || outcome === 'not tested';
}

/** Returns the test result of a lock for one failure situation. Undefined if the lock has no test for it. */
export function cellOf({ cells }: ScorecardRow, { faults }: Pick<Situation, 'faults'>): ScorecardCell | undefined {
  return faults.flatMap((name) => cells.find(({ fault, event }) => fault === name && !event) ?? [])[0];
}

/** Returns the cell of a lost server. A row without the takeover has only a server that comes back. */
export function deathCellOf(row: ScorecardRow): ScorecardCell | undefined {
  return row.cells.find(({ event }) => event === 'server dies') ?? cellOf(row, situations[0]);
}

/** Returns true for a failure that is possible in production but cannot be tested with this lock. */
export function isOutOfReach(row: ScorecardRow, situation: Situation): boolean {
  const names = [row.backend, row.strategy.split('@')[0]];
  return cellOf(row, situation) === undefined && situation.alsoPossible?.some((name) => names.includes(name)) === true;
}

/** Returns the names of the failures that can affect this lock but have no test result. */
export function untestedOf(row: ScorecardRow): readonly string[] {
  const titleOf = ({ fault, event }: ScorecardCell): string =>
    event ?? situations.find(({ faults }) => faults.includes(fault))?.title ?? fault;
  return [
    ...situations.filter((one) => isOutOfReach(row, one)).map(({ title }) => title),
    ...row.cells.filter(isOpen).map(titleOf),
  ];
}

/** Returns whether failover breaks the lock with asynchronous replication, but not with synchronous replication. */
export function needsSynchronousReplicas(row: ScorecardRow): boolean {
  const [lagging, synchronous] = ['promote-lagging', 'promote-synchronous'].map((one) =>
    cellOf(row, { faults: [one] }),
  );
  return (
    lagging?.outcome === 'BROKEN' &&
    synchronous !== undefined &&
    (safeOutcomes.has(synchronous.outcome) || isOpen(synchronous))
  );
}

/**
 * A lock is "clearly slower" if its latency is more than 10 times the best latency and more than 5 ms above it. The
 * margin is wide, because the measurement is short and small differences rarely matter.
 */
const clearFactor = 10;
const clearUs = 5_000;

/** Returns the locks that are not clearly slower than the fastest one. */
function fastestOf(rows: readonly ScorecardRow[]): readonly ScorecardRow[] {
  const fastestUs = Math.min(...rows.map(({ freeLockUs }) => freeLockUs!));
  return rows.filter(({ freeLockUs }) => freeLockUs! <= fastestUs * clearFactor || freeLockUs! <= fastestUs + clearUs);
}

/** lockbench does not recommend a user's lock that has one of these warnings. */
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
 * Returns whether this lock fails a fault test that the basic one-server Redis lock (`single`) does not fail. Ignores
 * predicted failures caused by replication lag, because `single` has no replica.
 */
export function isWorseThanSingle({ cells }: ScorecardRow, rows: readonly ScorecardRow[]): boolean {
  const single = rows.find(({ strategy }) => strategy === 'single');
  const isExpected = ({ fault, prediction }: ScorecardCell): boolean =>
    (fault === 'promote-lagging' && prediction?.outcome === 'BROKEN') ||
    single?.cells.some((cell) => cell.fault === fault && !cell.event && cell.outcome === 'BROKEN') === true;
  return cells.some((cell) => cell.outcome === 'BROKEN' && !cell.event && !isExpected(cell));
}

function isUsable(row: ScorecardRow, rows: readonly ScorecardRow[]): boolean {
  const { hasMistake, lockTest, freeLockUs, underLoad } = row;
  // A failed load test counts only if it was simulated. Real-time results depend on the speed of this machine.
  if (hasMistake || freeLockUs === null || (underLoad?.carries === false && underLoad.time === 'virtual')) return false;
  if (row.confirmation?.carries === false) return false;
  if (lockTest === undefined) return true;
  return (
    lockTest.untested.length === 0 &&
    !lockTest.findings.some(({ name }) => unwanted.has(name)) &&
    !isWorseThanSingle(row, rows)
  );
}

function isFenced(row: ScorecardRow): boolean {
  const isSafe = (cell: ScorecardCell): boolean =>
    safeOutcomes.has(cell.outcome) ||
    isOpen(cell) ||
    ((cell.fault === 'promote-lagging' || cell.fault === 'failover') && needsSynchronousReplicas(row));
  return row.hasTokens && row.cells.some(({ outcome }) => outcome === 'refused') && row.cells.every(isSafe);
}

/**
 * Selects the recommended locks from the test results.
 * @param rows The results of each lock, with the simplest locks first.
 */
export function choose(rows: readonly ScorecardRow[]): Choice {
  const usable = rows.filter((row) => isUsable(row, rows));
  const fast = fastestOf(usable);
  // Prefer a built-in lock. The user's lock was tested on servers that may be simpler than the production setup.
  const simplest = fast.find(({ lockTest }) => lockTest === undefined) ?? fast[0];
  return {
    ...(simplest === undefined ? {} : { simplest }),
    fast,
    available: usable.filter((row) => deathCellOf(row)?.outcome === 'held'),
    fenced: usable.filter(isFenced),
  };
}
