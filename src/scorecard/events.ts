/** Lists the rows of the scorecard's tables in order. Each row says how a lock is tested, and where its result is. */
import { layoutOf, type StrategyPlan } from '../contract/index.js';
import type { ScorecardCell } from './cell.js';
import type { ScorecardRow } from './row.js';
import { oneReplica, type RunOptions } from './set-up.js';
import type { EventName, RowName, SimulatedEvent } from './event-names.js';

export interface EventRun {
  readonly event: EventName;
  readonly options: RunOptions & { readonly fault: string };
}

export interface ScorecardEvent {
  readonly name: RowName;
  /** The row's label, as it reads in the middle of a sentence. */
  readonly title: string;
  /** The name of the fault in the first table. Only the rows that all designs get have one. */
  readonly brief?: string;
  readonly text: string;
  /** `own` is the table of a user's lock. `further` is only in the full report. */
  readonly tables: readonly ('designs' | 'own' | 'further')[];
  /** True if the row adds a condition to the event above it. */
  readonly isCondition?: true;
  cellOf(row: ScorecardRow): ScorecardCell | undefined;
  /** Returns true if the event can happen to a lock, even if it has no cell. Default: false */
  canHappen?(row: ScorecardRow): boolean;
  /** Returns the benchmark for this event. The cells that can change the exit code are planned in `tests.ts`. */
  run?(design: StrategyPlan): EventRun | null;
  story?(design: StrategyPlan): SimulatedEvent | null;
}

const eventCell = ({ cells }: ScorecardRow, name: EventName) => cells.find(({ event }) => event === name);

export function faultCell({ cells }: ScorecardRow, ...faults: readonly string[]): ScorecardCell | undefined {
  return faults.flatMap((name) => cells.find(({ fault, event }) => fault === name && !event) ?? []).at(0);
}

/** Returns the cell of a lost server. A row without the takeover has only a server that comes back. */
export const deathCellOf = (row: ScorecardRow) => eventCell(row, 'server dies') ?? faultCell(row, 'kill');

const isOwn = ({ env }: StrategyPlan): boolean => env !== undefined;
export const isQuorum = ({ topology, servers, isSharded }: ScorecardRow): boolean =>
  topology === 'quorum' && servers > 2 && !isSharded;
const hasRedisReplicas = ({ backend, topology }: StrategyPlan): boolean => backend === 'redis' && topology.replicas > 0;
/** Returns true if cutting off some clients is not a whole split for these servers. */
const needsServerSplit = (row: ScorecardRow): boolean =>
  row.backend === 'postgres' || isQuorum(row) || (row.topology === 'cluster' && row.servers > 2);

type Source = Pick<ScorecardEvent, 'cellOf' | 'run' | 'story'>;

function byRun(event: EventName, optionsFor: (design: StrategyPlan) => EventRun['options'] | false): Source {
  return {
    cellOf: (row) => eventCell(row, event),
    run(design) {
      const options = optionsFor(design);
      return options === false ? null : { event, options };
    },
  };
}

function ownTestCase(event: SimulatedEvent): Source {
  return { cellOf: (row) => eventCell(row, event), story: (design) => (isOwn(design) ? event : null) };
}

/**
 * For a quorum, the search for this fault includes a bare majority. So the plain event needs a test case of its own.
 */
function onAllServers(event: SimulatedEvent, fault: string): Source {
  return {
    cellOf: (row) => (isQuorum(row) ? eventCell(row, event) : faultCell(row, fault)),
    story: (design) => (layoutOf(design) === 'quorum' && design.topology.nodes > 2 ? event : null),
  };
}

function onBareMajority(fault: string) {
  return {
    name: 'bare majority',
    title: 'key set on a bare majority',
    isCondition: true,
    cellOf: (row: ScorecardRow) => (isQuorum(row) ? faultCell(row, fault) : undefined),
  } as const;
}

function failover(how: string, design: StrategyPlan): EventRun['options'] {
  return { fault: `failover@500ms,how=${how}`, ...(isOwn(design) && design.topology.kind === 'single' && oneReplica) };
}

export const serverSplit = { fault: 'split-brain@500ms', duration: '8s' };

function clientSplit(design: StrategyPlan): EventRun['options'] {
  if (hasRedisReplicas(design)) return serverSplit;
  // A partition can block a lock only if it cuts off the holder.
  return { fault: `cut:${design.topology.kind === 'quorum' ? 'majority' : 'all'}/one@granted+4s`, duration: '6s' };
}

export const events: readonly ScorecardEvent[] = [
  {
    name: 'waiter',
    title: 'handoff to a waiter',
    text: 'A client waits for the lock. The time is the longest of three handoffs, from the end of one job to the start of the next.',
    tables: ['own'],
    ...ownTestCase('waiter'),
  },
  {
    name: 'job throws',
    title: 'job throws',
    text: 'The job ends with an error, so the lock must be released on the error path.',
    tables: ['own'],
    cellOf: (row) => eventCell(row, 'job throws'),
  },
  {
    name: 'job outlasts the TTL',
    title: 'job outlasts the TTL',
    text: 'The job runs longer than the TTL, while another client requests the lock.',
    tables: ['own'],
    cellOf: (row) => eventCell(row, 'job outlasts the TTL'),
  },
  {
    name: 'lock lost',
    title: 'lease lost during a job',
    text: 'The holder cannot reach its servers until its lease has expired. The lock should abort the job through an AbortSignal before then.',
    tables: ['own'],
    ...ownTestCase('lock lost'),
  },
  {
    name: 'acquire times out',
    title: 'acquire reply is delayed',
    text: 'The servers grant the lock, but their reply takes up to 12s. Meanwhile, the key is set although no job runs.',
    tables: ['own'],
    ...ownTestCase('acquire times out'),
  },
  {
    name: 'holder crashes',
    title: 'holder crashes',
    brief: 'crash',
    text: "The holder's process is killed.",
    tables: ['designs', 'own'],
    ...byRun('holder crashes', () => ({ fault: 'crash-holder@500ms', duration: '6s' })),
    canHappen: () => true,
  },
  {
    name: 'holder pauses',
    title: 'holder stalls past its TTL',
    brief: 'stall',
    text: 'The holder checks its lease, stalls for longer than the TTL, as in a GC pause, and then writes.',
    tables: ['designs'],
    cellOf: (row) => faultCell(row, 'pause-before-write'),
  },
  {
    name: 'connection ends',
    title: 'its connection drops',
    brief: 'lost connection',
    text: 'The holder stalls before it writes, and meanwhile its connection to PostgreSQL drops.',
    tables: ['designs'],
    isCondition: true,
    cellOf: (row) => faultCell(row, 'pause-disconnected'),
  },
  {
    name: 'connection breaks',
    title: 'connection drops during a job',
    text: 'The connections to the server are reset during a job.',
    tables: ['own'],
    ...byRun('connection breaks', (design) => isOwn(design) && { fault: 'reset:all@500ms', duration: '7s' }),
  },
  {
    name: 'server dies',
    title: 'a primary dies permanently',
    brief: 'failover',
    text: 'The primary, the leader, or one Redlock master is killed and never returns. A replica takes over, if there is one.',
    tables: ['designs', 'own'],
    ...byRun('server dies', (design) => failover('crash', design)),
    canHappen: () => true,
  },
  {
    name: 'replica lags',
    title: 'replica lags, long TTL',
    brief: 'failover',
    text: 'The primary dies, and the promoted replica lacks the newest lock. The TTL is longer than the failover.',
    tables: ['designs'],
    isCondition: true,
    cellOf: (row) => faultCell(row, 'promote-lagging', 'sentinel-failover'),
  },
  {
    name: 'server falls silent',
    title: 'a primary stops responding',
    text: 'The primary, the leader, or one Redlock master becomes unresponsive, but its connections stay open.',
    tables: ['own'],
    ...byRun('server falls silent', (design) => isOwn(design) && failover('silent', design)),
  },
  {
    name: 'planned switch',
    title: 'planned failover',
    text: 'The primary is demoted to a replica, as during maintenance.',
    tables: ['own'],
    ...byRun('planned switch', (design) => isOwn(design) && failover('planned', design)),
  },
  {
    name: 'servers split',
    title: 'network partition',
    brief: 'partition',
    text: 'Half of the clients stay with the primary, or with a minority that includes the leader. The others reach only the remaining servers.',
    tables: ['designs'],
    ...byRun('servers split', (design) => !isOwn(design) && !hasRedisReplicas(design) && serverSplit),
    cellOf: (row) => eventCell(row, needsServerSplit(row) ? 'servers split' : 'network splits'),
    canHappen: () => true,
  },
  {
    name: 'replica stays',
    title: '3 replicas, 1 on its side',
    brief: 'partition with 3 replicas',
    text: 'The setup has three replicas, and one stays with the old primary. So WAIT 1 succeeds on both sides.',
    tables: ['designs'],
    isCondition: true,
    ...byRun(
      'replica stays',
      (design) => !isOwn(design) && hasRedisReplicas(design) && { ...serverSplit, replicas: 3 },
    ),
  },
  {
    name: 'server restarts',
    title: 'a primary restarts with data',
    brief: 'restart',
    text: 'The primary, the leader, or one Redlock master is killed, and restarts with its data.',
    tables: ['designs', 'own'],
    ...byRun(
      'server restarts',
      (design) => isOwn(design) && { fault: 'restart@500ms', persistence: 'always', duration: '10s' },
    ),
    cellOf: (row) =>
      eventCell(row, 'server restarts') ?? (row.backend === 'redis' ? undefined : faultCell(row, 'restart')),
  },
  {
    name: 'one copy lost',
    title: 'a primary restarts empty',
    brief: 'empty restart',
    text: 'One server restarts without its data. For a Redlock, the key was set on all servers.',
    tables: ['designs', 'own'],
    ...onAllServers('one copy lost', 'restart-empty'),
    canHappen: () => true,
  },
  {
    ...onBareMajority('restart-empty'),
    brief: 'empty restart†',
    text: 'The key is set on a bare majority, such as 3 of 5 servers. One of them restarts without its data.',
    tables: ['designs', 'own'],
  },
  {
    name: 'one clock jumps',
    title: "a primary's clock jumps",
    brief: 'clock jump',
    text: "One server's clock jumps past the end of all leases. For a Redlock, the key was set on all servers.",
    tables: ['designs'],
    ...onAllServers('one clock jumps', 'clock-jump'),
    canHappen: ({ endsWithSession }) => endsWithSession !== true,
  },
  {
    ...onBareMajority('clock-jump'),
    brief: 'clock jump†',
    text: 'The key is set on a bare majority, such as 3 of 5 servers. The clock of one of them jumps.',
    tables: ['designs'],
  },
  {
    name: 'server down',
    title: 'a primary is down for 3s',
    text: 'One server is killed, and returns 3s later. In a cluster, it is the leader.',
    tables: ['further'],
    cellOf: (row) => faultCell(row, 'kill'),
  },
  {
    name: 'network splits',
    title: 'only clients are partitioned',
    text: "Half of the clients cannot reach any server, or a majority of a Redlock's servers. The servers still reach each other.",
    tables: ['further'],
    ...byRun('network splits', (design) => !isOwn(design) && clientSplit(design)),
    cellOf: ({ cells }) => cells.find(({ event, fault }) => event === 'network splits' && fault === 'cut'),
    canHappen: () => true,
  },
  {
    name: 'synchronous replica',
    title: 'failover to a sync replica',
    text: 'The PostgreSQL primary dies, and a synchronous replica is promoted.',
    tables: ['further'],
    cellOf: (row) => faultCell(row, 'promote-synchronous'),
  },
];

/** Returns the title of an event outside its table. A condition also names its event. */
export function fullTitleOf(event: ScorecardEvent): string {
  const above = events.slice(0, events.indexOf(event)).findLast(({ isCondition }) => !isCondition);
  return event.isCondition && above ? `${above.title} (${event.title})` : event.title;
}

export const eventOf = (row: ScorecardRow, cell: ScorecardCell) => events.find((one) => one.cellOf(row) === cell);

export function titleOf(row: ScorecardRow, cell: ScorecardCell): string {
  const event = eventOf(row, cell);
  return event === undefined ? cell.fault : fullTitleOf(event);
}
