/**
 * Runs a long series of benchmarks or tests, and shows the progress. The caller receives each result immediately and
 * can save it, so an interrupted series can be resumed.
 */
import { nowMs, yieldTurn } from '../../base/clock.js';
import { silent, type Observer } from '../../base/observer.js';

export interface Step<T> {
  readonly title: string;
  /** Total number of steps, including those finished before an interruption. Null if it is not known yet. */
  readonly total: number | null;
  /** Expected duration in ms, which is used until the first steps have ended. Null if it is unknown. */
  readonly expectedMs: number | null;
  run(observer: Observer): Promise<T>;
  /** Receives the result. Not called if the step was interrupted. */
  keep(result: T): void;
}

const minuteMs = 60_000;

/**
 * Runs all steps, and reports the progress and the remaining time.
 * @param lanes Lists of steps. The lists run concurrently. Pass the same iterator several times for a shared queue.
 * @param options.finished Number of steps that were completed before an interruption.
 */
export async function runSteps<T>(
  lanes: readonly Iterable<Step<T>>[],
  { finished, observer, signal }: { finished: number; observer: Observer; signal: AbortSignal },
): Promise<void> {
  const startMs = nowMs();
  const notes = new Set<string>();
  let begun = finished;
  let ended = 0;
  const begin = ({ title, total, expectedMs }: Step<T>): Observer => {
    begun += 1;
    // Short steps finish first, so an early average would be too low. Use the estimate until enough steps have ended.
    const stepMs = ended >= lanes.length ? (nowMs() - startMs) / ended : expectedMs;
    const leftMs = total === null || stepMs === null ? null : (total - finished - ended) * stepMs;
    const position = total === null ? `run ${begun}` : `${begun} of ${total}`;
    observer.phase(`${position}: ${title}${leftMs === null ? '' : `, about ${Math.ceil(leftMs / minuteMs)} min left`}`);
    return {
      ...silent,
      tick(tick) {
        const elapsedMs = nowMs() - startMs;
        const isKnown = tick.totalMs !== null && leftMs !== null;
        const totalMs = isKnown ? elapsedMs + tick.totalMs - tick.elapsedMs + leftMs - stepMs! : null;
        observer.tick({ ...tick, label: `${position}: ${tick.label}`, elapsedMs, totalMs });
      },
      // Many steps have the same warnings. Show each one only once.
      note(text) {
        if (!notes.has(text)) observer.note(text);
        notes.add(text);
      },
    };
  };
  const runLane = async (steps: Iterable<Step<T>>): Promise<void> => {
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
      ended += 1;
    }
  };
  await Promise.all(lanes.map(runLane));
}
