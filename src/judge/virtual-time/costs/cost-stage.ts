/** Runs jobs under a lock in a fault-free simulation, and records the Redis commands that the clients send. */
import { relative } from 'node:path';
import { seededRandom, type Random } from '../../../base/random.js';
import { errorOf, packagesIn, placeIn } from '../../../base/user-code/user-code.js';
import { LockbenchError, type LockModule, type ModuleLock, type Origin } from '../../../contract/index.js';
import { runCall } from '../../stories/call.js';
import type { LockFacts, Sender } from '../../stories/history.js';
import type { Network } from '../network.js';
import { SimProcess } from '../virtual-time.js';
import { virtualUrls, type World } from '../world.js';

export interface CostSetup {
  readonly world: World;
  readonly facts: LockFacts;
  /** Loads the lock's module for a simulated process. */
  load(process: SimProcess): Promise<LockModule>;
  /**
   * Clears the cache of lock modules if they may contain state from the last simulation.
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
}

export interface JobTimes {
  readonly askedMs: number;
  readonly enteredMs: number;
  readonly leftMs: number;
  readonly returnedMs: number;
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
/** Default delay before retrying a lock that is busy. */
export const retryMs = 20;
const usualTtlMs = 10_000;
const waitMs = 60_000;
const connectMs = 100;

export class CostStage {
  readonly sent: Sent[] = [];
  /** Whether to record which line of the user's code sends each command. This is slow. */
  isTraced = false;
  /** Returns the line of the user's code that is running. Returns null if tracing (`isTraced`) is off. */
  readonly origin: () => Origin | null;
  #crash: string | null = null;
  #processes = 0;

  private constructor(
    readonly setup: CostSetup,
    private readonly seed: number,
    jitterMs: number,
    roundTripsMs: readonly number[],
  ) {
    const { world } = setup;
    const { time } = world;
    world.reset(seededRandom(seed, 'network'));
    world.onCrash = (_, error) => void (this.#crash ??= `the lock threw an error: ${errorOf(error).text}`);
    world.servers[0]!.replicas = world.servers.length - setup.facts.servers;
    this.origin = time.throughImmediates(() => (this.isTraced ? originOf(new Error()) : null));
    for (const [at, network] of this.servers.entries()) {
      const oneWayMs = (roundTripsMs[at] ?? roundTripsMs.at(-1)!) / 2;
      const usualMs = [oneWayMs - jitterMs, oneWayMs + jitterMs] as const;
      network.delays = { usualMs, slowShare: 0, slowMs: [0, 0] };
      network.senderOf = () => ({ client: null, place: this.origin() });
      network.accepts = (process) => this.sent.push({ atMs: time.nowMs, process, words: null, origin: null }) > 0;
      network.interfere = (process, commands, { place }: Sender) => {
        for (const words of commands)
          this.sent.push({ atMs: time.nowMs, process, words, origin: place as Origin | null });
        return null;
      };
    }
  }

  /** Runs `script` in a new simulation. Returns its result, or an error message if it did not finish. */
  static async play<T extends object>(
    setup: CostSetup,
    { seed, jitterMs = 0, mostEvents, roundTripsMs = [roundTripMs] }: StageOptions,
    script: (stage: CostStage) => Promise<T>,
  ): Promise<T | string> {
    const { world } = setup;
    const stage = new CostStage(setup, seed, jitterMs, roundTripsMs);
    let result: T | string | null = null;
    script(stage).then(
      (value) => (result = value),
      (error: unknown) => (stage.#crash ??= `the lock threw an error: ${errorOf(error).text}`),
    );
    try {
      await world.run(() => result !== null || stage.#crash !== null || world.time.steps > mostEvents);
    } catch (error) {
      if (!(error instanceof LockbenchError)) throw error;
      stage.#crash = error.message;
    }
    const outcome = stage.#crash ?? result ?? 'the jobs did not come to an end';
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
      const module = await setup.load(process);
      process.random = { usual: randomFor('lock'), tokens: randomFor('tokens') };
      return module({ urls: virtualUrls(setup.world.servers.length) });
    });
    await this.sleep(connectMs);
    return { process, lock, random: randomFor('client') };
  }

  /** Runs one job under the lock, and retries until the client gets the lock. Returns the timestamps of the job. */
  async job({ process, lock, random }: Client, job: JobOrder): Promise<JobTimes> {
    const { name, jobMs, fails = false, ttlMs = usualTtlMs, retryMs: pauseMs = retryMs } = job;
    const times = { askedMs: this.nowMs, enteredMs: Infinity, leftMs: Infinity };
    const order = { name, ttlMs, waitMs, jobMs, fails, extendAfterMs: null };
    for (;;) {
      await this.#inProcess(process, () =>
        runCall(lock, order, ({ kind }) => {
          if (kind === 'entered') times.enteredMs = Math.min(times.enteredMs, this.nowMs);
          if (kind === 'left') times.leftMs = this.nowMs;
        }),
      );
      if (times.enteredMs < Infinity) return { ...times, returnedMs: this.nowMs };
      // Some locks stay held long after the job ends. Use a longer retry delay for them, to avoid thousands of retries.
      await this.sleep((0.5 + random()) * Math.max(pauseMs, Math.min(ttlMs, this.setup.facts.keptMs) / 10));
    }
  }

  #inProcess<T>(process: SimProcess, work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.setup.world.time.schedule(0, process, () => void work().then(resolve, reject));
    });
  }
}

function originOf(error: Error): Origin | null {
  const place = placeIn(error);
  return place && { file: relative('', place.file), line: place.line, packages: packagesIn(error) };
}

/** Returns the source location that occurs most often in the list. */
export function usualOrigin(origins: readonly (Origin | null)[]): Origin | null {
  const groups = new Map<string, Origin[]>();
  for (const origin of origins) {
    const key = `${origin?.file}:${origin?.line}`;
    if (origin !== null) groups.set(key, [...(groups.get(key) ?? []), origin]);
  }
  return [...groups.values()].toSorted((a, b) => b.length - a.length)[0]?.[0] ?? null;
}
