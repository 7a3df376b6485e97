/**
 * Returns a function that calls `load` once and caches its promise. Used for dynamic imports: even importing a loaded
 * module takes real time, during which a simulation would keep running.
 */
export function once<T>(load: () => Promise<T>): () => Promise<T> {
  let loading: Promise<T> | null = null;
  return () => (loading ??= load());
}
