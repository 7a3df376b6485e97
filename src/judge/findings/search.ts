/**
 * Searches for bugs in a lock by fault injection. The search first runs a fixed set of plots. It then repeats
 * them with one fault, then with two faults, and finally runs random stories. A bug is reported only if fresh
 * processes reproduce it.
 */
import { seededRandom, type Random } from '../../base/random.js';
import { LockbenchError, type Coverage, type LockFinding, type Story, type Trouble } from '../../contract/index.js';
import { Findings, type FindingsOptions, type Suspicion, type Teller } from './findings.js';
import { faultsAt, faultsFor, singlesOf, withFault, type Candidate, type PlayedPlot } from '../stories/enumerate.js';
import { hasBlockingMistake, type Outcome } from '../stories/outcome.js';
import { plotsFor, randomStory, type Plot } from '../stories/plots.js';
import type { FaultPlan, StoryPlan } from '../stories/story.js';

/** Runs stories against a lock, in simulated or in real time. */
export interface Runner extends Teller {
  /** Maximum number of stories to pass to one call of `play`. */
  readonly groupSize: number;
  canPlay(story: StoryPlan): boolean;
}

export interface SearchOptions extends FindingsOptions {
  /** The fault categories to inject. Default: the faults that every lock should tolerate */
  readonly troubles?: readonly Trouble[];
  /** Limits the faults of these categories to the ones with the given names. Default: no limit */
  readonly kinds?: readonly string[];
  /** Number of stories to run. By default, the search decides, within the `work` limit. */
  readonly stories?: number;
  readonly pairs?: number | 'all';
  /** True for a quick search, which injects each fault only once per kind of command. Default: false */
  readonly isBrief?: boolean;
  /** Limit for the total cost of the search, roughly in Redis commands. Default: no limit */
  readonly work?: number;
  readonly seed?: number;
  /** True to become a quick search, without pairs and random stories, once a mistake is found. Default: false */
  readonly isBriefAfterMistake?: boolean;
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
  /** The single story that was asked for. */
  readonly played?: Story;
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

const hasCrash = ({ suspects }: Outcome): boolean => suspects.some(({ rule }) => rule === 'crashes');

export class Search {
  readonly #findings: Findings;
  readonly #played: Record<string, number> = {};
  readonly #counts = {
    plots: 0,
    singles: 0,
    pairs: 0,
    random: 0,
    undecided: 0,
    crashes: 0,
    refusedWrites: 0,
    work: 0,
  };
  readonly #kinds: readonly string[];
  readonly #plots: PlayedPlot[] = [];
  /** Stories with one fault that the lock passed. `steps` lists the points at which to inject a second fault. */
  readonly #firsts: { readonly candidate: Candidate; readonly steps: Outcome['steps'] }[] = [];
  readonly #random: Random;
  #allSingles = 0;
  #crashesEarly = false;
  /** Share of the work limit that the current phase may use. The rest is reserved for the later phases. */
  #workShare = 0.85;
  #refusal: Story | null = null;
  #single: Story | null = null;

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
    this.#findings = new Findings(runner, options);
    this.#random = seededRandom(options.seed ?? 0, 'search');
  }

  get #stories(): number {
    const { plots, singles, pairs, random } = this.#counts;
    return plots + singles + pairs + random;
  }

  get #isOver(): boolean {
    const { stories = Infinity, work = Infinity, isUnread } = this.options;
    const isEnough = isUnread === true && this.#findings.hasMistake;
    return (
      isEnough ||
      this.#stories >= stories ||
      this.#counts.work >= work * this.#workShare ||
      this.#findings.hasGivenUp ||
      (this.#stories > 0 && this.options.isOver())
    );
  }

  get #isBrief(): boolean {
    return this.options.isBrief === true || (this.options.isBriefAfterMistake === true && this.#findings.hasMistake);
  }

  get #allPlots(): readonly Plot[] {
    return plotsFor(this.runner.facts).filter(({ story }) => this.runner.canPlay(story));
  }

  async run(): Promise<void> {
    await this.#search();
    await this.#findings.proveCures(this.#allPlots.map(({ story }) => story));
  }

  async #search(): Promise<void> {
    const { runner, options } = this;
    const { facts } = runner;
    const plots = this.#allPlots.filter(({ targets }) => targets.length > 0 || options.isOnlyFaults !== true);
    // Postpone the slow plots, so that even a short search has time to inject faults.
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
    const playSingles = (some: readonly Candidate[]): Promise<void> =>
      this.#play('singles', some, (candidate, outcome) => {
        if (outcome.hasAllFaults && !hasBlockingMistake(outcome))
          this.#firsts.push({ candidate, steps: outcome.steps });
      });
    const first = runner.time === 'virtual' ? usualSample / 2 : all.length;
    await playSingles(all.slice(0, first));
    await this.#playPlots(plots.slice(early));
    await playSingles(all.slice(first));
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

  /** Runs a single given story, without searching or shrinking. */
  async playOne(plan: StoryPlan): Promise<void> {
    if (!this.runner.canPlay({ ...plan, clients: [] }))
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `--story: this test case has a fault that cannot be injected into this lock on the ${this.runner.time === 'real' ? 'wall' : 'simulated'} clock`,
        'See docs/simulate.md for the faults that each clock supports.',
      );
    const { story, isUndecided } = await this.#findings.tellOne(plan);
    await this.#findings.proveCures(this.#allPlots.map((plot) => plot.story));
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
      ...(troubles === undefined ? plotsFor(facts).map(({ name }) => name) : []),
      ...faultsFor(facts, this.options),
    ];
    return {
      findings: this.#findings.all,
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
        undecided: undecided + this.#findings.unproven,
      },
      crashesEarly: this.#crashesEarly || (troubles === undefined && crashes > 0.75 * this.#stories),
      isConclusive: !this.#findings.hasGivenUp && undecided < this.#stories,
      refusedWrites,
      refusal: this.#refusal,
      ...(this.#single && { played: this.#single }),
    };
  }

  #playPlots(plots: ReturnType<typeof plotsFor>): Promise<void> {
    const candidates = plots.map((plot) => ({ ...plot, plot: plot.name }));
    return this.#play('plots', candidates, (plot, outcome) => {
      const isCalm = plot.story.faults.length === 0 && plot.story.clients.every(({ end }) => end === undefined);
      // A lock may exit the process to stop a job whose lease has expired. Such an exit is not a bug.
      const isWithinLease =
        this.runner.facts.renewal !== null || plot.story.clients.every(({ jobMs }) => jobMs < plot.story.ttlMs);
      if (hasCrash(outcome) && isCalm && isWithinLease && plot.targets.length > 0) this.#crashesEarly = true;
      // Inject no faults into a story that already fails, because every variant would show the same bug.
      if (!hasBlockingMistake(outcome)) this.#plots.push({ ...plot, steps: outcome.steps });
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
    while (!this.#isOver && !(this.#isBrief && (phase === 'pairs' || phase === 'random'))) {
      const group: T[] = [];
      const size = Math.min(runner.groupSize, (options.stories ?? Infinity) - this.#stories);
      for (let next; group.length < size && (next = rest.next()).done !== true;)
        if (!this.#isBrief || next.value.isFirstOfKind !== false) group.push(next.value);
      if (group.length === 0) return;
      const outcomes = await runner.play(
        group.map(({ story }) => story),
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
        const kinds = outcome.hasAllFaults ? candidate.story.faults.map(({ kind }) => kind) : [];
        for (const name of [candidate.plot ?? [], kinds].flat()) this.#played[name] = (this.#played[name] ?? 0) + 1;
        onOutcome(candidate, outcome);
        // With `isOnlyFaults`, report only problems that the selected faults cause. The first two stories are an
        // exception, because they check that the lock works at all.
        if (options.isOnlyFaults === true && phase === 'plots' && counts.plots > 2) continue;
        for (const suspect of outcome.suspects) suspects.push({ suspect, ...candidate, isPlot: phase === 'plots' });
        if (outcome.refusedWrites > 0) this.#refusal ??= (await runner.tell(candidate.story, {})).story;
      }
      await this.#findings.follow(suspects);
      options.onProgress(this.#stories);
    }
  }
}
