/** Scenarios for benchmarks with a simulated clock. Each one has command-line options and faults to inject. */
import { seededRandom } from '../../base/random.js';
import type { RawOptions } from '../../plan/options.js';
import type { Delays } from './network.js';

type RangeMs = readonly [least: number, most: number];

interface ServerFault {
  /** Index of the server. The index wraps around if there are fewer servers. */
  readonly server: number;
  /** The type of server failure. With `restart-empty`, the server also loses its data. */
  readonly kind: 'restart' | 'restart-empty' | 'freeze';
  readonly atMs: RangeMs;
  readonly forMs: RangeMs;
}

export interface Conditions {
  readonly name: string;
  readonly options: RawOptions;
  /** Duration of the work inside the lock. Each run chooses one value in this range. */
  readonly holdMs: RangeMs;
  readonly delays?: Partial<Delays>;
  /** Probability that a connection breaks before or after the server has executed a command. */
  readonly lostCommands?: number;
  readonly lostAnswers?: number;
  /** Speed of the clock of each server. The list repeats if there are more servers than entries. */
  readonly clockRates?: readonly number[];
  readonly serverFaults?: readonly ServerFault[];
  readonly flushScriptsEveryMs?: RangeMs;
  /** Random pauses of a worker. `afterCommand` is the probability of a pause after each command. */
  readonly pauses?: { readonly lengthMs: RangeMs; readonly everyMs: RangeMs | null; readonly afterCommand: number };
  /** One worker dies when it gets the lock for the nth time. */
  readonly deathAtGrant?: number;
}

const calm = {
  name: 'calm',
  options: {
    nodes: '5',
    workers: '3',
    contenders: '1',
    keys: '1',
    duration: '300ms',
    ttl: '10s',
    wait: '200ms',
    think: '5ms',
    retry: 'full-jitter:2ms-20ms',
    workload: 'counter',
  },
  holdMs: [0, 10],
} as const satisfies Conditions;

const shortLease = { duration: '1600ms', ttl: '200ms', wait: '500ms', retry: 'full-jitter:2ms-60ms' } as const;
const calmWith = (options: RawOptions): { readonly options: RawOptions } => ({
  options: { ...calm.options, ...options },
});
/** Clients hold the lock for up to 400 ms, so they often exceed the lease of 200 ms. */
const overtime = { ...calm, ...calmWith(shortLease), holdMs: [0, 400] } as const;

export const conditionSets = {
  calm,
  sharedSession: { ...calm, name: 'sharedSession', ...calmWith({ workers: '2', contenders: '4', keys: '2' }) },
  evenSplit: { ...calm, name: 'evenSplit', ...calmWith({ nodes: '4', workers: '4', think: '0' }) },
  /** With two servers, clients often block each other: each has the lock on one server and waits for the other. */
  splitVotes: { ...calm, name: 'splitVotes', ...calmWith({ ...shortLease, nodes: '2', think: '0' }) },
  overtime: { ...overtime, name: 'overtime' },
  slowNetwork: {
    ...calm,
    name: 'slowNetwork',
    ...calmWith({ ...shortLease, ttl: '120ms' }),
    holdMs: [0, 200],
    delays: { usualMs: [5, 20] },
  },
  /** Server clocks are 0.9 % too fast, so a lock with a TTL of 2 s expires 18 ms too early. */
  fastClocks: {
    ...calm,
    name: 'fastClocks',
    ...calmWith({ ttl: '2s', duration: '7s', wait: '5s', retry: 'uniform:0-150ms' }),
    holdMs: [1900, 2500],
    clockRates: [1.009],
  },
  mixedClocks: { ...overtime, name: 'mixedClocks', clockRates: [1.009, 1, 0.99, 1.005, 1.009] },
  pauses: {
    ...calm,
    name: 'pauses',
    ...calmWith(shortLease),
    pauses: { lengthMs: [20, 500], everyMs: [20, 300], afterCommand: 0 },
  },
  pausedAfterCommand: {
    ...overtime,
    name: 'pausedAfterCommand',
    pauses: { lengthMs: [20, 500], everyMs: null, afterCommand: 0.05 },
  },
  slowAnswers: {
    ...calm,
    name: 'slowAnswers',
    ...calmWith(shortLease),
    delays: { slowShare: 0.01, slowMs: [40, 400] },
  },
  lostAnswers: { ...calm, name: 'lostAnswers', lostCommands: 0.01, lostAnswers: 0.02 },
  serverDown: {
    ...calm,
    name: 'serverDown',
    serverFaults: [{ server: 1, kind: 'restart', atMs: [50, 150], forMs: [50, 150] }],
  },
  serverFrozen: {
    ...calm,
    name: 'serverFrozen',
    serverFaults: [{ server: 1, kind: 'freeze', atMs: [50, 150], forMs: [50, 200] }],
  },
  scriptsForgotten: { ...calm, name: 'scriptsForgotten', flushScriptsEveryMs: [5, 50] },
  extendedUnderFaults: {
    ...calm,
    name: 'extendedUnderFaults',
    ...calmWith({ ...shortLease, 'extend-every': '60ms' }),
    holdMs: [0, 600],
    lostAnswers: 0.005,
    delays: { slowShare: 0.01, slowMs: [40, 400] },
    pauses: { lengthMs: [20, 300], everyMs: [100, 600], afterCommand: 0 },
  },
  /** Combines several faults. The three clients in each worker share their connections. */
  sharedUnderFaults: {
    ...calm,
    name: 'sharedUnderFaults',
    ...calmWith({ ...shortLease, workers: '2', contenders: '3', 'extend-every': '60ms' }),
    holdMs: [0, 220],
    lostCommands: 0.01,
    lostAnswers: 0.01,
    flushScriptsEveryMs: [20, 200],
  },
  deadWorker: { ...calm, name: 'deadWorker', ...calmWith(shortLease), deathAtGrant: 3 },
  serversForget: {
    ...overtime,
    name: 'serversForget',
    serverFaults: [0, 1, 2, 3, 4].map((server) => ({ server, kind: 'restart-empty', atMs: [0, 1600], forMs: [1, 20] })),
  },
} as const satisfies Readonly<Record<string, Conditions>>;

const mostServers = 5;

/**
 * Returns a random selection of faults. This finds more bugs than using all faults in every run (Groce et al., "Swarm
 * Testing", ISSTA 2012).
 */
export function randomConditions(seed: number): Conditions {
  const random = seededRandom(seed, 'conditions');
  const withChance = (chance: number): boolean => random() < chance;
  const upTo = (count: number): number => Math.floor(random() * count);
  const hasLateAnswers = withChance(0.7);
  const hasPauses = hasLateAnswers && withChance(0.5);
  return {
    name: `random ${seed}`,
    options: {
      ...calm.options,
      nodes: String(1 + upTo(mostServers)),
      workers: String(1 + upTo(4)),
      contenders: String(1 + upTo(3)),
      keys: String(1 + upTo(2)),
      duration: '800ms',
      ttl: withChance(0.5) ? '10s' : '200ms',
      wait: ['0', '20ms', '500ms'][upTo(3)]!,
      ...(withChance(0.3) ? { 'extend-every': '60ms' } : {}),
    },
    holdMs: [0, withChance(0.3) ? 400 : 10],
    delays: {
      usualMs: [0.1, withChance(0.3) ? 20 : 2],
      slowShare: hasLateAnswers && withChance(0.7) ? 0.02 : 0,
      slowMs: [40, 600],
    },
    lostCommands: withChance(0.4) ? 0.01 : 0,
    lostAnswers: withChance(0.4) ? 0.01 : 0,
    serverFaults: Array.from({ length: upTo(4) }, () => ({
      server: upTo(mostServers),
      kind: hasLateAnswers && withChance(0.5) ? ('freeze' as const) : ('restart' as const),
      atMs: [0, 600] as const,
      forMs: [5, 300] as const,
    })),
    // Never combine script flushes with slow replies. Together they can make a release fail.
    ...(!hasLateAnswers && withChance(0.5) ? { flushScriptsEveryMs: [5, 100] as const } : {}),
    ...(hasPauses ? { pauses: { lengthMs: [5, 400] as const, everyMs: [20, 500] as const, afterCommand: 0.03 } } : {}),
  };
}
