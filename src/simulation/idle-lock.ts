/** Watches a lock that stays taken although nobody works. Waiting clients alone cannot show why they do not get it. */
import type { StoryMistake } from '../contract/index.js';
import type { Holders } from './holders.js';
import type { LockState } from './lock-state.js';
import type { Network } from './network.js';
import { QuorumRenewal } from './quorum-renewal.js';
import { ttlMs } from './troubles.js';
import type { VirtualTime } from './virtual-time.js';

/** A lock must be extended for this time, because a renewal may end when a slow release has its timeout. */
const patienceMs = 60_000;

export class IdleLock {
  /** True if the lock has outlived its expiry, although nobody works. Clients must then go on asking for it. */
  isExtended = false;
  #watching: Promise<void> | null = null;
  /** Null if the lock has one server, or if it is not being watched. */
  #quorumRenewal: QuorumRenewal | null = null;

  constructor(
    private readonly time: VirtualTime,
    private readonly state: LockState,
    private readonly holders: Holders,
    private readonly blame: (mistake: StoryMistake, text: string) => void,
  ) {}

  /** Notices when the lock was released, but waiting clients keep their keys on so many servers that nobody gets a majority. */
  watchSplit(): void {
    const { time, holders } = this;
    const { grants } = holders;
    time.schedule(ttlMs / 2, null, () => {
      const leftMs = holders.grants === grants ? this.state.endMs() - time.nowMs : 0;
      // The keys of an attempt that is still running are younger.
      if (leftMs > 0 && leftMs < 0.75 * ttlMs)
        this.blame('blocks-itself', 'Nobody works, but the keys of failed attempts block a majority of the servers');
    });
  }

  /** Called after each command. */
  sent(server: Network): void {
    this.#quorumRenewal?.see(server, true);
  }

  /** Notices when the lock is extended again and again, although no client gets it. */
  watchRenewal(): Promise<void> {
    // The watch belongs to no process, so it goes on if the caller is paused or dies.
    return (this.#watching ??= this.time
      .runIn(null, () => this.#watchRenewal())
      .finally(() => {
        this.#watching = null;
        this.#quorumRenewal = null;
        this.isExtended = false;
      }));
  }

  async #watchRenewal(): Promise<void> {
    const { time, state, holders } = this;
    const { grants } = holders;
    const untilMs = time.nowMs + patienceMs;
    this.#quorumRenewal = QuorumRenewal.of(time, state);
    for (let lastEndMs: number | null = null; ;) {
      if (holders.grants !== grants || holders.isAnyoneWorking) return;
      const renewal = lastEndMs === null ? null : this.#quorumRenewal;
      const endMs = Math.min(state.endMs(), renewal?.endMs ?? Infinity);
      if (endMs <= (lastEndMs ?? time.nowMs) + 1 || endMs === Infinity) return;
      this.isExtended = lastEndMs !== null;
      if (this.isExtended && time.nowMs > untilMs)
        return this.blame('renewal-goes-on', 'Nobody works, but the lock is extended again and again');
      lastEndMs = endMs;
      // Looks just before the expiry, because a new key could be there after it.
      await time.sleep(endMs - time.nowMs - 1);
    }
  }
}
