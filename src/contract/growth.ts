/**
 * How the costs of a lock grow under the conditions of production. Each cost is counted at a small and at a large value
 * of its condition. The package does not export this file.
 */
import { isRise, type CostKind, type CostName, type Origin, type RepeatedCommand } from './costs.js';

export interface GrowthKind extends CostKind {
  /** The large value of the condition, in words. */
  readonly condition: string;
  /** `--accept` with one of these costs, without a size, also accepts this growth. */
  readonly costs: readonly CostName[];
  /** True if the figure comes from a real clock or heap. A second or longer run must then confirm its growth. */
  readonly isMeasured?: true;
  /** True if the growth never fails a comparison. */
  readonly isNote?: true;
}

export const largeSizes = {
  keys: 100_000,
  names: 2000,
  waiters: 50,
  slowMs: 500,
  quitters: 10,
  lateMs: 30,
  jobMs: 30_000,
  releases: 50,
  /** A heap that grows is followed up to this number of names. */
  mostNames: 30_000,
} as const;

const keys = `with ${largeSizes.keys.toLocaleString('en')} other keys`;
const names = `after ${largeSizes.names.toLocaleString('en')} lock names`;
const [apart, together] = ['as many processes', 'one process'].map(
  (where) => `with ${largeSizes.waiters} waiters in ${where}`,
);
const slow = `with one server ${largeSizes.slowMs}ms away`;

const commands = { title: 'commands for each job', unit: 'number', times: 2, by: 2 } as const;
const stays = { condition: names, costs: ['cost.leaks'], unit: 'number', times: 10, by: 500 } as const;
const waiting = { ...commands, costs: ['cost.waiterCommands', 'cost.commands'], by: 5 } as const;
const time = { unit: 'us', times: 5, by: 50_000 } as const;
const idle = { ...time, title: 'lock free while clients wait', costs: ['cost.handOver', 'cost.wait'] } as const;
const background = { title: 'background commands per second', unit: 'number', times: 2, by: 1 } as const;

const kinds = {
  'growth.keys.commands': { ...commands, condition: keys, costs: ['cost.commands'] },
  'growth.keys.serverTime': {
    condition: keys,
    title: "server's time for each job",
    costs: ['cost.commands'],
    unit: 'us',
    // A busy machine adds some hundred µs to both times, which lowers their ratio.
    times: 5,
    by: 1500,
    isMeasured: true,
  },
  'growth.names.keys': { ...stays, title: 'keys and entries that stay' },
  'growth.names.counters': { ...stays, title: 'counters that stay', isNote: true },
  'growth.names.scripts': { ...stays, title: 'scripts in the server' },
  'growth.names.heap': { ...stays, title: 'bytes in the heap of the client', by: 200_000, isMeasured: true },
  'growth.waiters.commands': { ...waiting, condition: apart },
  'growth.waiters.idle': { ...idle, condition: apart },
  'growth.localWaiters.commands': { ...waiting, condition: together },
  // Two waiters that share a connection can already block each other, so the small figure can be high.
  'growth.localWaiters.idle': { ...idle, condition: together, times: 3 },
  'growth.lateWaiter.idle': {
    ...idle,
    condition: `if an answer to a waiter is ${largeSizes.lateMs}ms late`,
    by: 200_000,
  },
  'growth.slowServer.acquire': {
    ...time,
    condition: slow,
    title: 'time for a free lock',
    costs: ['cost.acquire', 'cost.roundTrips'],
    by: 20_000,
  },
  'growth.slowServer.release': {
    ...time,
    condition: slow,
    title: 'time for its release',
    costs: ['cost.releaseRoundTrips', 'cost.acquire'],
    by: 20_000,
  },
  'growth.quitters.wait': {
    ...time,
    condition: `after ${largeSizes.quitters} waiters have given up`,
    title: 'wait of the next client',
    costs: ['cost.wait', 'cost.handOver'],
  },
  'growth.longJob.commands': {
    ...background,
    condition: `during a job of ${largeSizes.jobMs / 1000}s`,
    costs: [],
    by: 2,
  },
  'growth.released.commands': {
    ...background,
    condition: `after ${largeSizes.releases} locks are released`,
    costs: ['cost.leaks'],
  },
  'growth.abandoned.commands': {
    ...background,
    condition: `after ${largeSizes.quitters} waiters have given up`,
    costs: ['cost.waiterCommands', 'cost.leaks'],
  },
} as const satisfies Record<string, GrowthKind>;

export type GrowthName = keyof typeof kinds;
export const growthKinds: Readonly<Record<GrowthName, GrowthKind>> = kinds;
export const growthNames = Object.keys(kinds) as readonly GrowthName[];

/**
 * What the lock does that makes a cost scale badly.
 * - sends: it sends `command`
 * - awaits: it waits for the reply to `command`
 * - blocks: its `command` blocks a connection on which other commands wait
 * - sleeps: after `command`, it sends nothing although nobody holds the lock
 * - leaves: its `command` leaks `keys`
 * - fills: its `command` adds entries to the collection in `keys`
 * - loads: it sends a new script with `command`
 * - allocates: it retains memory. `origin` is the first line of the allocating function
 */
export interface GrowthCause {
  readonly how: 'sends' | 'awaits' | 'blocks' | 'sleeps' | 'leaves' | 'fills' | 'loads' | 'allocates';
  readonly origin: Origin | null;
  readonly command?: string;
  readonly keys?: readonly string[];
  /** Further commands that the lock `sends` about as often as `command`. */
  readonly others?: readonly RepeatedCommand[];
}

export interface GrowthFigure {
  readonly name: GrowthName;
  readonly small: number;
  readonly large: number;
  /** True if counting stopped at a limit, so the value is a lower bound. */
  readonly isAtLeast?: true;
  /** Number of lock names over which a growing heap was tracked. `large` is then its final increase per 2,000 names. */
  readonly followedUpTo?: number;
  readonly grows: boolean;
  /** Missing unless the value grows and the cause is known. */
  readonly cause?: GrowthCause;
}

export interface Growth {
  /** Omits conditions that do not apply to the lock, such as one slow server for a single-server lock. */
  readonly figures: readonly GrowthFigure[];
  /** The reason for each metric that could not be measured. */
  readonly missing: Readonly<Partial<Record<GrowthName, string>>>;
}

export function isGrowth(name: GrowthName, small: number, large: number): boolean {
  return isRise(growthKinds[name], small, large);
}
