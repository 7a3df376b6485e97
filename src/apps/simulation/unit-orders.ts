/** Lists the sequential runs of whole calls and whole jobs. Which jobs exist shows only while such a run is in progress. */
import { anything, Undecided } from './gates/gate.js';
import type { TestCaseOptions } from './app-runner.js';
import type { Run, UnitState } from './record.js';
import { turnedDown, writesIn } from './rule/refusals.js';
import { letterOf } from './test-case.js';
import { itemText } from './rule/difference.js';
import type { Noise } from './rule/noise.js';

const mostOrders = 1000;
/** With more calls and jobs than this, orders that lead to the same state are continued only once. */
const mostPlainUnits = 5;

function stateText(run: Run, { contents, ...state }: UnitState, noise: Noise): string {
  const { items, answers } = noise.outcomeOf({ ...run, ...state });
  return JSON.stringify([
    state.ms,
    contents.toSorted(),
    items.map(itemText).sort(),
    answers.map((one) => one && itemText(one)),
  ]);
}

/** Returns the jobs that have failed, or were turned down and have only written what nobody reads, such as a log. */
function refusedJobs(run: Run): readonly string[] {
  const queried = run.steps.flatMap(({ access }) => access.queries);
  return run.jobs.flatMap(({ unit, error }) => {
    const steps = run.steps.filter(({ job }) => job === unit);
    const isTurnedDown =
      turnedDown(steps).length > 0 &&
      writesIn(steps).every(
        ({ server, access }) =>
          server !== null && access.changes.every((name) => name !== anything && !queried.includes(name)),
      );
    return error !== null || isTurnedDown ? unit : [];
  });
}

/**
 * Yields the most likely orders first. Throws if there are too many to run them all.
 * @param refused The callers that may be missing.
 */
export async function* unitOrders(
  testCase: Run,
  refused: readonly number[],
  runTestCase: (options: TestCaseOptions) => Promise<Run>,
  noise: Noise,
): AsyncIterable<Run> {
  const recordsStates = testCase.calls.length + testCase.jobs.length > mostPlainUnits;
  const stepUnits = testCase.steps.map(({ job, caller }) => job ?? letterOf(caller));
  const guesses = [[...new Set(stepUnits)], [...new Set(stepUnits.toReversed())].reverse()];
  const [calls, jobs] = [refused.map(letterOf), refusedJobs(testCase)];
  const omissions = new Map([[], [...calls, ...jobs], calls, jobs].map((all) => [all.join(), all]));
  for (const skipped of omissions.values()) for (const units of guesses) yield await runTestCase({ units, skipped });
  for (const skipped of omissions.values()) {
    const open: (readonly string[])[] = [[]];
    const seen = new Set<string>();
    for (const [count, units] of open.entries()) {
      if (count >= mostOrders)
        throw new Undecided(`a test case matches none of ${mostOrders} orders of its jobs, and there are more`);
      const run = await runTestCase({ units, skipped, ...(recordsStates && { recordsStates }) });
      yield run;
      const chosen = run.choices.map(([first]) => first!);
      for (let at = units.length; at < chosen.length; at += 1) {
        const state = run.states?.[at];
        if (state !== undefined && seen.size === seen.add(stateText(run, state, noise)).size) break;
        const contents = state?.contents ?? run.choices[at]!;
        const others = run.choices[at]!.filter((_, index) => index > 0 && contents.indexOf(contents[index]!) === index);
        open.push(...others.map((other) => [...chosen.slice(0, at), other]));
      }
    }
  }
}
