/**
 * Lets one long job run while nobody else wants the lock, and watches whether the lock extends its lease: early enough, and
 * also after the server has refused one command.
 */
import type { JobLock, StoryMistake } from '../contract/index.js';
import type { LockState } from './lock-state.js';
import { isSetup } from './command-kinds.js';
import type { Interference } from './network.js';
import type { Commands } from './resp.js';
import { ttlMs } from './troubles.js';
import type { SimProcess, VirtualTime } from './virtual-time.js';

/** A fixed interval below this is right for the usual TTLs. */
const rareMs = 60_000;
const longestIntervalMs = 200_000;
/** A lock that still extends its lease sends a command in this time. */
const patienceTtls = 4;
/** Tolerance in ms for the time that an answer needs. */
const marginMs = 5;

export interface RenewalSetup {
  readonly time: VirtualTime;
  readonly state: LockState;
  readonly process: SimProcess;
  readonly lockName: string;
}

export interface RenewalMistake {
  readonly mistake: StoryMistake;
  readonly text: string;
}

export class RenewalTest {
  #mistake: RenewalMistake | null = null;
  #isRefusing = false;
  /** Number of commands since the refused one. Null if no command was refused. */
  #later: number | null = null;
  /** Called for each command while the test waits for a late renewal. */
  #onCommand: () => void = () => {};

  constructor(private readonly setup: RenewalSetup) {}

  async run(lock: JobLock): Promise<RenewalMistake | null> {
    let hasReturned = false;
    const done = lock.withLock(this.setup.lockName, ttlMs, async (...given: readonly unknown[]) => {
      const endMs = this.setup.state.endMs();
      if (endMs === Infinity) return;
      await this.setup.time.sleep(0.9 * ttlMs);
      const isRenewed = this.setup.state.endMs() > endMs + marginMs;
      if (!isRenewed) return this.#waitForRenewal();
      await this.#refuseOne();
      // A lock may give up after an error if it tells the job.
      const isTold = hasReturned || given.some((one) => one instanceof AbortSignal && one.aborted);
      if (this.#later === 0 && !isTold)
        this.#mistake = {
          mistake: 'renewal-stops',
          text: 'The server refuses one command, and the lock never extends its lease again',
        };
    });
    await Promise.resolve(done)
      .catch(() => {})
      .finally(() => (hasReturned = true));
    return this.#mistake;
  }

  interfere(process: SimProcess, commands: Commands): Interference | null {
    if (process !== this.setup.process || commands.every(isSetup)) return null;
    if (this.#later !== null) this.#later += 1;
    if (!this.#isRefusing) return null;
    this.#isRefusing = false;
    this.#later = 0;
    return 'refuse';
  }

  /** Called after each command of the process. */
  sent(): void {
    this.#onCommand();
  }

  async #refuseOne(): Promise<void> {
    this.#isRefusing = true;
    await this.setup.time.sleep(2 * patienceTtls * ttlMs);
    this.#isRefusing = false;
  }

  /** Keeps the lock alive until the lock extends its lease, to notice that this happens only after the end of the lease. */
  #waitForRenewal(): Promise<void> {
    const { time, state, process } = this.setup;
    const sinceMs = time.nowMs;
    for (const server of state.servers) server.call('PEXPIRE', state.key!, longestIntervalMs);
    return new Promise<void>((resolve) => {
      time.schedule(longestIntervalMs - ttlMs, process, resolve);
      this.#onCommand = () => {
        const { nowMs } = time;
        const endMs = state.endMs();
        const isSame = Math.abs(endMs - (sinceMs + longestIntervalMs)) <= marginMs;
        if (isSame || endMs <= nowMs) return;
        const afterMs = nowMs - sinceMs;
        if (afterMs > rareMs)
          this.#mistake = {
            mistake: 'renewal-too-rare',
            text: `The lock extends its lease for the first time after ${Math.round(afterMs / 1000)} s`,
          };
        resolve();
      };
      // A release may change the expiry, too.
    }).finally(() => (this.#onCommand = () => {}));
  }
}
