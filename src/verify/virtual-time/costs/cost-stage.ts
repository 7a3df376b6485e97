/** Runs jobs under a lock in a fault-free simulation, and records the Redis commands that the clients send. */
import { relative } from 'node:path';
import { seededRandom, type Random } from '../../../base/random.js';
import { retryPolicy } from '../../../base/retry.js';
import { errorOf, packagesIn } from '../../../user-code/user-code.js';
import {
  LockbenchError,
  type LockModule,
  type ModuleLock,
  type Origin,
  type Patience,
} from '../../../contract/index.js';
import { runCall } from '../../test-cases/call.js';
import type { LockProfile, Sender } from '../../test-cases/history.js';
import type { Network } from '../network.js';
import { SimProcess } from '../virtual-time.js';
import { virtualUrls, type World } from '../world.js';
import { kindOf } from '../command-kinds.js';
import { real } from '../virtual-globals.js';
import { commandPlaceIn } from '../../../user-code/generic-wrapper.js';
import { meanRetryMs } from '../../../contract/plan.js';

export interface CostSetup {
  readonly world: World;
  readonly facts: LockProfile;
  /** True if a package keeps a connection of an earlier simulation, so that a waiter may listen on a dead one. */
  readonly keepsConnection?: boolean;
  /** Loads a fresh copy of the lock's module. A used one may keep a connection that has ended with its simulation. */
  load(process: SimProcess, mayBeQuick: boolean): Promise<LockModule>;
  /**
   * Discards the modules of the last simulation.
   * @param isClean True if all calls to the lock have returned.
   */
  forget(isClean: boolean): void;
}

export interface Client {
  readonly process: SimProcess;
  readonly lock: ModuleLock;
  /**
   * Random generator for lockbench's own delays. The lock under test uses a different one, so it cannot affect them.
   */
  readonly random: Random;
}

export interface Sent {
  /** Virtual time at which the command or connection reached the server. */
  readonly atMs: number;
  readonly process: SimProcess;
  /** The command and its arguments. Null if this entry records a new connection. */
  readonly words: readonly string[] | null;
  readonly origin: Origin | null;
  /** Real time that the server took, in us. Only the first command of a request has it. */
  serverUs?: number;
}

export interface JobTimes {
  readonly askedMs: number;
  readonly enteredMs: number;
  readonly leftMs: number;
  readonly returnedMs: number;
  /** The time that the first call took, if it returned without the lock. */
  readonly refusedAfterMs?: number;
}

export interface JobOrder {
  readonly name: string;
  readonly jobMs: number;
  /** Whether the job throws an error. Default: false */
  readonly fails?: boolean;
  /** Lease duration to request. Default: 10 s */
  readonly ttlMs?: number;
  /** Mean delay before retrying a lock that is busy. Default: 20 ms */
  readonly retryMs?: number;
  /** Lets the request give up as in a benchmark. Its `enteredMs` is then infinite. Default: it retries forever */
  readonly patience?: Patience | undefined;
  /** Interval in ms at which the job calls the lock's `extend`, if it has one. Default: the job never does */
  readonly extendAfterMs?: number | undefined;
  readonly onEntered?: () => void;
  /** Ends the job early. */
  readonly ends?: Promise<void>;
}

export interface StageOptions {
  readonly seed: number;
  /**
   * Maximum random variation of the network delay, in ms. With 0, commands that are sent together arrive together.
   * Default: 0
   */
  readonly jitterMs?: number;
  /** Maximum number of simulated events. Unlike a timeout, this limit does not depend on the speed of the machine. */
  readonly mostEvents: number;
  /** Network round-trip time to each server. The last value applies to all remaining servers. Default: 1 ms */
  readonly roundTripsMs?: readonly number[];
}

export const roundTripMs = 1;
export const usualTtlMs = 10_000;
const waitMs = 60_000;
const connectMs = 100;
/** Only the first processes name their lines, because the others can then load the lock many times faster. */
export const tracedProcesses = 4;
const sharesConnection =
  'a package of the lock keeps one connection for all its callers, which the simulated processes would share';

export class CostStage {
  readonly sent: Sent[] = [];
  /** Whether to record which line of the user's code sends each command. This is slow. */
  isTraced = false;
  /** Returns the line of the user's code that is running. Returns null if tracing (`isTraced`) is off. */
  readonly origin: () => Origin | null;
  /** The blocking commands behind which another request has waited, once for each such request. */
  readonly blockers: (Sent | undefined)[] = [];
  /** Returns the extra time in ms that a request of a process takes to reach a server. */
  extraDelayMs: (process: SimProcess, server: number) => number = () => 0;
  /** How often a job began or resumed its work while another job worked under the same lock. */
  overlaps = 0;
  /** The number of jobs that are working, by the name of their lock. */
  readonly #working = new Map<string, number>();
  #onSent: (() => void) | null = null;
  #lateAnswer: { readonly process: SimProcess; readonly forMs: number; readonly left: number[] } | null = null;
  #crash: string | null = null;
  #processes = 0;
  #openJobs = 0;
  #hasRivals = false;

  private constructor(
    readonly setup: CostSetup,
    private readonly seed: number,
    jitterMs: number,
    roundTripsMs: readonly number[],
  ) {
    const { world } = setup;
    const { time } = world;
    world.reset(seededRandom(seed, 'network'));
    world.onCrash = (_, error) => void (this.#crash ??= `the lock threw an error: ${errorOf(error, {}).text}`);
    world.servers[0]!.replicas = world.servers.length - setup.facts.servers;
    this.origin = time.throughImmediates(() =>
      this.isTraced && (time.current?.number ?? 0) <= tracedProcesses ? originOf(new Error()) : null,
    );
    for (const [at, network] of this.servers.entries()) {
      const oneWayMs = (roundTripsMs[at] ?? roundTripsMs.at(-1)!) / 2;
      const usualMs = [oneWayMs - jitterMs, oneWayMs + jitterMs] as const;
      network.delays = { usualMs, slowShare: 0, slowMs: [0, 0] };
      network.senderOf = () => ({ client: null, place: this.origin() });
      network.accepts = (process) => this.sent.push({ atMs: time.nowMs, process, words: null, origin: null }) > 0;
      network.interfere = (process, commands, { place }: Sender) => {
        const sent = commands.map((words): Sent => ({
          atMs: time.nowMs,
          process,
          words,
          origin: place as Origin | null,
        }));
        this.sent.push(...sent);
        this.#onSent?.();
        const startMs = real.nowMs();
        const executed = (): void => void (sent[0].serverUs ??= 1000 * (real.nowMs() - startMs));
        const delayMs = this.extraDelayMs(process, at);
        if (delayMs > 0) return { fate: 'hold-command', forMs: delayMs, executed };
        const late = this.#lateAnswer;
        const isLate = late?.process === process && late.left[at]-- === 0;
        return isLate ? { fate: 'hold-answer', forMs: late.forMs, executed } : { fate: null, executed };
      };
      network.onHeld = (process) =>
        void this.blockers.push(
          this.sent.findLast((one) => one.process === process && one.words && kindOf(one.words).blocks),
        );
    }
  }

  /** Runs `script` in a new simulation. Returns its result, or an error message if it did not finish. */
  static async run<T extends object>(
    setup: CostSetup,
    { seed, jitterMs = 0, mostEvents, roundTripsMs = [roundTripMs] }: StageOptions,
    script: (stage: CostStage) => Promise<T>,
  ): Promise<T | string> {
    const { world } = setup;
    const stage = new CostStage(setup, seed, jitterMs, roundTripsMs);
    let result: T | string | null = null;
    script(stage).then(
      (value) => (result = value),
      (error: unknown) => (stage.#crash ??= `the lock threw an error: ${errorOf(error, {}).text}`),
    );
    try {
      await world.run(() => result !== null || stage.#crash !== null || world.time.steps > mostEvents);
    } catch (error) {
      if (!(error instanceof LockbenchError)) throw error;
      stage.#crash = error.message;
    }
    const isShared = setup.keepsConnection === true && stage.#hasRivals;
    const outcome = (isShared ? sharesConnection : stage.#crash) ?? result ?? 'the jobs did not finish';
    await world.end().catch(() => {});
    setup.forget(typeof outcome !== 'string');
    return outcome;
  }

  /** The servers that grant the lock. Replicas are not included. */
  get servers(): readonly Network[] {
    return this.setup.world.servers.slice(0, this.setup.facts.servers);
  }

  get nowMs(): number {
    return this.setup.world.time.nowMs;
  }

  sleep(ms: number): Promise<void> {
    return this.setup.world.time.sleep(ms);
  }

  /** Starts a process, and waits until it is connected. */
  async start(): Promise<Client> {
    const { seed, setup } = this;
    const process = new SimProcess((this.#processes += 1));
    const randomFor = (purpose: string): Random => seededRandom(seed, `${purpose} ${process.number}`);
    const lock = await this.#inProcess(process, async () => {
      process.random = { usual: randomFor('load'), tokens: randomFor('load tokens') };
      const module = await setup.load(process, !this.isTraced || process.number > tracedProcesses);
      process.random = { usual: randomFor('lock'), tokens: randomFor('tokens') };
      return module({ urls: virtualUrls(setup.world.servers.length) });
    });
    await this.sleep(connectMs);
    return { process, lock, random: randomFor('client') };
  }

  /** Runs one job under the lock, and retries until the client gets the lock. Returns the timestamps of the job. */
  async job({ process, lock, random }: Client, job: JobOrder): Promise<JobTimes> {
    const { name, jobMs, fails = false, ttlMs = usualTtlMs, patience } = job;
    const times = { askedMs: this.nowMs, enteredMs: Infinity, leftMs: Infinity };
    const order = {
      name,
      ttlMs,
      waitMs: patience?.waitMs ?? waitMs,
      jobMs,
      fails,
      extendAfterMs: job.extendAfterMs ?? null,
      ends: job.ends,
    };
    let refusal: Pick<JobTimes, 'refusedAfterMs'> = {};
    this.#hasRivals ||= this.#openJobs > 0;
    this.#openJobs += 1;
    for (let tries = 1; ; tries += 1) {
      await this.#inProcess(process, () =>
        runCall(lock, order, ({ kind }) => {
          if (kind === 'entered') times.enteredMs = Math.min(times.enteredMs, this.nowMs);
          if (kind === 'entered') job.onEntered?.();
          if (kind === 'left') times.leftMs = this.nowMs;
          // A job pauses during `extend`, and does not resume if that fails.
          if (kind === 'entered' || kind === 'extended') this.#countWorking(name, 1);
          if (kind === 'left' || kind === 'extending') this.#countWorking(name, -1);
        }),
      );
      if (times.enteredMs < Infinity) break;
      if (tries === 1) refusal = { refusedAfterMs: this.nowMs - times.askedMs };
      const pauseMs = this.#pauseMs(job, tries, this.nowMs - times.askedMs, random);
      if (pauseMs === null) break;
      await this.sleep(pauseMs);
    }
    this.#openJobs -= 1;
    return { ...times, ...refusal, returnedMs: this.nowMs };
  }

  #countWorking(name: string, change: 1 | -1): void {
    const count = (this.#working.get(name) ?? 0) + change;
    if (change === 1 && count > 1) this.overlaps += 1;
    // Deletes the entry, so that the test for leaks does not count its memory.
    if (count === 0) this.#working.delete(name);
    else this.#working.set(name, count);
  }

  /** Returns the delay before the next attempt. Null if the request gives up. */
  #pauseMs(job: JobOrder, tries: number, waitedMs: number, random: Random): number | null {
    const { ttlMs = usualTtlMs, retryMs: meanMs = meanRetryMs, patience } = job;
    // Some locks stay held long after the job ends. Use a longer retry delay for them, to avoid thousands of retries.
    if (patience === undefined)
      return (0.5 + random()) * Math.max(meanMs, Math.min(ttlMs, this.setup.facts.keptMs) / 10);
    const delayMs = retryPolicy(patience.retry).delayMs(tries, random);
    return delayMs === null || waitedMs >= patience.waitMs ? null : Math.min(delayMs, patience.waitMs - waitedMs);
  }

  /** Takes the lock, and keeps it until `release` is called or the job has taken `jobMs`. */
  async hold(client: Client, job: JobOrder): Promise<{ release(): Promise<unknown> }> {
    const { promise: ends, resolve: end } = Promise.withResolvers<void>();
    const { promise: entered, resolve: onEntered } = Promise.withResolvers<void>();
    const holding = this.job(client, { ...job, ends, onEntered });
    await entered;
    return { release: () => (this.setup.world.time.schedule(0, client.process, end), holding) };
  }

  /** Calls the lock once, and returns whether the client has got it. */
  async tryOnce(client: Client, name: string, patienceMs: number): Promise<boolean> {
    return (await this.acquireOnce(client, name, patienceMs)) !== null;
  }

  /** Calls the lock once, and returns the time at which the client acquired it. Null if it gave up. */
  async acquireOnce({ process, lock }: Client, name: string, patienceMs = waitMs): Promise<number | null> {
    let enteredMs: number | null = null;
    const order = { name, ttlMs: usualTtlMs, waitMs: patienceMs, jobMs: 1, fails: false, extendAfterMs: null };
    await this.#inProcess(process, () =>
      runCall(lock, order, ({ kind }) => {
        if (kind === 'entered') enteredMs ??= this.nowMs;
      }),
    );
    return enteredMs;
  }

  /** Returns whether `work` ends before the clients have sent `most` further commands. */
  within(most: number, work: Promise<unknown>): Promise<boolean> {
    const limit = this.sent.length + most;
    return new Promise((resolve, reject) => {
      this.#onSent = () => {
        if (this.sent.length > limit) resolve(false);
      };
      work.then(() => resolve(true), reject);
    });
  }

  /** Delays the answer of each server to one request of a process, after `skipped` others. */
  delayAnswer(process: SimProcess, skipped: number, forMs: number): void {
    this.#lateAnswer = { process, forMs, left: this.servers.map(() => skipped) };
  }

  /** Frees the records of the simulation, so that the heap holds only what the lock keeps. */
  forgetRecords(): void {
    this.sent.length = 0;
    for (const server of this.servers) server.forgetChanges();
    // Drops the cancelled timers.
    this.setup.world.time.pending();
  }

  #inProcess<T>(process: SimProcess, work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.setup.world.time.schedule(0, process, () => void work().then(resolve, reject));
    });
  }
}

/**
 * Runs the same jobs twice with fresh modules. If the second time needs fewer connections, a package has kept one.
 * Call it before any other job has run in this process.
 */
export async function withKeptConnections(setup: CostSetup): Promise<CostSetup> {
  const connections = async (): Promise<number> => {
    const result = await CostStage.run(setup, { seed: 1, mostEvents: 10_000 }, async (stage) => {
      const clients = [await stage.start(), await stage.start()];
      await Promise.all(clients.map((client) => stage.job(client, { name: 'the-lock', jobMs: 20 })));
      return stage.sent.filter(({ words }) => words === null);
    });
    setup.forget(false);
    return typeof result === 'string' ? NaN : result.length;
  };
  return { ...setup, keepsConnection: (await connections()) > (await connections()) };
}

function originOf(error: Error): Origin | null {
  const place = commandPlaceIn(error);
  return place && { file: relative('', place.file), line: place.line, packages: packagesIn(error) };
}

/** Returns the source location that occurs most often in the list. */
export function usualOrigin(origins: readonly (Origin | null)[]): Origin | null {
  const known = origins.filter((origin) => origin !== null);
  const groups = Map.groupBy(known, ({ file, line }) => `${file}:${line}`);
  return [...groups.values()].toSorted((a, b) => b.length - a.length)[0]?.[0] ?? null;
}
