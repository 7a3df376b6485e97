/**
 * A short job that two servers start at the same time by their own clocks, such as a cron job. It should run only once. It
 * is played before all stories, because it also shows whether the lock works at all, and in which key it is stored.
 */
import type { ModuleLock } from '../contract/index.js';
import { keysOn } from './lock-state.js';
import type { Network } from './network.js';
import { releaseMs, runLocked } from './single-job.js';
import { storyLimitMs } from './story.js';
import { ttlMs } from './troubles.js';
import type { SimProcess, VirtualTime } from './virtual-time.js';

const startMs = 1_000;
const jobMs = 20;
const clockErrorMs = 200;

export class CronJob {
  runs = 0;
  /** The first error of the lock. Null if there was none. */
  error: unknown = null;
  /** The processes that have sent a command. */
  readonly senders = new Set<SimProcess>();
  /** Keys that existed during each job, with the time in ms until they expire. */
  #heldKeys: ReadonlyMap<string, number> = new Map();
  #leftKeys: ReadonlySet<string> = new Set();
  #ended = 0;

  constructor(
    private readonly time: VirtualTime,
    private readonly servers: readonly Network[],
    private readonly processes: readonly SimProcess[],
    private readonly open: (process: SimProcess) => ModuleLock | Promise<ModuleLock>,
  ) {}

  get isOver(): boolean {
    return this.#ended === this.processes.length || this.time.nowMs > storyLimitMs;
  }

  /**
   * The key in which the lock is stored. Null if there is none. Other keys, such as counters, usually stay after the job,
   * and their expiry is further from the TTL.
   */
  get lockKey(): string | null {
    const stays = (name: string): number => Number(this.#leftKeys.has(name));
    const distanceMs = (name: string): number => Math.abs(this.#heldKeys.get(name)! - ttlMs);
    const names = [...this.#heldKeys.keys()].toSorted();
    return names.toSorted((a, b) => stays(a) - stays(b) || distanceMs(a) - distanceMs(b))[0] ?? null;
  }

  /** The real duration of a lease in ms. Many locks ignore the TTL, and have a longer lease of their own. */
  get leaseMs(): number {
    const ms = this.#heldKeys.get(this.lockKey ?? '') ?? ttlMs;
    return ms < ttlMs || ms === Number.MAX_VALUE ? ttlMs : ms;
  }

  /** False if the key of the lock stays after the job. */
  get isReleased(): boolean {
    return !this.#leftKeys.has(this.lockKey ?? '');
  }

  begin(): void {
    for (const server of this.servers) server.onCommand = ({ process }) => void this.senders.add(process);
    for (const [index, process] of this.processes.entries()) {
      process.clockAheadMs = index * clockErrorMs;
      this.time.schedule(0, process, () => void this.#live(process));
    }
  }

  async #live(process: SimProcess): Promise<void> {
    await this.#useLock(process).catch((error: unknown) => void (this.error ??= error));
    await this.time.sleep(releaseMs);
    this.#leftKeys = new Set(keysOn(this.servers).map(({ name }) => name));
    this.#ended += 1;
  }

  async #useLock(process: SimProcess): Promise<unknown> {
    const lock = await this.open(process);
    await this.time.sleep(startMs - process.clockAheadMs - this.time.nowMs);
    return runLocked(lock, () => this.#work());
  }

  async #work(): Promise<void> {
    const keys = keysOn(this.servers).filter(({ name }) => this.runs === 0 || this.#heldKeys.has(name));
    this.#heldKeys = new Map(keys.map(({ name, expiresInMs }) => [name, expiresInMs ?? Number.MAX_VALUE]));
    this.runs += 1;
    await this.time.sleep(jobMs);
  }
}
