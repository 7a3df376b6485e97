import { after, nowMs } from '../../base/clock.js';
import type { Observer } from '../../base/observer.js';

/** Repeats the current phase with the elapsed time while `work` runs, so that a CI log is never silent for long. */
export async function withHeartbeat<T>(
  observer: Observer,
  work: (observer: Observer) => Promise<T>,
  everyMs = 10_000,
): Promise<T> {
  const startMs = nowMs();
  let current = 'comparing';
  const beat = (): void => {
    observer.phase(`${current} (${Math.round((nowMs() - startMs) / 1000)} s so far)`);
    stop = after(everyMs, beat);
  };
  let stop = after(everyMs, beat);
  try {
    return await work({ ...observer, phase: (text) => observer.phase((current = text)) });
  } finally {
    stop();
  }
}
