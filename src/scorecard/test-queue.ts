/** Runs the tests of a scorecard concurrently, the most urgent one first. */
import { after } from '../base/clock.js';

interface Waiting {
  readonly priority: number;
  start(): void;
}

export class TestQueue {
  readonly #waiting: Waiting[] = [];
  #running = 0;
  #isPaused = false;

  /**
   * @param slots Returns how many tests may run concurrently. It is asked whenever a test of this queue starts or ends,
   *   and after `wake`.
   * @param gapMs Least time between two starts. Starting servers and workers takes most of a test's CPU time.
   */
  constructor(
    private readonly slots: () => number,
    private readonly gapMs: number,
    private readonly signal: AbortSignal,
  ) {}

  get isIdle(): boolean {
    return this.#running + this.#waiting.length === 0;
  }

  get running(): number {
    return this.#running;
  }

  /** Starts further tests if there are now more slots. */
  wake(): void {
    this.#startAfter(0);
  }

  /** Calls `work` when it has the highest priority of all waiting tests, and a slot is free. */
  async run<T>(priority: number, work: () => Promise<T>): Promise<T> {
    await new Promise<void>((start) => {
      this.#waiting.push({ priority, start });
      this.#startAfter(0);
    });
    try {
      return await work();
    } finally {
      this.#running -= 1;
      this.#startAfter(0);
    }
  }

  /** Even a pause of 0 ms lets the tests that are queued together compete by their priority. */
  #startAfter(ms: number): void {
    if (this.#isPaused) return;
    this.#isPaused = true;
    after(ms, () => {
      this.#isPaused = false;
      if (this.#running >= this.slots()) return;
      const next = this.#waiting.sort((one, other) => other.priority - one.priority).shift();
      if (next === undefined) return;
      this.#running += 1;
      next.start();
      this.#startAfter(this.signal.aborted ? 0 : this.gapMs);
    });
  }
}
