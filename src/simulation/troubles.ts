/** Lets one thing go wrong in a story. */
import { troubles, type Trouble } from '../contract/index.js';
import { isSetup } from './command-kinds.js';
import { majorityOf } from './lock-state.js';
import { fastNetwork, slowNetwork, type Interference, type Network } from './network.js';
import type { Commands } from './resp.js';
import type { SimProcess, VirtualTime } from './virtual-time.js';

export const ttlMs = 1_000;

const largestClockErrorMs = 400;
const fastClockRate = 1.1;
const restartMs = 300;
const longestSilenceMs = 2 * ttlMs;
/** Short enough that the last holder is still working when the next client gets the lock. */
const emptyRestartMs = 20;
/** A replica takes over at most this long after it has lost its connection to the primary. */
const lagMs = 400;
/** The server is hit at most this long after a client has got the lock. */
const latestHitMs = 30;
/** Age of the changes that a power failure deletes. A server writes its data to its disk every second. */
const unsavedMs = 500;
const hitJobs = 2;
/** All clients are connected at this time, and have not used the lock yet. */
const connectedMs = 18;

/** A client can connect again at most this long after its connection broke. */
const longestOutageMs = 400;

type RangeMs = readonly [least: number, most: number];
const shortJobMs: RangeMs = [0, 100];
/** Duration of a job that may lose its lock. Another client asks for the lock in this time. */
const watchedJobMs: RangeMs = [0.6 * ttlMs, 0.9 * ttlMs];
/** Durations of most jobs with these troubles. A wrong clock matters only if a job takes almost as long as the lease. */
const longJobMs: Partial<Readonly<Record<Trouble, RangeMs>>> = {
  'long-jobs': [0.6 * ttlMs, 2 * ttlMs],
  'lost-answer': [0.2 * ttlMs, 0.6 * ttlMs],
  'different-clocks': [0.85 * ttlMs, 0.95 * ttlMs],
  'clock-drift': [0.95 * ttlMs, ttlMs],
};

/** These troubles change the jobs or the clocks from the start. The others begin with a command or a grant. */
const fromStart: readonly Trouble[] = ['none', 'long-jobs', 'failed-jobs', 'different-clocks', 'clock-drift'];
/** These troubles break no connection. */
const calm: readonly Trouble[] = [...fromStart, 'paused', 'slow-answers'];

/**
 * The commands among which a trouble begins: the first ones of a process, or the next ones of a holder from the start or from
 * the end of its job. Without an aim, most troubles would hit an attempt that is refused anyway.
 */
type Aim = 'process' | 'job' | 'release';
const aims: readonly Aim[] = ['process', 'process', 'job', 'release'];
/** The trouble begins with one of this number of commands of a holder. */
const aimedCommands = { job: 3, release: 2 } as const;

export interface Job {
  /** Time in ms that the job takes in addition, while all processes stand still. */
  readonly skippedMs: number;
  readonly durationMs: number;
  readonly fails: boolean;
  /** True if the client calls the method `extend` of the lock during the job. */
  readonly extendsLease: boolean;
}

export interface TroubleSetup {
  readonly trouble: Trouble;
  readonly time: VirtualTime;
  /** A lock on several servers needs a majority of them, unless the others are replicas. */
  readonly servers: readonly Network[];
  readonly hasReplicas: boolean;
  readonly processes: readonly SimProcess[];
  readonly random: () => number;
  /** The real duration of a lease in ms. It can be much longer than the TTL. */
  readonly leaseMs: number;
  /** A trouble begins with one of the first commands of a process, chosen at random. */
  readonly firstCommands: number;
  namesIn(process: SimProcess): string;
  isInLockCode(process: SimProcess): boolean;
  tell(text: string): void;
  onPause(process: SimProcess): void;
}

export class Troubles {
  hasBegun = false;
  /** Time in ms in which all processes stood still. */
  skippedMs = 0;
  /** Time of the last command of each process that a server has executed. */
  readonly #executedMs = new Map<SimProcess, number>();
  #process: SimProcess;
  readonly #aim: Aim;
  /** Number of commands of `#process` until the trouble begins. 0 if they are not counted. */
  #commandsLeft: number;
  /** The number of the job in which a server is hit. */
  readonly #job: number;
  readonly #server: Network;
  /** True if a pause begins between two commands, and not during a job. */
  readonly #pausesCommand: boolean;
  /** Time since which a replica gets no changes. Null if all replicas get them. */
  #lagSinceMs: number | null = null;
  #lastsUntilMs = 0;
  #jobs = 0;

  constructor(private readonly setup: TroubleSetup) {
    const { random, processes, servers, trouble, hasReplicas, firstCommands } = setup;
    this.#process = processes[Math.floor(random() * processes.length)]!;
    this.#aim = isAimed(trouble) ? aims[Math.floor(random() * aims.length)]! : 'process';
    this.#commandsLeft = this.#aim === 'process' ? Math.ceil(random() * firstCommands) : 0;
    this.#job = Math.ceil(random() * hitJobs);
    this.#pausesCommand =
      trouble === 'pause-acquire' || (trouble === 'paused' && (this.#aim !== 'job' || random() < 0.5));
    const isCut = hitsHeldLock(trouble) && trouble !== 'all-restart-late' && servers.length > 1 && !hasReplicas;
    const reached = isCut ? majorityOf(servers.length) : 1;
    this.#server = servers[isCut ? reached - 1 : Math.floor(random() * (hasReplicas ? 1 : servers.length))]!;
    if (trouble === 'different-clocks') this.#setClocks();
    if (trouble === 'clock-drift') this.#speedUpClocks();
    // Otherwise the holder has the lock on all servers, and can lose one of them.
    if (isCut) setup.time.schedule(connectedMs, null, () => this.#cut(servers.slice(reached)));
  }

  get kind(): Trouble {
    return this.setup.trouble;
  }

  /** True if the trouble is still to come, or if its process cannot have reacted to it yet. */
  get isPending(): boolean {
    return this.hasBegun ? this.setup.time.nowMs < this.#lastsUntilMs : !fromStart.includes(this.kind);
  }

  /** True if the servers and the network work as before when the trouble is over. */
  get heals(): boolean {
    return this.kind !== 'silent-connection' && troubles.some((ordinary) => ordinary === this.kind);
  }

  /** Makes a slow network fast again. Otherwise, all attempts of a correct lock could run into its timeout by chance. */
  end(): void {
    for (const server of this.setup.servers) server.delays = fastNetwork;
  }

  get keepsConnections(): boolean {
    return calm.includes(this.kind);
  }

  /** Returns whether a late answer to a call is no mistake of the lock. Only `pause-acquire` expects a lock to notice it. */
  mayHaveDelayed(process: SimProcess, calledMs: number): boolean {
    if (this.kind === 'pause-acquire' || hitsHeldLock(this.kind)) return false;
    if (process.pausedUntilMs > calledMs) return true;
    // No answer can be late if no command has arrived.
    return this.hasBegun && !this.kind.startsWith('pause') && this.lastCommandMs(process) >= calledMs;
  }

  lastCommandMs(process: SimProcess): number {
    return this.#executedMs.get(process) ?? 0;
  }

  executed(process: SimProcess): void {
    this.#executedMs.set(process, this.setup.time.nowMs);
  }

  /** Lets a long lease pass, except for one TTL. All processes stand still, because they would send thousands of commands. */
  #skipLease(): void {
    const { time, leaseMs, processes, onPause } = this.setup;
    if (leaseMs === ttlMs) return;
    this.skippedMs = leaseMs - ttlMs;
    this.#begin(`all processes stand still for ${(this.skippedMs / 1000).toFixed(1)} s, which is most of the lease`);
    for (const process of processes) {
      process.pauseUntil(time.nowMs + this.skippedMs);
      onPause(process);
    }
  }

  #pause(process: SimProcess, when = ''): void {
    const { time, random, namesIn, onPause } = this.setup;
    // In the middle of a job, a shorter pause ends the lease, too, and may stay below the timeout of the client.
    const ms = ((this.#aim === 'job' && this.#pausesCommand ? 0.7 : 1) + random()) * ttlMs;
    this.#skipLease();
    this.#begin(
      `the process of ${namesIn(process)} stands still for ${this.skippedMs > 0 ? 'another ' : ''}${(ms / 1000).toFixed(1)} s${when}`,
    );
    this.#lastsUntilMs = time.nowMs + this.skippedMs + ms;
    process.pauseUntil(this.#lastsUntilMs);
    onPause(process);
  }

  /** Refuses new connections of the troubled process for some time. */
  #refuse(server: Network, ms: number): void {
    server.refused.add(this.#process);
    this.setup.time.schedule(ms, null, () => server.refused.delete(this.#process));
  }

  #beginLag(): void {
    const { time, tell } = this.setup;
    tell('a replica loses its connection to the primary');
    this.#lagSinceMs = time.nowMs;
    this.#server.replicas -= 1;
    // A lock that waits for all replicas is not granted any more.
    time.schedule(lagMs, null, () => this.#hit());
  }

  #setClocks(): void {
    const { processes, random, namesIn, tell } = this.setup;
    for (const process of processes) {
      process.clockAheadMs = (2 * random() - 1) * largestClockErrorMs;
      const [ms, way] = [Math.abs(process.clockAheadMs).toFixed(0), process.clockAheadMs > 0 ? 'fast' : 'slow'];
      tell(`the clock of ${namesIn(process)} is ${ms} ms ${way}`);
    }
  }

  #speedUpClocks(): void {
    const { servers, tell } = this.setup;
    for (const server of servers) server.clockRate = fastClockRate;
    tell(`the clock of ${servers.length === 1 ? 'the server' : 'each server'} runs 10 % too fast`);
  }

  #cut(servers: readonly Network[]): void {
    const { namesIn, tell } = this.setup;
    for (const server of servers) {
      server.refused.add(this.#process);
      server.disconnect(this.#process);
    }
    tell(`${namesIn(this.#process)} cannot reach ${serversText(servers.map(({ number }) => number))}`);
  }

  #begin(text: string): void {
    this.hasBegun = true;
    this.setup.tell(text);
  }

  /** Called when a client gets the lock. Returns what the client does with it. */
  entered(process: SimProcess): Job {
    const { trouble, time, random } = this.setup;
    const isMoment = this.#isMoment(process);
    if (isMoment) {
      if (hitsHeldLock(trouble)) time.schedule(latestHitMs * random(), null, () => this.#hit());
      else if (trouble.startsWith('pause') && !this.#pausesCommand) this.#pause(process);
      else if (trouble === 'long-jobs') this.#skipLease();
      else if (this.#aim === 'job') this.#aimAt(process, 'job');
    }
    const isHit = random() < 0.6;
    const isWatched = (isMoment && (hitsHeldLock(trouble) || this.#aim === 'job')) || this.#mayActLate();
    const [leastMs, mostMs] = isWatched
      ? watchedJobMs
      : ((isHit && !this.isPending ? longJobMs[trouble] : undefined) ?? shortJobMs);
    return {
      skippedMs: isMoment && trouble === 'long-jobs' ? this.skippedMs : 0,
      durationMs: leastMs + (mostMs - leastMs) * random(),
      fails: trouble === 'failed-jobs' && isHit,
      extendsLease: trouble === 'paused' || this.#aim === 'job' || (trouble === 'long-jobs' && random() < 0.3),
    };
  }

  /** Returns whether the troubled process has a call or a job that can end while another client has the lock. */
  #mayActLate(): boolean {
    if (!this.hasBegun) return false;
    if (this.kind === 'paused') return this.isPending;
    return this.kind === 'silent-connection' && this.setup.isInLockCode(this.#process);
  }

  /** Called when a job has ended, and its client begins to release the lock. */
  finished(process: SimProcess): void {
    if (this.#aim === 'release' && this.#jobs === this.#job) this.#aimAt(process, 'release');
  }

  #aimAt(process: SimProcess, aim: keyof typeof aimedCommands): void {
    if (this.hasBegun) return;
    this.#process = process;
    // The numbers are small more often, because many locks send only one command.
    this.#commandsLeft = Math.ceil(
      this.setup.random() ** 2 * aimedCommands[aim] * (this.setup.hasReplicas ? 1 : this.setup.servers.length),
    );
  }

  /** Counts a grant, and returns whether a trouble that needs a held lock begins with it. */
  #isMoment(process: SimProcess): boolean {
    if (this.kind === 'promote-lagging') return this.#lagSinceMs !== null && !this.hasBegun;
    // Only a holder that has just a part of the servers can lose its majority.
    if (hitsHeldLock(this.kind) && this.setup.servers.length > 1 && process !== this.#process) return false;
    this.#jobs += 1;
    return this.#jobs === this.#job;
  }

  #hit(): void {
    if (this.hasBegun) return;
    const { trouble, servers, time, leaseMs } = this.setup;
    const server = this.#server;
    const name = servers.length === 1 ? 'the server' : `server ${server.number}`;
    switch (trouble) {
      case 'restart-empty':
        this.#begin(`${name} restarts without its data`);
        return server.restart(emptyRestartMs, false);
      case 'delayed-restart':
        this.#begin(`${name} fails, and restarts without its data ${(1.1 * ttlMs) / 1000} s later`);
        return server.restart(1.1 * ttlMs, false);
      case 'all-restart-late':
        this.#begin(`all servers fail, and restart without their data ${(1.1 * ttlMs) / 1000} s later`);
        for (const one of servers) one.restart(1.1 * ttlMs, false);
        return;
      case 'power-loss':
        this.#begin(`${name} loses its power, and restarts without the changes of the last ${unsavedMs / 1000} s`);
        return server.losePower(time.nowMs - unsavedMs);
      case 'flushall':
        this.#begin(`${name} loses its data`);
        server.call('FLUSHALL');
        return;
      case 'clock-jump':
        this.#begin(`the clock of ${name} jumps forward by ${Math.round((2 * leaseMs) / 1000)} s`);
        server.aheadMs = 2 * leaseMs;
        return;
      case 'promote-lagging':
        this.#begin('the primary fails, and this replica takes over without the newest changes');
        return server.replaceBy(servers[1]!, this.#lagSinceMs!);
      case 'promote-current':
        this.#begin('the primary fails, and a replica with all its data takes over');
        server.replicas -= 1;
        return server.replaceBy(servers[1]!, time.nowMs);
    }
  }

  /** Decides what happens to commands of a process. */
  interfere(process: SimProcess, commands: Commands, server: Network): Interference | null {
    if (process !== this.#process || commands.every(isSetup)) return null;
    if (this.#commandsLeft === 0 || (this.#commandsLeft -= 1) > 0) return null;
    const { trouble, namesIn, servers, random } = this.setup;
    const names = namesIn(process);
    const to = servers.length === 1 ? '' : ` to server ${server.number}`;
    switch (trouble) {
      case 'lost-command':
        this.#begin(`a connection of ${names}${to} breaks before the server gets a command`);
        if (random() < 0.5) this.#refuse(server, longestOutageMs * random());
        return 'lose-command';
      case 'lost-answer':
        this.#begin(`a connection of ${names}${to} breaks before the answer arrives`);
        if (random() < 0.5) this.#refuse(server, longestOutageMs * random());
        return 'lose-answer';
      case 'silent-connection':
        this.#begin(`a connection of ${names}${to} stops working, but nobody is told`);
        this.#lastsUntilMs = this.setup.time.nowMs + ttlMs;
        return 'go-silent';
      case 'dead-process':
        // The story tells the death after the command.
        this.hasBegun = true;
        return 'die';
      case 'paused':
      case 'pause-acquire':
        if (this.#pausesCommand) this.#pause(process, ', before it reads an answer');
        return null;
      case 'cut-off': {
        const ms = longestSilenceMs * random();
        this.#begin(`a connection of ${names}${to} is cut for ${(ms / 1000).toFixed(1)} s`);
        this.#refuse(server, ms);
        server.disconnect(process);
        return null;
      }
      case 'promote-lagging':
        this.#beginLag();
        return null;
      case 'slow-answers':
        this.#begin('the network becomes slow');
        for (const one of servers) one.delays = slowNetwork;
        return null;
      case 'silent-server': {
        const ms = longestSilenceMs * random();
        this.#begin(
          `${servers.length === 1 ? 'the server' : `server ${server.number}`} is silent for ${(ms / 1000).toFixed(1)} s`,
        );
        server.silentUntilMs = this.setup.time.nowMs + ms;
        return null;
      }
      case 'restart':
        this.#begin(`${servers.length === 1 ? 'the server' : `server ${this.#server.number}`} restarts with its data`);
        this.#server.restart(restartMs, true);
        return null;
      default:
        return null;
    }
  }
}

/** Returns whether a trouble hits a server that has a held lock. The others begin with any command. */
function hitsHeldLock(trouble: Trouble): boolean {
  return /^(restart-empty|delayed-restart|all-restart-late|power-loss|flushall|clock-jump|promote-.*)$/.test(trouble);
}

function isAimed(trouble: Trouble): boolean {
  return !fromStart.includes(trouble) && !hitsHeldLock(trouble) && !trouble.startsWith('pause-');
}

export function serversText(numbers: readonly number[]): string {
  const [last, ...others] = numbers.toReversed();
  return others.length === 0 ? `server ${last}` : `servers ${others.toReversed().join(', ')} and ${last}`;
}
