/**
 * Searches for bugs in an app's calls. It first runs each call alone. Then it runs
 * interleavings of all pairs of calls, the most promising ones first. Then it runs many copies of each call at once (a
 * burst of calls), and injects faults. Last, it runs a seeded sample of interleavings with more than two switches.
 */
import { nowMs } from '../../base/clock.js';
import { seededRandom } from '../../base/random.js';
import type { CallPlan, CallsCoverage } from '../../contract/index.js';
import { placeText } from '../../verify/findings/words.js';
import { CallFindings } from './call-findings.js';
import { callBurstSizes, tryCallBurst } from './call-burst.js';
import { mostHeldMs } from './scheduler.js';
import { arrivalsIn, lastWakingIn } from './leases.js';
import { tryTick } from './ticks.js';
import { surveyFault, type FaultSurvey } from './fault-survey.js';
import { faultTestCases, overlapTestCases } from './fault-test-cases.js';
import { conflicts, rankOf } from './forks.js';
import { Undecided, Untestable } from './gates/gate.js';
import { Pair, type Confirmed } from './pair.js';
import type { AppRunner } from './app-runner.js';
import { failureOf, type Run } from './record.js';
import { subjectsOf } from './rule/items.js';
import { Noise } from './rule/noise.js';
import { writesIn } from './rule/refusals.js';
import { bothOrders } from './rule/rule.js';
import {
  appCallsIn,
  callsBeforeTicks,
  callFaults,
  callsOf,
  ids,
  isCallBurst,
  narrowName,
  noCall,
  type CallFault,
  type AppTestCase,
} from './test-case.js';
import { TimeUp } from './stage.js';
import { withOwnPlaces } from './step-lines.js';
import type { Suspicion } from './rule/suspicion.js';
import { failureText, warmUp, whySqlFails } from './warm-up.js';
import { Untested } from './untested.js';

export interface SearchOptions {
  /** Faults after which a wrong outcome counts as a bug. If the list is not empty, no other faults are injected. */
  readonly faults: readonly CallFault[];
  /** Names of findings that do not count, such as `race`, `race:pay+refund` or `race:pay@one-id`. */
  readonly accepted: readonly string[];
  readonly seed: number;
  /**
   * Number of interleavings to run. Default: all with up to two switches between the calls, and a sample of those with
   * more switches, within a budget of requests
   */
  readonly stories?: number;
  /** Limits the time of the whole search. Only the replays that confirm a bug can take longer. */
  readonly forMs?: number;
  /** True for a comparison of two versions: a bug shortens no search, and only `survey` injects faults. Default: false */
  readonly isCompared?: boolean;
  /** Searches only the pairs of these calls, in all orders with up to this number of switches. Default: no such limit */
  readonly only?: { readonly calls: readonly string[]; readonly mostSwitches: number };
  /** Compares only these parts of an outcome, as `partsOf` names them. Default: all */
  readonly parts?: readonly string[];
  onNote?(text: string): void;
  onProgress?(finished: number, leftMs: number): void;
}

interface Task {
  readonly rank: number;
  readonly pair: Pair;
  readonly testCase: AppTestCase;
  /** True if the second call arrives as the first one wakes up. No other late call gets switches. */
  readonly isAtWaking?: true;
}

/** The default budgets for interleavings and for faults, as numbers of requests that the app sends. */
const orderWork = 15_000;
const faultWork = 3000;
/** Share of `forMs` after which bursts of calls and faults get their turn. */
const orderShare = 0.7;
/** Number of interleavings for each call if no call succeeds. They find the lost count of failed logins, for example. */
const ordersIfAllFail = 6;
const leastSample = 10;
const mostSwitches = 6;
/** Number of orders that a pair of calls still gets after a bug, with one id and with two, to find a graver one. */
const ordersAfterBug = 12;

export class CallSearch {
  readonly findings: CallFindings;
  /** The reason for each test case without a result. */
  readonly undecided: string[] = [];
  /** Number of test cases by their kind. */
  readonly played: Record<string, number> = {};
  /** Number of planned test cases with a fault, including those that were not run. */
  faultTestCases = 0;
  /** With `isCompared`: all that the calls have changed. */
  readonly changed = new Set<string>();
  readonly #noise: Noise;
  readonly #alone = new Map<string, Run>();
  readonly #pairs = new Set<Pair>();
  readonly #conflicts = new Map<string, boolean>();
  readonly #afterBug = new Map<string, number>();
  readonly #postponed = new Set<string>();
  readonly #open: Task[] = [];
  readonly #deeper: Task[] = [];
  readonly #untested: Untested;
  /** The pairs of calls, such as `pay+refund`, whose requests have been interleaved in some test case. */
  readonly #interleaved = new Set<string>();
  /** The parts of the search that have not ended, besides the interleavings. */
  readonly #unfinished = new Set<'crowds' | 'faults'>();
  /** A run of each call that has failed in all test cases. */
  #throwing: readonly Run[] = [];
  readonly #secondConnections: { name: string; place: string | null }[] = [];
  #callBurst = 0;
  #endMs = Infinity;
  #firstRequest = 0;

  constructor(
    private readonly appRunner: AppRunner,
    private readonly options: SearchOptions,
  ) {
    this.#noise = new Noise(appRunner.loaded.ignore, options.parts);
    this.#untested = new Untested(appRunner, this.#alone);
    this.findings = new CallFindings(options.accepted, options.faults, options.isCompared === true);
  }

  get stories(): number {
    return Object.values(this.played).reduce((sum, count) => sum + count, 0);
  }

  get isComplete(): boolean {
    return this.#open.length + this.#unfinished.size === 0;
  }

  get #hasBug(): boolean {
    return this.findings.hasBug;
  }

  get #work(): number {
    return this.appRunner.stage.requests - this.#firstRequest;
  }

  get coverage(): CallsCoverage {
    const orders = this.played['orders'] ?? 0;
    return {
      names: this.appRunner.loaded.names,
      pairs: [this.#pairs.size, new Set([...this.#pairs, ...this.#open.map(({ pair }) => pair)]).size],
      orders: [orders, orders + this.#open.length],
      crowd: this.#callBurst,
      ...(this.#secondConnections.length > 0 && { secondConnections: this.#secondConnections }),
      requests: this.#work,
      notCompared: [
        ...new Set([
          ...this.#noise.notCompared,
          ...this.findings.excused.flatMap(({ rule, ignore }) =>
            rule === 'unread-key' && ignore ? `the key ${ignore.join(', ')}` : [],
          ),
        ]),
      ],
      excused: this.findings.excused,
      notTested: this.#untested.all,
      jobs: this.#untested.testedJobs,
      alwaysThrowing: this.#throwing.map(({ calls, answers }) => ({
        name: calls[0]!.name,
        error: failureOf(answers[0]!)!,
      })),
      pairsLeftOut: this.#pairsLeftOut,
      unfinished: [...this.#unfinished],
    };
  }

  /** Returns whether one of the two calls writes a table or key that the other one uses. */
  #haveConflict({ calls }: AppTestCase): boolean {
    return this.#conflicts.getOrInsertComputed(callsOf({ calls }), () => {
      const [one, other] = calls.map(({ name }) => this.#alone.get(name)!.steps);
      return one!.some((step) => conflicts(step, other!));
    });
  }

  /** The pairs of calls that have conflicting requests, but whose first interleaving is still to be run. */
  get #pairsLeftOut(): readonly (readonly string[])[] {
    const testCases = this.#open
      .filter(({ pair, testCase }) => this.#rankOfPair(pair) === 0 && !this.#interleaved.has(callsOf(testCase)))
      .flatMap(({ testCase }) => (this.#haveConflict(testCase) ? testCase : []));
    return [
      ...new Map(
        testCases.map((testCase) => [callsOf(testCase), testCase.calls.map(({ name }) => name).sort()]),
      ).values(),
    ];
  }

  #noteSecondConnection(name: string): void {
    const { stage } = this.appRunner;
    if (stage.secondConnection === null) return;
    const { place } = stage.secondConnection;
    this.#secondConnections.push({ name, place: place && placeText(place) });
    stage.secondConnection = null;
  }

  async #warmUp(names: readonly string[]): Promise<void> {
    this.#firstRequest = this.appRunner.stage.requests;
    this.appRunner.stage.secondConnection = null;
    for (const name of names) {
      this.#alone.set(name, await warmUp(this.appRunner, this.#noise, name));
      this.#noteSecondConnection(name);
    }
    await this.#untested.noteTimers();
    const { whyUndecided } = this.#untested;
    if (whyUndecided !== null) this.undecided.push(whyUndecided);
  }

  #pairOf(testCase: Pick<AppTestCase, 'calls' | 'isOneProcess' | 'tick' | 'early'>): Pair {
    const isWriting = ({ name }: CallPlan): number => writesIn(this.#alone.get(name)!.steps).length;
    const used = [...new Set(testCase.calls.map(({ id }) => id))];
    // Calls that write less come first, because a call that writes may repair the wrong data that the test case has
    // left.
    const later = [...this.#alone.keys()].flatMap((name) => used.map((id) => ({ name, id })));
    return new Pair(
      this.appRunner,
      this.#noise,
      testCase,
      later.sort((a, b) => isWriting(a) - isWriting(b)),
      (ignoredDifference) => this.findings.excuse(ignoredDifference),
    );
  }

  /** Returns what a fault does to the data of one call, or null if a test case has no result. It adds no finding. */
  survey(name: string, fault: CallFault): Promise<FaultSurvey | null> {
    return this.#counted(fault, async () => {
      if (!this.#alone.has(name)) await this.#warmUp([name]);
      const pair = this.#pairOf({ calls: [0, 1].map(() => ({ name, id: ids[0] })), isOneProcess: false });
      return surveyFault(this.appRunner, this.#noise, pair, fault);
    });
  }

  /** Runs one given test case. */
  async replay(testCase: AppTestCase): Promise<void> {
    const names = testCase.calls.map(({ name }) => name);
    await this.#warmUp([...new Set([...this.appRunner.loaded.names, ...names])]);
    if (isCallBurst(testCase)) {
      await this.#runCallBurst(testCase);
      return this.#noteThrowing(names);
    }
    if (testCase.tick !== undefined) {
      if ((this.appRunner.stage.jobs.handlers[testCase.tick]?.kind ?? 'queue') === 'queue')
        throw new Undecided(
          'the app has no such timer or cron job. It may have changed since the test case was recorded',
        );
      const { early, ...usual } = this.#pairOf(testCase).testCase;
      const { confirmed } = await tryTick(this.appRunner, this.#noise, usual);
      if (testCase.switches.length === 0 && early === undefined) await this.#report(confirmed);
    }
    const pair = this.#pairOf(testCase);
    this.#pairs.add(pair);
    await this.#report(await pair.failedOrder());
    // After a repair, the first call of B may do its work. A second call would then be one too many.
    const { hasRetry, ...plain } = testCase;
    const wanted = hasRetry && (await pair.deservesRetry(await this.appRunner.runTestCase(plain))) ? testCase : plain;
    const run = this.#hasBug ? null : await this.#runTestCase(pair, wanted, testCase.fault?.kind ?? 'orders');
    this.#noteThrowing(names);
    if (
      run !== null &&
      (run.switchedAt.length < testCase.switches.length || (testCase.fault !== null && run.fault === null))
    )
      throw new Undecided(
        'the calls never reach a step of this test case. They may have changed since it was recorded',
      );
  }

  async search(): Promise<void> {
    const { appRunner, options } = this;
    const { names } = appRunner.loaded;
    appRunner.stage.endMs = this.#endMs = nowMs() + (options.forMs ?? Infinity);
    this.#unfinished.add('crowds').add('faults');
    await this.#searchAll().catch((error: unknown) => {
      if (!(error instanceof TimeUp)) throw error;

      const ended = (before: string): void => void this.undecided.push(`--for ended before ${before}. Allow more time`);
      if (this.#alone.size < names.length || this.stories === 0) ended('any calls had run concurrently');
      else if (this.#pairsLeftOut.length > 0) ended('each pair of calls had run concurrently');
      else if (options.faults.some((kind) => this.played[kind] === undefined)) ended('each fault was tried');
    });
    appRunner.stage.endMs = Infinity;
    this.#noteThrowing([...this.#alone.keys()]);
  }

  /**
   * Throws if the calls do nothing that can be evaluated. Returns true if all of them fail, but still change something.
   */
  #checkAlone(): boolean {
    if (this.appRunner.loaded.names.length === 0) return false;
    const runs = [...this.#alone.values()];
    const first = `${runs[0]!.calls[0]!.name} ${failureText(runs[0]!)}`;
    const isIdle =
      this.appRunner.stage.jobs.fed.size === 0 &&
      runs.every((run) => this.#noise.outcomeOf(run).items.length + run.keys.length + run.jobs.length === 0);
    if (this.appRunner.succeeded.size > 0) {
      if (isIdle) throw new Undecided(`no call changes a row or a key, or has an effect. ${first}`);
      return false;
    }
    const rejected = runs.map(whySqlFails).find((one) => one !== null);
    const why = `no call succeeds. ${rejected ?? `${first}. If this is the correct result, make the call return something else`}`;
    if (isIdle || rejected !== undefined) throw new Undecided(why);
    this.options.onNote?.(`no call succeeds: ${first}. Only a few interleavings are tested`);
    this.undecided.push(why);
    return true;
  }

  async #searchAll(): Promise<void> {
    const { appRunner, options } = this;
    const names = options.only?.calls ?? appRunner.loaded.names;
    await this.#warmUp(callsBeforeTicks(appRunner.loaded.names));
    const doAllFail = this.#checkAlone();
    const mostOrders = options.stories ?? (doAllFail ? ordersIfAllFail * names.length : Infinity);
    for (const isOneProcess of [false, true])
      for (const id of ids)
        for (const first of names)
          for (const second of names) {
            const pair = this.#pairOf({
              calls: [
                { name: first, id: ids[0] },
                { name: second, id },
              ],
              isOneProcess,
            });
            this.#open.push({ rank: this.#rankOfPair(pair) - 1, pair, testCase: pair.testCase });
          }
    const starts = this.#open.map(({ pair }) => pair);
    // Adds test cases in which both calls start together. If the calls share a connection, only such a start can put a
    // request of the second call between two requests of the first call.
    for (const pair of starts.filter(({ testCase }) => testCase.isOneProcess))
      this.#open.push({ rank: this.#rankOfPair(pair), pair, testCase: { ...pair.testCase, isTogether: true } });
    await this.#addTimedTestCases(starts);
    await this.#addJobsAlone();
    const isLimited = options.stories === undefined && options.forMs === undefined;
    const mayGoOn = (): boolean => {
      const orders = (this.played['orders'] ?? 0) + (this.played['random'] ?? 0);
      return orders < mostOrders && (!isLimited || this.#work < orderWork + 1000 * names.length);
    };
    // Pairs with a conflict come first until each has had an interleaving.
    const rankNow = ({ rank, pair, testCase }: Task): number => {
      if (this.#postponed.size > 0 && this.#postponed.has(narrowName('', testCase))) return rank + 100;
      const isUrgent =
        this.#rankOfPair(pair) === 0 && !this.#interleaved.has(callsOf(testCase)) && this.#haveConflict(testCase);
      return isUrgent ? rank - 100 - 10 * testCase.switches.length : rank;
    };
    const runOrders = async (untilMs: number): Promise<void> => {
      while (this.#open.length > 0 && mayGoOn() && (nowMs() < untilMs || this.#pairsLeftOut.length > 0)) {
        const ranks = this.#open.map(rankNow);
        const at = ranks.indexOf(ranks.reduce((a, b) => Math.min(a, b)));
        await this.#runTask(this.#open[at]!, 'orders');
        this.#open.splice(at, 1);
      }
    };
    await runOrders(this.#endMs - (1 - orderShare) * (options.forMs ?? 0));
    if (appRunner.succeeded.size === 0 && options.faults.length === 0) return;
    for (const name of names)
      for (const size of callBurstSizes) {
        const calls = Array.from({ length: size }, () => ({ name, id: ids[0] }));
        const testCase = { calls, isOneProcess: true, switches: [], fault: null };
        const isStuck = this.findings.bugsOf(testCase).some(({ suspicion }) => suspicion.harm === undefined);
        const run = isStuck ? null : await this.#runCallBurst(testCase);
        if ((run?.connections ?? 0) < size) break;
      }
    this.#unfinished.delete('crowds');
    if (!this.#hasBug && options.forMs !== undefined) await this.#untested.watchBackground();
    if (!options.isCompared) await this.#runFaults(starts.filter((pair) => this.#rankOfPair(pair) === 0));
    this.#unfinished.delete('faults');
    await runOrders(Infinity);
    if (options.isCompared) return;
    const random = seededRandom(options.seed, 'orders');
    const sample = isLimited ? Math.max(leastSample, (this.played['orders'] ?? 0) / 4) : Infinity;
    for (let left = sample; left > 0 && this.#deeper.length > 0 && mayGoOn(); left -= 1)
      await this.#runTask(this.#deeper.splice(Math.floor(random() * this.#deeper.length), 1)[0]!, 'random');
    if (!this.#hasBug && options.forMs === undefined) await this.#untested.watchBackground();
  }

  /** Adds the ticks of a file without calls. Throws if none of them can be evaluated. */
  async #addJobsAlone(): Promise<void> {
    if (this.appRunner.loaded.names.length > 0) return;
    await this.#addTimedTestCases([this.#pairOf({ calls: [noCall, noCall], isOneProcess: false })]);
    // The baseline of a comparison may have had nothing to do.
    if (this.options.only === undefined && this.#untested.testedJobs.length === 0)
      throw new Undecided(`the file has no calls, and no job could be tested: ${this.#untested.all.join(', ')}`);
  }

  /** Adds the test cases in which B arrives late, a job meets its own call, or a timer ticks. */
  async #addTimedTestCases(starts: readonly Pair[]): Promise<void> {
    const { appRunner } = this;
    const { handlers, independent } = appRunner.stage.jobs;
    const arrivals = new Map<string, readonly number[]>();
    for (const pair of starts.filter(({ testCase }) => !testCase.isOneProcess)) {
      const { testCase } = pair;
      const [{ name, id }, second] = testCase.calls as [CallPlan, CallPlan];
      const alone = this.#alone.get(name)!;
      if (!arrivals.has(name))
        arrivals.set(
          name,
          alone.ms === 0 ? [] : arrivalsIn(await appRunner.runTestCase(testCase, { order: [0], findsLeases: true })),
        );
      // The first arrival ranks like the most promising switch, so that a short search also sees a lease run out.
      for (const [at, arrivesMs] of this.#haveConflict(testCase) ? arrivals.get(name)!.entries() : [])
        this.#open.push({
          rank: (at === 0 && second.id === id ? 0 : 2 + at / 2) + this.#rankOfPair(pair),
          pair,
          testCase: { ...testCase, arrivesMs },
        });
      // No switch holds the second call back for a long sleep, so it would never meet the steps that follow.
      const wakingMs = second.id === id && this.#haveConflict(testCase) ? lastWakingIn(alone, mostHeldMs) : undefined;
      if (wakingMs !== undefined)
        this.#open.push({
          rank: 0.5,
          pair,
          testCase: { ...testCase, arrivesMs: Math.floor(wakingMs) },
          isAtWaking: true,
        });
      const hasFreeJobs =
        alone.jobs.length > 0 && (independent.has(name) || alone.jobs.every(({ isInCall }) => !isInCall));
      if (hasFreeJobs && second.name === name && second.id !== id)
        this.#open.push({ rank: 0.5, pair, testCase: { ...testCase, isCrossed: true } });
    }
    for (const [tick, { kind }] of handlers.entries())
      for (const [name, times] of kind === 'queue' ? [] : arrivals)
        await this.#addTickTestCases(
          starts
            .filter((one) => this.#rankOfPair(one) === 0 && one.testCase.calls[0]!.name === name)
            .map(({ testCase }) => ({ ...testCase, tick })),
          times,
        );
  }

  /**
   * @param testCases One for each second call, with the same first call and the same tick.
   * @param arrivals The times at which the first call sleeps.
   */
  async #addTickTestCases(testCases: readonly AppTestCase[], arrivals: readonly number[]): Promise<void> {
    const { appRunner } = this;
    const own = testCases.find(({ calls }) => calls[0]!.name === calls[1]!.name)!;
    const tried = await this.#counted('ticks', () => tryTick(appRunner, this.#noise, own), own.tick);
    if (!tried?.steps.length) return;
    const add = (testCase: AppTestCase, times: readonly number[]): void => {
      const pair = this.#pairOf(testCase);
      this.#open.push(
        { rank: 0.5, pair, testCase },
        ...times.map((arrivesMs, at) => ({ rank: at === 0 ? 0.6 : 2, pair, testCase: { ...testCase, arrivesMs } })),
      );
    };
    const writes = writesIn(tried.steps).length > 0;
    if (writes) {
      this.#untested.noteTick(own.tick!, tried.steps);
      await this.#report(tried.confirmed);
      // The tick of the other process, or a call, can also come while this tick sleeps.
      const [fromMs, toMs] = [tried.steps[0]!.atMs, tried.steps.at(-1)!.atMs];
      const late =
        toMs === fromMs ? [] : arrivalsIn(await appRunner.runTestCase(own, { order: [0], findsLeases: true }));
      for (const testCase of testCases)
        add(
          testCase,
          late.filter((ms) => ms > fromMs),
        );
    }
    if (!tried.steps.some((step) => conflicts(step, this.#alone.get(own.calls[0]!.name)!.steps))) return;
    if (writes) add({ ...own, early: 0 }, []);
    // A tick that is idle before and after a call can still find work while that call runs.
    add({ ...own, early: 1 }, arrivals);
  }

  #noteThrowing(names: readonly string[]): void {
    if (this.#hasBug) return;
    this.#throwing = [...new Set(names)].flatMap((name) =>
      this.appRunner.succeeded.has(name) ? [] : this.#alone.get(name)!,
    );
    this.undecided.push(...this.#throwing.flatMap((run) => whySqlFails(run) ?? []));
  }

  #rankOfPair({ testCase: { calls, isOneProcess } }: Pair): number {
    return (isOneProcess ? 2.2 : 0) + (calls[0]!.id === calls[1]!.id ? 0 : 0.1);
  }

  /** Counts a test case of calls that already have a bug. Returns true if they get no further one. */
  #hasHadEnough(testCase: AppTestCase): boolean {
    const bugs = this.findings.bugsOf(testCase);
    if (bugs.length === 0 || (this.options.isCompared && !this.appRunner.isSpoiled)) return false;
    // A test case that hangs costs a new start of the app.
    const cost = this.appRunner.isSpoiled ? ordersAfterBug / 3 : 1;
    const count = (this.#afterBug.get(narrowName('', testCase)) ?? 0) + cost;
    this.#afterBug.set(narrowName('', testCase), count);
    return count > ordersAfterBug;
  }

  async #runTask(task: Task, kind: string): Promise<void> {
    const { pair, testCase } = task;
    if (this.#hasHadEnough(testCase)) return;
    if (!this.#pairs.has(pair) && testCase.tick === undefined) await this.#report(await pair.failedOrder());
    this.#pairs.add(pair);
    const run = await this.#runTestCase(pair, testCase, kind);
    const { switches, isOneProcess } = testCase;
    if (run === null || run.switchedAt.length < switches.length || switches.length >= mostSwitches) return;
    if (switches.length > 0 && this.#rankOfPair(pair) === 0) this.#interleaved.add(callsOf(testCase));
    if (testCase.hasRetry || (testCase.arrivesMs !== undefined && !task.isAtWaking)) return;
    if (!task.isAtWaking && (await pair.deservesRetry(run)))
      this.#open.push({ ...task, testCase: { ...testCase, hasRetry: true } });
    const usual = [];
    for (const order of bothOrders) usual.push(...(await pair.inOrder(order)).steps);
    const counts = new Map<number, number>();
    for (const fork of run.forks) {
      const own = rankOf(run, fork, usual, isOneProcess);
      if (own === null) continue;
      // Each further switch in this run ranks a little later. So the pairs of calls take turns, and a call with many
      // steps cannot use up the whole budget of requests.
      const turn = counts.set(own, (counts.get(own) ?? 0) + 1).get(own)!;
      const rank = own + 3 * switches.length + this.#rankOfPair(pair) + Math.min(0.9, turn / 50);
      const next = { ...testCase, switches: [...switches, { caller: fork.caller, step: fork.step }] };
      (switches.length < (this.options.only?.mostSwitches ?? 2) ? this.#open : this.#deeper).push({
        ...task,
        rank,
        testCase: next,
      });
    }
  }

  /** Counts a test case, and runs it. Returns null if it has no result. */
  async #counted<T>(kind: string, runTestCase: () => Promise<T>, tick?: number): Promise<T | null> {
    if (tick !== undefined && this.#untested.failedTicks.has(tick)) return null;
    const count = (): void => void (this.played[kind] = (this.played[kind] ?? 0) + 1);
    this.options.onProgress?.(this.stories + 1, this.#endMs - nowMs());
    try {
      const result = await runTestCase();
      count();
      return result;
    } catch (error) {
      if (!(error instanceof Undecided) || error instanceof Untestable) throw error;
      count();
      if (tick !== undefined) this.#untested.failedTicks.set(tick, error.message);
      // A story with a fault can make the search undecided only if the user has asked for faults with `--fault`.
      else if (!callFaults.some((fault) => fault === kind) || this.options.faults.length > 0)
        this.undecided.push(error.message);
      return null;
    }
  }

  #runTestCase(pair: Pair, testCase: AppTestCase, kind: string): Promise<Run | null> {
    return this.#counted(
      kind,
      async () => {
        const run = await this.appRunner.runTestCase(testCase);
        if (testCase.tick !== undefined)
          this.#untested.noteTick(
            testCase.tick,
            run.steps.filter(({ job }) => job?.includes('.tick')),
          );
        if (this.options.isCompared)
          for (const name of this.#noise.outcomeOf(run).items.flatMap((item) => subjectsOf(item, item.fields.keys())))
            this.changed.add(name);
        const isNew = (suspicion: Suspicion): boolean => !this.findings.isKnown({ testCase, suspicion });
        for (const suspicion of testCase.fault !== null && run.fault === null
          ? []
          : await pair.evaluate(testCase, run)) {
          if (!isNew(suspicion)) continue;
          const isBug = this.findings.isMistake({ testCase, suspicion });
          const confirm = async (): Promise<void> =>
            this.#reportWithPool(await pair.confirm(testCase, run, isNew, isBug));
          await (isBug && !this.#hasBug ? this.appRunner.stage.withoutTimeLimit(confirm) : confirm());
        }
        return run;
      },
      testCase.tick,
    );
  }

  #runCallBurst(testCase: AppTestCase): Promise<Run | null> {
    return this.#counted('crowds', async () => {
      const { run, confirmed } = await tryCallBurst(
        this.appRunner,
        this.#noise,
        testCase,
        this.#alone.get(testCase.calls[0]!.name)!,
        this.findings.bugsOf(testCase).length === 0,
      );
      this.#callBurst = Math.max(this.#callBurst, testCase.calls.length);
      await this.appRunner.stage.withoutTimeLimit(() => this.#reportWithPool(confirmed));
      return run;
    });
  }

  async #runFaults(pairs: readonly Pair[]): Promise<void> {
    const { faults } = this.options;
    const tasks = faultTestCases(pairs, this.#alone, faults.length > 0 ? faults : callFaults);
    const untilWork = this.#work + (faults.length > 0 ? orderWork : faultWork);
    const costly = new Set<CallFault>();
    this.faultTestCases = tasks.length;
    for (const [at, { pair, testCase }] of tasks.entries()) {
      if (faults.length === 0 && at === this.options.stories) break;
      // Notes about faults are of no use while calls fail without one.
      const isBroken = faults.length === 0 ? this.#hasBug : this.findings.bugsOf(testCase).length > 0;
      if (isBroken || this.#work > untilWork || costly.has(testCase.fault.kind)) continue;
      const run = await this.#runTestCase(pair, testCase, testCase.fault.kind);
      // A pause without a lease has tested nothing.
      if (run?.fault === null) {
        this.faultTestCases -= 1;
        if ((this.played[testCase.fault.kind]! -= 1) === 0) Reflect.deleteProperty(this.played, testCase.fault.kind);
      }
      // If a fault forces a restart of the app, skips further faults of its kind, unless the user has asked for them. A
      // restart can take many seconds, which is too long for findings that do not count as bugs.
      if (this.appRunner.isSpoiled && faults.length === 0) costly.add(testCase.fault.kind);
      const overlaps = run?.hanging === null ? overlapTestCases(testCase, run) : [];
      if (overlaps.length === 0 || !(await pair.toleratesFault(testCase))) continue;
      tasks.push(...overlaps.map((overlap) => ({ pair, testCase: overlap })));
      this.faultTestCases += overlaps.length;
    }
  }

  async #reportWithPool(found: Confirmed | null): Promise<void> {
    if (found === null || (found.suspicion.holder === undefined && !isCallBurst(found.testCase)))
      return this.#report(found);
    const alone = await this.appRunner.runTestCase(found.testCase, {
      order: [found.suspicion.holder ?? 0],
      isTraced: true,
    });
    await this.#report({
      ...found,
      run: isCallBurst(found.testCase) ? withOwnPlaces(found.run, alone) : found.run,
      alone,
    });
  }

  /** Returns whether the test case also fails with two ids in place of one, or the other way round. */
  async #failsWithOtherIds({ testCase, suspicion }: Confirmed): Promise<boolean> {
    if (appCallsIn(testCase).length !== 2 || suspicion.subject !== undefined) return false;
    const [first, second] = testCase.calls as [CallPlan, CallPlan];
    const id = first.id === second.id ? ids.find((one) => one !== first.id)! : first.id;
    const other = { ...testCase, calls: [first, { ...second, id }] };
    try {
      return (await this.#pairOf(other).evaluate(other, await this.appRunner.runTestCase(other))).some(
        ({ name }) => name === suspicion.name,
      );
    } catch (error) {
      if (error instanceof Undecided || error instanceof TimeUp) return false;
      throw error;
    }
  }

  async #report(found: Confirmed | null): Promise<void> {
    const { findings } = this;
    if (found === null || findings.isKnown(found)) return;
    const isBug = findings.isMistake(found);
    // Postpones this pair of calls, because its other interleavings would mostly show the same finding.
    if (((isBug && !this.options.isCompared) || findings.isAccepted(found)) && found.testCase.fault === null)
      this.#postponed.add(narrowName('', found.testCase));
    findings.add(found, isBug && (await this.#failsWithOtherIds(found)));
  }
}
