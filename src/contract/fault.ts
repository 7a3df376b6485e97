/**
 * The interface for fault injection. A fault is a failure that lockbench causes on purpose. Each file in `src/faults/`
 * defines one fault as its default export.
 */
import type { Options, OptionSpec } from './options.js';
import type { Reply } from './redis.js';
import type { Claims, ServerLease, BackendName, Persistence, Topology, TopologyKind } from './design.js';

/**
 * Events that can trigger a fault.
 * - acquire-sent: a client has sent a request for a lock, but has not read the reply yet.
 * - granted: a client has just acquired the lock.
 * - checked: the lock holder has checked its lease and is about to write data.
 * - extend-sent: the lock holder has sent a request to renew its lease, but has not read the reply yet.
 */
export const faultEvents = ['acquire-sent', 'granted', 'checked', 'extend-sent'] as const;
export type FaultEvent = (typeof faultEvents)[number];

/** A planned fault, from the option `--fault NAME[:TARGET][@START][+DURATION][,option=value]`. */
export interface FaultPlan {
  readonly text: string;
  readonly name: string;
  /** Servers that the fault affects, such as "primary", or "2" for any two servers. Default: `Fault.defaultTarget` */
  readonly target: string;
  /**
   * Start of the fault, in ms after the start of the measurement. If an event triggers the fault, events before this
   * time are ignored.
   */
  readonly startMs: number;
  readonly event: FaultEvent | null;
  readonly nth: number;
  /** Duration of the fault in ms. Null if the fault chooses its own duration, or lasts until the end of the run. */
  readonly durationMs: number | null;
  readonly options: Options;
}

export interface FaultNeeds {
  /** The fault disturbs the connections between workers and servers. lockbench then puts a proxy between them. */
  readonly relay?: boolean;
  /** The fault moves the address of the primary, if the topology is `replicated`. */
  readonly movingAddress?: boolean;
  /** The fault disturbs the connections between the primary and its replicas. */
  readonly replicationRelay?: boolean;
  /** The fault disturbs the connections between the servers of a ZooKeeper cluster. */
  readonly peerRelay?: boolean;
  /** The fault changes the clocks of the servers. */
  readonly clockShim?: boolean;
  /** The fault changes the speed of the clients' clocks. */
  readonly clientClock?: boolean;
  /** The fault intercepts the servers' fsync calls, to slow down the disk or to simulate a power failure. */
  readonly fsyncShim?: boolean;
  /**
   * The fault only works with servers that lockbench has started. It is too dangerous for other servers, because it
   * kills them or deletes data.
   */
  readonly ownServers?: boolean;
  /**
   * The fault ends the PostgreSQL sessions of one worker. It cannot be used if a connection pooler shares the sessions
   * between clients.
   */
  readonly ownSessions?: boolean;
  readonly isolate?: 'process';
  /**
   * The data that the lock protects must be stored in a separate process, which records the order of all reads and
   * writes.
   */
  readonly resource?: boolean;
}

/**
 * How a proxy treats network traffic.
 * - pass: forwards the data
 * - hold: keeps the data, and forwards it when the mode changes to `pass`
 * - drop: discards the data
 */
export type LinkMode = 'pass' | 'hold' | 'drop';

export interface LinkState {
  readonly requests: LinkMode;
  readonly replies: LinkMode;
  /**
   * Additional delay in ms for every request and every reply. The actual delay is random, between `delayMs` and
   * `delayMs + jitterMs`.
   */
  readonly delayMs: number;
  readonly jitterMs: number;
}

export interface FaultLink {
  readonly name: string;
  set(state: Partial<LinkState>): Promise<void>;
  /**
   * Closes the TCP connections with a reset (RST).
   * @param midReply If true, waits for the next reply and delivers half of it before the reset.
   */
  reset(midReply?: boolean): Promise<void>;
  /**
   * Returns how many pieces of data the fault has delayed, dropped or cut off since the last call. 0 means that the
   * fault had no effect.
   */
  touched(): Promise<number>;
  /**
   * Forwards the oldest held reply of each connection, and keeps the later ones. On a replication link, that is one
   * write of the primary. Resolves with false if no reply was held.
   */
  passOneReply(): Promise<boolean>;
}

/**
 * The data that a killed server has after its restart.
 * - kept: all its files
 * - empty: no data
 * - synced: only what was synced to disk, as after a power failure
 */
export type RestartData = 'kept' | 'empty' | 'synced';

export interface FaultServer {
  readonly name: string;
  readonly index: number;
  /**
   * Sends a command to the server, and returns the reply. The command is a Redis command, an SQL statement for
   * PostgreSQL, or one of lockbench's own commands for etcd and ZooKeeper.
   */
  call(name: string, ...args: readonly (string | number)[]): Promise<Reply>;
  /** Sends a command on a new connection, so that it does not block other commands. Rejects after `limitMs`. */
  callSeparately(limitMs: number, name: string, ...args: readonly (string | number)[]): Promise<Reply>;
  isAlive(): Promise<boolean>;
  /**
   * Returns whether the server stores a lock. Rejects if the server does not reply.
   * @param name Name of the lock, including the key prefix of the run.
   * @param token Token of the expected holder, or null for any holder.
   */
  storesLock(name: string, token: string | null): Promise<boolean>;
  /** Suspends the server process with SIGSTOP. Call `thaw` to resume it. */
  freeze(): Promise<void>;
  thaw(): Promise<void>;
  kill(): Promise<void>;
  /**
   * Starts a killed server again on the same port. Resolves when the server answers. `lostBytes` is the amount of data
   * that the server has lost.
   */
  start(data: RestartData): Promise<{ readonly lostBytes: number }>;
  /**
   * Sets the server's clock `stepMs` ahead of the true time. The clock then runs at `rate` times the normal speed. Only
   * possible if the fault sets `FaultNeeds.clockShim`.
   */
  setClock(clock: { readonly stepMs: number; readonly rate: number }): void;
  /** Returns how many ms the server's clock is ahead of the true time. Negative if the clock is behind. */
  clockAheadMs(): Promise<number>;
  /**
   * Makes each fsync of the server take `ms` longer. Returns how many fsync calls were delayed so far. Only possible if
   * the fault sets `FaultNeeds.fsyncShim`.
   */
  delayFsync(ms: number): number;
}

export type ContenderAction =
  /** Stalls the client for `ms` by blocking its worker's event loop, like a long GC pause. */
  | {
      readonly kind: 'stand-still';
      readonly ms: number;
      /** True to skip a request at `acquire-sent` if another client is known to hold its key. Default: false */
      readonly needsFreeKey?: boolean;
    }
  | { readonly kind: 'crash' }
  /**
   * Makes the holder keep the lock for `share * min(remaining lease, mostMs)`. `share` can be above 1 if the lease is
   * renewed. Only possible at the event `granted`.
   */
  | { readonly kind: 'keep-inside'; readonly share: number; readonly mostMs: number };

export interface AffectedContender {
  readonly worker: number;
  readonly contender: number;
  /** Name of the client. For example, "w0.3" is client 3 of worker 0. */
  readonly name: string;
  /** Name of the lock, without the key prefix of the run. */
  readonly key: string;
  readonly token: string | null;
  readonly validUntilMs: number | null;
  /** Time at which the fault affected the client, in ms on the clock of `FaultLab.nowMs`. */
  readonly atMs: number;
  /** Ends the action `keep-inside` or `stand-still` early. */
  letGo(): void;
  /**
   * Resolves when the client has released the lock or failed to acquire it. `stoodStillMs` is how long the client
   * stalled. `outcome` is a word such as "released" or "busy". It is "answered" if a stall at `acquire-sent` was skipped,
   * because the client had already read the reply.
   */
  readonly over: Promise<{ readonly stoodStillMs: number; readonly outcome: string }>;
}

export interface FaultContenders {
  /**
   * Waits until `event` occurs for the nth time in any worker, and applies `action` to the one client that caused it.
   * @returns The affected client, or null on timeout.
   */
  affectAt(
    event: FaultEvent,
    nth: number,
    action: ContenderAction,
    eventTimeoutMs: number,
  ): Promise<AffectedContender | null>;
  stepWallClock(byMs: number): Promise<number>;
  /**
   * Makes the clocks and timers of all workers except `sparedWorker` run at `rate` times the normal speed. Returns how
   * many ms they are ahead of the true time. Only possible if the fault sets `FaultNeeds.clientClock`.
   */
  setClockRate(rate: number, sparedWorker?: number): Promise<number>;
}

export interface FaultLab {
  readonly fault: FaultPlan;
  readonly backend: BackendName;
  /** True if the lock is the user's own. lockbench then does not know the names of its keys or tables. */
  readonly isModule?: true;
  readonly topology: Topology;
  readonly claims: Claims;
  readonly ttlMs: number;
  /** The lease that the servers grant for `ttlMs`. */
  readonly lease: ServerLease;
  readonly persistence: Persistence;
  readonly keyPrefix: string;
  /** The text that the lock adds before and after a name to form its Redis key. Empty if there is none, or if unknown. */
  readonly keyParts: readonly [before: string, after: string];
  /** Maximum time in ms for which the fault may wait for an event. */
  readonly eventTimeoutMs: number;
  readonly holderTimeoutMs: number;
  /** Length of the longest job in ms. */
  readonly jobMs: number;
  /** Resolves with the leader of a cluster, or with null while there is none. */
  leader(): Promise<FaultServer | null>;
  /** All servers. The primary comes first, then its replicas. */
  readonly servers: readonly FaultServer[];
  /** Servers that this fault affects. If they are chosen at random, the targets of other faults are excluded. */
  readonly targets: readonly FaultServer[];
  /** The number of the zone, if the target is one. `targets` then also has its sentinels, and can be empty. */
  readonly zone?: number;
  /** Servers that another fault affects. This fault must not affect them. */
  readonly serversOfOtherFaults: readonly FaultServer[];
  /**
   * Registers a function that undoes a change. When the fault ends, lockbench calls all registered functions, the last
   * one first.
   */
  onHeal(undo: () => Promise<unknown>): void;
  /** The Redis Sentinel processes. Empty if the run has none. */
  readonly sentinels: readonly FaultServer[];
  /**
   * Returns the network connections from the affected workers to the given servers.
   * @param whose Pass 'others' to get the connections of the unaffected workers instead.
   */
  links(servers: readonly FaultServer[], whose?: 'others'): readonly FaultLink[];
  /** Connects all workers to the server `to` instead of the old primary. Default: closes old connections */
  movePrimary(to: FaultServer, oldConnections?: 'keep'): Promise<void>;
  /** Makes `replica` replicate from `leader`. `replicationLink` cannot disturb this connection. */
  follow(replica: FaultServer, leader: FaultServer): Promise<void>;
  /** Connects a replica directly to the primary, past all proxies. Resolves when it replicates again. */
  bypassProxy(replica: FaultServer): Promise<void>;
  replicationLink(replica: FaultServer): FaultLink;
  /**
   * Returns the connections between a server and the other servers of its cluster. Only possible if the fault sets
   * `FaultNeeds.peerRelay`, or if the run has zones.
   */
  peerLinks(server: FaultServer): readonly FaultLink[];
  /** Makes a fault that affects one worker affect this one. Call it before `links`. */
  chooseWorker(worker: number): void;
  readonly workerCount: number;
  readonly contenders: FaultContenders;
  /** Returns the number of lock requests so far (`begun`), and how many of them are still pending (`underWay`). */
  attempts(): { readonly begun: number; readonly underWay: number };
  /** Returns whether a client is inside the lock of this key. Always false if the workers are processes. */
  isHeld(key: string): boolean;
  /** Returns whether the measurement is over. `sleep` then resolves immediately. */
  hasEnded(): boolean;
  nowMs(): number;
  sleep(ms: number): Promise<void>;
  random(): number;
}

export interface InjectedFault {
  readonly what: string;
  /** Servers that the fault really affected. Default: `FaultLab.targets` */
  readonly hit?: readonly FaultServer[];
  /** Servers that lost locks because of the fault. */
  readonly lost?: readonly FaultServer[];
  /** Servers that lost their data while no lock was held. New fencing tokens can then be smaller than old ones. */
  readonly emptied?: readonly FaultServer[];
  /** Time at which the servers were up again, if the fault restarts them immediately. */
  readonly restartedMs?: number;
  /** Set if the fault restarts or replaces servers while lockbench forces a client to keep its lock. */
  readonly takeover?: {
    readonly holder: Pick<AffectedContender, 'atMs' | 'validUntilMs'>;
    /** Time at which the old servers stopped, on the clock of `FaultLab.nowMs`. */
    readonly downMs: number;
    /** Time from which clients could reach the restarted or promoted servers. */
    readonly backMs: number;
  };
  readonly steps?: readonly (Omit<FaultStep, 'server'> & { readonly server?: FaultServer })[];
  /** Start of the fault in ms, on the clock of `FaultLab.nowMs`. Read the clock before changing anything. */
  readonly atMs: number;
  /** The holder that the fault stalled. If it loses the lock, another client must acquire it during the stall. */
  readonly pausedHolder?: AffectedContender;
  /** The client whose worker the fault stalled, while it held or acquired a lock. */
  readonly stalledClient?: AffectedContender;
  /** Becomes `FaultRecord.outlastedStallMs`. Not needed with `pausedHolder`, whose lease lockbench checks itself. */
  readonly outlastedStallMs?: number;
  /** Resolves when the fault ends by itself. Default: the fault lasts for the planned duration. */
  readonly lasts?: Promise<void>;
  /**
   * Returns null if the fault had an effect, or else the reason why it had none. Called before the changes of the fault
   * are undone.
   */
  probe(): Promise<string | null>;
}

/** Properties of a lock that decide how a fault affects it. */
export type LockTrait =
  | TopologyKind
  | BackendName
  | 'fences'
  | 'never-expires'
  /** A release can delete the lock of another client. */
  | 'unsafe-release'
  | 'tolerates-down'
  | 'tolerates-loss'
  /** Every replica must confirm an acquire. */
  | 'waits-for-all'
  /** More replicas must confirm an acquire than a network partition leaves with the old primary. */
  | 'waits-for-majority';

/**
 * The effect of a fault on a lock.
 * - held: there were never two holders, and clients could acquire the lock again before the fault ended
 * - no lock: no client could acquire the lock until the fault ended
 * - late write: there were never two holders, but a client wrote data after its lease had expired
 * - refused: the storage rejected a late write, because its fencing token was stale
 * - BROKEN: two clients held the lock at the same time, or an acquire returned an expired lease
 */
export type FaultOutcome = 'held' | 'no lock' | 'late write' | 'refused' | 'BROKEN';

export interface Prediction {
  /** The prediction applies to locks with one of these properties. If omitted, it applies to all remaining locks. */
  readonly locks?: readonly LockTrait[];
  readonly outcome: FaultOutcome;
  readonly why: string;
}

/** Settings with which `lockbench scorecard` injects a fault, and the results that it expects. */
export interface FaultTrial {
  /** Duration of the fault, such as "3s". Default: the fault chooses its own duration */
  readonly lasts?: string;
  /** Command-line options that this fault needs in addition to the usual ones. */
  readonly options?: Readonly<Record<string, string | number>>;
  readonly predictions: readonly Prediction[];
}

export interface Fault<O = Options> {
  /** Name of the fault. Must be the same as the file name. */
  readonly name: string;
  readonly help: string;
  /** The part of the system that the fault affects. If it is 'contender', the user cannot choose a target. */
  readonly hits: 'contender' | 'network' | 'servers' | 'replication';
  /**
   * Servers that the fault affects if the user does not choose any. "1" means one server. Empty for faults that affect
   * clients.
   */
  readonly defaultTarget: string;
  /** Whether a network fault affects the connections of one worker or of all workers by default. */
  readonly clients?: 'one' | 'all';
  /** Events that can trigger the fault. For a fault that hits a client, the first one is the default. */
  readonly events?: readonly [FaultEvent, ...FaultEvent[]];
  /** True if the fault changes clocks. Some lock designs are only safe if clocks are correct. */
  readonly breaksClocks?: boolean;
  readonly instant?: boolean;
  /** True if a whole zone can be the target. Default: false */
  readonly takesZones?: boolean;
  /**
   * Default benchmark settings that the fault needs to have a visible effect. The user's options override them. `ttl`
   * is in ms.
   */
  readonly defaults?: { readonly ttl?: number; readonly persistence?: Persistence };
  /** Returns whether the lease must last longer than a failover. The default TTL then grows with `downAfter`. */
  needsLongLease?(options: O): boolean;
  /** True if lockbench's timeouts for a published library would hide the effect, so that it keeps its own. Default: false */
  readonly needsLibraryDefaults?: true;
  readonly options: OptionSpec<O>;
  readonly scorecard: FaultTrial;
  readonly needs: FaultNeeds;
  readonly backends?: readonly BackendName[];
  /**
   * Returns null if the fault is possible on these servers, or else the reason why it is not. Must have no side
   * effects.
   */
  refuses?(where: {
    readonly backend: BackendName;
    readonly topology: Topology;
    readonly persistence: string;
    readonly claims: Claims;
  }): string | null;
  prepare?(lab: FaultLab): Promise<void>;
  /** Starts the fault. If this method rejects, the report says that the fault had no effect. */
  strike(lab: FaultLab, options: O): Promise<InjectedFault>;
}

/** The effects of one fault. Times are in ms since the start of the measurement. */
export interface FaultRecord {
  readonly name: string;
  readonly servers: readonly string[];
  /** The number of the zone, if the target was one. */
  readonly zone?: number;
  /** Names of the workers or clients that the fault affected, such as "worker 0" or "w0.3". */
  readonly clients: readonly string[];
  readonly intendedMs: number;
  readonly event: FaultEvent | null;
  /** Time at which the fault began. Null if the fault never began. */
  readonly startedMs: number | null;
  readonly healedMs: number | null;
  readonly effective: boolean;
  /** The reason why the fault had no effect. Null if the fault had an effect. */
  readonly whyNoEffect: string | null;
  /** The reason why the run could not show two holders, although the fault has removed a held lock. */
  readonly whyUntested?: string;
  /** The length of a stall that the user has set, if the client's lease was still valid at its end. */
  readonly outlastedStallMs?: number;
  /** The reason why lockbench could not undo the changes of the fault. Null if there was no problem. */
  readonly whyNotHealed: string | null;
  /** True if the fault changed clocks. Some lock designs are only safe if clocks are correct. */
  readonly breaksClocks: boolean;
  readonly what: string;
  readonly steps: readonly FaultStep[];
  readonly unhealthy: readonly string[];
  readonly lost: readonly string[];
  /** Servers that lost their data while no lock was held. New fencing tokens can then be smaller than old ones. */
  readonly emptied: readonly string[];
  /** Time at which the servers were up again, if the fault restarts them immediately. */
  readonly restartedMs?: number;
  /** The client that had to keep its lock longer because of the fault. Null if there was none. */
  readonly keptInside: { readonly name: string; readonly fromMs: number; readonly untilMs: number } | null;
  /**
   * The longest period without a successful acquire after the fault began, even if no client requested the lock.
   * `untilMs` is null if it lasted until the end of the measurement.
   */
  readonly longestGap: { readonly ms: number; readonly untilMs: number | null } | null;
  /**
   * Time in ms from the end of the fault until acquires succeeded again. Null if there was no outage, or if the outage
   * never ended.
   */
  readonly firstGrantMs: number | null;
  /** True if throughput fell below 95 % of its value before the fault. */
  readonly dipped: boolean;
  /**
   * Time in ms from the end of the fault until throughput recovered to 95 % of its earlier level. Null if throughput
   * never dropped or never recovered.
   */
  readonly recoveredMs: number | null;
  /** The longest period in ms without a successful acquire before the fault. Null if it was not measured. */
  readonly gapBeforeMs: number | null;
  /**
   * The median wait of the requests, by their planned start. Null with too few requests. Like the next two fields, it
   * is missing if it was not measured, for example because the fault never began.
   */
  readonly medianUs?: Readonly<Record<'before' | 'during' | 'after', number | null>>;
  /** The share of the finished requests that did not acquire the lock. Null if none has finished. */
  readonly failedShare?: Readonly<Record<'before' | 'during' | 'after', number | null>>;
  /** The share of all requests that have not finished. Null without requests. */
  readonly openShare?: Readonly<Record<'before' | 'during' | 'after', number | null>>;
  readonly round: number;
}

export interface FaultStep {
  readonly atMs: number;
  readonly what: string;
  /** Name of the server that this step of the fault affected. Null unless the step affected exactly one server. */
  readonly server: string | null;
  /** True if `server` became the new primary. From then on, it is reachable at the old primary's address. */
  readonly isPromoted?: true;
  /** True if the servers could still grant locks after this step. */
  readonly isPreparation?: true;
}
