/** The timeout for loading a user's file. It is kept in an environment variable, so that child processes inherit it. */
import { every, nowMs } from '../base/clock.js';

export const usualLoadLimitMs = 120_000;
export const loadLimitVariable = 'LOCKBENCH_LOAD_TIMEOUT_MS';
/** Names the folder in which all processes of a run share the output of `tsc`. */
export const compiledVariable = 'LOCKBENCH_COMPILED';
const progressEveryMs = 3_000;

/** The files whose progress is shown now. Several processes can load one file. */
const loading = new Set<string>();
/** A sweep plans each of its runs, but names its file once. */
const inspected = new Set<string>();
let onWait: (text: string) => void = () => {};

export function loadLimitMs(): number {
  return Number(process.env[loadLimitVariable] ?? usualLoadLimitMs);
}

/**
 * Configures the loading of users' files.
 * @param limitMs Load timeout for this process and for child processes that start later. Null keeps the current value.
 * @param showWait Receives progress messages while a file is slow to load.
 */
export function setLoading(limitMs: number | null, showWait: (text: string) => void): void {
  if (limitMs !== null) process.env[loadLimitVariable] = String(limitMs);
  onWait = showWait;
}

/** Says that a file is about to be loaded. This is the first output of a command, which can then be silent for seconds. */
export function showInspection(path: string): void {
  if (!inspected.has(path)) onWait(`inspecting ${path}`);
  inspected.add(path);
}

/** Shows a "loading" message for the file `path` every 3 seconds, until `work` has finished. */
export function whileLoading<T>(path: string, work: Promise<T>): Promise<T> {
  if (loading.has(path)) return work;
  loading.add(path);
  const startMs = nowMs();
  const show = (): void => onWait(`loading ${path}: ${Math.round((nowMs() - startMs) / 1000)} s so far`);
  return work.finally(every(progressEveryMs, show)).finally(() => loading.delete(path));
}
