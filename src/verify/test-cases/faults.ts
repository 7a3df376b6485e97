/**
 * Defines the faults that test cases can inject, such as crashes, pauses and lost replies. Where `src/faults/` has
 * the same fault for benchmarks, both use the same name.
 */
import type { Trouble } from '../../contract/index.js';
import { majorityOf, type Fate, type Impairment, type LockProfile } from './history.js';
import type { Stage } from './stage.js';

/** The process and the server that a fault affects, and the duration of the fault. */
export interface Target {
  readonly process: number;
  readonly server: number;
  readonly forMs: number;
  readonly facts: LockProfile;
}

/** Operations for implementing a fault, such as cutting connections. They also record which processes are affected. */
export interface Hit extends Target {
  readonly stage: Stage;
  readonly everyProcess: readonly number[];
  readonly everyServer: readonly number[];
  /** Records that the processes cannot work normally until the fault ends. Default: the targeted process */
  impair(kind: Impairment['kind'], processes?: readonly number[]): void;
  /** Records that the targeted process loses a connection. It counts as affected until it reconnects. */
  breaks(kind?: 'silence'): void;
  /** Breaks all connections from the processes to the servers, and refuses new ones. */
  cut(processes: readonly number[], servers: readonly number[], kind?: 'minority'): void;
  /** Makes all servers answer the targeted process with errors until the fault ends. */
  refuseAll(): void;
  die(): void;
  atEnd(run: () => void): void;
}

/** Remaining TTL of the lock key in ms, before and after a command. Defaults to the lease time if there is no key. */
export interface KeyLife {
  readonly beforeMs: number;
  readonly afterMs: number;
}

export interface FaultKind {
  /** Category of the fault in JSON reports, such as `lost-answer`. */
  readonly trouble: Trouble;
  /** True if the fault takes effect after the server has executed the command that triggers it. */
  readonly followsCommand?: true;
  /** True if the fault acts on the client process itself, so that it needs no proxy in front of the servers. */
  readonly needsOnlyProcess?: true;
  /**
   * When the fault can be injected: at a command, at the start of a job, before the lock is loaded (`load`), or before
   * the first lock call (`start`).
   */
  readonly at: readonly ('command' | 'job' | 'load' | 'start')[];
  /** Returns whether the fault applies to a lock. Default: it applies to all locks */
  fits?(facts: LockProfile): boolean;
  /** The condition of `fits` in words, such as "a lock with Lua scripts". */
  readonly requires?: string;
  /** Returns the duration of the fault in ms, or the offset for a wrong clock. Default: 0 */
  lasts?(key: KeyLife, facts: LockProfile): number;
  /** True for a permanent fault. It ends early once the affected process has stopped trying to get the lock. */
  readonly isForGood?: true;
  /** True if the fault tests lease expiry, and is therefore meaningless for a lock that never expires. */
  readonly needsLease?: true;
  /** Whether a competing client requests the lock when the fault starts. Default: only if the lock is free */
  readonly rival?: 'always' | 'never';
  /** Set if the fault needs more than control of one client process. */
  readonly needs?: 'all-processes' | 'servers' | 'replicas' | 'simulated-clock';
  /** Injects the fault. May return what must happen to the command that triggered it, such as `lose-answer`. */
  begin(hit: Hit): Fate | void;
  /**
   * Describes the fault for the report.
   * @param who Name of the first client in the affected process, such as "A".
   */
  text(who: string, server: string, time: string, target: Target): string;
}

/**
 * A delayed command or job ends this many ms after the lease expires. This gives another client time to take the lock.
 */
export const lateMs = 250;
/**
 * Some test cases act this many ms before the lease expires. A short delay is then enough to miss the expiry, and does
 * not trigger a client timeout.
 */
export const lastMomentMs = 100;
const brieflyMs = 150;
const restartMs = 300;
const busyTurnMs = 600;
/** Time in ms for which a connection stays unresponsive. It is longer than the usual client timeouts. */
const silenceMs = 65_000;

/**
 * Returns a duration in ms for very long jobs and outages. It is meant to exceed every timeout that a lock may have.
 */
export function longMs({ leaseMs }: LockProfile): number {
  return Math.max(10 * leaseMs, 300_000);
}

const both = ['command', 'job'] as const;
const pastLease = ({ afterMs }: KeyLife): number => afterMs + lateMs;
const onSeveral = ({ servers }: LockProfile): boolean => servers > 2;
const clockErrorMs = (_: KeyLife, { leaseMs }: LockProfile): number => Math.max(10 * leaseMs, 60_000);

function pause(hit: Hit): void {
  hit.impair('pause');
  hit.stage.pause(hit.process, hit.forMs);
}

/** Stalls every process again and again. Their turns are spread evenly, as those of unrelated processes would be. */
function keepBusy(hit: Hit): void {
  const { stage, everyProcess } = hit;
  const endMs = stage.nowMs() + hit.forMs;
  const stall = (process: number): void => {
    // The process handles its events in the 0.01 ms before the next stall.
    stage.pause(process, Math.min(busyTurnMs - 0.01, endMs - stage.nowMs()));
    if (stage.nowMs() + busyTurnMs < endMs) stage.after(busyTurnMs, () => stall(process));
  };
  hit.impair('pause', everyProcess);
  for (const [at, process] of everyProcess.entries())
    stage.after((at * busyTurnMs) / everyProcess.length, () => stall(process));
}

function restart(hit: Hit, servers: readonly number[], lostMs = 0): void {
  hit.cut(hit.everyProcess, servers);
  for (const server of servers) {
    hit.stage.forgetScripts(server);
    hit.stage.restarts?.(server, hit.forMs);
    if (lostMs > 0) hit.stage.servers!.loseData(server, lostMs);
  }
}

function promote(hit: Hit, lostMs: number): void {
  hit.stage.servers!.promote(lostMs);
  hit.cut(hit.everyProcess, [0]);
}

/**
 * Partitions the network. The targeted process reaches only the first `own` servers. All other processes reach only the
 * last `others` servers.
 */
function split(hit: Hit, own: number, others: number): void {
  const { process, everyProcess, everyServer } = hit;
  hit.cut([process], everyServer.slice(own));
  hit.cut(
    everyProcess.filter((one) => one !== process),
    everyServer.slice(0, -others),
  );
}

/** Formats server numbers, which start at 1, as text such as "servers 4 and 5". */
export function serversText(numbers: readonly number[]): string {
  const [last, ...others] = numbers.toReversed();
  return others.length === 0 ? `server ${last}` : `servers ${others.toReversed().join(', ')} and ${last}`;
}

function range(first: number, last: number): string {
  return serversText(Array.from({ length: last - first + 1 }, (_, at) => first + at));
}

const minorityOf = ({ servers }: LockProfile): number => servers - majorityOf(servers);

/** Faults that every lock should survive. The ones most likely to reveal a bug come first. */
export const usualFaults: Readonly<Record<string, FaultKind>> = {
  'crash-holder': {
    trouble: 'dead-process',
    needsOnlyProcess: true,
    at: both,
    begin: (hit) => (hit.die(), 'die'),
    text: (who) => `${who}'s process crashes`,
  },
  error: {
    trouble: 'server-errors',
    at: ['command'],
    begin: (hit) => (hit.impair('server'), 'refuse'),
    text: (who, server) => `${server} replies to one of ${who}'s commands with an error`,
  },
  'short-pause': {
    trouble: 'none',
    followsCommand: true,
    at: ['command'],
    lasts: () => brieflyMs,
    rival: 'always',
    begin: pause,
    text: (who, _, time) => `${who}'s process stalls for ${time}`,
  },
  'pause-holder': {
    trouble: 'paused',
    needsOnlyProcess: true,
    followsCommand: true,
    at: both,
    lasts: pastLease,
    begin: pause,
    text: (who, _, time) => `${who}'s process stalls for ${time}`,
  },
  'late-command': {
    trouble: 'slow-answers',
    at: ['command'],
    lasts: ({ beforeMs }) => beforeMs + lateMs,
    begin: (hit) => (hit.impair('slow'), 'hold-command'),
    text: (who, server, time) => `a command from ${who} takes ${time} to reach ${server}`,
  },
  'cut-replies': {
    trouble: 'lost-answer',
    followsCommand: true,
    at: ['command'],
    begin: (hit) => (hit.breaks(), 'lose-answer'),
    text: (who, server) => `${who}'s connection to ${server} drops before the reply arrives`,
  },
  'script-flush': {
    trouble: 'restart',
    at: ['command'],
    fits: ({ usesScripts }) => usesScripts,
    requires: 'a lock with Lua scripts',
    begin(hit) {
      hit.impair('server', hit.everyProcess);
      for (const server of hit.everyServer) hit.stage.forgetScripts(server);
    },
    text: (_, server, __, { facts }) =>
      `${facts.servers > 1 ? 'each server' : server} loses its script cache, as after a restart`,
  },
  'silent-connection': {
    trouble: 'silent-connection',
    followsCommand: true,
    at: ['command'],
    lasts: () => silenceMs,
    begin: (hit) => (hit.breaks('silence'), 'go-silent'),
    text: (who, server, time) => `${who}'s connection to ${server} hangs for ${time} without an error`,
  },
  'lost-command': {
    trouble: 'lost-command',
    at: ['command'],
    begin: (hit) => (hit.breaks(), 'lose-command'),
    text: (who, server) => `${who}'s connection to ${server} drops before a command arrives`,
  },
  'late-answer': {
    trouble: 'slow-answers',
    followsCommand: true,
    at: ['command'],
    lasts: pastLease,
    begin: (hit) => (hit.impair('slow'), 'hold-answer'),
    text: (who, server, time) => `a reply from ${server} takes ${time} to reach ${who}`,
  },
  restart: {
    trouble: 'restart',
    at: both,
    lasts: () => restartMs,
    begin: (hit) => restart(hit, [hit.server]),
    text: (_, server) => `${server} restarts with its data`,
  },
  outage: {
    trouble: 'lost-command',
    at: both,
    lasts: pastLease,
    begin: (hit) => hit.cut([hit.process], hit.everyServer),
    text: (who, _, time, { facts }) => `${who} cannot reach ${facts.serverName ?? 'Redis'} for ${time}`,
  },
  'outage-for-good': {
    trouble: 'lost-command',
    at: ['command'],
    lasts: (_, facts) => longMs(facts),
    isForGood: true,
    begin: (hit) => hit.cut([hit.process], hit.everyServer),
    text: (who, _, __, { facts }) => `${who} is permanently cut off from ${facts.serverName ?? 'Redis'}`,
  },
  'errors-for-good': {
    trouble: 'server-errors',
    at: ['command'],
    lasts: (_, { leaseMs }) => Math.max(3 * leaseMs, 35_000),
    isForGood: true,
    begin: (hit) => hit.refuseAll(),
    text: (who, _, __, { facts }) => `${facts.serverName ?? 'Redis'} starts rejecting all of ${who}'s commands`,
  },
  'fast-clock': {
    trouble: 'different-clocks',
    needsOnlyProcess: true,
    at: ['load'],
    lasts: clockErrorMs,
    begin: ({ stage, process, forMs }) => stage.setClock(process, forMs),
    text: (who, _, time) => `${who}'s clock is ${time} fast`,
  },
  'slow-clock': {
    trouble: 'different-clocks',
    needsOnlyProcess: true,
    at: ['load'],
    lasts: clockErrorMs,
    begin: ({ stage, process, forMs }) => stage.setClock(process, -forMs),
    text: (who, _, time) => `${who}'s clock is ${time} slow`,
  },
  partition: {
    trouble: 'partition',
    at: ['start', ...both],
    fits: onSeveral,
    requires: 'a lock on at least three independent servers (--nodes 3)',
    lasts: (_, { leaseMs }) => 2 * leaseMs,
    needs: 'all-processes',
    begin: (hit) => split(hit, minorityOf(hit.facts), majorityOf(hit.facts.servers)),
    text: (who, _, time, { facts }) =>
      `for ${time}, ${who} can reach only ${range(1, minorityOf(facts))}, and all others only ${range(minorityOf(facts) + 1, facts.servers)}`,
  },
  'minority-down': {
    trouble: 'partition',
    at: ['start', ...both],
    fits: ({ mayBeDown }) => mayBeDown > 0,
    requires: 'a lock on at least three independent servers (--nodes 3)',
    lasts: (_, { leaseMs }) => 3 * leaseMs,
    needs: 'all-processes',
    begin: (hit) => hit.cut(hit.everyProcess, hit.everyServer.slice(0, hit.facts.mayBeDown), 'minority'),
    text: (_, __, time, { facts }) => `nobody can reach ${range(1, facts.mayBeDown)} for ${time}`,
  },
};

/** Helper faults that base cases use for their setup. The search never adds these faults by itself. */
const baseCaseFaults: Readonly<Record<string, FaultKind>> = {
  'slow-answer': { ...usualFaults['late-answer']!, rival: 'never' },
  'busy-processes': {
    trouble: 'paused',
    at: ['start'],
    needs: 'simulated-clock',
    begin: keepBusy,
    text: (_, __, time) => `for ${time}, each process is so busy that it handles events only every ${busyTurnMs} ms`,
  },
  'lose-lock': {
    trouble: 'flushall',
    at: ['job'],
    needs: 'servers',
    begin: ({ stage, everyServer }) => everyServer.forEach((server) => stage.servers!.loseData(server, Infinity)),
    text: () => 'all servers lose their data',
  },
  'bare-majority': {
    trouble: 'partition',
    at: ['start'],
    needs: 'all-processes',
    begin: (hit) => split(hit, majorityOf(hit.facts.servers), hit.facts.servers - majorityOf(hit.facts.servers) + 1),
    text: (who, _, __, { facts: { servers } }) =>
      `${who} can reach only ${range(1, majorityOf(servers))}, and all others only ${range(majorityOf(servers), servers)}`,
  },
};

const ofServers = { at: both, needs: 'servers' } as const;

/** Faults that break most locks, such as data loss on a server. They are injected only if the user asks for them. */
export const severeFaults: Readonly<Record<string, FaultKind>> = {
  'pause-acquire': { ...usualFaults['pause-holder']!, trouble: 'pause-acquire', needsLease: true, at: ['command'] },
  'pause-before-write': {
    ...usualFaults['pause-holder']!,
    trouble: 'pause-before-write',
    needsLease: true,
    at: ['job'],
  },
  cut: {
    ...usualFaults['outage']!,
    trouble: 'cut-off',
    begin: (hit) => hit.cut([hit.process], [hit.server]),
    text: (who, server, time) => `${who} cannot reach ${server} for ${time}`,
  },
  'restart-empty': {
    ...ofServers,
    trouble: 'restart-empty',
    lasts: () => 20,
    begin: (hit) => restart(hit, [hit.server], Infinity),
    text: (_, server) => `${server} restarts without its data`,
  },
  'delayed-restart': {
    ...ofServers,
    trouble: 'delayed-restart',
    needsLease: true,
    lasts: (_, { leaseMs }) => 1.1 * leaseMs,
    begin: (hit) => restart(hit, [hit.server], Infinity),
    text: (_, server, time) => `${server} fails, and restarts without its data ${time} later`,
  },
  'all-restart-late': {
    ...ofServers,
    trouble: 'all-restart-late',
    needsLease: true,
    lasts: (_, { leaseMs }) => 1.1 * leaseMs,
    begin: (hit) => restart(hit, hit.everyServer, Infinity),
    text: (_, __, time) => `all servers fail, and restart without their data ${time} later`,
  },
  'power-loss': {
    ...ofServers,
    trouble: 'power-loss',
    begin: (hit) => restart(hit, [hit.server], 500),
    text: (_, server) => `${server} loses power, and restarts without the changes of the last 0.5 s`,
  },
  flushall: {
    ...ofServers,
    trouble: 'flushall',
    begin(hit) {
      hit.impair('server', hit.everyProcess);
      hit.stage.servers!.loseData(hit.server, Infinity);
    },
    text: (_, server) => `${server} loses its data`,
  },
  'clock-jump': {
    ...ofServers,
    trouble: 'clock-jump',
    needsLease: true,
    begin(hit) {
      hit.impair('server', hit.everyProcess);
      hit.stage.servers!.setClock(hit.server, 2 * hit.facts.leaseMs, 1);
    },
    text: (_, server, __, { facts }) => `the clock of ${server} jumps forward by ${Math.round(facts.leaseMs / 500)} s`,
  },
  'clock-drift': {
    ...ofServers,
    trouble: 'clock-drift',
    needsLease: true,
    at: ['load'],
    begin: ({ stage, everyServer }) => everyServer.forEach((server) => stage.servers!.setClock(server, 0, 1.1)),
    text: (_, server, __, { facts }) => `the clock of ${facts.servers > 1 ? 'each server' : server} runs 10 % too fast`,
  },
  freeze: {
    ...ofServers,
    trouble: 'silent-server',
    lasts: pastLease,
    begin(hit) {
      hit.impair('slow', hit.everyProcess);
      hit.stage.servers!.freeze(hit.server, hit.forMs);
    },
    text: (_, server, time) => `${server} is unresponsive for ${time}`,
  },
  'promote-lagging': {
    trouble: 'promote-lagging',
    at: ['command'],
    needs: 'replicas',
    lasts: () => brieflyMs,
    rival: 'never',
    begin(hit) {
      hit.impair('server', hit.everyProcess);
      hit.stage.servers!.dropReplica();
      hit.atEnd(() => promote(hit, hit.forMs + 0.01));
    },
    text: (_, __, time) =>
      `a replica loses its connection to the primary. ${time} later, the primary fails, and this replica takes over`,
  },
  'promote-current': {
    trouble: 'promote-current',
    at: both,
    needs: 'replicas',
    begin(hit) {
      hit.stage.servers!.dropReplica();
      promote(hit, 0);
    },
    text: () => 'the primary fails, and a replica with all its data takes over',
  },
};

export const faultKinds: Readonly<Record<string, FaultKind>> = { ...usualFaults, ...baseCaseFaults, ...severeFaults };
