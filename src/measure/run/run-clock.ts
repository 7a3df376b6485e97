/** Tracks how much of a run is done, and how long the rest takes. */
import type { Measurement, Plan } from '../../contract/index.js';
import { nowMs } from '../../base/clock.js';
import type { Observer, Tick } from '../../base/observer.js';
import { isNarrow, middleOf, repeated, sumOfRanges, type TimeRange } from '../../base/time-range.js';
import { partsOf, type RunPart } from './expected-time.js';

type Phase = Measurement['name'] | 'warmup';

const phaseTitles: Readonly<Record<Phase, string>> = {
  warmup: 'warm-up',
  free: 'uncontended',
  hot: 'contended',
  late: 'late releases',
  chosen: '',
};

export class RunClock {
  readonly #startMs = nowMs();
  readonly #parts: readonly (Omit<RunPart, 'count'> & { count: number; left: number })[];

  constructor(private readonly plan: Plan) {
    this.#parts = partsOf(plan).map((part) => ({ ...part, left: part.count }));
  }

  get elapsedMs(): number {
    return nowMs() - this.#startMs;
  }

  finished(name: RunPart['name']): void {
    for (const part of this.#parts) if (part.name === name) part.left = Math.max(0, part.left - 1);
  }

  timeOf(name: RunPart['name']): TimeRange {
    return this.#parts.find((part) => part.name === name)!.each;
  }

  /** Adds rounds that the plan did not foresee. */
  add(name: RunPart['name'], count: number): void {
    const part = this.#parts.find((one) => one.name === name)!;
    part.count += count;
    part.left += count;
  }

  /** @param partMs Time since the current part of this phase began. */
  #progress(phase: Phase, partMs: number): Pick<Tick, 'elapsedMs' | 'totalMs' | 'doneShare' | 'isRough'> {
    const { elapsedMs } = this;
    const whole = sumOfRanges(this.#parts.map(({ each, count }) => repeated(each, count)));
    const open = sumOfRanges(this.#parts.map(({ each, left }) => repeated(each, left)));
    const [leastMs, mostMs] = this.#parts.find(({ name, left }) => name === phase && left > 0)?.each ?? [0, 0];
    const left = sumOfRanges([open, [-Math.min(partMs, leastMs), -Math.min(partMs, mostMs)]]);
    return {
      elapsedMs,
      totalMs: elapsedMs + middleOf(left),
      doneShare: 1 - middleOf(left) / middleOf(whole),
      isRough: !isNarrow(left) || this.plan.abortOnFail,
    };
  }

  /** Returns an observer that adds the phase and the progress of the whole run to each tick. */
  observe(observer: Observer, phase: Phase): Observer {
    const title = phaseTitles[phase];
    const startMs = nowMs();
    return {
      ...observer,
      tick: (tick) =>
        observer.tick({
          ...tick,
          label: title === '' ? tick.label : `${tick.label}, ${title}`,
          ...(phase === 'warmup' && { elapsedMs: nowMs() - startMs }),
          ...(this.plan.operations === null && this.#progress(phase, nowMs() - startMs)),
        }),
    };
  }
}
