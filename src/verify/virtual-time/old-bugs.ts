/** Finds out which bugs and warnings of a lock already exist in an older version of it. */
import type { LockFinding, StrategyPlan } from '../../contract/index.js';
import { faultKinds } from '../test-cases/faults.js';
import type { Outcome, Suspect } from '../test-cases/outcome.js';
import { parseTestCase, type TestCase } from '../test-cases/test-case.js';
import { withRunner } from './simulate.js';
import type { VirtualRunner } from './virtual-runner.js';

export interface Version {
  readonly strategy: StrategyPlan;
  readonly findings: readonly LockFinding[];
}

/** The delays of the network decide some races, so a test case without a fault is tried with several seeds. */
const seeds = 6;
/** Maximum number of test cases to run for each fault of a bug. Only bugs that need several faults reach it. */
const mostTestCases = 400;

const planOf = ({ story }: LockFinding): TestCase => parseTestCase(story!.text!, Object.keys(faultKinds));

/**
 * Returns the bugs of `now` that `before` has too. A bug is the same if the same kind of command breaks a rule
 * with the same clients and faults. The faults may be at any step, because source lines and step numbers can differ
 * between the versions.
 */
export async function oldBugsOf(before: Version, now: Version, signal: AbortSignal): Promise<readonly LockFinding[]> {
  const bugs = now.findings.filter(({ isMistake }) => isMistake);
  const alike = ({ kind }: LockFinding): readonly LockFinding[] =>
    before.findings.filter((one) => one.kind === kind && one.story !== undefined);
  const old = new Set(bugs.filter((one) => alike(one).some(({ story }) => story!.text === one.story!.text)));
  const open = (): readonly LockFinding[] => bugs.filter((one) => !old.has(one));
  if (open().length > 0)
    await withRunner({ strategy: before.strategy, signal }, async (runner) => {
      for (const bug of open())
        if (await breaksAtAnyStep(runner, planOf(bug), ({ kind }) => kind === bug.kind)) old.add(bug);
    });
  // A shortened test case may fail only with the timing of one version of the lock. So the test cases that fail with
  // `before` are also run with `now`.
  if (open().some((one) => alike(one).length > 0))
    await withRunner({ strategy: now.strategy, signal }, async (runner) => {
      for (const bug of open())
        for (const other of alike(bug)) {
          const { findings } = await runner.trace(planOf(other), {});
          if (findings.some(({ kind, finding }) => kind === bug.kind && finding.place === bug.place)) old.add(bug);
        }
    });
  return bugs.filter((one) => old.has(one));
}

/**
 * Returns the warnings that an older version shows too, with the same clients and faults. Its own search may have
 * missed them, or found them with other faults first.
 */
export async function oldWarningsOf(
  strategy: StrategyPlan,
  warnings: readonly LockFinding[],
  signal: AbortSignal,
): Promise<readonly LockFinding[]> {
  const replayable = warnings.filter(({ story }) => story?.text !== undefined);
  const old: LockFinding[] = [];
  if (replayable.length > 0)
    await withRunner({ strategy, signal }, async (runner) => {
      for (const warning of replayable)
        if (await breaksAtAnyStep(runner, planOf(warning), ({ name }) => name === warning.name)) old.push(warning);
    });
  return old;
}

async function breaksAtAnyStep(
  runner: VirtualRunner,
  testCase: TestCase,
  isSame: (suspect: Suspect) => boolean,
): Promise<boolean> {
  const breaks = ({ suspects }: Outcome): boolean => suspects.some(isSame);
  const variants = Array.from({ length: testCase.faults.length === 0 ? seeds : 0 }, (_, seed) => ({
    ...testCase,
    seed,
  }));
  let testCases = [{ ...testCase, faults: [] as TestCase['faults'] }];
  let outcomes = await runner.runTestCases([...testCases, testCase, ...variants], {});
  for (const fault of testCase.faults) {
    if (outcomes.some(breaks)) break;
    testCases = testCases
      .flatMap((one, at) => {
        const steps =
          fault.step === 0
            ? [0]
            : outcomes[at]!.steps.flatMap((step) => (step.process === fault.process ? step.number : []));
        return steps.map((step) => ({ ...one, faults: [...one.faults, { ...fault, step }] }));
      })
      .slice(0, mostTestCases);
    outcomes = await runner.runTestCases(testCases, {});
  }
  return outcomes.some(breaks);
}

/** Keeps only the first of several findings for one bug. A search with `isCompared` reports them separately. */
export function withoutVariants(bugs: readonly LockFinding[]): readonly LockFinding[] {
  const groupOf = ({ kind = '', rule, place, cure }: LockFinding): string =>
    `${rule} ${cure !== undefined || /^(deleted|overwritten|extended|shortened) /.test(kind) ? place : kind.split(' ')[0]}`;
  return bugs.filter((one) => one === bugs.find((other) => groupOf(other) === groupOf(one)));
}
