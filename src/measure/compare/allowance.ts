/** Decides how much slower a lock may be in real time, if the user has accepted higher costs. */
import { growthKinds } from '../../contract/growth.js';
import { costKinds, replayCostNames, type CostName } from '../../contract/index.js';
import { type ProbeChange } from '../../contract/probes.js';
import type { ExactPart } from './against-document.js';
import type { CostChange } from './cost-changes.js';

/** These costs do not slow down a free lock. */
const contentionCosts: readonly CostName[] = [
  'cost.gaveUp',
  'cost.wait',
  'cost.handOver',
  'cost.overtaking',
  'cost.waiterCommands',
  'cost.longWaitHandoff',
  'cost.splitVote',
  ...replayCostNames,
];
const virtualRoundTripUs = 1000;

const addedBy = (change: CostChange | undefined): number => (change?.candidate ?? 0) - (change?.baseline ?? 0);

function factorOf(change: CostChange, all: readonly CostChange[]): number {
  const addedShare = addedBy(change) / (change.baseline ?? 0);
  switch (change.name) {
    case 'cost.roundTrips':
    case 'cost.releaseRoundTrips':
      return 1 + addedShare;
    case 'cost.commands':
    case 'cost.bytes':
      // All that was added can belong to the acquire, which is half of a job.
      return 1 + 2 * addedShare;
    case 'cost.acquire': {
      const trips = all.find(({ name }) => name === 'cost.roundTrips');
      const sleepUs = addedBy(change) - virtualRoundTripUs * addedBy(trips);
      return sleepUs < costKinds[change.name].by ? 1 : Infinity;
    }
    default:
      return contentionCosts.includes(change.name) ? 1 : Infinity;
  }
}

/**
 * Returns the factor by which the accepted costs can slow down a free lock. Null if no higher cost was accepted.
 * Infinity if there is no limit, as for a new connection, or for a name without a size.
 */
export function allowanceOf(
  { costs, newGrowths = [] }: Pick<ExactPart, 'costs' | 'newGrowths'>,
  accepted: readonly string[],
  probes: readonly ProbeChange[] = [],
): number | null {
  const factors = costs
    .filter(({ verdict, isAccepted }) => verdict === 'worse' && isAccepted)
    .map((one) => (accepted.includes(one.name) ? Infinity : factorOf(one, costs)));
  for (const { candidate } of newGrowths.filter(({ isAccepted }) => isAccepted)) {
    const related = growthKinds[candidate.name].costs;
    const hasSize = [candidate.name, ...related].every((name) => !accepted.includes(name));
    factors.push(hasSize && related.some((name) => contentionCosts.includes(name)) ? 1 : Infinity);
  }
  for (const { name } of probes.filter(({ verdict, isAccepted }) => verdict === 'worse' && isAccepted))
    factors.push(name === 'cost.wakeUp' || name === 'cost.waiterRequests' ? 1 : Infinity);
  return factors.length === 0 ? null : Math.max(...factors);
}
