/**
 * The simulated environment of a lock: a virtual clock, a network and servers. It replaces the clocks and sockets of
 * this Node.js process until it is closed.
 */
import { loadLimitMs } from '../../user-code/load-limit.js';
import { seededRandom, type Random } from '../../base/random.js';
import { LockbenchError } from '../../contract/errors.js';
import { watchListeners, type OnListener } from './listeners.js';
import { Network } from './network.js';
import { ProcessGlobals } from './process-globals.js';
import { refuseRealWork, watchRealWork } from './real-work.js';
import { Replacements } from './replacements.js';
import { notSimulated } from './refusal.js';
import type { ServerLink } from './server-link.js';
import { SimSocket } from './sim-socket.js';
import { installVirtualGlobals, real } from './virtual-globals.js';
import { VirtualTime, type SimProcess } from './virtual-time.js';

const firstPort = 6379;

/** Returns the URLs of the simulated servers. They are fixed, so that results do not depend on the real ports. */
export function virtualUrls(count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `redis://127.0.0.1:${firstPort + index}`);
}

/** Runs all promise callbacks that are waiting. Node.js does the same between two timers. */
const runCallbacks = (process as unknown as { readonly _tickCallback?: () => void })._tickCallback;

/** Maximum number of events to run during cleanup, because callbacks can keep scheduling new ones forever. */
const mostAtEnd = 1_000;
/** While waiting for real I/O, busy-poll for this many event loop turns. After that, sleep 1 ms between polls. */
const busyTurns = 200;

export class World {
  readonly time = new VirtualTime();
  readonly globals = new ProcessGlobals(this.time);
  servers: readonly Network[] = [];
  /** Returns a random number from 0 to 1. The sequence depends only on the seed of the simulation. */
  random: () => number = real.random;
  onCrash: (process: SimProcess, error: unknown, isRejection?: boolean) => void = () => {};
  /** Hook that is called whenever an event listener is added. `reset` removes the hook. */
  onListener: OnListener | null = null;
  #refusal: LockbenchError | null = null;
  /**
   * True once the simulation is closing its connections. Uncaught errors from Redis clients are ignored from then on.
   */
  #hasEnded = false;
  #tokenRandom = real.random;
  readonly #replaced = new Replacements();
  readonly #hasRealWork = watchRealWork(this.#replaced);

  constructor(private readonly links: readonly ServerLink[]) {
    installVirtualGlobals(this.#replaced, {
      time: this.time,
      random: () => (this.time.current?.random?.usual ?? this.random)(),
      tokenRandom: () => (this.time.current?.random?.tokens ?? this.#tokenRandom)(),
      connect: (address) => this.#connect(address),
      refuse: (what) => this.#refuse(what),
      crash: (error) => this.onCrash(this.time.current!, error),
    });
    refuseRealWork(
      this.#replaced,
      this.time,
      (address) => this.#serverAt(address) !== undefined,
      (error) => this.#refuse(error),
    );
    watchListeners(this.#replaced, (target, event) => this.onListener?.(target, event));
    this.#replaced.publish();
  }

  /** Restores the real clocks, timers and sockets of Node.js. */
  close(): void {
    this.#replaced.undo();
    this.globals.close();
  }

  /** Sets the random generator from which the simulation draws all further random numbers. */
  seed(random: Random): void {
    this.random = random;
    this.#tokenRandom = seededRandom(random() * 2 ** 32, 'tokens');
  }

  /** Resets the simulation to virtual time 0, with empty servers. */
  reset(random: Random): void {
    for (const server of this.servers) server.close();
    for (const link of this.links) link.reset();
    this.#hasEnded = false;
    this.#refusal = this.onListener = null;
    this.time.reset();
    this.seed(random);
    this.servers = this.links.map(
      (link, index) => new Network(this.time, index + 1, link, firstPort + index, () => this.random()),
    );
  }

  /** Runs simulated events until `isOver` returns true. Returns false if the event queue becomes empty first. */
  async run(isOver: () => boolean): Promise<boolean> {
    for (;;) {
      await this.#runEvents(() => this.#refusal !== null || isOver());
      if (this.#refusal !== null) throw this.#refusal;
      await this.#finishRealWork();
      if (isOver()) return true;
      if (this.time.isIdle) return false;
    }
  }

  /** Advances virtual time until the promise settles, and returns its result. */
  async settled<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    work.then(settle, settle);
    if (!(await this.run(() => isSettled))) throw new Error('nothing happens any more, but the promise is not settled');
    return work;
  }

  async #finishRealWork(): Promise<void> {
    if (this.#refusal === null && !this.#hasRealWork()) return;
    const realWorkLimitMs = loadLimitMs();
    const untilMs = real.nowMs() + realWorkLimitMs;
    for (let turns = 0; this.#hasRealWork(); turns += 1) {
      if (real.nowMs() > untilMs)
        this.#refuse(`a lock that waits for a file or a thread for more than ${realWorkLimitMs / 1000} s`);
      await new Promise((resolve) => (turns < busyTurns ? real.setImmediate(resolve) : real.setTimeout(resolve, 1)));
    }
    if (this.#refusal !== null) throw this.#refusal;
  }

  /** Ends the simulation, even if the lock catches the error. */
  #refuse(what: string | LockbenchError): never {
    this.#refusal ??= typeof what === 'string' ? notSimulated(what) : what;
    throw this.#refusal;
  }

  /** Ends the simulation: closes all connections, and runs the events that are already due. */
  async end(): Promise<void> {
    this.#hasEnded = true;
    for (const { sockets } of this.servers) for (const socket of sockets) socket.abort();
    // Run the pending `setImmediate` callbacks. Otherwise, some packages would still wait for their callback in the
    // next simulation, and hang.
    let left = mostAtEnd;
    await this.#runEvents(() => !this.time.isAnyDue || (left -= 1) < 0);
    await this.#finishRealWork();
  }

  /**
   * Handles an uncaught error by crashing the simulated process that ran last, as Node.js would crash a real one.
   * Returns false if no simulated code has run yet.
   */
  crashed(error: unknown, isRejection = false): boolean {
    if (this.#hasEnded) return true;
    // No simulated process is to blame for the real server, and none can go on without it.
    if (error instanceof LockbenchError && error.code === 'SERVER_FAILED') {
      this.#refusal = error;
      return true;
    }
    const { latest } = this.time;
    if (latest === null) return false;
    // A `LockbenchError` means that the lock did something that cannot be simulated.
    if (error instanceof LockbenchError) this.#refusal = error;
    if (!latest.isDead) this.onCrash(latest, error, isRejection);
    return true;
  }

  /** Runs simulated events until the queue is empty, `isOver` returns true, or real I/O is pending. */
  #runEvents(isOver: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const resume = (): void => {
        try {
          runCallbacks?.();
          while (!isOver() && !this.#hasRealWork() && this.time.step()) runCallbacks?.();
        } catch (error) {
          // Rethrows, so that the `uncaughtException` handlers see the error. The remaining events run afterwards.
          real.setImmediate(resume);
          throw error;
        }
        resolve();
      };
      real.setImmediate(resume);
    });
  }

  #serverAt(address: string): Network | undefined {
    return this.servers.find(({ port }) => address === `127.0.0.1:${port}`);
  }

  #connect(address: string): SimSocket | null {
    const server = this.#serverAt(address);
    return server === undefined ? null : new SimSocket(server);
  }
}
