/** Measures short outages again. The tests of a scorecard share the cores, and that alone can cause such an outage. */
import { shortestOutageMs } from '../rules/outages.js';
import { isOpen, type ScorecardCell } from './cell.js';

/** On two shared cores, Redlock with one dead server had gaps of up to 500 ms between grants, and 44 ms alone. */
const shortOutageMs = 3 * shortestOutageMs;

/** Repeats a test that had a short outage. A clear result of the repeat replaces `cell`, even if it is worse. */
export async function repeatedAlone(cell: ScorecardCell, repeat: () => Promise<ScorecardCell>): Promise<ScorecardCell> {
  if (cell.event === undefined || cell.outcome !== 'held' || cell.alone) return cell;
  if (cell.outageMs === null || cell.outageMs === 0 || cell.outageMs >= shortOutageMs) return cell;
  const result = await repeat();
  return isOpen(result) ? cell : { ...result, alone: true };
}
