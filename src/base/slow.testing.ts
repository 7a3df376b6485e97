import { it, type TestOptions } from 'vitest';

type Arguments<T> = T extends readonly [...infer All] ? [...All] : [T];

/**
 * Like `it.each`, but for slow tests. `npm test` runs only the first `quick` cases, and `npm run test:rest` runs the
 * other cases. With `[quick, slow]`, it runs only the next `slow` cases, and `npm run test:long` runs the last ones.
 */
export function eachCase<const T>(
  counts: number | readonly [quick: number, slow: number],
  cases: readonly T[],
  title: string,
  test: (...args: Arguments<T>) => unknown,
  options: TestOptions = {},
): void {
  const [quick, slow] = typeof counts === 'number' ? [counts, Infinity] : counts;
  const run = (...args: unknown[]): unknown => test(...(args as Arguments<T>));
  if (quick > 0) it.each(cases.slice(0, quick))(title, options, run as never);
  it.each(cases.slice(quick, quick + slow))(title, { ...options, tags: ['slow'] }, run as never);
  it.each(cases.slice(quick + slow))(title, { ...options, tags: ['long'] }, run as never);
}
