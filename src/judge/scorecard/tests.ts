/** Chooses the tests of the scorecard: which fault each lock gets, with which options, and what should happen. */
import { shellQuoted } from '../../base/shell-text.js';
import { commandLine } from '../../base/command-line.js';
import {
  LockbenchError,
  type BackendName,
  type Fault,
  type LockTrait,
  type Plan,
  type Prediction,
  type StrategyPlan,
} from '../../contract/index.js';
import { setupWords } from '../virtual-time/refusal.js';

/** A column of the scorecard. */
export interface Situation {
  readonly title: string;
  /** What happens, in one or two sentences. */
  readonly text: string;
  /** Backends and locks to which this can happen, although lockbench cannot cause it there. Default: none */
  readonly alsoPossible?: readonly (BackendName | 'postgres-lease')[];
  /** Names of faults that cause this situation. Each lock is tested with the first one that is possible with it. */
  readonly faults: readonly string[];
}

export const situations: readonly Situation[] = [
  {
    title: 'server dies',
    text: 'One server is killed, and comes back 3 s later. In a cluster, it is the leader.',
    faults: ['kill'],
  },
  {
    title: 'server restarts',
    text: 'A Redis server comes back without its data, because it saves nothing by default. Other servers keep their data.',
    faults: ['restart-empty', 'restart'],
  },
  {
    title: 'replica promoted',
    text: 'The primary dies, and a replica takes over that has not received the newest lock.',
    faults: ['promote-lagging', 'sentinel-failover'],
  },
  {
    title: 'synchronous replica',
    text: 'The primary of PostgreSQL dies, and a replica takes over for which each commit has waited.',
    faults: ['promote-synchronous'],
  },
  {
    title: 'clock jumps',
    text: 'The clock of a server jumps past the end of all leases.',
    faults: ['clock-jump'],
    alsoPossible: ['etcd', 'zookeeper', 'postgres-lease'],
  },
  {
    title: 'client pauses',
    text: 'The holder checks its lease, stands still until the lease has ended, and then writes.',
    faults: ['pause-before-write'],
  },
  {
    title: 'pause, disconnect',
    text: 'The holder stands still before it writes, and meanwhile its connection to PostgreSQL ends.',
    faults: ['pause-disconnected'],
  },
];

type RunOptions = Readonly<Record<string, string | number | readonly string[]>>;

/**
 * Returns the command-line options that test a lock with a fault. If a majority of several servers must grant the lock,
 * the holder first loses the connection to two of five servers. It then has just a majority, so the lock breaks if one
 * more server loses it.
 */
function optionsFor(fault: Fault, { label, backend, topology: { kind }, claims }: StrategyPlan): RunOptions {
  const { lasts, options } = fault.scorecard;
  const hitsLeader = kind === 'cluster' && fault.hits === 'servers' && fault.needs.ownServers === true;
  const needsBareMajority =
    kind === 'quorum' && fault.hits === 'servers' && fault.defaultTarget === '1' && lasts === undefined;
  const text = `${fault.name}${hitsLeader ? ':leader' : ''}@${needsBareMajority ? '1300ms' : '500ms'}${lasts === undefined ? '' : `+${lasts}`}`;
  return {
    fault: needsBareMajority ? ['cut:2@20ms', text] : text,
    // The first fault also delays releases, so an old lock can stay on a server until its lease ends. The second fault
    // therefore starts later than that.
    duration: lasts === undefined ? '3s' : '5s',
    ...(needsBareMajority ? { ttl: '1s', contenders: 1, duration: '4s' } : {}),
    // With several servers, many quick retries would prevent each other from getting a majority.
    retry: lasts === undefined ? 'uniform:1ms-20ms' : 'full-jitter:5ms-100ms',
    ...(fault.needs.resource === true ? { workload: 'inventory' } : {}),
    ...(fault.needs.resource === true && claims.fences === true && !label.includes('fencing=')
      ? { fencing: 'reads+writes' }
      : {}),
    ...(backend === 'redis' ? {} : { persistence: 'always' }),
    // Every PostgreSQL server can have a replica. The lease must outlast its promotion.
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
  /** The strategy with the settings that this test adds. */
  readonly lock: string;
  readonly fault: string;
  readonly hitsServers: boolean;
  readonly options: RunOptions;
  /** Command that repeats the test. */
  readonly command: string;
  readonly plan: Plan;
  readonly prediction: Prediction | null;
  /** True if the fault is over at once, so that only its consequences can stop clients from getting the lock. */
  readonly isInstant: boolean;
}

export type Resolve = (options: RunOptions) => Plan;

/** Returns null if the fault is not possible with this lock. */
function testOf(strategy: string, design: StrategyPlan, fault: Fault, resolve: Resolve, trials: number): Test | null {
  const traits = traitsOf(design);
  const options = optionsFor(fault, design);
  const prediction = fault.scorecard.predictions.find(({ locks }) => locks?.some((one) => traits.has(one)) ?? true);
  const getsDefaults =
    fault.scorecard.needsLibraryDefaults === true && 'profile' in design.options && !strategy.includes('profile=');
  const lock = getsDefaults ? `${strategy}${strategy.includes('@') ? ',' : '@'}profile=default` : strategy;
  try {
    const plan = resolve({ warmup: '200ms', ...options, strategy: lock });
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

function traitsOf({ backend, topology, claims }: StrategyPlan): ReadonlySet<LockTrait> {
  return new Set([
    topology.kind,
    // Predictions about PostgreSQL are about its advisory locks, which depend on the session.
    ...(claims.needsNoSession === true ? [] : [backend]),
    ...(claims.fences === true ? (['fences'] as const) : []),
    ...(claims.expires ? [] : (['never-expires'] as const)),
    ...(claims.ownerRelease ? [] : (['unsafe-release'] as const)),
    ...(claims.toleratesDown > 0 ? (['tolerates-down'] as const) : []),
    ...(claims.toleratesLoss > 0 ? (['tolerates-loss'] as const) : []),
  ]);
}

/** For each list of names, returns a test with the first fault that is possible with this lock. */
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
      const test = fault === undefined ? null : testOf(strategy, design, fault, resolve, trials);
      if (test !== null) return test;
    }
    return [];
  });
}

function commandOf(strategy: string, design: StrategyPlan, options: RunOptions): string {
  const words = Object.entries(options).flatMap(([name, value]) =>
    [value].flat().map((one) => `--${name} ${String(one)}`),
  );
  return commandLine(['--strategy', ...[strategy, ...setupWords(design)].map(shellQuoted), ...words].join(' '));
}
