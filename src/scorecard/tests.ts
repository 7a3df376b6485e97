/** Plans the tests of the scorecard: the faults for each lock, the benchmark options, and the predicted results. */
import { shellQuoted } from '../base/shell-text.js';
import { commandLine } from '../base/command-line.js';
import { formatSettingMs, parseDurationMs } from '../base/units.js';
import { leaseMsOf, withTimeForLease } from '../rules/own-lease.js';
import {
  defaultTtlMs,
  layoutOf,
  LockbenchError,
  type Fault,
  type LockTrait,
  type Plan,
  type Prediction,
  type StrategyPlan,
} from '../contract/index.js';
import { setupWords } from '../verify/virtual-time/refusal.js';
import { hasPlannedSwitch, isFailover, needsAllReplicas, needsReplicasOfNewSide } from '../rules/failover-runs.js';
import { events, type EventRun } from './events.js';
import { setUpOf, type RunOptions, type Resolve } from './set-up.js';
import type { EventName } from './event-names.js';
import { lockInCommand } from '../rules/lock-in-command.js';

/**
 * The faults whose cells can change the exit code, by their names for `--explain`. A lock gets the first fault of each
 * list that applies to it.
 */
export const gatingFaults = new Map([
  ['server-dies', ['kill']],
  ['server-restarts', ['restart-empty', 'restart']],
  ['replica-promoted', ['promote-lagging', 'sentinel-failover']],
  ['synchronous-replica', ['promote-synchronous']],
  ['clock-jumps', ['clock-jump']],
  ['client-pauses', ['pause-before-write']],
  ['pause,-disconnect', ['pause-disconnected']],
]);

/**
 * Returns the command-line options for testing a lock with a fault.
 *
 * Some tests of quorum locks first disconnect the holder from two of five servers. The holder then has only three, so
 * the loss of one more key breaks the lock.
 */
export function optionsFor(fault: Fault, { label, backend, topology, claims }: StrategyPlan): RunOptions {
  const kind = layoutOf({ topology, claims });
  const { lasts, options } = fault.scorecard;
  const hitsLeader = kind === 'cluster' && fault.hits === 'servers' && fault.needs.ownServers === true;
  const needsBareMajority =
    kind === 'quorum' && fault.hits === 'servers' && fault.defaultTarget === '1' && lasts === undefined;
  const text = `${fault.name}${hitsLeader ? ':leader' : ''}@${needsBareMajority ? '1300ms' : '500ms'}${lasts === undefined ? '' : `+${lasts}`}`;
  return {
    fault: needsBareMajority ? ['cut:2@20ms', text] : text,
    // With `needsBareMajority`, old keys can stay on the two disconnected servers for up to 1 s. The main fault starts
    // at 1300 ms, after these keys have expired.
    duration: lasts === undefined ? '3s' : '5s',
    ...(needsBareMajority ? { ttl: '1s', contenders: 1, duration: '4s' } : {}),
    // Back off during long faults, because clients that retry quickly can keep each other from getting a majority.
    retry: lasts === undefined ? 'uniform:1ms-20ms' : 'full-jitter:5ms-100ms',
    ...(fault.needs.resource === true ? { workload: 'inventory' } : {}),
    ...(fault.needs.resource === true && claims.fences === true && !label.includes('fencing=')
      ? { fencing: 'reads+writes' }
      : {}),
    // Add a PostgreSQL replica for failover tests. The lease must last longer than the promotion of the replica.
    ...(backend === 'postgres' && fault.hits === 'replication'
      ? { topology: 'replicated', replicas: 1, ttl: '3s', duration: '6s' }
      : {}),
    // A failover with Redis Sentinel takes about two seconds, and the lease must not end before that.
    ...(kind === 'sentinel' && fault.hits !== 'contender' ? { ttl: '8s', duration: '9s' } : {}),
    ...options,
  };
}

/** A test of one lock with one fault. */
export interface Test {
  readonly strategy: string;
  /** Name of the lock with any options that this test adds, such as `@profile=default`. */
  readonly lock: string;
  readonly fault: string;
  readonly event?: EventName;
  readonly hitsServers: boolean;
  readonly options: RunOptions;
  /** Command that repeats the test. */
  readonly command: string;
  readonly plan: Plan;
  readonly prediction: Prediction | null;
  /** True if the fault is a single event without a duration. */
  readonly isInstant: boolean;
  /** Limits a search in virtual time. */
  readonly stories?: number | undefined;
}

/** Extends a test for a lock whose lease is longer than the TTL, which could otherwise not recover in time. */
function withTimeForOwnLease(options: RunOptions, design: StrategyPlan): RunOptions {
  const [durationMs, ttlMs] = [options['duration'], options['ttl'] ?? defaultTtlMs].map((one) =>
    parseDurationMs(String(one)),
  );
  if (durationMs === null || ttlMs === null) return options;
  return { ...options, duration: formatSettingMs(withTimeForLease(durationMs, ttlMs, leaseMsOf(design, ttlMs))) };
}

/** Plans the test of one lock with one fault. Returns null if the fault does not apply to the lock. */
export function testOf(
  strategy: string,
  design: StrategyPlan,
  fault: Fault,
  resolve: Resolve,
  trials: number,
  given = optionsFor(fault, design),
): Test | null {
  const options = { ...setUpOf(design), ...withTimeForOwnLease(given, design) };
  try {
    const plan = resolve({ warmup: '200ms', ...options, strategy });
    const traits = traitsOf(design, plan.strategies[0], fault);
    const prediction = fault.scorecard.predictions.find(({ locks }) => locks?.some((one) => traits.has(one)) ?? true);
    const lock = lockInCommand(strategy, plan.strategies[0]);
    return {
      strategy,
      lock,
      fault: fault.name,
      hitsServers: fault.hits !== 'contender',
      options,
      command: commandOf(lock, design, trials > 1 ? { ...options, trials } : options),
      plan,
      prediction: prediction ?? null,
      isInstant: fault.instant === true,
    };
  } catch (error) {
    if (error instanceof LockbenchError && error.code === 'BAD_ARGUMENT') return null;
    throw error;
  }
}

/** @param tested The design on the servers of one test, which can add replicas. */
function traitsOf(
  { backend, topology, claims }: StrategyPlan,
  tested: StrategyPlan,
  fault: Fault,
): ReadonlySet<LockTrait> {
  return new Set([
    layoutOf({ topology: isFailover(fault) ? tested.topology : topology, claims }),
    ...(needsAllReplicas(tested) ? (['waits-for-all'] as const) : []),
    ...(needsReplicasOfNewSide(tested) ? (['waits-for-majority'] as const) : []),
    // The predictions for PostgreSQL apply only to locks that depend on a session, such as advisory locks.
    ...(claims.needsNoSession === true ? [] : [backend]),
    ...(claims.fences === true ? (['fences'] as const) : []),
    ...(claims.expires ? [] : (['never-expires'] as const)),
    ...(claims.ownerRelease ? [] : (['unsafe-release'] as const)),
    ...(claims.toleratesDown > 0 ? (['tolerates-down'] as const) : []),
    ...(claims.toleratesLoss > 0 ? (['tolerates-loss'] as const) : []),
  ]);
}

/**
 * Plans the tests of one lock.
 * @param choices One list of alternative faults for each test. The test uses the first fault that applies to the lock.
 */
export function testsOf(
  strategy: string,
  choices: readonly (readonly string[])[],
  faults: readonly Fault[],
  resolve: Resolve,
  trials: number,
): readonly Test[] {
  const [design] = resolve({ strategy }).strategies;
  return choices.flatMap((names) => {
    for (const name of names) {
      const fault = faults.find((one) => one.name === name);
      // On other servers, these faults are tested only as events.
      if (name === 'failover' && !hasPlannedSwitch(design)) continue;
      if (name === 'split-brain' && design.topology.kind !== 'sentinel') continue;
      const test = fault === undefined ? null : testOf(strategy, design, fault, resolve, trials);
      if (test !== null) return test;
    }
    return [];
  });
}

/** Several runs share the machine, so their clients pause often. */
const lightLoad = { ttl: '1s', workers: 2, contenders: 2, hold: '10ms', think: '30ms', retry: 'full-jitter:5ms-100ms' };

export interface Planner {
  readonly faults: readonly Fault[];
  readonly resolve: Resolve;
  readonly trials: number;
}

/** Returns null if the fault does not apply to the lock. */
export function eventTestOf(
  strategy: string,
  { event, options }: EventRun,
  { faults, resolve, trials }: Planner,
): Test | null {
  const [design] = resolve({ strategy }).strategies;
  const fault = faults.find(({ name }) => name === options.fault.split(/[:@]/)[0]);
  const test = fault && testOf(strategy, design, fault, resolve, trials, { ...lightLoad, ...options });
  // The design says nothing about the client of a user.
  return test ? { ...test, event, ...(design.env !== undefined && { prediction: null }) } : null;
}

export function eventTestsOf(strategy: string, planner: Planner): Test[] {
  const [design] = planner.resolve({ strategy }).strategies;
  return events
    .flatMap((event) => event.run?.(design) ?? [])
    .flatMap((run) => eventTestOf(strategy, run, planner) ?? []);
}

function commandOf(strategy: string, design: StrategyPlan, options: RunOptions): string {
  const words = Object.entries(options).flatMap(([name, value]) =>
    [value].flat().map((one) => `--${name} ${String(one)}`),
  );
  return commandLine(['--strategy', ...[strategy, ...setupWords(design)].map(shellQuoted), ...words].join(' '));
}
