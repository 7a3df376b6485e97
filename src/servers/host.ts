import type { ClockFile } from './preload/clock.js';
import type { NodeEndpoint, SentinelRole } from './endpoint.js';
import {
  type Environment,
  type Topology,
  LockbenchError,
  type FaultServer,
  type Reply,
  type ServerLease,
} from '../contract/index.js';
import type { Peers } from './backend-servers.js';
import type { Disturbances } from './admin-commands.js';
import type { Fleet, Member } from './fleet.js';
import { leaseFor } from './lease-rules.js';
import type { ShimNeeds } from './preload/preload.js';
import { nowMs, wallClock } from '../base/clock.js';
import { ConnectionCounter } from './connection-counter.js';

export interface ServerNeeds extends ShimNeeds {
  /** Puts proxies between the servers, for zones and network faults. Default: direct connections */
  readonly peers?: Peers;
}

export interface ServerHost {
  readonly kind: 'process' | 'container' | 'external';
  /**
   * Starts the servers of a topology, such as a primary with two replicas, or connects to the user's servers.
   * @param needs Extras for fault injection, such as a preloaded library that changes the server's clock.
   */
  provision(topology: Topology, needs?: ServerNeeds): Promise<RunningServers>;
  /** Stops all servers that lockbench has started, and removes their temporary files. May be called twice. */
  close(): Promise<void>;
}

export interface RunningServers {
  /**
   * Addresses of the servers, without sentinels. If the servers are a primary and its replicas, the primary comes
   * first.
   */
  readonly endpoints: readonly NodeEndpoint[];
  readonly servers: Environment['servers'];
  /**
   * Handles for fault injection, for example to kill a server. There is one for each address in `endpoints`, in the
   * same order.
   */
  readonly controls: readonly ServerControl[];
  readonly sentinels: readonly ServerControl[];
  /** Process ID of each server. Null if the server runs in a container, or if lockbench did not start it. */
  readonly pids: readonly (number | null)[];
  /**
   * For each server, the processes whose CPU time counts: its own, and on Linux its child processes. The inner lists
   * are empty for containers and external servers.
   */
  readonly families: readonly (readonly number[])[];
  /** Returns the CPU time in ms that each server has used since its start. NaN if a server does not report it. */
  cpuMs(): Promise<readonly number[]>;
  /** Missing if there are no servers. */
  readonly connections?: ConnectionCounter;
  leaseFor(ttlMs: number): ServerLease;
  /** Calls `listener` when a server stops unexpectedly. Returns a function that removes the listener. */
  onIncident(listener: (text: string) => void): () => void;
  /**
   * Returns the keys that this benchmark run has left on the servers.
   * Rejects with NO_PERMISSION if a server forbids the search.
   * @param under Limits the search to keys that start with lockbench's key prefix plus this text.
   */
  keysLeft(under?: string): Promise<readonly string[]>;
  /** Returns the deaths of lockbench's servers. Stops watching a user's, and returns their restarts and outages. */
  disturbances(): Promise<Disturbances>;
  unreachable(): Promise<readonly string[]>;
  /** Returns the names of unresponsive servers. Has a short timeout, so that it can be used during a measurement. */
  silent(): Promise<readonly string[]>;
  /** Returns the index of the server that leads the cluster. Null if there is no leader, or if no server answers. */
  leader(): Promise<number | null>;
  /** Returns whether a leader and a majority of the cluster answer within the time limit. */
  hasQuorum(limitMs: number): Promise<boolean>;
  removeKeys(): Promise<void>;
  /**
   * Stops the servers that lockbench has started. On external servers, only deletes the keys of this run. May be called
   * twice.
   */
  stop(): Promise<void>;
}

export interface Watch {
  readonly fleet: Fleet;
  readonly controls: readonly ServerControl[];
  readonly role: SentinelRole;
}

/** A container has no process here whose exit could be seen, so it counts as dead if it does not reply. */
async function deathsIn(fleet: Fleet, watch: Watch | null): Promise<Disturbances> {
  const gone = fleet.members.some(({ pid }) => pid === null) ? await fleet.unreachable() : [];
  const changes = [...fleet.deaths, ...(watch?.fleet.deaths ?? []), ...gone.map((name) => `${name} stopped replying`)];
  return { changes, doubts: [] };
}

/**
 * Creates the handle through which a benchmark uses its running servers.
 * @param stop Stops the servers. For user-provided servers, it only deletes the keys that the benchmark has written.
 */
export async function runningServersOf(
  fleet: Fleet,
  stop: () => Promise<void>,
  controls: readonly ServerControl[] = fleet.members.map((member, i) => remoteControl(fleet, member, i)),
  watch: Watch | null = null,
  disturbances: RunningServers['disturbances'] = () => deathsIn(fleet, watch),
): Promise<RunningServers> {
  const [servers, leaseRules] = await Promise.all([fleet.facts(), fleet.leaseRules()]);
  const connections = new ConnectionCounter(fleet);
  let stopping: Promise<void> | null = null;
  return {
    connections,
    endpoints: fleet.members.map(({ endpoint }, i) =>
      i === 0 && watch !== null ? { ...endpoint, sentinel: watch.role } : endpoint,
    ),
    servers,
    controls,
    sentinels: watch?.controls ?? [],
    get pids() {
      return controls.map((control) => control.pid);
    },
    get families() {
      if (process.platform === 'linux') return controls.map((control) => control.family());
      // Other systems give no CPU times, and would start a program to list the children in the middle of a measurement.
      return controls.map(({ pid }) => (pid === null ? [] : [pid]));
    },
    cpuMs: () => fleet.cpuMs(),
    leaseFor: (ttlMs) => leaseFor(ttlMs, leaseRules),
    onIncident(listener) {
      const removeListeners = [fleet.onIncident(listener), watch?.fleet.onIncident(listener)];
      return () => removeListeners.forEach((stop) => stop?.());
    },
    keysLeft: (under) => fleet.keysLeft(under),
    disturbances,
    unreachable: () => fleet.unreachable(),
    silent: () => fleet.silent(),
    leader: () => fleet.leader(),
    hasQuorum: (limitMs) => fleet.hasQuorum(limitMs),
    async removeKeys() {
      await fleet.removeKeys();
    },
    stop() {
      fleet.stopReporting();
      watch?.fleet.stopReporting();
      return (stopping ??= stop().finally(() => {
        fleet.close();
        connections.close();
        watch?.fleet.close();
      }));
    },
  };
}

/** Waits until all servers have started. If one server fails to start, stops the others and throws the error. */
export async function allOrNone<T>(
  starting: readonly Promise<T>[],
  stop: (started: readonly T[]) => Promise<void>,
): Promise<readonly T[]> {
  const settled = await Promise.allSettled(starting);
  const started = settled.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  const failed = settled.find((one) => one.status === 'rejected');
  if (failed === undefined) return started;
  await stop(started);
  throw failed.reason;
}

/**
 * Injects faults into one server: freezes, kills or restarts it, or changes its clock. These operations work only for
 * servers that run as child processes of lockbench.
 */
export interface ServerControl extends FaultServer {
  readonly endpoint: NodeEndpoint;
  /** Process ID of the server. Changes when the server restarts. Null for containers and external servers. */
  readonly pid: number | null;
  /** File that sets the clock of the server. Null if lockbench cannot change this clock. */
  readonly clockFile: ClockFile | null;
  /** Returns the process IDs of the server and its child processes. Empty for containers and external servers. */
  family(): readonly number[];
}

export function remoteControl(fleet: Fleet, member: Member, index: number): ServerControl {
  const refuse = (action: string): LockbenchError =>
    new LockbenchError(
      'BAD_PLAN',
      `lockbench cannot ${action}, because lockbench did not start this server as a process`,
      'Use --servers process, and remove options such as --redis, so that lockbench starts the servers itself.',
    );
  return {
    name: member.name,
    index,
    endpoint: member.endpoint,
    pid: member.pid,
    clockFile: null,
    family: () => [],
    call: (name, ...args) => fleet.call(member, name, ...args),
    callSeparately: (limitMs, name, ...args) => fleet.callSeparately(member, limitMs, name, ...args),
    isAlive: () => fleet.isAlive(member),
    storesLock: (name, token) => fleet.storesLock(member, name, token),
    freeze: () => Promise.reject(refuse(`freeze ${member.name}`)),
    thaw: () => Promise.reject(refuse(`unfreeze ${member.name}`)),
    kill: () => Promise.reject(refuse(`kill ${member.name}`)),
    start: () => Promise.reject(refuse(`start ${member.name}`)),
    setClock() {
      throw refuse(`change the clock of ${member.name}`);
    },
    clockAheadMs: () => clockAheadMs(() => fleet.call(member, 'TIME')),
    delayFsync() {
      throw refuse(`slow down the disk of ${member.name}`);
    },
  };
}

/**
 * Returns how many ms the server's clock is ahead of the local clock. Assumes that the server read its clock halfway
 * between request and reply.
 */
export async function clockAheadMs(requestTime: () => Promise<Reply>): Promise<number> {
  const sentAtMs = nowMs();
  const reply = await requestTime();
  const halfwayMs = wallClock().getTime() - (nowMs() - sentAtMs) / 2;
  const [seconds, microseconds] = Array.isArray(reply) ? reply.map(Number) : [];
  if (seconds === undefined || microseconds === undefined) {
    throw new LockbenchError('UNREACHABLE', `the server's reply to TIME is not a timestamp: ${JSON.stringify(reply)}`);
  }
  return seconds * 1000 + microseconds / 1000 - halfwayMs;
}
