/**
 * Returns a function that calls `load` once and caches its promise. Use it for dynamic imports. Even a repeated
 * `import()` takes real time, and a simulated clock would advance during that time.
 */
export function once<T>(load: () => Promise<T>): () => Promise<T> {
  let loading: Promise<T> | null = null;
  return () => (loading ??= load());
}
