/** Decides when clients ask for the lock again. Many mistakes show only if a client asks while another one releases the lock. */
import type { TimedEvent, VirtualTime } from './virtual-time.js';

/** A release takes about this time. */
const raceMs = 3;
const soonMs = 60;

export class WaitingClients {
  readonly #waiting = new Set<TimedEvent>();

  constructor(
    private readonly time: VirtualTime,
    private readonly random: () => number,
  ) {}

  /** Lets a client wait until its next attempt. */
  wait(isEager: boolean): Promise<void> {
    const { time, random } = this;
    if (isEager) return time.sleep(soonMs * random());
    return new Promise((resolve) => {
      const event = time.schedule(20 + 500 * random(), time.current, () => {
        this.#waiting.delete(event);
        resolve();
      });
      this.#waiting.add(event);
    });
  }

  /** Lets one or all of the waiting clients ask just after the end of a lease, which is now. */
  expectExpiry(): void {
    this.expectRelease(2 * raceMs);
  }

  /** Lets one or all of the waiting clients ask at about the end of a job. `leftMs`: the time until this end. */
  expectRelease(leftMs: number): void {
    const { time, random } = this;
    time.schedule(leftMs - raceMs, null, () => {
      const waiting = [...this.#waiting].filter(({ owner }) => owner?.isDead !== true);
      const isRace = random() < 0.5;
      for (const event of isRace ? waiting : waiting.slice(0, 1)) {
        event.isCancelled = true;
        this.#waiting.delete(event);
        time.schedule(isRace ? 2 * raceMs * random() : 2 * raceMs + soonMs * random(), event.owner, event.run);
      }
    });
  }
}
