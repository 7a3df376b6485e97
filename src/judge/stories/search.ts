/**
 * Searches for bugs in a lock by fault injection. The search first runs a fixed set of base scenarios. It then repeats
 * them with one fault, then with two faults, and finally runs random scenarios. A bug is reported only if fresh
 * processes reproduce it.
 */
import { seededRandom, type Random } from '../../base/random.js';
import { isMistakeName, mistakeRules } from '../../contract/finding-names.js';
import {
  LockbenchError,
  type Coverage,
  type LockFinding,
  type LockFindingName,
  type Story,
  type Trouble,
} from '../../contract/index.js';
import {
  faultsAt,
  faultsFor,
  shorterStories,
  singlesOf,
  withFault,
  type Candidate,
  type PlayedPlot,
} from './enumerate.js';
import type { LockFacts } from './history.js';
import { needsLongWait, type Outcome, type Telling } from './outcome.js';
import { plotsFor, randomStory } from './plots.js';
import type { FaultPlan, StoryPlan } from './story.js';

/** Runs test scenarios against a lock, in simulated or in real time. */
export interface Runner {
  readonly time: Coverage['time'];
  readonly facts: LockFacts;
  /** Maximum number of scenarios to pass to one call of `play`. */
  readonly groupSize: number;
  canPlay(story: StoryPlan): boolean;
  /**
   * Runs the scenarios and returns a short result for each.
   * @param isImpatient True to end a scenario early if its clients keep failing to get the lock.
   */
  play(stories: readonly StoryPlan[], isImpatient: boolean): Promise<readonly Outcome[]>;
  /**
   * Runs one scenario and returns a detailed account for the report.
   * @param isProof True to use fresh processes, so that no state from earlier scenarios can affect the result.
   */
  tell(story: StoryPlan, isProof: boolean): Promise<Telling>;
}

export interface SearchOptions {
  /** The fault categories to inject. Default: the faults that every lock should tolerate */
  readonly troubles?: readonly Trouble[];
  /** Limits the faults of these categories to the ones with the given names. Default: no limit */
  readonly kinds?: readonly string[];
  /** True to report only problems that the selected faults cause. Default: false */
  readonly isOnlyFaults?: boolean;
  /** Number of test scenarios to run. By default, the search decides, within the `work` limit. */
  readonly stories?: number;
  readonly pairs?: number | 'all';
  /** True for a quick search, which injects each fault only once per kind of command. Default: false */
  readonly isBrief?: boolean;
  /** Limit for the total cost of the search, roughly in Redis commands. Default: no limit */
  readonly work?: number;
  readonly seed?: number;
  /** Stops the search at the first bug, and spends less time on minimising the failing scenario. Default: false */
  readonly isUnread?: boolean;
  /** Returns true if the search must stop, for example at a time limit. */
  isOver(): boolean;
  onProgress(played: number): void;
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
  readonly refusal: Story | null;
}

export const nothingPlayed: SearchResult = {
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

type Phase = 'plots' | 'singles' | 'pairs' | 'random';

const usualSample = 100;
const shorteningWork = 20_000;
/** The search gives up after this many suspected bugs that could not be reproduced. */
const mostUnproven = 8;

export class Search {
  readonly #findings = new Map<LockFindingName, LockFinding>();
  /** Number of attempts to confirm each kind of suspected bug. Used to limit these attempts. */
  readonly #suspicions = new Map<LockFindingName, number>();
  readonly #played: Record<string, number> = {};
  readonly #counts = {
    plots: 0,
    singles: 0,
    pairs: 0,
    random: 0,
    undecided: 0,
    unproven: 0,
    crashes: 0,
    refusedWrites: 0,
    work: 0,
  };
  readonly #kinds: readonly string[];
  readonly #plots: PlayedPlot[] = [];
  /** Scenarios with one fault that the lock passed. `steps` lists the points at which to inject a second fault. */
  readonly #firsts: { readonly candidate: Candidate; readonly steps: Outcome['steps'] }[] = [];
  readonly #random: Random;
  #allSingles = 0;
  #crashesEarly = false;
  /** Share of the work limit that the current phase may use. The rest is reserved for the later phases. */
  #workShare = 0.85;
  #refusal: Story | null = null;

  constructor(
    private readonly runner: Runner,
    private readonly options: SearchOptions,
  ) {
    const { facts } = runner;
    const probe = (kind: string): StoryPlan => ({
      ttlMs: facts.ttlMs,
      seed: 0,
      clients: [],
      rivals: [],
      faults: [{ kind, process: 1, step: 1, forMs: 0 }],
    });
    this.#kinds = faultsFor(facts, options).filter((kind) => runner.canPlay(probe(kind)));
    this.#random = seededRandom(options.seed ?? 0, 'search');
  }

  get #stories(): number {
    const { plots, singles, pairs, random } = this.#counts;
    return plots + singles + pairs + random;
  }

  get #isOver(): boolean {
    const { stories = Infinity, work = Infinity, isUnread } = this.options;
    const isEnough = isUnread === true && [...this.#findings.values()].some(({ isMistake }) => isMistake);
    return (
      isEnough ||
      this.#stories >= stories ||
      this.#counts.work >= work * this.#workShare ||
      this.#counts.unproven >= mostUnproven ||
      (this.#stories > 0 && this.options.isOver())
    );
  }

  async run(): Promise<void> {
    const { runner, options } = this;
    const { facts } = runner;
    const plots = plotsFor(facts).filter(
      ({ story, targets }) => runner.canPlay(story) && (targets.length > 0 || options.isOnlyFaults !== true),
    );
    // Postpone the slow base scenarios, so that even a short search has time to inject faults.
    const early =
      runner.time === 'real'
        ? Math.min(plots.length, Math.ceil((options.stories ?? Infinity) / 2))
        : Math.min(
            plots.findLastIndex(({ targets }) => targets.length > 0) + 1,
            Math.ceil((options.stories ?? Infinity) / 2),
          );
    await this.#playPlots(plots.slice(0, early));
    const all = singlesOf(this.#plots, this.#kinds, facts, runner.time === 'real').filter(({ story }) =>
      runner.canPlay(story),
    );
    this.#allSingles = all.length;
    const singles = all.filter(({ isFirstOfKind }) => options.isBrief !== true || isFirstOfKind);
    const playSingles = (some: readonly Candidate[]): Promise<void> =>
      this.#play('singles', some, (candidate, { names, steps, hasAllFaults }) => {
        if (hasAllFaults && !names.some(isMistakeName)) this.#firsts.push({ candidate, steps });
      });
    const first = runner.time === 'virtual' ? usualSample / 2 : singles.length;
    await playSingles(singles.slice(0, first));
    await this.#playPlots(plots.slice(early));
    await playSingles(singles.slice(first));
    if (runner.time === 'real' || this.#plots.length === 0) return;
    const { pairs = usualSample, stories } = options;
    this.#workShare = Math.max(0.85, this.#counts.work / (options.work ?? Infinity)) + 0.07;
    await this.#play('pairs', pairs === 'all' ? this.#allPairs() : this.#somePairs(pairs));
    this.#workShare = Math.max(0.93, this.#counts.work / (options.work ?? Infinity)) + 0.07;
    if (stories === undefined) return this.#play('random', this.#randomStories(usualSample));
    while (!this.#isOver) {
      await this.#play('random', this.#randomStories(10 * usualSample));
      if (options.pairs === undefined) await this.#play('pairs', this.#somePairs(10 * usualSample));
    }
  }

  /** Runs a single given scenario, without searching or shrinking. */
  async playOne(plan: StoryPlan): Promise<void> {
    if (!this.runner.canPlay({ ...plan, clients: [] }))
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `--story: a fault of this story cannot be played with this lock in ${this.runner.time} time`,
        'See "In real time" in docs/simulate.md.',
      );
    const { findings, story, isUndecided } = await this.runner.tell(plan, true);
    this.#counts.undecided += Number(isUndecided);
    for (const finding of findings) this.#findings.set(finding.name, finding);
    this.#counts.plots += 1;
    this.#counts.refusedWrites += story.refusedWrites ?? 0;
    if (story.refusedWrites !== undefined) this.#refusal = story;
  }

  result(): SearchResult {
    const { singles, pairs, random, undecided, unproven, crashes, refusedWrites } = this.#counts;
    const { facts, time } = this.runner;
    const { troubles } = this.options;
    const names = [
      ...(troubles === undefined ? plotsFor(facts).map(({ name }) => name) : []),
      ...faultsFor(facts, this.options),
    ];
    const findings = [...this.#findings.values()];
    return {
      findings: [...findings.filter(({ isMistake }) => isMistake), ...findings.filter(({ isMistake }) => !isMistake)],
      stories: this.#stories,
      coverage: {
        time,
        steps: this.#plots.flatMap(({ steps, targets }) => steps.filter(({ process }) => targets.includes(process)))
          .length,
        faults: this.#kinds.length,
        singles: [singles, this.#allSingles],
        pairs: [pairs, this.#firsts.reduce((sum, first) => sum + this.#secondFaults(first).length, 0)],
        randomStories: random,
        played: this.#played,
        leftOut: [...new Set(names)].filter((name) => this.#played[name] === undefined),
        undecided: undecided + unproven,
      },
      crashesEarly: this.#crashesEarly || (troubles === undefined && crashes > 0.75 * this.#stories),
      isConclusive: unproven < mostUnproven && undecided < this.#stories,
      refusedWrites,
      refusal: this.#refusal,
    };
  }

  #playPlots(plots: ReturnType<typeof plotsFor>): Promise<void> {
    const candidates = plots.map((plot) => ({ ...plot, plot: plot.name }));
    return this.#play('plots', candidates, (plot, { names, steps }) => {
      const isCalm = plot.story.faults.length === 0 && plot.story.clients.every(({ end }) => end === undefined);
      // A lock may exit the process to stop a job whose lease has expired. Such an exit is not a bug.
      const isWithinLease =
        this.runner.facts.renewal !== null || plot.story.clients.every(({ jobMs }) => jobMs < plot.story.ttlMs);
      if (names.includes('crashes') && isCalm && isWithinLease && plot.targets.length > 0) this.#crashesEarly = true;
      // Inject no faults into a scenario that already fails, because every variant would show the same bug.
      if (!names.some(isMistakeName)) this.#plots.push({ ...plot, steps });
    });
  }

  #secondFaults({ steps }: { readonly steps: Outcome['steps'] }): readonly FaultPlan[] {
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

  *#randomStories(count: number): Iterable<Candidate> {
    for (let left = count; left > 0; left -= 1)
      yield { plot: null, story: randomStory(this.runner.facts, this.#kinds, this.#random) };
  }

  async #play<T extends Candidate>(
    phase: Phase,
    candidates: Iterable<T>,
    onOutcome: (candidate: T, outcome: Outcome) => void = () => {},
  ): Promise<void> {
    const { runner, options } = this;
    const counts = this.#counts;
    const rest = candidates[Symbol.iterator]();
    while (!this.#isOver) {
      const group: T[] = [];
      const size = Math.min(runner.groupSize, (options.stories ?? Infinity) - this.#stories);
      for (let next; group.length < size && (next = rest.next()).done !== true;) group.push(next.value);
      if (group.length === 0) return;
      const isImpatient = [...this.#findings.keys()].some(needsLongWait);
      const outcomes = await runner.play(
        group.map(({ story }) => story),
        isImpatient,
      );
      for (const [at, outcome] of outcomes.entries()) {
        const candidate = group[at]!;
        counts[phase] += 1;
        counts.work += outcome.work;
        counts.undecided += Number(outcome.isUndecided);
        counts.crashes += Number(outcome.names.includes('crashes'));
        counts.refusedWrites += outcome.refusedWrites;
        const kinds = outcome.hasAllFaults ? candidate.story.faults.map(({ kind }) => kind) : [];
        for (const name of [candidate.plot ?? [], kinds].flat()) this.#played[name] = (this.#played[name] ?? 0) + 1;
        onOutcome(candidate, outcome);
        // With `isOnlyFaults`, report only problems that the selected faults cause. The first two scenarios are an
        // exception, because they check that the lock works at all.
        if (options.isOnlyFaults === true && phase === 'plots' && counts.plots > 2) continue;
        for (const name of outcome.names) await this.#followUp(name, candidate.story, phase);
        if (outcome.refusedWrites > 0) this.#refusal ??= (await runner.tell(candidate.story, false)).story;
      }
      options.onProgress(this.#stories);
    }
  }

  /** Shrinks the scenario that showed a new problem, and runs it again to confirm the problem. */
  async #followUp(name: LockFindingName, story: StoryPlan, phase: Phase): Promise<void> {
    const { runner, options } = this;
    const isRandom = phase === 'random';
    const suspicions = this.#suspicions.get(name) ?? 0;
    // Always try to confirm a bug in a base scenario. A bug that was flaky so far may be reproducible in this one.
    const hasGivenUp = phase !== 'plots' && this.#counts.unproven >= mostUnproven;
    if (this.#findings.has(name) || suspicions >= 3 || hasGivenUp) return;
    this.#suspicions.set(name, suspicions + 1);
    if (name === 'unusual-name') return void this.#findings.set(name, { name, isMistake: false });
    const isMistake = isMistakeName(name);
    const isSame = (other: LockFindingName): boolean =>
      isMistake ? isMistakeName(other) && mistakeRules[other] === mistakeRules[name] : other === name;
    const isKept = !isRandom && (options.isUnread === true || !isMistake);
    const shortest = isKept ? { story, name } : await this.#shorten(story, name, isSame);
    if (
      this.#findings.has(shortest.name) ||
      (options.isOnlyFaults === true && isRandom && shortest.story.faults.length === 0)
    )
      return;
    for (const plan of new Set([shortest.story, story])) {
      const finding = (await runner.tell(plan, isMistake)).findings.find((one) => isSame(one.name));
      if (finding === undefined) continue;
      if (!this.#findings.has(finding.name)) this.#findings.set(finding.name, finding);
      return;
    }
    if (!isMistake) return;
    this.#counts.unproven += 1;
    this.#suspicions.set(name, suspicions);
  }

  /** Shrinks a failing scenario by removing clients and faults for as long as the same problem still occurs. */
  async #shorten(
    story: StoryPlan,
    name: LockFindingName,
    isSame: (name: LockFindingName) => boolean,
  ): Promise<{ story: StoryPlan; name: LockFindingName }> {
    let shortest = { story, name };
    let work = 0;
    // A real-time run takes seconds, so shrink it only by removing faults. Irrelevant faults make the report
    // misleading.
    const shorterThan = (one: StoryPlan): StoryPlan[] =>
      shorterStories(one).filter(({ faults }) => this.runner.time === 'virtual' || faults.length < one.faults.length);
    for (let rest = shorterThan(story); rest.length > 0 && work < shorteningWork;) {
      const shorter = rest.shift()!;
      const [outcome] = await this.runner.play([shorter], false);
      work += outcome!.work;
      const found = outcome!.names.find(isSame);
      if (found === undefined) continue;
      shortest = { story: shorter, name: found };
      rest = shorterThan(shorter);
    }
    return shortest;
  }
}
