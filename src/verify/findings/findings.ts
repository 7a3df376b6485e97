/**
 * Collects the findings of a search, one for each bug. A finding names one command at one line of the user's code, the
 * most serious rule that the command breaks, and the shortest test case that shows this. A bug is reported only if it
 * happens again in new processes.
 */
import { isBugName, ruleTexts } from '../../contract/finding-names.js';
import type { Coverage, LockFinding } from '../../contract/index.js';
import { meetingTestCases, shorterTestCases } from '../test-cases/enumerate.js';
import type { LockProfile } from '../test-cases/history.js';
import { needsLongWait, type Outcome, type Suspect } from '../test-cases/outcome.js';
import type { TestCase } from '../test-cases/test-case.js';
import type { FixPlan } from './fix.js';
import type { TracedRun, TracedFinding } from './traced-run.js';
import { placeText } from './words.js';

export interface TestCaseOptions {
  /** True to end a test case early if its clients keep failing to get the lock. Default: false */
  readonly isImpatient?: boolean;
  /** The changes of commands to apply, see `fix.ts`. Only possible in virtual time. Default: none */
  readonly fixes?: readonly FixPlan[];
}

export interface TraceOptions {
  /** True to use fresh processes, so that no state from earlier test cases can affect the result. Default: false */
  readonly isProof?: boolean;
  /** True to explain a finding by a comparison with a similar test case that passes. Default: false */
  readonly hasContrast?: boolean;
}

/** Runs test cases against a lock, in simulated or in real time. */
export interface TestCaseTracer {
  readonly time: Coverage['time'];
  readonly facts: LockProfile;
  /** Runs the test cases and returns a short result for each. */
  runTestCases(testCases: readonly TestCase[], options: TestCaseOptions): Promise<readonly Outcome[]>;
  /** Runs one test case and returns a detailed account for the report. */
  trace(testCase: TestCase, options: TraceOptions): Promise<TracedRun>;
  /** Announces that `trace` will soon be called with `isProof`, so that the new process can start early. */
  expectProof?(): void;
}

export interface FindingsOptions {
  /** Names of the findings that the user accepts. They do not hide other findings. Default: none */
  readonly accepted?: readonly string[];
  /** True to report only problems that the selected faults cause. Default: false */
  readonly isOnlyFaults?: boolean;
  /** True to stop the search at the first bug. Tries no fix, and shortens only random test cases. Default: false */
  readonly isUnread?: boolean;
  /** True to merge fewer similar findings, because a comparison of two versions must check each one. Default: false */
  readonly isCompared?: boolean;
}

/** A test case that has broken a rule. */
export interface Suspicion {
  readonly suspect: Suspect;
  readonly testCase: TestCase;
  /** Name of the base case that the test case is derived from. Null for a random test case. */
  readonly baseCase: string | null;
  /** True if the test case is the unchanged base case, without added faults. */
  readonly isBaseCase: boolean;
}

interface Entry {
  traced: TracedFinding;
  /** All test cases that have failed with this finding. */
  readonly testCases: TestCase[];
}

const shorteningWork = 20_000;
const mostEarlierSteps = 12;
/** The search gives up after this many suspected bugs that could not be reproduced. */
const mostUnproven = 8;
const rules = Object.keys(ruleTexts);
/** Returns the index of a suspect's rule among all rules. The most serious rule has 0. */
const rankOf = ({ rule }: Suspect): number => rules.indexOf(rule);
const isSameKind = (one: Suspect, other: Suspect): boolean =>
  one.rule === other.rule && one.kind === other.kind && (one.signature === other.signature || !isBugName(one.name));

/** Returns whether a bug is only a warning, because the lock never waits long enough with the user's TTL. */
const isOutOfReach = ({ name, finding }: TracedFinding): boolean => isBugName(name) && !finding.isMistake;

function isSameCommand(one: TracedFinding, other: TracedFinding): boolean {
  const [a, b] = [one.finding, other.finding];
  const isSameLine = a.place === undefined || b.place === undefined || (a.place === b.place && a.file === b.file);
  // Compares single commands, because the signature of a request can list several.
  const commands = new Set(other.signature.split(' '));
  return one.signature !== '' && one.signature.split(' ').some((name) => commands.has(name)) && isSameLine;
}

/** Returns true if two jobs have overlapped, and no command is known to be the cause. */
function isThin({ rule, cause }: TracedFinding): boolean {
  return rule === 'overlap' && (cause === null || cause === 'released-beside');
}

/**
 * Returns whether `other` is only a consequence of `one`: the clients of one process share a token, so an owner check
 * cannot tell them apart.
 */
function followsFromToken(one: TracedFinding, other: TracedFinding): boolean {
  return one.name === 'shared-token' && other.cause === 'changed' && other.isOneProcess === true;
}

/**
 * Returns whether two findings show one bug. They must blame the same command. If one of them blames no command, the
 * same rule and cause are enough.
 */
function isSameBug(one: TracedFinding, other: TracedFinding, isCompared: boolean): boolean {
  const both = [one, other];
  if (one.finding.isMistake !== other.finding.isMistake) return false;
  if (followsFromToken(one, other) || followsFromToken(other, one)) return true;
  if (both.some(({ rule }) => rule === 'call-fails')) {
    // A call that always fails must not hide two holders or a new bug, and a rare fault must not hide that call.
    const needsOwnFinding = ({ hasFault, rule }: TracedFinding): boolean =>
      hasFault === true && (isCompared || rule === 'overlap');
    return one.kind === other.kind || (isSameCommand(one, other) && !both.some(needsOwnFinding));
  }
  if (both.some(isThin)) return both.every(({ rule }) => rule === 'overlap' || rule === 'foreign-write');
  const blamesCommand = ({ cause, fix }: TracedFinding): boolean => cause === 'changed' || fix !== null;
  if (isCompared && !both.some(blamesCommand) && one.finding.isMistake)
    return one.name === other.name && one.kind === other.kind && one.signature === other.signature;
  if (one.finding.isMistake && isSameCommand(one, other)) return true;
  return one.rule === other.rule && one.cause === other.cause && !both.every(blamesCommand);
}

/**
 * Returns `shorter`. If it has lost a client in the process of its only fault, also returns copies with the fault at
 * earlier steps, because that process now has fewer steps.
 */
function withEarlierSteps(shorter: TestCase, longer: TestCase): readonly TestCase[] {
  const [fault, second] = shorter.faults;
  const countIn = ({ clients }: TestCase): number => clients.filter(({ process }) => process === fault?.process).length;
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
    private readonly tracer: TestCaseTracer,
    private readonly options: FindingsOptions,
  ) {}

  /** All findings, the most serious one first. */
  get all(): readonly LockFinding[] {
    const all = this.#entries.map(({ traced }) => traced).toSorted((a, b) => rankOf(a) - rankOf(b));
    const isAlsoBug = ({ name }: TracedFinding): boolean =>
      all.some((one) => one.name === name && one.finding.isMistake);
    return all.filter((one) => !(isOutOfReach(one) && isAlsoBug(one))).map(({ finding }) => finding);
  }

  get hasBug(): boolean {
    return this.#entries.some(({ traced }) => this.#isBug(traced));
  }

  get hasGivenUp(): boolean {
    return this.unproven >= mostUnproven;
  }

  get needsLongWait(): boolean {
    return this.#entries.some(({ traced }) => needsLongWait(traced));
  }

  #isBug(one: Suspect | TracedFinding): boolean {
    const { name } = one;
    if (!isBugName(name) || this.options.accepted?.includes(name) === true) return false;
    if ('finding' in one) return !isOutOfReach(one);
    const isExplained = this.#entries.some(({ traced }) => traced.name === name && isOutOfReach(traced));
    return !(isExplained && one.isAfterLongWait === true);
  }

  /** Runs one test case without shortening it, and adds its findings to the list. */
  async traceOne(testCase: TestCase): Promise<TracedRun> {
    const tracedRun = await this.tracer.trace(testCase, { isProof: true, hasContrast: true });
    for (const traced of tracedRun.findings) {
      const same = this.#entryOf(traced);
      if (same === undefined || this.#replaces(traced, same.traced)) this.#add(traced, same).testCases.push(testCase);
    }
    return tracedRun;
  }

  /**
   * Assigns each failed test case to a known finding. If the test case shows a new problem, confirms it and adds a
   * finding.
   */
  async follow(suspicions: readonly Suspicion[]): Promise<void> {
    for (const suspicion of suspicions.toSorted((a, b) => rankOf(a.suspect) - rankOf(b.suspect))) {
      const { suspect, testCase, baseCase, isBaseCase } = suspicion;
      if (this.options.isUnread === true && this.hasBug) return;
      // A suspect has no source line, so equal commands from two lines look the same. The key includes the base case,
      // so that the lines are checked once for each base case.
      const key = isBugName(suspect.name) ? JSON.stringify([suspect, baseCase]) : suspect.name;
      // Always try to confirm a bug in a base case. A bug that was flaky so far may be reproducible in this one.
      const entry = this.#known.get(key) ?? (this.hasGivenUp && !isBaseCase ? null : await this.#entryFor(suspicion));
      if (entry === null) continue;
      this.#known.set(key, entry);
      entry.testCases.push(testCase);
    }
  }

  async #entryFor({ suspect, testCase, baseCase }: Suspicion): Promise<Entry | null> {
    const { tracer, options } = this;
    const { name, rule } = suspect;
    if (rule === 'unusual-name')
      return this.#add({ ...suspect, finding: { name, isMistake: false }, cause: null, fix: null }, undefined);
    const isProof = isBugName(name);
    const trace = async (plan: TestCase, how: TraceOptions): Promise<TracedFinding | undefined> =>
      (await tracer.trace(plan, how)).findings.find((one) => one.rule === rule);
    const seen = await trace(testCase, {});
    const known = seen && this.#entryOf(seen);
    if (known !== undefined && !this.#replaces(seen!, known.traced)) return known;
    if (isProof) tracer.expectProof?.();
    const isKept = baseCase !== null && (options.isUnread === true || (!isProof && rule !== 'kept-after-job'));
    const shortest = isKept ? testCase : await this.#shorten(testCase, suspect);
    if (options.isOnlyFaults === true && baseCase === null && shortest.faults.length === 0) return null;
    const meeting = isKept || seen === undefined ? undefined : await this.#meetingFor(shortest, seen);
    for (const plan of new Set([meeting ?? shortest, shortest, testCase])) {
      const traced = await trace(plan, { isProof, hasContrast: options.isUnread !== true });
      if (traced === undefined) continue;
      const same = this.#entryOf(traced);
      return same === undefined || this.#replaces(traced, same.traced) ? this.#add(traced, same) : same;
    }
    this.unproven += Number(isProof);
    return null;
  }

  /**
   * Returns the known finding for the same bug. A finding that the user accepts must not hide one that is not accepted.
   * Such a pair matches only if the latter is an overlap without a known cause, or blames the same command for changing
   * the lock.
   */
  #entryOf(traced: TracedFinding): Entry | undefined {
    return this.#entries.find(({ traced: known }) => {
      const other = this.#isBug(known) ? known : traced;
      const isCovered =
        this.#isBug(known) === this.#isBug(traced) ||
        isThin(other) ||
        (other.cause === 'changed' && isSameCommand(traced, known));
      return isCovered && isSameBug(traced, known, this.options.isCompared === true);
    });
  }

  #replaces(traced: TracedFinding, known: TracedFinding): boolean {
    if (this.#isBug(traced) !== this.#isBug(known)) return this.#isBug(known);
    if (followsFromToken(traced, known) || followsFromToken(known, traced)) return followsFromToken(traced, known);
    const both = [traced, known];
    // Of two symptoms of one command, show the one that the user sees in normal operation.
    if (both.some(({ rule }) => rule === 'call-fails') && both.some(({ hasFault }) => hasFault === true))
      return traced.rule === 'call-fails';
    return isThin(traced) === isThin(known) ? rankOf(traced) < rankOf(known) : isThin(known);
  }

  #add(traced: TracedFinding, replaced: Entry | undefined): Entry {
    if (replaced !== undefined) return Object.assign(replaced, { traced });
    this.#entries.push({ traced, testCases: [] });
    return this.#entries.at(-1)!;
  }

  /**
   * Returns a test case without a fault that shows the same finding. There is one if the faults of `testCase` have only
   * made two clients ask at the same moment.
   */
  async #meetingFor(testCase: TestCase, traced: TracedFinding): Promise<TestCase | undefined> {
    const { tracer, options } = this;
    const needsSameBaseCase = options.isCompared === true || options.isOnlyFaults === true;
    if (testCase.faults.length === 0 || traced.rule !== 'overlap' || tracer.time !== 'virtual' || needsSameBaseCase)
      return undefined;
    const isSame = (one: Suspect): boolean => one.name === traced.name && isSameKind(one, traced);
    const testCases = meetingTestCases(testCase);
    const outcomes = await tracer.runTestCases(testCases, {});
    const meeting = testCases.find((_, at) => outcomes[at]!.suspects.some(isSame));
    if (meeting === undefined) return undefined;
    const { findings } = await tracer.trace(meeting, {});
    return findings.some((one) => isSame(one) && one.finding.place === traced.finding.place) ? meeting : undefined;
  }

  /**
   * Removes clients and faults from a failing test case for as long as the same kind of command breaks the same rule.
   */
  async #shorten(testCase: TestCase, suspect: Suspect): Promise<TestCase> {
    let shortest = testCase;
    let work = 0;
    // A bug that needs no long wait must not be replaced by one that does, which may be only a warning.
    const isSame = (one: Suspect): boolean =>
      isSameKind(one, suspect) && (suspect.isAfterLongWait === true || one.isAfterLongWait !== true);
    // In real time, only faults are removed, because each run takes seconds. Removing faults is worth that time,
    // because an irrelevant fault makes the report misleading.
    const shorterThan = (one: TestCase): TestCase[] =>
      shorterTestCases(one).filter(({ faults }) => this.tracer.time === 'virtual' || faults.length < one.faults.length);
    for (let rest = shorterThan(testCase); rest.length > 0 && work < shorteningWork;) {
      const tried = withEarlierSteps(rest.shift()!, shortest);
      const outcomes = await this.tracer.runTestCases(tried, {});
      for (const outcome of outcomes) work += outcome.work;
      const shorter = tried.find((_, at) => outcomes[at]!.suspects.some(isSame));
      if (shorter === undefined) continue;
      shortest = shorter;
      rest = shorterThan(shorter);
    }
    return shortest;
  }

  /**
   * Tests the fix of each finding: runs all base cases and the failed test cases again, with the command changed. If
   * they pass, the fix is added to the finding. Other findings whose test cases now pass too are consequences of the
   * same bug, and are removed.
   */
  async proveFixes(baseCases: readonly TestCase[]): Promise<void> {
    if (this.options.isUnread === true) return;
    const fixable = this.#entries.filter(({ traced }) => traced.fix !== null && this.#isBug(traced));
    const passes = async (
      entries: readonly Entry[],
      testCases: readonly TestCase[],
      isBaseCase = false,
    ): Promise<boolean> => {
      const outcomes = await this.tracer.runTestCases(testCases, {
        fixes: entries.map(({ traced }) => traced.fix!),
        isImpatient: false,
      });
      // A test case in which a call still fails is not fixed, even if the user accepts that failure.
      const remains = (one: Suspect): boolean => this.#isBug(one) || (!isBaseCase && one.rule === 'call-fails');
      return outcomes.every(({ suspects, isUndecided }) => !suspects.some(remains) && (isBaseCase || !isUndecided));
    };
    const prove = async (entries: readonly Entry[]): Promise<boolean> => {
      const failed = [...new Set(entries.flatMap(({ testCases }) => testCases))];
      // Runs the first test case alone to save time, because a wrong fix usually fails there already.
      for (const some of [failed.slice(0, 1), failed.slice(1)]) if (!(await passes(entries, some))) return false;
      if (!(await passes(entries, baseCases, true))) return false;
      for (const entry of entries) {
        const { kind, place, isRenewal } = entry.traced.fix!;
        const cure = {
          kind,
          place: placeText(place),
          stories: failed.length + baseCases.length,
          isAlone: entries.length === 1,
          ...(isRenewal === true && { isRenewal }),
        };
        entry.traced = { ...entry.traced, finding: { ...entry.traced.finding, cure } };
      }
      return true;
    };
    const open: Entry[] = [];
    for (const entry of fixable) {
      if (!this.#entries.includes(entry)) continue;
      if (!(await prove([entry]))) open.push(entry);
      else
        for (const other of this.#entries.filter(
          (one) => this.#isBug(one.traced) && one.traced.finding.cure === undefined,
        ))
          if (await passes([entry], other.testCases)) this.#entries = this.#entries.filter((one) => one !== other);
    }
    const rest = open.filter((entry) => this.#entries.includes(entry));
    if (rest.length > 1) await prove(rest);
  }
}
