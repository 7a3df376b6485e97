/** Makes the cells that come from test cases: those that the search has run already, and those of the events. */
import { commandLine } from '../base/command-line.js';
import { shellQuoted } from '../base/shell-text.js';
import type { LockTest, Plan, StrategyPlan } from '../contract/index.js';
import type { Runner } from '../verify/findings/search.js';
import { lookAtLock } from '../verify/own-lock/first-look.js';
import { openStoredLocks, withOwnServers } from '../verify/own-lock/lock-test.js';
import { RealRunner } from '../verify/real-time/real-runner.js';
import { testCaseText, type TestCase } from '../verify/test-cases/test-case.js';
import { lockWords } from '../verify/virtual-time/refusal.js';
import { withRunner } from '../verify/virtual-time/simulate.js';
import { emptyCell, interrupted, isOpen, reasonOf, type ScorecardCell } from './cell.js';
import { testCasesOf, trialTestCase } from './event-test-cases.js';
import { events } from './events.js';
import { traceLines, type SearchedEvent } from './verdicts/of-search.js';
import { verdictOf } from './verdicts/verdict.js';
import type { EventName, SimulatedEvent } from './event-names.js';

const isRealTime = (lockTest: LockTest | undefined): boolean => lockTest?.coverage?.time === 'real';

function testCaseCell(event: EventName, design: StrategyPlan, isReal: boolean, testCase?: string): ScorecardCell {
  const words = [...lockWords(design)];
  if (isReal && design.backend === 'redis') words.push('--real-time');
  if (testCase !== undefined) words.push('--story', testCase);
  const command = commandLine(`simulate ${words.map(shellQuoted).join(' ')}`);
  return emptyCell({ event, fault: 'story', prediction: null, command }, '');
}

/** Returns the cells that the search has decided. Each one replaces a run with the same event. */
export function cellsOfSearch(design: StrategyPlan, lockTest: LockTest): ScorecardCell[] {
  const { ttlMs, findings } = lockTest;
  const testCaseOf = (name: string) => findings.find((one) => one.name === name)?.story?.text;
  const testCases: readonly (readonly [SearchedEvent, string | undefined])[] = [
    ['job throws', `ttl=${ttlMs},p1@0+400:fails,p2@100+400`],
    ['job outlasts the TTL', `ttl=${ttlMs},p1@0+${2 * ttlMs},p2@rival`],
    ['connection breaks', testCaseOf('never-reconnects') ?? testCaseOf('works-after-disconnect')],
  ];
  return testCases
    .map(([event, testCase]) => ({
      ...testCaseCell(event, design, isRealTime(lockTest), testCase),
      ...verdictOf({ lockTest, event }),
      trials: 1,
    }))
    .filter(({ outcome }) => outcome !== 'not tested');
}

async function withRealRunner(plan: Plan, signal: AbortSignal, use: (runner: Runner) => Promise<void>): Promise<void> {
  const [strategy] = plan.strategies;
  const others = (await lookAtLock(strategy)).servers;
  await withOwnServers(strategy, plan, async (setup) => {
    const stored = await openStoredLocks(setup);
    const runner = new RealRunner({ ...setup, signal }, stored, others, {});
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(() => stored.close?.());
    cleanUp.defer(() => runner.close());
    await runner.prepare();
    await use(runner);
  });
}

async function run(
  runner: Runner,
  design: StrategyPlan,
  event: SimulatedEvent,
  plan: TestCase,
): Promise<ScorecardCell> {
  const cell = testCaseCell(event, design, runner.time === 'real', testCaseText(plan));
  if (!runner.canRun(plan)) return { ...cell, why: 'this test case needs the simulated clock' };
  const { story, times, findings } = await runner.trace(plan, {});
  const mistake = findings.at(0)?.finding.story?.mistake ?? null;
  const verdict = verdictOf({ event, plan, facts: runner.facts, times, mistake });
  return {
    ...cell,
    ...verdict,
    trials: 1,
    story: traceLines(story),
    ...(runner.time === 'virtual' && { simulated: true }),
  };
}

const slowestFirst = (a: ScorecardCell, b: ScorecardCell): number =>
  Number(isOpen(a)) - Number(isOpen(b)) || (b.ms ?? 0) - (a.ms ?? 0);

/** Runs the test cases of all events that apply to the first lock of the plan. */
export async function runEvents(
  plan: Plan,
  lockTest: LockTest | undefined,
  signal: AbortSignal,
): Promise<ScorecardCell[]> {
  const [design] = plan.strategies;
  const names = events.flatMap((event) => event.story?.(design) ?? []);
  const cells: ScorecardCell[] = [];
  const runAll = async (runner: Runner): Promise<void> => {
    const [{ steps }] = await runner.runTestCases([trialTestCase(runner.facts)], {});
    const job = steps.find(({ process, isJob }) => process === 1 && isJob);
    if (job === undefined) return;
    for (const event of names) {
      const finished: ScorecardCell[] = [];
      for (const testCase of testCasesOf(event, runner.facts, job.number))
        finished.push(await run(runner, design, event, testCase));
      cells.push(finished.toSorted(slowestFirst)[0]);
    }
  };
  let why = 'no job started, even without a fault';
  try {
    signal.throwIfAborted();
    if (names.length > 0)
      await (isRealTime(lockTest)
        ? withRealRunner(plan, signal, runAll)
        : withRunner({ strategy: design, signal }, runAll));
  } catch (error) {
    why = signal.aborted ? interrupted : reasonOf(error);
  }
  return names.map((event, at) => cells.at(at) ?? { ...testCaseCell(event, design, isRealTime(lockTest)), why });
}
