import { formatCount } from '../../base/units.js';
import type { CallsCoverage } from '../../contract/index.js';

export const unfinishedLabels = { crowds: 'remaining bursts of calls', faults: 'remaining faults' } as const;

/** Names the parts that the simulation of an application test has left out. */
export function skippedParts(coverage: CallsCoverage): readonly string[] {
  const { orders, notTested, alwaysThrowing = [], pairsLeftOut = [], unfinished = [] } = coverage;
  const [played, known] = orders;
  const parts = [...alwaysThrowing.map(({ name }) => `${name} (it always fails)`), ...notTested];
  const pairs = pairsLeftOut.length;
  if (pairs > 0) parts.push(`${formatCount(pairs)} ${pairs === 1 ? 'pair' : 'pairs'} of calls`);
  const share = played > 0 ? `${formatCount(known - played)} of ` : '';
  if (played < known) parts.push(`${share}${formatCount(known)} ${known === 1 ? 'interleaving' : 'interleavings'}`);
  return [...parts, ...unfinished.map((part) => `the ${unfinishedLabels[part]}`)];
}
