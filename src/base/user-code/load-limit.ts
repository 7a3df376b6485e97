/** The time that a user's file may take to load. It is in an environment variable, because other processes load the file. */
import { every, nowMs } from '../clock.js';

export const usualLoadLimitMs = 120_000;
export const loadLimitVariable = 'LOCKBENCH_LOAD_TIMEOUT_MS';
const progressEveryMs = 3_000;

let onWait: (text: string) => void = () => {};

export function loadLimitMs(): number {
  return Number(process.env[loadLimitVariable] ?? usualLoadLimitMs);
}

/** Sets the limit for all processes that start later, unless it is null. `showWait` gets the progress of slow files. */
export function setLoading(limitMs: number | null, showWait: (text: string) => void): void {
  if (limitMs !== null) process.env[loadLimitVariable] = String(limitMs);
  onWait = showWait;
}

/** Shows the progress while another process loads a file. */
export function whileLoading<T>(path: string, work: Promise<T>): Promise<T> {
  const startMs = nowMs();
  const show = (): void => onWait(`loading ${path}: ${Math.round((nowMs() - startMs) / 1000)} s so far`);
  return work.finally(every(progressEveryMs, show));
}
