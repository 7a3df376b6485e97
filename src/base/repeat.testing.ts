/**
 * Retries an inconclusive run in a test, for example if the injected fault had no effect. Tests must not retry in any
 * other way. A run that passed or failed is never retried.
 */
import { TestRunner } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    /** The reason for each repetition. The test reporter prints the reasons at the end. */
    repeatedBecause?: string[];
  }
}

/**
 * Calls `run` up to `maxRuns` times, and returns the last result.
 * @param whyMissed Returns the reason to try again, or null to accept the result.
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
