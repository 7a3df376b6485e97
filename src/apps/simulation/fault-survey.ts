/** Injects a fault at each step of a call that is then repeated, and records which rows and keys end up wrong. */
import type { AppRunner } from './app-runner.js';
import { faultTestCases, overlapTestCases } from './fault-test-cases.js';
import type { Pair } from './pair.js';
import type { Noise, Outcome } from './rule/noise.js';
import { differingParts, partsOf } from './rule/parts.js';
import { isRefused } from './rule/refusals.js';
import { bothOrders } from './rule/rule.js';
import type { AppTestCase, CallFault } from './test-case.js';

export interface FaultSurvey {
  readonly call: string;
  readonly fault: CallFault;
  /** The parts of rows and keys that the call writes. */
  readonly writes: readonly string[];
  /** `mismatches` has, for each sequential run without a fault, the parts that differ from that run. */
  readonly results: readonly { testCase: AppTestCase; mismatches: readonly (readonly string[])[] }[];
  readonly isComplete: boolean;
}

/** The budget for one call and one fault, as a number of requests that the app sends. */
const mostRequests = 3000;

export async function surveyFault(app: AppRunner, noise: Noise, pair: Pair, fault: CallFault): Promise<FaultSurvey> {
  const dataOf = ({ items }: Outcome) => items.filter(({ kind }) => kind !== 'effect');
  const alone = await pair.inOrder([0]);
  const call = alone.calls[0].name;
  const usual: Outcome[] = [];
  for (const order of [...bothOrders, [0], [1]]) usual.push(noise.outcomeOf(await pair.inOrder(order)));
  const testCases = faultTestCases([pair], new Map([[call, alone]]), [fault]).map((one) => one.testCase);
  const untilRequests = app.stage.requests + mostRequests;
  const results = [];
  for (const testCase of testCases) {
    const run = await app.runTestCase(testCase);
    if (run.hanging !== null || app.stage.requests > untilRequests) break;
    testCases.push(...overlapTestCases(testCase, run));
    const actual = noise.outcomeOf(run);
    // A lost update matches the run of a single call, so that run counts only if a call has failed or was refused.
    const allowed = [0, 1].some((caller) => isRefused(actual, caller, usual)) ? usual : usual.slice(0, 2);
    results.push({ testCase, mismatches: allowed.map((one) => differingParts(dataOf(actual), dataOf(one))) });
  }
  const writes = [...new Set(dataOf(noise.outcomeOf(alone)).flatMap(partsOf))];
  return { call, fault, writes, results, isComplete: results.length === testCases.length };
}
