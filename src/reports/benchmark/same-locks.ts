/** Makes the arguments with which a suggested command gets the same locks and servers as a run. */
import type { RunResult, TopologyKind } from '../../contract/index.js';
import { shellQuoted } from '../../base/shell-text.js';
import { envOptionsText } from '../../rules/env-values.js';

const failoverTopologies: readonly TopologyKind[] = ['replicated', 'sentinel', 'redis-cluster'];

/** A report of several runs adds a date to equal names. */
const nameOf = ({ strategy, file }: RunResult): string => file ?? strategy.replace(/ \(.*\)$/, '');

/** Returns the topology of a lock, or null if its name already selects that topology. */
function chosenTopology({ strategy, design, file, topology: { kind } }: RunResult): TopologyKind | null {
  if (file !== undefined) return kind === 'quorum' || failoverTopologies.includes(kind) ? kind : null;
  const isInName = design.startsWith('failover') || strategy.includes('topology=');
  return failoverTopologies.includes(kind) && !isInName ? kind : null;
}

function nameWithTopology(run: RunResult): string {
  const name = nameOf(run);
  const kind = chosenTopology(run);
  // A command takes no settings.
  if (kind === null || name.startsWith('exec:')) return name;
  const hasSettings = run.file === undefined && name.includes('@');
  return `${name}${hasSettings ? ',' : '@'}topology=${kind}`;
}

/** The scorecard does not apply `--topology` to the locks in `--strategy`. */
export function scorecardWords(locks: readonly RunResult[]): string {
  const words = `--strategy ${shellQuoted([...new Set(locks.map(nameWithTopology))].join())}`;
  return words + (locks.map(envOptionsText).find((text) => text !== '') ?? '');
}
