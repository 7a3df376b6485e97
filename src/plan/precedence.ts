/** Decides where the value of each option of a run comes from. */
import type { Catalogue } from './catalogue.js';
import type { RunValues } from './options.js';
import { Problems } from './problems.js';
import { defaultValues, type GivenOptions } from './read-options.js';
import { resolveFaults } from './resolve-faults.js';
import { resolveStrategies } from './resolve-strategies.js';
import { readZones, zoneDefaults } from './resolve-zones.js';

const usualBurstMs = 1000;
/** Time in ms that the servers may need to elect a new primary, once they have noticed that the old one is down. */
const electionMs = 5000;

/**
 * Some faults need a lease that outlasts the failover. If the user has set how long the servers take to detect a
 * failure, this returns a default `--ttl` that covers that time and the election.
 */
function leaseDefaults(
  given: GivenOptions,
  faults: ReturnType<typeof resolveFaults>,
  catalogue: Catalogue,
): GivenOptions {
  if (!faults.some(({ fault, plan }) => fault.needsLongLease?.(plan.options))) return {};
  // Errors in `--strategy` are dropped here, because the caller resolves it again and reports them.
  const strategies = resolveStrategies(given, catalogue, new Problems(), {});
  // A Redis Cluster can need a second node timeout to agree on a failure.
  const waitsMs = strategies.map(({ topology: { kind, timerMs = 0 } }) => (kind === 'redis-cluster' ? 2 : 1) * timerMs);
  const waitMs = Math.ceil(Math.max(0, ...waitsMs));
  return waitMs === 0 ? {} : { ttl: waitMs + electionMs };
}

/**
 * Adds defaults to the user's options, in two steps. `given` adds the defaults that depend on other options, such as a
 * fault's TTL. `options` then adds the general defaults, so it has a value for every option.
 */
export function applyDefaults(typed: GivenOptions, catalogue: Catalogue, problems: Problems) {
  const ofLoad = {
    ...catalogue.apps?.defaults(typed, catalogue),
    ...(typed.load === 'bursts' && { think: usualBurstMs }),
  };
  const zones = readZones(typed, problems);
  const faults = resolveFaults(typed.fault ?? defaultValues.fault, catalogue.faults, problems, 'zonesMs' in zones);
  const ofFaults: GivenOptions = Object.assign(
    {},
    ...faults.map(({ fault }) => fault.defaults),
    leaseDefaults({ ...ofLoad, ...typed }, faults, catalogue),
  );
  const ofZones = zoneDefaults(zones, ofFaults);
  // Each source overrides the ones to its left.
  const given: GivenOptions = { ...ofFaults, ...ofZones, ...ofLoad, ...typed };
  const options: RunValues = { ...defaultValues, ...given };
  return { given, options, faults, zones };
}
