/** Chooses the kind of server for a lock from a user's file. */
import { adapterGuarantees } from '../user-code/lock-file.js';
import type { BackendName } from '../contract/index.js';
import type { GivenOptions } from './read-options.js';
import type { StrategyDescription } from './strategy-file.js';
import { isPath, parseStrategies } from './strategy-text.js';
import { backendNames, backendOfVariables, backends } from '../backends/registry.js';

/**
 * Returns the server type for a user's lock, such as Redis or PostgreSQL. Default: Redis
 * @param spoken The server type that was detected from the lock's network traffic. Null if unknown
 */
export function backendOfModule(given: GivenOptions, spoken: BackendName | null = null): BackendName {
  const [addressed, ...more] = backendNames.filter((name) => Boolean(given[name]));
  // If the run also has built-in locks, an option such as --postgres says nothing about the user's lock.
  const isAlone = parseStrategies(given.strategy ?? []).every(({ name }) => isPath(name));
  const named = isAlone && more.length === 0 ? addressed : undefined;
  return given.backend ?? spoken ?? backendOfVariables(given.env ?? []) ?? named ?? 'redis';
}

export function moduleOn(backend: BackendName, module: StrategyDescription): StrategyDescription {
  const withGuarantees: StrategyDescription = {
    ...module,
    guarantees: (_, topology) => adapterGuarantees(topology, module.spread === 'sharded'),
  };
  const [topology, ...topologies] = backends[backend].ownLockTopologies ?? [];
  if (topology === undefined) return withGuarantees;
  const { library: _, ...others } = withGuarantees;
  return { ...others, backend, topology, topologies };
}
