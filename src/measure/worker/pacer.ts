/**
 * Starts operations at their scheduled time. Timers of Node.js are not accurate enough, so a separate thread wakes the
 * worker (see pacer-thread.ts).
 */
import { Worker } from 'node:worker_threads';
import type { Cancel } from '../../contract/index.js';
import { nowNs } from '../../base/clock.js';
import { atTurnEnd } from '../../base/event-loop-turn.js';
import { pacerMemory, wordAt, type PacerMemory } from './pacer-clock.js';

const initialLeadNs = 50_000;
/**
 * The worker wakes up 5 to 150 us before an operation is due, and then busy-waits. A longer wait would waste CPU time.
 */
const leadLimitsNs = [5_000, 150_000] as const;
/**
 * Step for adjusting the lead time, which is how early the worker is woken before an operation. The lead time grows by
 * 1/32 after a late wake-up, and shrinks by 1/32 otherwise.
 */
const leadStep = 1 / 32;
/** Upper limit for waking the worker early, as a fraction of the average time between two operations. */
const leadShare = 0.5;
/** Weight of the newest value in the moving average of the time between two operations. */
const gapStep = 1 / 32;

interface Waiter {
  readonly dueNs: number;
  readonly start: (outcome: void | 'recalled') => void;
}

export class Pacer {
  #waiters: Waiter[] = [];
  #isPolling = false;
  #gapNs = Infinity;
  #lastStartNs = -Infinity;

  private constructor(
    private readonly thread: Worker,
    /** Id of the thread in the operating system. Null if it is unknown. */
    readonly threadId: number | null,
    private readonly memory: PacerMemory,
    private readonly ending: Cancel,
  ) {
    thread.on('message', () => this.#onWakeUp());
    ending.onCancel(() => this.#startAll(Infinity));
  }

  /**
   * Starts the timer thread that wakes the worker when an operation is due.
   * @param waiters Maximum number of operations that wait for their start at the same time.
   * @param onLost Called if the thread fails.
   */
  static async open(waiters: number, ending: Cancel, onLost: (error: Error) => void): Promise<Pacer> {
    const memory = pacerMemory(waiters);
    memory.words[wordAt.leadNs] = initialLeadNs;
    const thread = new Worker(new URL('./pacer-thread.js', import.meta.url), { workerData: memory });
    thread.on('error', onLost);
    const threadId = await new Promise<number | null>((resolve) => thread.once('message', resolve));
    return new Pacer(thread, threadId, memory, ending);
  }

  /** Waits until a time on the monotonic clock, in ms. Resolves earlier if the run ends. */
  until(ms: number): Promise<void | 'recalled'> {
    const dueNs = ms * 1e6;
    const now = nowNs();
    if (dueNs > now && !this.ending.cancelled) return new Promise((start) => this.#put({ dueNs, start }));
    // The start time has already passed. Other operations with an earlier start time may still be waiting, so start
    // them first.
    this.#startAll(now);
    return Promise.resolve();
  }

  /** Ends all waits with 'recalled', so that their operations do not start. Returns their start times in ms. */
  recall(): readonly number[] {
    const waiters = this.#waiters.splice(0);
    Atomics.add(this.memory.words, wordAt.taken, waiters.length);
    this.#alarm();
    for (const { start } of waiters) start('recalled');
    return waiters.map(({ dueNs }) => dueNs / 1e6);
  }

  async close(): Promise<void> {
    const { words } = this.memory;
    Atomics.store(words, wordAt.stopped, 1);
    this.#alarm();
    await this.thread.terminate();
  }

  #put(waiter: Waiter): void {
    const { words, dueNs } = this.memory;
    const waiters = this.#waiters;
    let place = waiters.length;
    while (place > 0 && waiters[place - 1].dueNs > waiter.dueNs) place -= 1;
    const last = place === waiters.length;
    waiters.splice(place, 0, waiter);
    const taken = words[wordAt.taken];
    for (let i = place; i < waiters.length; i += 1) dueNs[(taken + i) & (dueNs.length - 1)] = waiters[i].dueNs;
    Atomics.add(words, wordAt.put, 1);
    Atomics.add(words, wordAt.alarm, 1);
    if (!last || Atomics.load(words, wordAt.asleep) === 1) Atomics.notify(words, wordAt.alarm);
  }

  #alarm(): void {
    Atomics.add(this.memory.words, wordAt.alarm, 1);
    Atomics.notify(this.memory.words, wordAt.alarm);
  }

  #onWakeUp(): void {
    const { words } = this.memory;
    Atomics.store(words, wordAt.called, 0);
    const earlyNs = (this.#waiters[0]?.dueNs ?? Infinity) - nowNs();
    // Ignore an outdated wake-up, whose operation has already started. Only a current one shows if the timing was
    // right.
    if (earlyNs <= words[wordAt.leadNs]) this.#adaptLead(earlyNs <= 0);
    if (!this.#isPolling) this.#poll();
  }

  /**
   * Adjusts how early the worker wakes up before an operation must start. After a late wake-up, the next ones come
   * earlier. After an early wake-up, the next ones come later.
   */
  #adaptLead(late: boolean): void {
    const leadNs = this.memory.words[wordAt.leadNs];
    const [least, most] = leadLimitsNs;
    const nextNs = Math.max(least, leadNs * (late ? 1 + leadStep : 1 - leadStep));
    Atomics.store(this.memory.words, wordAt.leadNs, Math.round(Math.min(most, this.#gapNs * leadShare, nextNs)));
  }

  #updateGap(gapNs: number): void {
    if (Number.isFinite(gapNs))
      this.#gapNs = Number.isFinite(this.#gapNs) ? this.#gapNs + (gapNs - this.#gapNs) * gapStep : gapNs;
  }

  #poll(): void {
    const now = nowNs();
    this.#startAll(now);
    const next = this.#waiters[0];
    this.#isPolling = next !== undefined && next.dueNs - now <= this.memory.words[wordAt.leadNs];
    if (this.#isPolling) atTurnEnd(() => this.#poll());
  }

  #startAll(dueNs: number): void {
    const waiters = this.#waiters;
    let due = 0;
    while (due < waiters.length && waiters[due].dueNs <= dueNs) due += 1;
    if (due === 0) return;
    this.#updateGap((waiters[due - 1].dueNs - this.#lastStartNs) / due);
    this.#lastStartNs = waiters[due - 1].dueNs;
    Atomics.add(this.memory.words, wordAt.taken, due);
    for (const { start } of waiters.splice(0, due)) start();
  }
}
