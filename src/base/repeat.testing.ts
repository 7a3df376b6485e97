/**
 * The only way in which a test may try something again. A run is repeated only if it says itself that it tested nothing,
 * for example because its fault missed the lock. A run with a verdict is never repeated, whether it is right or wrong.
 */
import { TestRunner } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    /** The reason for each repetition. The test reporter prints the reasons at the end. */
    repeatedBecause?: string[];
  }
}

/**
 * Returns the first result for which `whyMissed` returns null. If there is none, returns the last result, so that the
 * assertions of the test fail with it.
 */
export async function repeatIfMissed<T>(
  run: () => Promise<T>,
  whyMissed: (result: T) => string | null,
  maxRuns = 3,
): Promise<T> {
  const test = TestRunner.getCurrentTest();
  for (let runs = 1; ; runs += 1) {
    const result = await run();
    const why = runs < maxRuns ? whyMissed(result) : null;
    if (why === null) return result;
    if (test !== undefined) (test.meta.repeatedBecause ??= []).push(why);
  }
}
