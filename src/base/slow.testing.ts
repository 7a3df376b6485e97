import { it, type TestOptions } from 'vitest';

type Arguments<T> = T extends readonly [...infer All] ? [...All] : [T];

/**
 * Like `it.each`, but adds tags. The first `quick` cases get no tag, the next `slow` cases get the tag `slow`, and the
 * other cases get the tag `long`. If `counts` is one number, it is `quick`, and all other cases get the tag `slow`.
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
