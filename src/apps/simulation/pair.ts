/**
 * A pair of calls and its sequential runs, in which one call runs after the other. `Pair` compares each concurrent run
 * with the sequential ones, and confirms a suspected problem before it becomes a finding.
 */
import { isCallBug } from '../../contract/finding-names.js';
import type { CallPlan, IgnoredDifference } from '../../contract/index.js';
import { Undecided } from './gates/gate.js';
import type { AppRunner, TestCaseOptions } from './app-runner.js';
import { hangText, type Run } from './record.js';
import { deservesRetry } from './retry.js';
import { differenceOf, sizeOf } from './rule/difference.js';
import { onlyTexts, type Noise } from './rule/noise.js';
import { bothOrders, evaluatePair } from './rule/rule.js';
import type { Suspicion } from './rule/suspicion.js';
import type { AppTestCase } from './test-case.js';
import { unitOrders } from './unit-orders.js';

/** A suspected problem that replays have confirmed. The steps of `run` include their source lines. */
export interface Confirmed {
  readonly testCase: AppTestCase;
  readonly run: Run;
  readonly suspicion: Suspicion;
  /** A run of one call, with source lines. Only set for a burst of calls, and for the holder in an exhausted pool. */
  readonly alone?: Run;
  /** True if the calls ran one after the other. */
  readonly isInTurn?: true;
}

/** Returns how far ahead a control run must start, so that a time in whole seconds moves as it can in this run. */
export const aheadFor = ({ ms }: Run): number => ms && Math.min(ms, 60_000) + 1000;

/** @param followsMemory True if the value was seen to depend on the earlier calls of its process. */
export const twoWays = (what: string, where: string, followsMemory = false): Undecided =>
  new Undecided(
    `${what} is not deterministic: two runs from the same rows and keys differ in ${where}. ${followsMemory ? 'The app keeps something in memory. Turn that off for the test, or' : 'The cause is not known. If the difference is harmless,'} name it in ignore`,
  );

/** Runs and evaluates a test case twice more. Returns null unless both replays give a suspicion with the same name. */
export async function replayed(
  testCase: AppTestCase,
  { name }: Suspicion,
  runTestCase: (options: TestCaseOptions) => Promise<Run>,
  evaluate: (run: Run) => Promise<Suspicion | null>,
): Promise<Confirmed | null> {
  if ((await evaluate(await runTestCase({})))?.name !== name) return null;
  const run = await runTestCase({ isTraced: true });
  const suspicion = await evaluate(run);
  if (run.isCutShort) throw new Undecided('background work was stopped in the middle of a test case');
  return suspicion?.name === name ? { testCase, run, suspicion } : null;
}

export class Pair {
  readonly testCase: AppTestCase;
  /** The sequential runs, by their options. */
  readonly #orders = new Map<string, { readonly run: Run; readonly options: TestCaseOptions }>();
  readonly #checked = new Set<Run>();
  /** The runs with later calls. Test cases that have left the same data share them. */
  #afterTestCases: { readonly actual: Run; readonly key: string; readonly run: Run }[] = [];

  /** @param later Extra calls to run after a test case, to reveal what it has left behind. */
  constructor(
    private readonly appRunner: AppRunner,
    private readonly noise: Noise,
    { calls, isOneProcess, tick, early }: Pick<AppTestCase, 'calls' | 'isOneProcess' | 'tick' | 'early'>,
    private readonly later: readonly CallPlan[],
    private readonly excuse: (ignoredDifference: IgnoredDifference) => void,
  ) {
    this.testCase = {
      calls,
      isOneProcess,
      switches: [],
      fault: null,
      ...(tick !== undefined && { tick }),
      ...(early !== undefined && { early }),
    };
  }

  async inOrder(order: readonly number[], more: TestCaseOptions = {}): Promise<Run> {
    const options = { order, ...more };
    const key = JSON.stringify(options);
    if (!this.#orders.has(key)) {
      const run = await this.appRunner.runTestCase(this.testCase, options);
      if (run.hanging !== null && more.later === undefined)
        throw new Undecided(`${hangText(run)}, even if the calls run one after the other`);
      this.#orders.set(key, { run, options });
    }
    return this.#orders.get(key)!.run;
  }

  /** Returns a finding if the user's `check` fails even when the calls run one after the other. */
  async failedOrder(): Promise<Confirmed | null> {
    for (const order of bothOrders) {
      if ((await this.inOrder(order)).failedCheck === null) continue;
      const run = await this.appRunner.stage.withoutTimeLimit(() =>
        this.appRunner.runTestCase(this.testCase, { order, isTraced: true }),
      );
      const suspicion = { name: 'check-fails', atOnce: `fail the check: ${run.failedCheck}`, focus: [] } as const;
      const testCase = { ...this.testCase, switches: order[0] === 0 ? [] : [{ caller: 0, step: 0 }] };
      if (run.failedCheck !== null) return { testCase, run, suspicion, isInTurn: true };
    }
    return null;
  }

  deservesRetry(run: Run): Promise<boolean> {
    return deservesRetry(run, this.noise, () => this.inOrder([0]));
  }

  /** Returns whether A alone has its usual outcome in spite of the fault. If not, any overlap would look like a race. */
  async toleratesFault(testCase: AppTestCase): Promise<boolean> {
    const run = await this.appRunner.runTestCase({ ...testCase, calls: testCase.calls.slice(0, 1) });
    const usual = this.noise.outcomeOf(await this.inOrder([0]));
    return sizeOf(differenceOf(this.noise.outcomeOf(run).items, usual.items)) === 0;
  }

  async #afterwards(testCase: AppTestCase, of: Run, options: TestCaseOptions): Promise<Run> {
    const order = [...this.#orders.values()].find(({ run }) => run === of)?.options;
    if (order !== undefined) return this.inOrder(order.order!, { ...order, ...options });
    const [key, { items }] = [JSON.stringify([options, of.fault?.kind]), this.noise.outcomeOf(of)];
    const isAlike = (other: Run): boolean =>
      other === of ||
      (!other.isHolding && !of.isHolding && sizeOf(differenceOf(items, this.noise.outcomeOf(other).items)) === 0);
    const known = this.#afterTestCases.find((one) => one.key === key && isAlike(one.actual));
    if (known === undefined)
      this.#afterTestCases.push({ actual: of, key, run: await this.appRunner.runTestCase(testCase, options) });
    return (known ?? this.#afterTestCases.at(-1)!).run;
  }

  evaluate(testCase: AppTestCase, run: Run): Promise<readonly Suspicion[]> {
    const { noise, appRunner, excuse } = this;
    return evaluatePair(run, {
      noise,
      excuse,
      postgres: appRunner.stage.servers.postgres,
      isQueried: ({ kind, name }) => appRunner.queried.has(`${kind === 'key' ? 'Redis' : 'PostgreSQL'} ${name}`),
      inOrder: async (order) => noise.outcomeOf(await this.inOrder(order)),
      otherOrders: (refused) => unitOrders(run, refused, (options) => this.inOrder(bothOrders[0], options), noise),
      afterwards: async (of, only) => {
        const { call, ...rest } = only ?? {};
        const options =
          call === undefined
            ? { later: this.later }
            : { ...rest, later: [{ name: call.name, id: call.id }], seesLater: true };
        return noise.outcomeOf(await this.#afterwards(testCase, of.run, options));
      },
    });
  }

  /** Repeats each sequential run: more slowly, with other random numbers, and with other ids. What differs is noise. */
  async #checkOrders(testCase: Run, isCareful: boolean): Promise<void> {
    const orders = [...this.#orders.values()];
    // A call that has drawn more random numbers than usual, as for a retry, has got other ones afterwards.
    const drawsAsUsual = testCase.answers.every((one, at) =>
      orders.some(({ run }) => (one?.draws ?? run.answers[at]?.draws) === run.answers[at]?.draws),
    );
    for (const { run, options } of orders.filter(
      (one) => !one.options.seesLater && (one.options.units?.length ?? 0) === 0,
    )) {
      if (!isCareful && this.#checked.has(run)) continue;
      const isFirst = !this.#checked.has(run);
      this.#checked.add(run);
      const runTestCase = (more: TestCaseOptions): Promise<Run> =>
        this.appRunner.runTestCase(this.testCase, { ...options, ...more });
      const unstable = this.noise.learn(run, await runTestCase({ aheadMs: aheadFor(testCase) }));
      if (unstable !== null) throw twoWays('one interleaving of the calls', unstable);
      if (options.order!.length < 2) continue;
      if (run.answers.some((one) => one?.draws !== 0))
        this.noise.learn(run, await runTestCase({ seed: 3 }), drawsAsUsual ? onlyTexts : undefined);
      if (isFirst) await this.noise.learnSequences(run, () => runTestCase({ shiftsSequences: true }));
    }
  }

  /**
   * Confirms the problem in `run` by replays. Returns null if it came only from values that differ between runs.
   * @param isCareful True to throw `Undecided` if a replay does not show a bug again. False returns null instead,
   * because a finding that does not count as a bug should not make the search undecided.
   */
  async confirm(
    testCase: AppTestCase,
    run: Run,
    isWanted: (one: Suspicion) => boolean,
    isCareful: boolean,
  ): Promise<Confirmed | null> {
    const runTestCase = (options: TestCaseOptions): Promise<Run> => this.appRunner.runTestCase(testCase, options);
    const evaluate = async (one: Run): Promise<Suspicion | null> => {
      if (isCareful && one !== run) this.#afterTestCases = [];
      return (await this.evaluate(testCase, one)).find(isWanted) ?? null;
    };
    await this.#checkOrders(run, isCareful);
    if ((await evaluate(run)) === null) return null;
    // Learns noise from a replay too, because some values are written only in this test case. This needs a replay with
    // the same steps, because otherwise a difference may be the race itself.
    const again = await runTestCase({});
    const stepsOf = ({ steps }: Run): string => steps.map(({ caller, access }) => `${caller}${access.verb}`).join();
    if (stepsOf(again) === stepsOf(run)) {
      this.noise.learn(run, again);
      await this.noise.learnSequences(run, () => runTestCase({ shiftsSequences: true }));
    }
    const left = await evaluate(run);
    if (left === null) return null;
    const confirmed = await replayed(testCase, left, runTestCase, evaluate);
    const isGrave = isCareful && isCallBug(left.name);
    if (confirmed === null && isGrave) throw new Undecided('a failing test case passed when it was replayed');
    if (confirmed?.run.hasBackground === true && left.name === 'race' && !(await this.inOrder([0, 1])).hasBackground)
      throw new Undecided('background work in the app wrote data during a test case');
    return confirmed;
  }
}
