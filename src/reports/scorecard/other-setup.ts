/** Some tests give a user's lock on one server more than its column has. Their results need rows of their own. */
import type { ScorecardCell } from '../../scorecard/cell.js';
import { serversOf, type ScorecardRow } from '../../scorecard/row.js';

export type Addition = 'a replica' | 'persistence';

/** Returns what a test has added to the setup of its lock. Null if it ran on that setup. */
export function additionOf(row: ScorecardRow, cell: ScorecardCell | undefined): Addition | null {
  if (cell === undefined || row.lockTest === undefined) return null;
  if (cell.event === 'server restarts') return row.setUp?.hasFsync === true ? null : 'persistence';
  return serversOf(row) === 1 && /^(failover|promote-)/.test(cell.fault) ? 'a replica' : null;
}
