import { it, type TestOptions } from 'vitest';

type Arguments<T> = T extends readonly [...infer All] ? [...All] : [T];

/**
 * Like `it.each`, but tags the test cases by their position in the list.
 * @param counts With `[2, 3]`, the first 2 cases get no tag, the next 3 get the tag `slow`, and the rest get `long`.
 *   With `2`, the first 2 cases get no tag, and the rest get `slow`.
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
