/** A short story: three clients in two processes use the same lock for a few jobs, and something goes wrong. */
import type { ModuleLock, StoryMistake, Trouble } from '../contract/index.js';
import { fenceOf, Holders } from './holders.js';
import { IdleLock } from './idle-lock.js';
import { LastTest } from './last-test.js';
import { LockState } from './lock-state.js';
import { Narrator, type Client } from './narrator.js';
import type { Network, SentCommand } from './network.js';
import { Troubles, ttlMs } from './troubles.js';
import type { SimProcess, VirtualTime } from './virtual-time.js';
import { WaitingClients } from './waiting-clients.js';

export const lockName = 'the-lock';
/** A client that has not returned from a call of the lock at this time is stuck. */
export const storyLimitMs = 300_000;
/** Clients begin no new jobs after this time. */
const busyMs = 4_000;
/** All clients have asked for the lock at this time. */
const firstCallMs = 40;
const extendEveryMs = ttlMs / 3;

/** How much happens in a story. */
export interface StoryShape {
  /** Names of the clients that take part. A and B are in the same process. */
  readonly clients: string;
  /** The clients stop when this number of jobs has ended since the trouble began. */
  readonly jobs: number;
  /** The trouble begins with one of the first commands of a process. */
  readonly firstCommands: number;
  /** Stories with the same number and shape, but another variant, have other random choices. */
  readonly variant: number;
}

export const wholeStory: StoryShape = { clients: 'ABC', jobs: 3, firstCommands: 6, variant: 0 };

/** Describes how a lock is stored on the servers. */
export interface StoredLock {
  /** Null if no key shows that the lock is taken. */
  readonly lockKey: string | null;
  readonly leaseMs: number;
  /** False if the lock stays for some time after each job. */
  readonly isReleased: boolean;
  /** True if the lock extends the lease of a long job when nothing disturbs it. */
  readonly renews: boolean;
}

export interface StorySetup extends StoredLock {
  readonly shape: StoryShape;
  readonly time: VirtualTime;
  readonly servers: readonly Network[];
  readonly hasReplicas: boolean;
  readonly trouble: Trouble;
  readonly processes: readonly [SimProcess, SimProcess];
  readonly random: () => number;
  /** Opens the lock of a process. */
  open(process: SimProcess): ModuleLock | Promise<ModuleLock>;
  /** Returns the line of the user's file in a stack trace. Null if there is none. */
  lineOf(error: Error): number | null;
  /** True if somebody reads the events of the story. */
  readonly isTold: boolean;
}

export class PlayedStory {
  mistake: StoryMistake | null = null;
  readonly narrator: Narrator | null;
  readonly holders: Holders;
  readonly #clients: readonly Client[];
  /** Clients that are alive, and have not finished. */
  readonly #active = new Set<Client>();
  readonly #locks = new Map<SimProcess, Promise<ModuleLock>>();
  readonly #troubles: Troubles;
  readonly #state: LockState;
  readonly #idle: IdleLock;
  readonly #waiting: WaitingClients;
  readonly #last: LastTest;
  /** The start of the story, and later the start of its last test. */
  #startMs: number;
  #jobsLeft: number;
  #hasCrashed = false;

  constructor(private readonly setup: StorySetup) {
    const { time, servers, hasReplicas, processes, shape, lineOf } = setup;
    const clients = shape.clients
      .split('')
      .map((name) => ({ name, process: processes[name === 'C' ? 1 : 0], isInLockCode: false }));
    // With replicas, only the primary decides.
    const state = new LockState(time, hasReplicas ? servers.slice(0, 1) : servers, setup.lockKey);
    const narrator = setup.isTold ? new Narrator({ time, clients, state, hasReplicas, lineOf }) : null;
    this.#clients = clients;
    this.#state = state;
    this.#startMs = time.nowMs;
    this.#jobsLeft = shape.jobs;
    this.narrator = narrator;
    this.#troubles = new Troubles({
      trouble: setup.trouble,
      random: setup.random,
      leaseMs: setup.leaseMs,
      time,
      servers,
      hasReplicas,
      processes: processes.filter((process) => this.#clientsIn(process).length > 0),
      firstCommands: shape.firstCommands * state.servers.length,
      namesIn: (process) => this.#namesIn(process),
      isInLockCode: (process) => this.#clientsIn(process).some((client) => client.isInLockCode),
      tell: (text) => narrator?.trouble(text),
      onPause: (process) => {
        for (const client of this.#clientsIn(process)) narrator?.bar('pause', client, process.pausedUntilMs);
      },
    });
    const blame = (mistake: StoryMistake, text: string): void => this.#blame(mistake, text);
    this.holders = new Holders({
      time,
      state,
      spareMs: setup.leaseMs - ttlMs,
      renews: setup.renews,
      troubles: this.#troubles,
      narrator,
      blame,
    });
    this.#idle = new IdleLock(time, state, this.holders, blame);
    this.#waiting = new WaitingClients(time, setup.random);
    this.#last = new LastTest({
      time,
      state,
      holders: this.holders,
      troubles: this.#troubles,
      idle: this.#idle,
      narrator,
      lockName,
      tryAfter: async (pauseMs, lock, client) => {
        this.#startMs += this.#playedMs + pauseMs;
        await time.sleep(pauseMs);
        return this.#use(lock, client, 0);
      },
      blame,
    });
    for (const server of servers) {
      server.interfere = (process, commands) =>
        this.#last.hasBegun
          ? (this.#last.renewal?.interfere(process, commands) ?? null)
          : this.#troubles.interfere(process, commands, server);
      server.onCommand = (command) => this.#sent(command, server);
      server.onDeath = (process) => {
        narrator?.trouble(`the process of ${this.#namesIn(process)} dies`);
        this.#die(process);
      };
    }
  }

  get isOver(): boolean {
    return this.mistake !== null || this.#active.size === 0 || this.#playedMs > storyLimitMs;
  }

  get #playedMs(): number {
    return this.setup.time.nowMs - this.#startMs - this.#troubles.skippedMs;
  }

  /** Returns whether all calls of the lock in a process have returned. */
  hasFinished(process: SimProcess): boolean {
    return !process.isDead && this.#clientsIn(process).every((client) => !this.#active.has(client));
  }

  begin(): void {
    for (const client of this.#clients) this.#start(client, (lock) => this.#live(lock, client));
    // Clients of a lock that waits by itself are never refused.
    this.setup.time.schedule(2 * busyMs, null, () => this.#watchRenewal());
  }

  #watchRenewal(): void {
    // With slow answers, attempts can fail after they have set a key, and this looks like a renewal.
    if (this.setup.trouble !== 'slow-answers' && !this.#last.hasBegun) void this.#idle.watchRenewal();
  }

  /** Judges what is left after the last event. */
  end(): void {
    const [stuck] = this.#active;
    this.#last.judge(stuck, this.#hasCrashed);
  }

  /** Ends a process that has not handled an error, like Node.js does. */
  crashed(process: SimProcess, error: unknown): void {
    if (this.isOver) return;
    this.#hasCrashed = true;
    const reason = error instanceof Error ? error.message : String(error);
    this.narrator?.tell(
      `the process of ${this.#namesIn(process)} ends, because nobody handles an error: ${reason}`,
      'trouble',
    );
    this.#die(process);
  }

  #blame(mistake: StoryMistake, text: string): void {
    this.narrator?.conclude(text);
    this.mistake ??= mistake;
  }

  #start(client: Client, use: (lock: ModuleLock) => Promise<void>): void {
    const { time, random, open } = this.setup;
    const { process } = client;
    const live = async (): Promise<void> => {
      if (!this.#locks.has(process)) this.#locks.set(process, Promise.resolve(open(process)));
      await use(await this.#locks.get(process)!);
      this.#finish(client);
    };
    this.#active.add(client);
    time.schedule(5 * random(), process, () =>
      this.narrator === null ? void live() : this.narrator.follow(client, () => void live()),
    );
  }

  #finish(client: Client): void {
    this.#active.delete(client);
    const survivors = this.#clients.filter(({ process }) => !process.isDead);
    if (this.#active.size > 0 || this.#last.hasBegun || survivors.length === 0) return;
    const survivor = this.#last.begin(survivors);
    this.#startMs += this.#playedMs;
    this.#start(survivor, (lock) => this.#last.run(lock, survivor));
  }

  async #live(lock: ModuleLock, client: Client): Promise<void> {
    const { time, random, trouble } = this.setup;
    // Without another trouble, all clients ask at the same moment, and let the lock wait.
    const isRace = trouble === 'none';
    await time.sleep(this.#startMs + firstCallMs - time.nowMs - (isRace ? 0 : 20 * random()));
    while (this.#jobsLeft > 0 && (this.#playedMs < busyMs || this.#idle.isExtended)) {
      const hasWorked = await this.#use(lock, client, isRace ? ttlMs : 0);
      if (!hasWorked) this.#refused(client);
      // A late release may have freed the lock of another holder, which shows only if somebody asks for it.
      await this.#waiting.wait(hasWorked && (this.holders.isAnyoneWorking || random() < 0.3));
    }
  }

  /** Looks closer if a client has not got the lock, although nobody works. */
  #refused({ process }: Client): void {
    if (this.holders.isAnyoneWorking) return;
    if (this.#state.endMs() > this.setup.time.nowMs) this.#watchRenewal();
    else this.#last.suspects.add(process);
  }

  /** Returns whether the client has got the lock. */
  async #use(lock: ModuleLock, client: Client, waitMs: number): Promise<boolean> {
    const { time } = this.setup;
    const calledMs = time.nowMs;
    const asks = this.narrator?.bar('asks', client);
    let hasWorked = false;
    const work = (fence: bigint | null, extend?: () => Promise<unknown>): Promise<void> => {
      hasWorked = true;
      this.#last.suspects.delete(client.process);
      if (asks !== undefined) asks.untilMs = time.nowMs;
      return this.#work(client, calledMs, fence, extend);
    };
    client.isInLockCode = true;
    try {
      if ('withLock' in lock) await lock.withLock(lockName, ttlMs, () => work(null));
      else {
        const held = await lock.acquire(lockName, ttlMs, waitMs);
        if (!held) return false;
        try {
          await work(fenceOf(held), lock.extend?.bind(lock, held, ttlMs));
        } finally {
          await lock.release(held);
          this.narrator?.tell(`${client.name} has released the lock`);
        }
      }
    } catch (error) {
      if (!(error instanceof JobFailure)) this.narrator?.tell(`${client.name} gets an error: ${String(error)}`);
      if (hasWorked) this.#last.suspects.add(client.process);
    } finally {
      client.isInLockCode = false;
      if (asks !== undefined && !hasWorked) asks.untilMs = time.nowMs;
    }
    return hasWorked;
  }

  async #work(client: Client, calledMs: number, fence: bigint | null, extend?: () => Promise<unknown>): Promise<void> {
    const { time, trouble } = this.setup;
    const work = this.holders.enter(client, calledMs, fence);
    this.holders.checkUnit(this.setup.leaseMs);
    const { grants } = this.holders;
    time.scheduleAt(work.leaseEndMs, null, () => {
      if (this.holders.grants === grants) this.#waiting.expectExpiry();
    });
    client.isInLockCode = false;
    const job = this.#troubles.entered(client.process);
    try {
      if (job.skippedMs > 0) await time.sleep(job.skippedMs);
      // A job that extends its lease can take longer.
      let leftMs = job.durationMs * (extend !== undefined && job.extendsLease && trouble === 'long-jobs' ? 1.5 : 1);
      while (extend !== undefined && job.extendsLease && leftMs > extendEveryMs) {
        await time.sleep(extendEveryMs);
        // A client must stop its job if the lock is lost.
        leftMs = (await this.holders.extend(work, extend)) ? leftMs - extendEveryMs : 0;
      }
      this.#waiting.expectRelease(leftMs);
      await time.sleep(leftMs);
    } finally {
      this.holders.finish(work);
      this.#troubles.finished(client.process);
      client.isInLockCode = true;
    }
    if (trouble === 'pause-before-write') this.holders.write(work);
    // After a late job, the next holder must get the chance to meet another client.
    if (work.isOvertaken) this.#jobsLeft = Math.max(this.#jobsLeft, 1);
    else if (!this.#troubles.isPending) this.#jobsLeft -= 1;
    if (trouble === 'none' && this.#state.servers.length > 1 && this.setup.isReleased) this.#idle.watchSplit();
    this.narrator?.tell(
      `${client.name} has finished its job${job.fails ? ' with an error' : ''}`,
      job.fails ? 'trouble' : 'client',
    );
    if (job.fails) throw new JobFailure('this job fails on purpose');
  }

  #die(process: SimProcess): void {
    process.isDead = true;
    this.holders.died(process);
    for (const { sockets } of this.setup.servers)
      for (const socket of sockets) if (socket.owner === process) socket.abort();
    for (const client of this.#clientsIn(process)) this.#finish(client);
  }

  #clientsIn(process: SimProcess): readonly Client[] {
    return this.#clients.filter((one) => one.process === process);
  }

  #namesIn(process: SimProcess): string {
    return this.#clientsIn(process)
      .map(({ name }) => name)
      .join(' and ');
  }

  #sent(command: SentCommand, server: Network): void {
    this.#troubles.executed(command.process);
    this.narrator?.sent(command, server, this.holders.current?.client ?? null);
    this.#last.sent(command);
    this.#idle.sent(server);
    if (this.#last.renewal === null) this.holders.sent(command, server);
  }
}

class JobFailure extends Error {}
