/** Chooses the locks that a scorecard recommends. The rules are in docs/scorecard.md. */
import type { LockFindingName } from '../../contract/index.js';
import type { ScorecardCell } from './cell.js';
import type { ScorecardRow } from './row.js';
import { situations, type Situation } from './tests.js';

export interface Choice {
  /** The lock against duplicate work. Missing if none can be recommended. */
  readonly simplest?: ScorecardRow;
  /** All locks that are good enough against duplicate work. */
  readonly fast: readonly ScorecardRow[];
  /** Locks that clients get while a server is down. */
  readonly available: readonly ScorecardRow[];
  /** Locks for data that two clients must never change. */
  readonly fenced: readonly ScorecardRow[];
}

/** Results that let no two clients change the same data. */
const safeOutcomes: ReadonlySet<ScorecardCell['outcome']> = new Set(['held', 'refused', 'no lock']);

export function isOpen({ outcome }: ScorecardCell): boolean {
  return outcome === 'not decided' || outcome === 'not tested';
}

/** Returns undefined if lockbench has no test of this situation for the lock. */
export function cellOf({ cells }: ScorecardRow, { faults }: Pick<Situation, 'faults'>): ScorecardCell | undefined {
  return faults.flatMap((name) => cells.find(({ fault }) => fault === name) ?? [])[0];
}

/** Returns whether the situation can happen to the lock, although lockbench cannot cause it there. */
export function isOutOfReach(row: ScorecardRow, situation: Situation): boolean {
  const names = [row.backend, row.strategy.split('@')[0]];
  return cellOf(row, situation) === undefined && situation.alsoPossible?.some((name) => names.includes(name)) === true;
}

/** Returns the situations and faults that can happen to the lock, and have no result. */
export function untestedOf(row: ScorecardRow): readonly string[] {
  const titleOf = ({ fault }: ScorecardCell): string =>
    situations.find(({ faults }) => faults.includes(fault))?.title ?? fault;
  return [
    ...situations.filter((one) => isOutOfReach(row, one)).map(({ title }) => title),
    ...row.cells.filter(isOpen).map(titleOf),
  ];
}

/** Returns whether a replica breaks the lock only if commits do not wait for it. */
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
 * The speed of each lock is measured for only two seconds, so it must not change the recommendation by chance. Smaller
 * differences than these also hardly matter to a job.
 */
const clearFactor = 10;
const clearUs = 5_000;

/** Returns the locks that are not clearly slower than the fastest one. */
function fastestOf(rows: readonly ScorecardRow[]): readonly ScorecardRow[] {
  const fastestUs = Math.min(...rows.map(({ freeLockUs }) => freeLockUs!));
  return rows.filter(({ freeLockUs }) => freeLockUs! <= fastestUs * clearFactor || freeLockUs! <= fastestUs + clearUs);
}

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

/** Returns whether a fault breaks the lock that `single` survives. Faults that cannot happen to `single` do not count. */
export function isWorseThanSingle({ cells }: ScorecardRow, rows: readonly ScorecardRow[]): boolean {
  const single = rows.find(({ strategy }) => strategy === 'single');
  const isExpected = ({ fault, prediction }: ScorecardCell): boolean =>
    (fault === 'promote-lagging' && prediction?.outcome === 'BROKEN') ||
    single?.cells.some((cell) => cell.fault === fault && cell.outcome === 'BROKEN') === true;
  return cells.some((cell) => cell.outcome === 'BROKEN' && !isExpected(cell));
}

function isUsable(row: ScorecardRow, rows: readonly ScorecardRow[]): boolean {
  const { hasMistake, lockTest, freeLockUs, underLoad } = row;
  // A result in real time depends on this machine, and must not change the advice.
  if (hasMistake || freeLockUs === null || (underLoad?.carries === false && underLoad.time === 'virtual')) return false;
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
    (cell.fault === 'promote-lagging' && needsSynchronousReplicas(row));
  return row.hasTokens && row.cells.some(({ outcome }) => outcome === 'refused') && row.cells.every(isSafe);
}

/** `rows`: the simplest locks first. */
export function choose(rows: readonly ScorecardRow[]): Choice {
  const usable = rows.filter((row) => isUsable(row, rows));
  const fast = fastestOf(usable);
  // The servers of the tests are simpler than those of many users, so a known design comes before a user's own lock.
  const simplest = fast.find(({ lockTest }) => lockTest === undefined) ?? fast[0];
  return {
    ...(simplest === undefined ? {} : { simplest }),
    fast,
    available: usable.filter((row) => cellOf(row, situations[0]!)?.outcome === 'held'),
    fenced: usable.filter(isFenced),
  };
}
