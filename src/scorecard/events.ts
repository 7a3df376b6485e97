/** All events of the scorecard, in the order of its tables. Each one is a row, and says how a lock goes through it. */
import type { FaultOutcome, StrategyPlan } from '../contract/index.js';
import type { ScorecardCell } from './cell.js';
import type { ScorecardRow } from './row.js';
import { oneReplica, type RunOptions } from './set-up.js';
import type { EventName, StoryEvent } from './event-names.js';

export interface EventRun {
  readonly event: EventName;
  readonly options: RunOptions & { readonly fault: string };
}

export interface ScorecardEvent {
  readonly title: string;
  readonly text: string;
  /** The end of a sentence about a lock that fails here. */
  readonly when: string;
  /** `own` is the table of a user's lock. `further` is only in the full report. */
  readonly tables: readonly ('designs' | 'own' | 'further')[];
  /** True if the row adds a condition to the event above it. */
  readonly isCondition?: true;
  /** Replaces the usual words for an outcome. */
  readonly words?: Readonly<Partial<Record<FaultOutcome, string>>>;
  cellOf(row: ScorecardRow): ScorecardCell | undefined;
  /** Returns true if the event can happen to a lock, even if it has no cell. Default: false */
  canHappen?(row: ScorecardRow): boolean;
  /** Returns the benchmark for this event. The cells that can change the exit code are planned in `tests.ts`. */
  run?(design: StrategyPlan): EventRun | null;
  story?(design: StrategyPlan): StoryEvent | null;
}

const eventCell = ({ cells }: ScorecardRow, name: EventName) => cells.find(({ event }) => event === name);

export function faultCell({ cells }: ScorecardRow, ...faults: readonly string[]): ScorecardCell | undefined {
  return faults.flatMap((name) => cells.find(({ fault, event }) => fault === name && !event) ?? []).at(0);
}

/** Returns the cell of a lost server. A row without the takeover has only a server that comes back. */
export const deathCellOf = (row: ScorecardRow) => eventCell(row, 'server dies') ?? faultCell(row, 'kill');

const isOwn = ({ env }: StrategyPlan): boolean => env !== undefined;
const isQuorum = ({ topology, servers }: ScorecardRow): boolean => topology === 'quorum' && servers > 2;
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

function ownStory(event: StoryEvent): Source {
  return { cellOf: (row) => eventCell(row, event), story: (design) => (isOwn(design) ? event : null) };
}

/** For a quorum, the search for this fault includes a bare majority. So the plain event needs a story of its own. */
function onAllServers(event: StoryEvent, fault: string): Source {
  return {
    cellOf: (row) => (isQuorum(row) ? eventCell(row, event) : faultCell(row, fault)),
    story: ({ topology }) => (topology.kind === 'quorum' && topology.nodes > 2 ? event : null),
  };
}

function onBareMajority(fault: string) {
  return {
    title: 'bare majority',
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
  return { fault: `cut:${design.topology.kind === 'quorum' ? 'majority' : 'all'}/one@500ms+4s`, duration: '6s' };
}

const splitWords = { held: 'one side', 'no lock': 'others wait' };

export const events: readonly ScorecardEvent[] = [
  {
    title: 'waiter gets it',
    text: 'A client waits for the lock. The time is the longest of three, from the end of a job to the start of the next.',
    when: 'after a release',
    tables: ['own'],
    ...ownStory('waiter'),
  },
  {
    title: 'job throws',
    text: 'The job ends with an error.',
    when: 'after a job throws',
    tables: ['own'],
    words: { held: 'released', 'no lock': 'stays locked' },
    cellOf: (row) => eventCell(row, 'job throws'),
  },
  {
    title: 'job outlasts the TTL',
    text: 'The job takes longer than the TTL, while another client asks for the lock.',
    when: 'if a job outlasts the TTL',
    tables: ['own'],
    words: { held: 'keeps the lock' },
    cellOf: (row) => eventCell(row, 'job outlasts the TTL'),
  },
  {
    title: 'lock lost during a job',
    text: 'The holder cannot reach its servers until its lease has ended. It is told if the lock aborts an AbortSignal of the job.',
    when: 'after its lock is lost',
    tables: ['own'],
    ...ownStory('lock lost'),
  },
  {
    title: 'acquire times out',
    text: 'The servers grant the lock, but their answer takes up to 12 s. Meanwhile, the lock is taken for nobody.',
    when: 'if the answer to an acquire is late',
    tables: ['own'],
    ...ownStory('acquire times out'),
  },
  {
    title: 'holder crashes',
    text: 'The process of the holder is killed.',
    when: 'after its holder crashes',
    tables: ['designs', 'own'],
    words: { 'no lock': 'stays locked' },
    ...byRun('holder crashes', () => ({ fault: 'crash-holder@500ms', duration: '6s' })),
    canHappen: () => true,
  },
  {
    title: 'holder pauses',
    text: 'The holder checks its lease, stands still for longer than the TTL, and then writes.',
    when: 'if its holder pauses',
    tables: ['designs'],
    words: { 'no lock': 'others wait' },
    cellOf: (row) => faultCell(row, 'pause-before-write'),
  },
  {
    title: 'connection ends',
    text: 'The holder stands still before it writes, and meanwhile its connection to PostgreSQL ends.',
    when: 'if a paused holder loses its connection',
    tables: ['designs'],
    isCondition: true,
    cellOf: (row) => faultCell(row, 'pause-disconnected'),
  },
  {
    title: 'connection breaks',
    text: 'The connections to the server break during a job.',
    when: 'after its connection breaks',
    tables: ['own'],
    ...byRun('connection breaks', (design) => isOwn(design) && { fault: 'reset:all@500ms', duration: '7s' }),
  },
  {
    title: 'server dies',
    text: 'The most important server is killed for good. A replica takes over, if there is one.',
    when: 'after a server dies',
    tables: ['designs', 'own'],
    ...byRun('server dies', (design) => failover('crash', design)),
    canHappen: () => true,
  },
  {
    title: 'replica lags, long TTL',
    text: 'The primary dies, and a replica takes over that lacks the newest lock. The TTL outlasts the failover.',
    when: 'after a lagging replica takes over',
    tables: ['designs'],
    isCondition: true,
    cellOf: (row) => faultCell(row, 'promote-lagging', 'sentinel-failover'),
  },
  {
    title: 'server falls silent',
    text: 'The most important server stops answering, and its connections stay open.',
    when: 'after a server falls silent',
    tables: ['own'],
    ...byRun('server falls silent', (design) => isOwn(design) && failover('silent', design)),
  },
  {
    title: 'planned switch',
    text: 'The primary becomes a replica, as in maintenance.',
    when: 'after a planned switch',
    tables: ['own'],
    ...byRun('planned switch', (design) => isOwn(design) && failover('planned', design)),
  },
  {
    title: 'network splits',
    text: 'Half of the clients stay with the primary, or with a minority that has the leader. The others have the remaining servers.',
    when: 'if the network splits',
    tables: ['designs'],
    words: splitWords,
    ...byRun('servers split', (design) => !isOwn(design) && !hasRedisReplicas(design) && serverSplit),
    cellOf: (row) => eventCell(row, needsServerSplit(row) ? 'servers split' : 'network splits'),
    canHappen: () => true,
  },
  {
    title: 'restart with data',
    text: 'The most important server is killed, and starts again with its data.',
    when: 'after a server restarts',
    tables: ['designs', 'own'],
    ...byRun(
      'server restarts',
      (design) => isOwn(design) && { fault: 'restart@500ms', persistence: 'always', duration: '10s' },
    ),
    cellOf: (row) =>
      eventCell(row, 'server restarts') ?? (row.backend === 'redis' ? undefined : faultCell(row, 'restart')),
  },
  {
    title: 'restart without data',
    text: 'One server comes back without its data. A quorum has the lock on all its servers.',
    when: 'after a server loses its data',
    tables: ['designs', 'own'],
    ...onAllServers('one copy lost', 'restart-empty'),
    canHappen: () => true,
  },
  {
    ...onBareMajority('restart-empty'),
    text: 'Only a majority has the lock, such as three of five servers. One of them comes back without its data.',
    when: 'after a server of a bare majority loses its data',
    tables: ['designs', 'own'],
  },
  {
    title: 'clock jumps',
    text: 'The clock of one server jumps past the end of all leases. A quorum has the lock on all its servers.',
    when: "if a server's clock jumps",
    tables: ['designs'],
    words: { held: 'one holder' },
    ...onAllServers('one clock jumps', 'clock-jump'),
    canHappen: ({ endsWithSession }) => endsWithSession !== true,
  },
  {
    ...onBareMajority('clock-jump'),
    text: 'Only a majority has the lock, such as three of five servers. The clock of one of them jumps.',
    when: 'if a clock of a bare majority jumps',
    tables: ['designs'],
  },
  {
    title: 'server down for 3 s',
    text: 'One server is killed, and comes back 3 s later. In a cluster, it is the leader.',
    when: 'while a server is down',
    tables: ['further'],
    cellOf: (row) => faultCell(row, 'kill'),
  },
  {
    title: 'clients cut off',
    text: 'Half of the clients lose all servers, or most of a quorum. The servers stay together.',
    when: 'if clients are cut off',
    tables: ['further'],
    words: splitWords,
    ...byRun('network splits', (design) => !isOwn(design) && clientSplit(design)),
    cellOf: ({ cells }) => cells.find(({ event, fault }) => event === 'network splits' && fault === 'cut'),
    canHappen: () => true,
  },
  {
    title: 'synchronous replica',
    text: 'The primary of PostgreSQL dies, and a replica takes over for which each commit has waited.',
    when: 'after a synchronous replica takes over',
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
