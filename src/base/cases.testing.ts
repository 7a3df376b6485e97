/** Tables of test cases in which single cases can run only in `npm run test:long`. */
import { it, type TestOptions } from 'vitest';

type Arguments<T> = T extends readonly [...infer All] ? [...All] : [T];

class LongCase {
  constructor(readonly value: unknown) {}
}

/** Marks a case for `eachCase`, which alone can read the result. */
export const long = <const T>(value: T): T => new LongCase(value) as T;

/** Like `it.each`, but a case that is marked with `long` gets that tag. */
export function eachCase<const T>(
  cases: readonly T[],
  title: string,
  test: (...args: Arguments<T>) => unknown,
  options: TestOptions = {},
): void {
  const run = (...args: unknown[]): unknown => test(...(args as Arguments<T>));
  for (const one of cases)
    if (one instanceof LongCase) it.each([one.value])(title, { ...options, tags: ['long'] }, run as never);
    else it.each([one])(title, options, run as never);
}

/** Marks all cases as `long`, except for the first of each kind. */
export function firstOfEach<const T>(cases: readonly T[], kindOf: (one: T) => unknown = () => 0): readonly T[] {
  const kinds = cases.map(kindOf);
  return cases.map((one, at) => (kinds.indexOf(kinds[at]) === at ? one : long(one)));
}
