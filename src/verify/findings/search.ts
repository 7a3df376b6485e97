/**
 * Searches for bugs in a lock by fault injection. The search first runs a fixed set of base cases. It then repeats
 * them with one fault, then with two faults, and finally runs random test cases. A bug is reported only if fresh
 * processes reproduce it.
 */
import { seededRandom, type Random } from '../../base/random.js';
import {
  LockbenchError,
  type Coverage,
  type LockFinding,
  type Protection,
  type TestCaseTrace,
  type Trouble,
} from '../../contract/index.js';
import { Findings, type FindingsOptions, type Suspicion, type TestCaseTracer } from './findings.js';
import {
  faultsAt,
  faultsFor,
  singlesOf,
  withFault,
  type Candidate,
  type FinishedBaseCase,
} from '../test-cases/enumerate.js';
import { hasBlockingBug, hasBug, type Outcome } from '../test-cases/outcome.js';
import { baseCasesFor, randomTestCase, type BaseCase } from '../test-cases/base-cases.js';
import { probeProtection } from '../test-cases/protection.js';
import type { SearchPhase, SearchProgress } from './search-progress.js';
import type { TestCaseFault, TestCase } from '../test-cases/test-case.js';
import { findLateGrant } from './late-grant.js';

/** Runs test cases against a lock, in simulated or in real time. */
export interface Runner extends TestCaseTracer {
  /** Maximum number of test cases to pass to one call of `runTestCases`. */
  readonly groupSize: number;
  canRun(testCase: TestCase): boolean;
}

export interface SearchOptions extends FindingsOptions {
  /** The fault categories to inject. Default: the faults that every lock should tolerate */
  readonly troubles?: readonly Trouble[];
  /** Limits the faults of these categories to the ones with the given names. Default: no limit */
  readonly kinds?: readonly string[];
  /** Number of test cases to run, or 0 for only the base cases. By default, the search decides, within the `work` limit. */
  readonly stories?: number;
  readonly pairs?: number | 'all';
  /** True for a quick search, which injects each fault only once per kind of command. Default: false */
  readonly isBrief?: boolean;
  /** Limit for the total cost of the search, roughly in Redis commands. Default: no limit */
  readonly work?: number;
  readonly seed?: number;
  /** True to become a quick search, without pairs and random test cases, once a bug is found. Default: false */
  readonly isBriefAfterBug?: boolean;
  /** Returns true if the search must stop, for example at a time limit. */
  isOver(): boolean;
  onProgress(progress: SearchProgress): void;
}

export interface SearchResult {
  readonly findings: readonly LockFinding[];
  readonly stories: number;
  readonly coverage: Coverage;
  /** True if the lock crashes its process so often that the tests prove nothing. */
  readonly crashesEarly: boolean;
  /** False if too many suspected bugs could not be reproduced in fresh processes. */
  readonly isConclusive: boolean;
  readonly refusedWrites: number;
  readonly refusal: TestCaseTrace | null;
  readonly abortsJobs?: true;
  readonly protection?: Protection;
  /** See `LockTest.lateGrant`. */
  readonly lateGrant?: LockFinding | null;
  /** The single test case that was asked for. */
  readonly played?: TestCaseTrace;
}

export const emptySearchResult: SearchResult = {
  findings: [],
  stories: 0,
  coverage: {
    time: 'virtual',
    steps: 0,
    faults: 0,
    singles: [0, 0],
    pairs: [0, 0],
    randomStories: 0,
    played: {},
    leftOut: [],
    undecided: 0,
  },
  crashesEarly: false,
  isConclusive: false,
  refusedWrites: 0,
  refusal: null,
};

const usualSample = 100;

const hasCrash = ({ suspects }: Outcome): boolean => suspects.some(({ rule }) => rule === 'crashes');

export class Search {
  readonly #findings: Findings;
  readonly #runCounts: Record<string, number> = {};
  readonly #counts = {
    plots: 0,
    singles: 0,
    pairs: 0,
    random: 0,
    undecided: 0,
    crashes: 0,
    refusedWrites: 0,
    aborts: 0,
    work: 0,
  };
  readonly #kinds: readonly string[];
  readonly #baseCases: FinishedBaseCase[] = [];
  /** Test cases with one fault that the lock passed. `steps` lists the points at which to inject a second fault. */
  readonly #firsts: { readonly candidate: Candidate; readonly steps: Outcome['steps'] }[] = [];
  readonly #random: Random;
  #allSingles = 0;
  #crashesEarly = false;
  /** Share of the work limit that the current phase may use. The rest is reserved for the later phases. */
  #workShare = 0.85;
  #refusal: TestCaseTrace | null = null;
  #single: TestCaseTrace | null = null;
  #protection: Protection | null = null;
  #lateGrant: LockFinding | null | undefined;

  constructor(
    private readonly runner: Runner,
    private readonly options: SearchOptions,
  ) {
    const { facts } = runner;
    const probe = (kind: string): TestCase => ({
      ttlMs: facts.ttlMs,
      seed: 0,
      clients: [],
      rivals: [],
      faults: [{ kind, process: 1, step: 1, forMs: 0 }],
    });
    this.#kinds = faultsFor(facts, options).filter((kind) => runner.canRun(probe(kind)));
    this.#findings = new Findings(runner, options);
    this.#random = seededRandom(options.seed ?? 0, 'search');
  }

  get #testCaseCount(): number {
    const { plots, singles, pairs, random } = this.#counts;
    return plots + singles + pairs + random;
  }

  get #testCasesLeft(): number {
    return (this.options.stories || Infinity) - this.#testCaseCount;
  }

  get #isOver(): boolean {
    const { work = Infinity, isUnread } = this.options;
    const isEnough = isUnread === true && this.#findings.hasBug;
    return (
      isEnough ||
      this.#testCasesLeft <= 0 ||
      this.#counts.work >= work * this.#workShare ||
      this.#findings.hasGivenUp ||
      (this.#testCaseCount > 0 && this.options.isOver())
    );
  }

  get #isBrief(): boolean {
    return this.options.isBrief === true || (this.options.isBriefAfterBug === true && this.#findings.hasBug);
  }

  get #allBaseCases(): readonly BaseCase[] {
    return baseCasesFor(this.runner.facts).filter(({ testCase }) => this.runner.canRun(testCase));
  }

  /** Returns the finished share of a phase. Single faults end with their list or at a limit, whichever comes first. */
  #shareOf(phase: SearchPhase): number | null {
    const { stories, pairs, work = Infinity } = this.options;
    const counts = this.#counts;
    if (phase === 'plots') return counts.plots / this.#allBaseCases.length;
    const ofLimit = this.#testCaseCount / (stories ?? Infinity);
    if (phase === 'singles')
      return Math.max(counts.singles / this.#allSingles, counts.work / (work * this.#workShare), ofLimit);
    if (stories !== undefined) return ofLimit;
    if (phase === 'random' || pairs === undefined) return counts[phase] / usualSample;
    return pairs === 'all' ? null : counts.pairs / pairs;
  }

  async run(): Promise<void> {
    await this.#search();
    await this.#findings.proveFixes(this.#allBaseCases.map(({ testCase }) => testCase));
    if (this.options.isCompared !== true) return;
    this.#protection = await probeProtection(this.runner.facts, this.runner.time, async (testCase) => {
      if (!this.runner.canRun(testCase)) return undefined;
      const [outcome] = await this.runner.runTestCases([testCase], { isImpatient: true });
      this.#counts.aborts += Number(outcome.hasAborted === true);
      return outcome;
    });
    this.#lateGrant = await findLateGrant(this.runner, this.#baseCases);
  }

  async #search(): Promise<void> {
    const { runner, options } = this;
    const { facts } = runner;
    const baseCases = this.#allBaseCases.filter(({ targets }) => targets.length > 0 || options.isOnlyFaults !== true);
    if (options.stories === 0) return this.#runBaseCases(baseCases);
    // Postpone the slow base cases, so that even a short search has time to inject faults.
    const early =
      runner.time === 'real'
        ? Math.min(baseCases.length, Math.ceil((options.stories ?? Infinity) / 2))
        : Math.min(
            baseCases.findLastIndex(({ targets }) => targets.length > 0) + 1,
            Math.ceil((options.stories ?? Infinity) / 2),
          );
    await this.#runBaseCases(baseCases.slice(0, early));
    const all = singlesOf(this.#baseCases, this.#kinds, facts, runner.time === 'real').filter(({ testCase }) =>
      runner.canRun(testCase),
    );
    this.#allSingles = all.length;
    const runSingles = (some: readonly Candidate[]): Promise<void> =>
      this.#runPhase('singles', some, (candidate, outcome) => {
        if (outcome.hasAllFaults && !hasBlockingBug(outcome)) this.#firsts.push({ candidate, steps: outcome.steps });
      });
    const first = runner.time === 'virtual' ? usualSample / 2 : all.length;
    await runSingles(all.slice(0, first));
    await this.#runBaseCases(baseCases.slice(early));
    await runSingles(all.slice(first));
    if (runner.time === 'real' || this.#baseCases.length === 0) return;
    const { pairs = usualSample, stories } = options;
    this.#workShare = Math.max(0.85, this.#counts.work / (options.work ?? Infinity)) + 0.07;
    await this.#runPhase('pairs', pairs === 'all' ? this.#allPairs() : this.#somePairs(pairs));
    this.#workShare = Math.max(0.93, this.#counts.work / (options.work ?? Infinity)) + 0.07;
    if (stories === undefined) return this.#runPhase('random', this.#randomTestCases(usualSample));
    while (!this.#isOver) {
      await this.#runPhase('random', this.#randomTestCases(10 * usualSample));
      if (options.pairs === undefined) await this.#runPhase('pairs', this.#somePairs(10 * usualSample));
    }
  }

  /** Runs a single given test case, without searching or shrinking. */
  async runOne(plan: TestCase): Promise<void> {
    if (!this.runner.canRun({ ...plan, clients: [] }))
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `--story: this test case has a fault that cannot be injected into this lock on the ${this.runner.time === 'real' ? 'wall' : 'simulated'} clock`,
        'See docs/simulate.md for the faults that each clock supports.',
      );
    const { story, isUndecided } = await this.#findings.traceOne(plan);
    await this.#findings.proveFixes(this.#allBaseCases.map((baseCase) => baseCase.testCase));
    this.#counts.undecided += Number(isUndecided);
    this.#counts.plots += 1;
    this.#single = story;
    this.#counts.refusedWrites += story.refusedWrites ?? 0;
    if (story.refusedWrites !== undefined) this.#refusal = story;
  }

  result(): SearchResult {
    const { singles, pairs, random, undecided, crashes, refusedWrites } = this.#counts;
    const { facts, time } = this.runner;
    const { troubles } = this.options;
    const names = [
      ...(troubles === undefined ? baseCasesFor(facts).map(({ name }) => name) : []),
      ...faultsFor(facts, this.options),
    ];
    return {
      findings: this.#findings.all,
      stories: this.#testCaseCount,
      coverage: {
        time,
        steps: this.#baseCases.flatMap(({ steps, targets }) => steps.filter(({ process }) => targets.includes(process)))
          .length,
        faults: this.#kinds.length,
        singles: [singles, this.#allSingles],
        pairs: [pairs, this.#firsts.reduce((sum, first) => sum + this.#secondFaults(first).length, 0)],
        randomStories: random,
        played: this.#runCounts,
        leftOut: [...new Set(names)].filter((name) => this.#runCounts[name] === undefined),
        undecided: undecided + this.#findings.unproven,
      },
      crashesEarly: this.#crashesEarly || (troubles === undefined && crashes > 0.75 * this.#testCaseCount),
      isConclusive: !this.#findings.hasGivenUp && undecided < this.#testCaseCount,
      refusedWrites,
      refusal: this.#refusal,
      ...(this.#counts.aborts > 0 && { abortsJobs: true }),
      ...(this.#protection && { protection: this.#protection }),
      ...(this.#lateGrant !== undefined && { lateGrant: this.#lateGrant }),
      ...(this.#single && { played: this.#single }),
    };
  }

  #runBaseCases(baseCases: ReturnType<typeof baseCasesFor>): Promise<void> {
    const candidates = baseCases.map((baseCase) => ({ ...baseCase, baseCase: baseCase.name }));
    return this.#runPhase('plots', candidates, (baseCase, outcome) => {
      const isCalm =
        baseCase.testCase.faults.length === 0 && baseCase.testCase.clients.every(({ end }) => end === undefined);
      // A lock may exit the process to stop a job whose lease has expired. Such an exit is not a bug.
      const isWithinLease =
        this.runner.facts.renewal !== null ||
        baseCase.testCase.clients.every(({ jobMs }) => jobMs < baseCase.testCase.ttlMs);
      if (hasCrash(outcome) && isCalm && isWithinLease && baseCase.targets.length > 0) this.#crashesEarly = true;
      // Inject no faults into a test case that already fails, because every variant would show the same bug.
      if (!hasBlockingBug(outcome)) this.#baseCases.push({ ...baseCase, steps: outcome.steps });
    });
  }

  #secondFaults({ steps }: { readonly steps: Outcome['steps'] }): readonly TestCaseFault[] {
    return steps.flatMap((step) => faultsAt(step, this.#kinds, this.runner.facts));
  }

  *#allPairs(): Iterable<Candidate> {
    for (const first of this.#firsts)
      for (const fault of this.#secondFaults(first)) yield withFault(first.candidate, fault);
  }

  *#somePairs(count: number): Iterable<Candidate> {
    const firsts = this.#firsts.filter((first) => this.#secondFaults(first).length > 0);
    const oneOf = <T>(items: readonly T[]): T => items[Math.floor(this.#random() * items.length)]!;
    for (let left = count; left > 0 && firsts.length > 0; left -= 1) {
      const first = oneOf(firsts);
      yield withFault(first.candidate, oneOf(this.#secondFaults(first)));
    }
  }

  *#randomTestCases(count: number): Iterable<Candidate> {
    for (let left = count; left > 0; left -= 1)
      yield { baseCase: null, testCase: randomTestCase(this.runner.facts, this.#kinds, this.#random) };
  }

  async #runPhase<T extends Candidate>(
    phase: SearchPhase,
    candidates: Iterable<T>,
    onOutcome: (candidate: T, outcome: Outcome) => void = () => {},
  ): Promise<void> {
    const { runner, options } = this;
    const counts = this.#counts;
    const rest = candidates[Symbol.iterator]();
    while (!this.#isOver && !(this.#isBrief && (phase === 'pairs' || phase === 'random'))) {
      const group: T[] = [];
      const size = Math.min(runner.groupSize, this.#testCasesLeft);
      for (let next; group.length < size && (next = rest.next()).done !== true;)
        if (!this.#isBrief || next.value.isFirstOfKind !== false) group.push(next.value);
      if (group.length === 0) return;
      options.onProgress({ phase, share: this.#shareOf(phase), finished: this.#testCaseCount });
      const outcomes = await runner.runTestCases(
        group.map(({ testCase }) => testCase),
        { isImpatient: this.#findings.needsLongWait },
      );
      const suspects: Suspicion[] = [];
      for (const [at, outcome] of outcomes.entries()) {
        const candidate = group[at]!;
        counts[phase] += 1;
        counts.work += outcome.work;
        counts.undecided += Number(outcome.isUndecided);
        counts.crashes += Number(hasCrash(outcome));
        counts.refusedWrites += outcome.refusedWrites;
        counts.aborts += Number(outcome.hasAborted === true);
        const kinds = outcome.hasAllFaults ? candidate.testCase.faults.map(({ kind }) => kind) : [];
        for (const name of [candidate.baseCase ?? [], kinds].flat())
          this.#runCounts[name] = (this.#runCounts[name] ?? 0) + 1;
        onOutcome(candidate, outcome);
        // With `isOnlyFaults`, report only problems that the selected faults cause. The first two test cases are an
        // exception, because they check that the lock works at all.
        if (options.isOnlyFaults === true && phase === 'plots' && counts.plots > 2) continue;
        for (const suspect of outcome.suspects) suspects.push({ suspect, ...candidate, isBaseCase: phase === 'plots' });
        if (outcome.refusedWrites > 0) this.#refusal ??= (await runner.trace(candidate.testCase, {})).story;
      }
      if (runner.time === 'real' && outcomes.some(hasBug))
        options.onProgress({ phase: 'proof', share: null, finished: this.#testCaseCount });
      await this.#findings.follow(suspects);
    }
  }
}
