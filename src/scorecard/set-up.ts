/** The servers of a column. All its events and its speed are measured on them. */
import type { Plan, StrategyPlan } from '../contract/index.js';

export type RunOptions = Readonly<Record<string, string | number | readonly string[]>>;
export type Resolve = (options: RunOptions) => Plan;

export const oneReplica = { topology: 'replicated', replicas: 1 } as const;

/** Redis keeps its locks only in memory. The other servers wait for the disk, as they do by default. */
export function setUpOf({ backend, topology, env }: StrategyPlan): RunOptions {
  if (backend === 'redis') return {};
  const getsReplica = backend === 'postgres' && topology.kind === 'single' && env === undefined;
  return { persistence: 'always', ...(getsReplica && oneReplica) };
}
