import { conflicts } from './forks.js';
import type { Pair } from './pair.js';
import { failureOf, type Run } from './record.js';
import type { CallFault, AppTestCase } from './test-case.js';

interface FaultTask {
  readonly pair: Pair;
  readonly testCase: AppTestCase & { readonly fault: object };
}

/** Returns a test case for each fault at each step of the first call. The steps that write come first. */
export function faultTestCases(
  pairs: readonly Pair[],
  alone: ReadonlyMap<string, Run>,
  faults: readonly CallFault[],
): FaultTask[] {
  const tasks = pairs.flatMap((pair) => {
    const [first, second] = pair.testCase.calls.map(({ name }) => name);
    const { steps } = alone.get(first!)!;
    return steps.flatMap(({ server, access, job }, step) => {
      const isWrite = server === null || access.writes.length > 0;
      const fits: Record<CallFault, boolean> = {
        'crash-holder': step > 0,
        // A lease can be a key, or a time in a row.
        'pause-holder': steps.slice(0, step).some((one) => one.access.changes.length > 0),
        'cut-replies': server !== null && isWrite,
        error: server !== null && first === second && !/^(commit|rollback)/.test(access.verb),
      };
      const fitting = faults.filter((kind) => fits[kind] && job === undefined);
      return fitting.map((kind) => ({
        pair,
        rank: Number(!isWrite),
        testCase: { ...pair.testCase, fault: { kind, step } },
      }));
    });
  });
  return tasks.sort((a, b) => a.rank - b.rank);
}

/** Returns the test cases in which B overlaps with A, if A has carried on after an error in `run`, and has succeeded. */
export function overlapTestCases<T extends AppTestCase>(testCase: T, { fault, steps, answers }: Run): readonly T[] {
  const hasSucceeded = answers[0] != null && failureOf(answers[0]) === null;
  if (fault?.kind !== 'error' || testCase.switches.length > 0 || !hasSucceeded) return [];
  const own = steps.filter(({ caller }) => caller === 0);
  const points = [...own.keys()].filter((step) => step > fault.at && conflicts(own[step - 1], own));
  return points.map((step) => ({ ...testCase, switches: [{ caller: 0, step }] }));
}
