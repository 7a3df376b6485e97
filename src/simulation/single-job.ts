/** One job without other clients and without any trouble. It shows how the lock behaves, so that stories know what to expect. */
import type { ModuleLock } from '../contract/index.js';
import type { LockState } from './lock-state.js';
import { lockName, storyLimitMs } from './story.js';
import { ttlMs } from './troubles.js';
import type { SimProcess, VirtualTime } from './virtual-time.js';

const startMs = 1_000;
/** Some locks do not wait for the answer to their release. It has arrived after this time. */
export const releaseMs = 50;

/** Runs a job under the lock, whatever its form is. Does nothing if the lock is taken. */
export async function runLocked(lock: ModuleLock, job: () => Promise<void>): Promise<unknown> {
  if ('withLock' in lock) return lock.withLock(lockName, ttlMs, job);
  const held = await lock.acquire(lockName, ttlMs, 0);
  return held ? job().finally(() => lock.release(held)) : null;
}

export interface SingleJobSetup {
  readonly time: VirtualTime;
  readonly state: LockState;
  readonly process: SimProcess;
  readonly durationMs: number;
  readonly fails: boolean;
  open(process: SimProcess): ModuleLock | Promise<ModuleLock>;
}

export class SingleJob {
  /** True if the lock had a lease at the end of the job. */
  hasKeptLease = false;
  /** True if the lock was still taken shortly after the call had returned. */
  hasLeftLock = false;
  #hasEnded = false;

  constructor(private readonly setup: SingleJobSetup) {}

  get isOver(): boolean {
    return this.#hasEnded || this.setup.time.nowMs > storyLimitMs;
  }

  begin(): void {
    this.setup.time.schedule(0, this.setup.process, () => void this.#live());
  }

  async #live(): Promise<void> {
    const { time, state, process, open } = this.setup;
    const lock = await open(process);
    await time.sleep(startMs);
    await runLocked(lock, () => this.#work()).catch(() => {});
    await time.sleep(releaseMs);
    this.hasLeftLock = state.endMs() > time.nowMs;
    this.#hasEnded = true;
  }

  async #work(): Promise<void> {
    const { time, state, durationMs, fails } = this.setup;
    await time.sleep(durationMs);
    this.hasKeptLease = state.endMs() > time.nowMs && state.endMs() < Infinity;
    if (fails) throw new Error('this job fails on purpose');
  }
}
