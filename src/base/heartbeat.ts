import { after, nowMs } from './clock.js';
import type { Observer } from './observer.js';

/** Repeats the current phase with the elapsed time whenever `work` has reported none for `silenceMs`. */
export async function withHeartbeat<T>(
  observer: Observer,
  work: (observer: Observer) => Promise<T>,
  silenceMs = 8000,
): Promise<T> {
  const startMs = nowMs();
  let current = 'working';
  const show = (text: string): void => {
    stop();
    observer.phase(text);
    stop = after(silenceMs, beat);
  };
  const beat = (): void => show(`${current} (${Math.round((nowMs() - startMs) / 1000)} s so far)`);
  let stop = after(silenceMs, beat);
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => stop());
  return await work({ ...observer, phase: (text) => show((current = text)) });
}
