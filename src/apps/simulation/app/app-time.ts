/** The timers of one process of the app. Each timer belongs to a call, and fires only when the scheduler says so. */
import { real } from '../../../verify/virtual-time/virtual-globals.js';
import { SimProcess, VirtualTime, type TimedEvent } from '../../../verify/virtual-time/virtual-time.js';
import { background, type Owner } from './protocol.js';

/**
 * Limits the timers without a delay that fire immediately after one message from the scheduler. Further ones wait in
 * virtual time like all other timers. This ends busy loops.
 */
const mostQuickTimers = 500;

export class AppTime extends VirtualTime {
  /** Number of timers without a delay that have not fired yet. They fire in the real event loop. */
  quickTimers = 0;
  #quickLeft = mostQuickTimers;
  readonly #background = new SimProcess(background);
  readonly #owners = new Map<Owner, SimProcess>();
  #cause = this.#background;

  /**
   * The call whose code is running. A pool or an HTTP server can run a callback in the async context of an old call.
   * Such code counts for the call that the scheduler's latest message was for.
   */
  override get current(): SimProcess {
    const own = super.current;
    return own !== null && this.#owners.has(own.number) ? own : this.#cause;
  }

  /** Runs `run`, which handles a message from the scheduler, in the async context of `owner`. */
  cause(owner: Owner, run: () => void): void {
    this.#quickLeft = mostQuickTimers;
    this.#cause = this.#owners.get(owner) ?? this.#background;
    this.runIn(this.#cause, run);
  }

  /** Runs `run` for the call that the scheduler's latest message was for, whatever the current async context is. */
  asCause(run: () => void): void {
    this.runIn(this.#cause, run);
  }

  addOwner(owner: Owner): void {
    this.#owners.set(owner, new SimProcess(owner));
  }

  forgetOwners(): void {
    this.#owners.clear();
  }

  override schedule(delayMs: number, owner: SimProcess | null, run: () => void): TimedEvent {
    if (delayMs > 1 || (this.#quickLeft -= 1) < 0) return super.schedule(delayMs || 1, owner ?? this.current, run);
    const event = this.eventAt(this.nowMs, owner, run);
    this.quickTimers += 1;
    real.setImmediate(() => {
      this.quickTimers -= 1;
      if (!event.isCancelled) run();
    });
    return event;
  }

  #ownerOf({ owner }: TimedEvent): Owner {
    return this.#owners.has(owner!.number) ? owner!.number : background;
  }

  /** Returns the time of the next timer of each owner. */
  nextTimers(): ReadonlyMap<Owner, number> {
    return new Map(
      this.pending()
        .toReversed()
        .map((event) => [this.#ownerOf(event), event.atMs]),
    );
  }

  fireNext(owner: Owner): void {
    const event = this.pending().find((one) => this.#ownerOf(one) === owner);
    if (event === undefined) return;
    event.isCancelled = true;
    event.run();
  }
}
