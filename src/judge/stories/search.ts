/**
 * Searches for the mistakes of a lock. It plays each plot, then each fault at each step, then pairs of faults and random
 * stories. A mistake counts only if a new process shows it again.
 */
import { seededRandom, type Random } from '../../base/random.js';
import { isMistakeName, mistakeRules } from '../../contract/finding-names.js';
import type { Coverage, LockFinding, LockFindingName, Story, Trouble } from '../../contract/index.js';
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

/** Plays stories in virtual or in real time. */
export interface Runner {
  readonly time: Coverage['time'];
  readonly facts: LockFacts;
  /** Number of stories that it wants to get at once. */
  readonly groupSize: number;
  canPlay(story: StoryPlan): boolean;
  /** `isImpatient`: set to end stories soon in which clients ask in vain. */
  play(stories: readonly StoryPlan[], isImpatient: boolean): Promise<readonly Outcome[]>;
  /** `isProof`: set to use new processes, in which no earlier story can have left anything. */
  tell(story: StoryPlan, isProof: boolean): Promise<Telling>;
}

export interface SearchOptions {
  /** The troubles to play. Default: all that a lock should survive */
  readonly troubles?: readonly Trouble[];
  /** Set to report only what the chosen troubles cause. Default: false */
  readonly isOnlyFaults?: boolean;
  /** Exact number of stories. Default: all single faults and a sample of the rest, within `work` */
  readonly stories?: number;
  readonly pairs?: number | 'all';
  /** Set to play each fault only at the first step of each kind. Default: false */
  readonly isBrief?: boolean;
  /** Limit for the effort of the search, in about as many commands. Default: no limit */
  readonly work?: number;
  readonly seed?: number;
  /** Set to end the search at its first mistake, and to leave its story as it is. Default: false */
  readonly isUnread?: boolean;
  /** Returns true to end the search. */
  isOver(): boolean;
  onProgress(played: number): void;
}

export interface SearchResult {
  readonly findings: readonly LockFinding[];
  readonly stories: number;
  readonly coverage: Coverage;
  /** True if the processes of the lock crash so often that the stories prove nothing. */
  readonly crashesEarly: boolean;
  /** False if the search has seen mistakes that a new process could not repeat, again and again. */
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
/** A search ends after this number of mistakes that a new process could not repeat. */
const mostUnproven = 8;

export class Search {
  readonly #findings = new Map<LockFindingName, LockFinding>();
  /** How often each name was followed up. Shortening can turn it into a name that is already known. */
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
  /** Each story with one fault, with the faults that can follow it. */
  readonly #firsts: { readonly candidate: Candidate; readonly steps: Outcome['steps'] }[] = [];
  readonly #random: Random;
  #allSingles = 0;
  #crashesEarly = false;
  /** The share of the work that may be done by now. The rest is kept for pairs and random stories. */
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
    this.#kinds = faultsFor(facts, options.troubles ?? null).filter((kind) => runner.canPlay(probe(kind)));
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
    // A few stories must be enough for the first faults, and the last plots take the most time.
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

  /** Plays one story as it is. */
  async playOne(plan: StoryPlan): Promise<void> {
    const { findings, story } = await this.runner.tell(plan, true);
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
      ...faultsFor(facts, troubles ?? null),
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
      isConclusive: unproven < mostUnproven,
      refusedWrites,
      refusal: this.#refusal,
    };
  }

  #playPlots(plots: ReturnType<typeof plotsFor>): Promise<void> {
    const candidates = plots.map((plot) => ({ ...plot, plot: plot.name }));
    return this.#play('plots', candidates, (plot, { names, steps }) => {
      const isCalm = plot.story.faults.length === 0 && plot.story.clients.every(({ end }) => end === undefined);
      // A lock may end its process to stop a job whose lease is over.
      const isWithinLease =
        this.runner.facts.renewal !== null || plot.story.clients.every(({ jobMs }) => jobMs < plot.story.ttlMs);
      if (names.includes('crashes') && isCalm && isWithinLease && plot.targets.length > 0) this.#crashesEarly = true;
      // All stories of a plot with a mistake would show this mistake again.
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
        // A mistake without a fault says nothing about the chosen faults, unless not even the simplest plot works.
        if (options.isOnlyFaults === true && phase === 'plots' && counts.plots > 2) continue;
        for (const name of outcome.names) await this.#followUp(name, candidate.story, phase);
        if (outcome.refusedWrites > 0) this.#refusal ??= (await runner.tell(candidate.story, false)).story;
      }
      options.onProgress(this.#stories);
    }
  }

  /** Shortens the story of a new finding, and plays it again to prove it. */
  async #followUp(name: LockFindingName, story: StoryPlan, phase: Phase): Promise<void> {
    const { runner, options } = this;
    const isRandom = phase === 'random';
    const suspicions = this.#suspicions.get(name) ?? 0;
    // A mistake can appear by chance in many plots before the one plot that always shows it.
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

  /** Leaves out parts of a story as long as it shows the same finding. */
  async #shorten(
    story: StoryPlan,
    name: LockFindingName,
    isSame: (name: LockFindingName) => boolean,
  ): Promise<{ story: StoryPlan; name: LockFindingName }> {
    let shortest = { story, name };
    let work = 0;
    // In real time, each try takes seconds. Only a needless fault could lead to a wrong explanation.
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
