/**
 * Collects the findings of a search, one for each bug. A finding is one command at one line of the user's code, under
 * the gravest rule that it breaks, with its shortest story. It is reported only if fresh processes show it again.
 */
import { isMistakeName, ruleTexts } from '../../contract/finding-names.js';
import type { Coverage, LockFinding } from '../../contract/index.js';
import { shorterStories } from '../stories/enumerate.js';
import type { LockFacts } from '../stories/history.js';
import { needsLongWait, type Outcome, type Suspect } from '../stories/outcome.js';
import type { StoryPlan } from '../stories/story.js';
import type { CurePlan } from './cure.js';
import type { Telling, ToldFinding } from './telling.js';
import { placeText } from './words.js';

export interface PlayOptions {
  /** True to end a story early if its clients keep failing to get the lock. Default: false */
  readonly isImpatient?: boolean;
  /** The commands to change. Only possible in virtual time. Default: none */
  readonly cures?: readonly CurePlan[];
}

export interface TellOptions {
  /** True to use fresh processes, so that no state from earlier stories can affect the result. Default: false */
  readonly isProof?: boolean;
  /** True to compare the story with its nearest passing one. Default: false */
  readonly hasContrast?: boolean;
}

/** Runs stories against a lock, in simulated or in real time. */
export interface Teller {
  readonly time: Coverage['time'];
  readonly facts: LockFacts;
  /** Runs the stories and returns a short result for each. */
  play(stories: readonly StoryPlan[], options: PlayOptions): Promise<readonly Outcome[]>;
  /** Runs one story and returns a detailed account for the report. */
  tell(story: StoryPlan, options: TellOptions): Promise<Telling>;
  /** Announces a call of `tell` with `isProof`, so that its process can start early. */
  expectProof?(): void;
}

export interface FindingsOptions {
  /** Names of the findings that the user accepts. They do not hide other findings. Default: none */
  readonly accepted?: readonly string[];
  /** True to report only problems that the selected faults cause. Default: false */
  readonly isOnlyFaults?: boolean;
  /** Stops the search at the first bug, without shortening its story or trying a cure. Default: false */
  readonly isUnread?: boolean;
  /** True to keep findings apart that may be one bug, because a comparison must check each. Default: false */
  readonly isCompared?: boolean;
  /** Called when a mistake is confirmed. */
  onMistake?(finding: LockFinding): void;
}

/** A story that has broken a rule. */
export interface Suspicion {
  readonly suspect: Suspect;
  readonly story: StoryPlan;
  /** Name of the plot. Null for a random story. */
  readonly plot: string | null;
  /** True if the story is the plot itself. */
  readonly isPlot: boolean;
}

interface Entry {
  told: ToldFinding;
  /** All stories that have failed with this finding. */
  readonly stories: StoryPlan[];
}

const shorteningWork = 20_000;
const mostEarlierSteps = 12;
/** The search gives up after this many suspected bugs that could not be reproduced. */
const mostUnproven = 8;
const rules = Object.keys(ruleTexts);
/** Returns the place of a rule among all rules. The gravest one has 0. */
const rankOf = ({ rule }: Suspect): number => rules.indexOf(rule);
const isSameKind = (one: Suspect, other: Suspect): boolean =>
  one.rule === other.rule && one.kind === other.kind && (one.signature === other.signature || !isMistakeName(one.name));

function isSameCommand(one: ToldFinding, other: ToldFinding): boolean {
  const [a, b] = [one.finding, other.finding];
  const isSameLine = a.place === undefined || b.place === undefined || (a.place === b.place && a.file === b.file);
  // A client can send several commands in one request.
  const commands = new Set(other.signature.split(' '));
  return one.signature !== '' && one.signature.split(' ').some((name) => commands.has(name)) && isSameLine;
}

/** Returns whether two jobs have overlapped without a command that is known to have caused it. */
function isThin({ rule, cause }: ToldFinding): boolean {
  return rule === 'overlap' && (cause === null || cause === 'released-beside');
}

/** Returns whether `other` needs clients of one process, whose shared token defeats every check of the owner. */
function followsFromToken(one: ToldFinding, other: ToldFinding): boolean {
  return one.name === 'shared-token' && other.cause === 'changed' && other.isOneProcess === true;
}

/** Returns whether two findings show one bug: the same command, or the same rule if a command is missing. */
function isSameBug(one: ToldFinding, other: ToldFinding, isCompared: boolean): boolean {
  const both = [one, other];
  if (one.finding.isMistake !== other.finding.isMistake) return false;
  if (followsFromToken(one, other) || followsFromToken(other, one)) return true;
  if (both.some(isThin)) return both.every(({ rule }) => rule === 'overlap' || rule === 'foreign-write');
  const blamesCommand = ({ cause, cure }: ToldFinding): boolean => cause === 'changed' || cure !== null;
  if (isCompared && !both.some(blamesCommand) && one.finding.isMistake)
    return one.name === other.name && one.kind === other.kind && one.signature === other.signature;
  if (one.finding.isMistake && isSameCommand(one, other)) return true;
  return one.rule === other.rule && one.cause === other.cause && !both.every(blamesCommand);
}

/** Without a client, its process has fewer steps. Returns `shorter`, and then copies with the fault at earlier steps. */
function withEarlierSteps(shorter: StoryPlan, longer: StoryPlan): readonly StoryPlan[] {
  const [fault, second] = shorter.faults;
  const countIn = ({ clients }: StoryPlan): number =>
    clients.filter(({ process }) => process === fault?.process).length;
  if (fault === undefined || second !== undefined || [0, countIn(longer)].includes(countIn(shorter))) return [shorter];
  const steps = Array.from({ length: Math.min(fault.step - 1, mostEarlierSteps) }, (_, at) => at + 1);
  return [shorter, ...steps.map((step) => ({ ...shorter, faults: [{ ...fault, step }] }))];
}

export class Findings {
  /** Number of suspected bugs that fresh processes did not show again. */
  unproven = 0;
  #entries: Entry[] = [];
  /** The finding that each kind of suspicion has led to. */
  readonly #known = new Map<string, Entry>();

  constructor(
    private readonly teller: Teller,
    private readonly options: FindingsOptions,
  ) {}

  /** All findings, the gravest first. */
  get all(): readonly LockFinding[] {
    return this.#entries.toSorted((a, b) => rankOf(a.told) - rankOf(b.told)).map(({ told }) => told.finding);
  }

  get hasMistake(): boolean {
    return this.#entries.some(({ told }) => this.#isMistake(told));
  }

  get hasGivenUp(): boolean {
    return this.unproven >= mostUnproven;
  }

  get needsLongWait(): boolean {
    return this.#entries.some(({ told }) => needsLongWait(told));
  }

  #isMistake({ name }: Suspect): boolean {
    return isMistakeName(name) && this.options.accepted?.includes(name) !== true;
  }

  /** Plays a given story as it is, and keeps its findings. */
  async tellOne(story: StoryPlan): Promise<Telling> {
    const telling = await this.teller.tell(story, { isProof: true, hasContrast: true });
    for (const told of telling.findings) this.#entries.push({ told, stories: [story] });
    return telling;
  }

  /** Finds out which of the failed stories show something new, and confirms that. */
  async follow(suspicions: readonly Suspicion[]): Promise<void> {
    for (const suspicion of suspicions.toSorted((a, b) => rankOf(a.suspect) - rankOf(b.suspect))) {
      const { suspect, story, plot, isPlot } = suspicion;
      if (this.options.isUnread === true && this.hasMistake) return;
      // Equal commands from two lines look the same here, so each plot gets a look at the lines.
      const key = isMistakeName(suspect.name) ? JSON.stringify([suspect, plot]) : suspect.name;
      // Always try to confirm a bug in a plot. A bug that was flaky so far may be reproducible in this one.
      const entry = this.#known.get(key) ?? (this.hasGivenUp && !isPlot ? null : await this.#entryFor(suspicion));
      if (entry === null) continue;
      this.#known.set(key, entry);
      entry.stories.push(story);
    }
  }

  async #entryFor({ suspect, story, plot }: Suspicion): Promise<Entry | null> {
    const { teller, options } = this;
    const { name, rule } = suspect;
    if (rule === 'unusual-name')
      return this.#add({ ...suspect, finding: { name, isMistake: false }, cause: null, cure: null }, undefined);
    const isProof = isMistakeName(name);
    const tell = async (plan: StoryPlan, how: TellOptions): Promise<ToldFinding | undefined> =>
      (await teller.tell(plan, how)).findings.find((one) => one.rule === rule);
    const seen = await tell(story, {});
    const known = seen && this.#entryOf(seen);
    if (known !== undefined && !this.#replaces(seen!, known.told)) return known;
    if (isProof) teller.expectProof?.();
    const isKept = plot !== null && (options.isUnread === true || (!isProof && rule !== 'kept-after-job'));
    const shortest = isKept ? story : await this.#shorten(story, suspect);
    if (options.isOnlyFaults === true && plot === null && shortest.faults.length === 0) return null;
    for (const plan of new Set([shortest, story])) {
      const told = await tell(plan, { isProof, hasContrast: options.isUnread !== true });
      if (told === undefined) continue;
      const same = this.#entryOf(told);
      return same === undefined || this.#replaces(told, same.told) ? this.#add(told, same) : same;
    }
    this.unproven += Number(isProof);
    return null;
  }

  /**
   * Returns the known finding for the same bug. An accepted finding does not stand for another name, unless both are
   * about one command that changes the lock.
   */
  #entryOf(told: ToldFinding): Entry | undefined {
    return this.#entries.find(({ told: known }) => {
      const other = this.#isMistake(known) ? known : told;
      const isCovered =
        this.#isMistake(known) === this.#isMistake(told) ||
        isThin(other) ||
        (other.cause === 'changed' && isSameCommand(told, known));
      return isCovered && isSameBug(told, known, this.options.isCompared === true);
    });
  }

  #replaces(told: ToldFinding, known: ToldFinding): boolean {
    if (this.#isMistake(told) !== this.#isMistake(known)) return this.#isMistake(known);
    if (followsFromToken(told, known) || followsFromToken(known, told)) return followsFromToken(told, known);
    return isThin(told) === isThin(known) ? rankOf(told) < rankOf(known) : isThin(known);
  }

  #add(told: ToldFinding, replaced: Entry | undefined): Entry {
    if (replaced !== undefined) return Object.assign(replaced, { told });
    if (this.#isMistake(told)) this.options.onMistake?.(told.finding);
    this.#entries.push({ told, stories: [] });
    return this.#entries.at(-1)!;
  }

  /** Removes clients and faults from a failing story for as long as the same kind of command breaks the same rule. */
  async #shorten(story: StoryPlan, suspect: Suspect): Promise<StoryPlan> {
    let shortest = story;
    let work = 0;
    // A real-time run takes seconds, so it loses only faults. Irrelevant faults make the report misleading.
    const shorterThan = (one: StoryPlan): StoryPlan[] =>
      shorterStories(one).filter(({ faults }) => this.teller.time === 'virtual' || faults.length < one.faults.length);
    for (let rest = shorterThan(story); rest.length > 0 && work < shorteningWork;) {
      const tried = withEarlierSteps(rest.shift()!, shortest);
      const outcomes = await this.teller.play(tried, {});
      for (const outcome of outcomes) work += outcome.work;
      const shorter = tried.find((_, at) => outcomes[at]!.suspects.some((one) => isSameKind(one, suspect)));
      if (shorter === undefined) continue;
      shortest = shorter;
      rest = shorterThan(shorter);
    }
    return shortest;
  }

  /**
   * Plays all plots and the failed stories again with one command changed. If they pass, the finding gets this cure,
   * and each other finding whose stories pass too is dropped as its consequence.
   */
  async proveCures(plots: readonly StoryPlan[]): Promise<void> {
    if (this.options.isUnread === true) return;
    const curable = this.#entries.filter(({ told }) => told.cure !== null && this.#isMistake(told));
    const passes = async (
      entries: readonly Entry[],
      stories: readonly StoryPlan[],
      mayBeOpen = false,
    ): Promise<boolean> => {
      const outcomes = await this.teller.play(stories, {
        cures: entries.map(({ told }) => told.cure!),
        isImpatient: false,
      });
      return outcomes.every(
        ({ suspects, isUndecided }) => !suspects.some((one) => this.#isMistake(one)) && (mayBeOpen || !isUndecided),
      );
    };
    const prove = async (entries: readonly Entry[]): Promise<boolean> => {
      const failed = [...new Set(entries.flatMap(({ stories }) => stories))];
      // The first story is played alone, because a wrong cure mostly fails there.
      for (const some of [failed.slice(0, 1), failed.slice(1)]) if (!(await passes(entries, some))) return false;
      if (!(await passes(entries, plots, true))) return false;
      for (const entry of entries) {
        const { kind, place } = entry.told.cure!;
        const cure = {
          kind,
          place: placeText(place),
          stories: failed.length + plots.length,
          isAlone: entries.length === 1,
        };
        entry.told = { ...entry.told, finding: { ...entry.told.finding, cure } };
      }
      return true;
    };
    const open: Entry[] = [];
    for (const entry of curable) {
      if (!this.#entries.includes(entry)) continue;
      if (!(await prove([entry]))) open.push(entry);
      else
        for (const other of this.#entries.filter(
          (one) => this.#isMistake(one.told) && one.told.finding.cure === undefined,
        ))
          if (await passes([entry], other.stories)) this.#entries = this.#entries.filter((one) => one !== other);
    }
    const rest = open.filter((entry) => this.#entries.includes(entry));
    if (rest.length > 1) await prove(rest);
  }
}
