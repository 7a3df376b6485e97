/**
 * Runs a long series of benchmarks, and shows the progress. The caller receives each result immediately and
 * can save it, so an interrupted series can be resumed.
 */
import { nowMs, yieldTurn } from '../../base/clock.js';
import { silent, type Observer } from '../../base/observer.js';
import { rangeText, type TimeRange } from '../../base/time-range.js';

export interface Step<T> {
  readonly title: string;
  /** Number of benchmarks in this step. Default: 1 */
  readonly size?: number;
  /** Total number of steps, including those finished before an interruption. Null if it is not known yet. */
  readonly total: number | null;
  /** Expected time for this step and all later ones. Null if it is unknown. */
  readonly timeLeft: TimeRange | null;
  run(observer: Observer): Promise<T>;
  /** Receives the result. Not called if the step was interrupted. */
  keep(result: T): void;
}

/**
 * Runs all steps, and reports the progress and the remaining time.
 * @param options.finished Number of steps that were completed before an interruption.
 */
export async function runSteps<T>(
  steps: Iterable<Step<T>>,
  { finished, observer, signal }: { finished: number; observer: Observer; signal: AbortSignal },
): Promise<void> {
  const startMs = nowMs();
  const notes = new Set<string>();
  let begun = finished;
  const begin = ({ title, total, timeLeft, size = 1 }: Step<T>): Observer => {
    const before = begun;
    begun += size;
    const position = total === null ? `run ${begun}` : `${size > 1 ? `${before + 1} to ` : ''}${begun} of ${total}`;
    observer.phase(`${position}: ${title}${timeLeft === null ? '' : `, ${rangeText(timeLeft)} left`}`);
    return {
      ...silent,
      tick({ doneShare = 0, ...tick }) {
        const progress = total === null ? {} : { doneShare: (before + size * doneShare) / total };
        const times = { elapsedMs: nowMs() - startMs, totalMs: null, isRough: true };
        observer.tick({ ...tick, label: size > 1 ? tick.label : `${position}: ${tick.label}`, ...times, ...progress });
      },
      // Many steps have the same warnings. Show each one only once.
      note(text) {
        if (!notes.has(text)) observer.note(text);
        notes.add(text);
      },
    };
  };
  for (const step of steps) {
    if (signal.aborted) return;
    try {
      const result = await step.run(begin(step));
      if (!signal.aborted) step.keep(result);
    } catch (error) {
      // Ctrl-C also kills child processes, which causes errors. Yield first, so that the signal handler can run.
      await yieldTurn();
      if (!signal.aborted) throw error;
    }
  }
}
