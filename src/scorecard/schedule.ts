/** Decides when each test of a scorecard runs, and shows the progress. */
import { availableParallelism } from 'node:os';
import { yieldTurn } from '../base/clock.js';
import type { Observer } from '../base/observer.js';
import { emptyCell, interrupted, type ScorecardCell } from './cell.js';
import { isSimulated } from './simulated-cell.js';
import { TestQueue } from './test-queue.js';
import type { Test } from './tests.js';

/** Number of wall-clock tests that run concurrently. These tests need little CPU time, because they mostly wait. */
const timedSlots = 6;
const startGapMs = 700;
/** Limit for concurrent simulations. Each keeps one core busy. */
const mostSimulated = 4;

export interface ScheduledTest {
  readonly test: Test;
  readonly title: string;
  /** True if further tests wait for its result. Default: false */
  readonly isUrgent?: boolean;
  /** True to use the wall clock even if the fault can be simulated. Default: false */
  readonly isTimed?: boolean;
  run(): Promise<ScorecardCell>;
}

/** Ranks the longest tests first. A lagging replica leads to the longest of all: a failover with WAIT. */
export function priorityOf({ test, isUrgent }: Pick<ScheduledTest, 'test' | 'isUrgent'>): number {
  const leadsToFailover = test.fault === 'promote-lagging' || test.fault === 'sentinel-failover';
  return test.plan.durationMs + (leadsToFailover ? 40_000 : 0) + (isUrgent === true ? 10_000 : 0);
}

export class Schedule {
  readonly #simulated: TestQueue;
  readonly #timed: TestQueue;
  readonly #running = new Set<ScheduledTest>();
  #waiting = 0;
  #done = 0;

  constructor(
    private readonly observer: Observer,
    private readonly signal: AbortSignal,
    cores = availableParallelism(),
  ) {
    // A wall-clock test that gets no CPU time reports an outage. So simulations use all cores only while none runs, and
    // a wall-clock test that is added later waits until only one simulation is left.
    this.#timed = new TestQueue(() => (this.#simulated.running > 1 ? 0 : timedSlots), startGapMs, signal);
    this.#simulated = new TestQueue(() => (this.#timed.isIdle ? Math.min(cores, mostSimulated) : 1), 0, signal);
  }

  /** Runs a test when its turn comes. A test that Ctrl-C interrupts counts as not tested. */
  run(scheduled: ScheduledTest): Promise<ScorecardCell> {
    const { test, isTimed } = scheduled;
    const isOnSimulatedClock =
      isTimed !== true && test.event === undefined && isSimulated(test.plan.strategies[0], test.fault);
    this.#waiting += 1;
    const done = (isOnSimulatedClock ? this.#simulated : this.#timed).run(priorityOf(scheduled), async () => {
      this.#waiting -= 1;
      const cell = this.signal.aborted ? null : await this.#runNow(scheduled);
      return cell === null || this.signal.aborted ? emptyCell(test, interrupted) : cell;
    });
    return done.finally(() => (isOnSimulatedClock ? this.#timed : this.#simulated).wake());
  }

  async #runNow(scheduled: ScheduledTest): Promise<ScorecardCell | null> {
    this.#running.add(scheduled);
    this.#show(scheduled.title);
    try {
      return await scheduled.run();
    } catch (error) {
      // Ctrl-C also kills child processes, which causes errors. Yield first, so that the signal handler can run.
      await yieldTurn();
      if (!this.signal.aborted) throw error;
      return null;
    } finally {
      this.#running.delete(scheduled);
      this.#done += 1;
      const oldest = [...this.#running].at(0);
      if (this.#waiting === 0 && oldest !== undefined && !this.signal.aborted)
        this.#show(`waiting for ${oldest.title}`);
    }
  }

  /** There is no fixed total, because the result of a test decides whether its mitigation is tested. */
  #show(text: string): void {
    this.observer.phase(`${this.#done} done, ${this.#waiting + this.#running.size} to go: ${text}`);
  }
}
