/** Chooses the locks that a scorecard recommends. The rules are in docs/scorecard-cells.md. */
import type { LockFindingName } from '../contract/index.js';
import { generatedLocks } from '../rules/lock-sources.js';
import { isOpen, isSafe, type ScorecardCell } from './cell.js';
import { serversOf, type ScorecardRow } from './row.js';
import { deathCellOf, events, faultCell, fullTitleOf, titleOf } from './events.js';

export interface Choice {
  /** The recommended lock for avoiding duplicate work. Missing if no lock can be recommended. */
  readonly simplest?: ScorecardRow;
  /** The user's lock, if nothing speaks against keeping it. */
  readonly kept?: ScorecardRow;
  /** All locks that are suitable for avoiding duplicate work, and not clearly slower than the fastest one. */
  readonly fast: readonly ScorecardRow[];
  /** Locks that can still be acquired while one of their servers is down. Those that stay safe then come first. */
  readonly survivors: readonly ScorecardRow[];
  /** Locks whose fencing tokens kept shared data safe in all tests, followed by those that need durable commits. */
  readonly fenced: readonly ScorecardRow[];
}

/** Maximum number of locks in one recommendation. */
export const mostNamed = 3;

/** Returns the first lock for which `init --like` has code. */
export function withCode(rows: readonly ScorecardRow[]): ScorecardRow | undefined {
  return rows.find(({ strategy }) => generatedLocks.some((design) => design === strategy));
}

/** Returns the names of the events that can happen to this lock but have no test result. */
export function untestedOf(row: ScorecardRow): readonly string[] {
  const missing = events.filter((one) => one.tables.includes('designs') && !one.cellOf(row) && one.canHappen?.(row));
  return [...missing.map(fullTitleOf), ...row.cells.filter(isOpen).map((cell) => titleOf(row, cell))];
}

const mitigatesPartition = ({ cures = [] }: ScorecardRow): boolean =>
  cures.some((mitigation) => mitigation.with.event === 'servers split' && isSafe(mitigation.with));

/** Returns whether a replica breaks the lock with asynchronous replication, but not with synchronous replication. */
export function needsSynchronousReplicas(row: ScorecardRow): boolean {
  const synchronous = faultCell(row, 'promote-synchronous');
  if (synchronous === undefined || !(isSafe(synchronous) || isOpen(synchronous))) return false;
  return faultCell(row, 'promote-lagging')?.outcome === 'BROKEN' || mitigatesPartition(row);
}

/**
 * A lock is "clearly slower" if its latency is more than 10 times the best latency and more than 5 ms above it. The
 * margin is wide, because the measurement is short and small differences rarely matter.
 */
const clearFactor = 10;
const clearUs = 5_000;

/** Returns the locks that are not clearly slower than the fastest one, across zones or under recorded traffic if there are any. */
function fastestOf(rows: readonly ScorecardRow[]): readonly ScorecardRow[] {
  const waitUsOf = ({ benchmark, freeLockUs }: ScorecardRow): number =>
    benchmark === undefined ? freeLockUs! : (benchmark.figures?.freeLockUs ?? benchmark.figures?.p99Us ?? Infinity);
  const fastestUs = Math.min(...rows.map(waitUsOf));
  return rows.filter((row) => waitUsOf(row) <= Math.max(fastestUs * clearFactor, fastestUs + clearUs));
}

/** lockbench does not recommend a user's lock that has one of these warnings. */
export const unwanted: ReadonlySet<LockFindingName> = new Set([
  'other-servers',
  'kept-after-failure',
  'crashes',
  'stuck',
  'blocks-itself',
  'never-reconnects',
  'release-fails',
]);

/** The faults in which a replica takes over that can lack the lock. */
const takeovers: ReadonlySet<string> = new Set([
  'promote-lagging',
  'promote-restarted',
  'sentinel-failover',
  'cluster-failover',
  'split-brain',
  'cut-one-way',
]);

const isBrokenByTakeover = ({ fault, outcome }: ScorecardCell): boolean => outcome === 'BROKEN' && takeovers.has(fault);

/**
 * Returns the fault tests that this lock fails, but the basic one-server Redis lock (`single`) does not. Ignores
 * the predicted failures of a takeover, because `single` has no replica.
 */
export function cellsWorseThanSingle({ cells }: ScorecardRow, rows: readonly ScorecardRow[]): readonly ScorecardCell[] {
  const single = rows.find(({ strategy }) => strategy === 'single');
  const isExpected = ({ fault, prediction }: ScorecardCell): boolean =>
    (takeovers.has(fault) && prediction?.outcome === 'BROKEN') ||
    single?.cells.some((cell) => cell.fault === fault && !cell.event && cell.outcome === 'BROKEN') === true;
  return cells.filter((cell) => cell.outcome === 'BROKEN' && !cell.event && !isExpected(cell));
}

export function isWorseThanSingle(row: ScorecardRow, rows: readonly ScorecardRow[]): boolean {
  return cellsWorseThanSingle(row, rows).length > 0;
}

function isUsable(row: ScorecardRow, rows: readonly ScorecardRow[]): boolean {
  const { hasMistake, lockTest, freeLockUs, underLoad } = row;
  // A failed load test counts only if it was simulated. Real-time results depend on the speed of this machine.
  if (hasMistake || freeLockUs === null || (underLoad?.carries === false && underLoad.time === 'virtual')) return false;
  if (row.confirmation?.carries === false) return false;
  if (row.benchmark !== undefined && !['meets', 'measured'].includes(row.benchmark.outcome)) return false;
  if (lockTest === undefined) return true;
  return (
    lockTest.untested.length === 0 &&
    !lockTest.findings.some(({ name }) => unwanted.has(name)) &&
    !isWorseThanSingle(row, rows)
  );
}

/** Returns whether a lock broke in a test that promotes a replica, which is asynchronous in the scorecard's setup. */
export function isBrokenByReplica({ fault, outcome }: ScorecardCell): boolean {
  return outcome === 'BROKEN' && ['promote-lagging', 'failover', 'split-brain'].includes(fault);
}

function isFenced(row: ScorecardRow): boolean {
  const isAllowed = (cell: ScorecardCell): boolean => {
    if (isSafe(cell) || isOpen(cell)) return true;
    // The tokens are there to stop a job that goes on without its lock.
    if (cell.event === 'lock lost') return true;
    if (cell.event === 'servers split' || cell.fault === 'split-brain') return mitigatesPartition(row);
    return (cell.fault === 'promote-lagging' || cell.fault === 'failover') && needsSynchronousReplicas(row);
  };
  return row.hasTokens && row.cells.some(({ outcome }) => outcome === 'refused') && row.cells.every(isAllowed);
}

/**
 * Selects the recommended locks from the test results.
 * @param rows The results of each lock, with the simplest locks first.
 */
export function choose(rows: readonly ScorecardRow[]): Choice {
  const usable = rows.filter((row) => isUsable(row, rows));
  const hasLimits = usable.some(({ benchmark }) => benchmark?.outcome === 'meets');
  const fast = hasLimits ? usable.toSorted((a, b) => serversOf(a) - serversOf(b)) : fastestOf(usable);
  const kept = usable.find(({ lockTest, underLoad }) => lockTest !== undefined && underLoad?.carries !== false);
  // Without limits, prefer a built-in lock. The user's was tested on servers that may be simpler than in production.
  const simplest = hasLimits ? (kept ?? fast[0]) : (fast.find(({ lockTest }) => lockTest === undefined) ?? fast[0]);
  const losesLocks = ({ cells }: ScorecardRow): number => Number(cells.some(isBrokenByTakeover));
  return {
    ...(simplest === undefined ? {} : { simplest }),
    ...(kept && { kept }),
    fast,
    survivors: usable
      .filter((row) => serversOf(row) > 1 && deathCellOf(row)?.outcome === 'held')
      .toSorted((a, b) => losesLocks(a) - losesLocks(b) || serversOf(a) - serversOf(b)),
    fenced: usable
      .filter(isFenced)
      .toSorted((a, b) => Number(a.backend === 'postgres') - Number(b.backend === 'postgres')),
  };
}
