/** Makes one run in a process of its own. Takes the options and prints the outcome, both as JSON. */
import type { FailoverResult } from '../../src/contract/failover.js';
import { openCatalogue, resolvePlan } from '../../src/index.js';
import { isViolation } from '../../src/verify/checks/shared/run-checks.js';
import { runBenchmark } from '../../src/measure/run/benchmark.js';

export interface Outcome extends FailoverResult {
  readonly isHeldTwice: boolean;
}

const options = JSON.parse(process.argv[2]) as Record<string, string>;
const plan = resolvePlan(options, await openCatalogue(options), 1);
const { runs } = await runBenchmark(plan, { out: process.argv[3], control: false, searches: false });
const [{ failover, verdicts }] = runs;
if (failover === undefined) throw new Error('the run had no failover');
const isHeldTwice = verdicts.some((verdict) => verdict.check === 'mutual-exclusion' && isViolation(verdict));
console.log(JSON.stringify({ ...failover, isHeldTwice } satisfies Outcome));
