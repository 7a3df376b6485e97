/** Summarises the record of a test run for the search. */
import { isBugName } from '../../contract/finding-names.js';
import type { LockFindingName, LockRule } from '../../contract/index.js';
import type { KeyLife } from './faults.js';
import { copiesOf, freeMsOf, majorityOf, roleOf, statesOn, type TestCaseHistory, type Job } from './history.js';
import { evaluate, type StrictRules } from './evaluate.js';
import { jobAfterLongWait } from './long-wait.js';
import { firstHoldOf, type Hold } from './protection.js';
import type { TestCase } from './test-case.js';
import type { Violation } from './violation.js';

/** A command or job start at which the search can inject another fault. */
export interface OpenStep extends KeyLife {
  readonly process: number;
  readonly number: number;
  readonly isJob: boolean;
  /** Key for finding duplicates. It is equal for steps that send the same command in the same situation. */
  readonly kind: string;
}

/** A short form of a `Violation`. It has the fields that tell violations apart, but no source line. */
export interface Suspect {
  readonly rule: LockRule;
  readonly name: LockFindingName;
  /**
   * The kind of cause. For example, "deleted releases" is a command that deleted the key during a release. It does not
   * depend on the lock's code, so it can be compared between two versions of a lock.
   */
  readonly kind: string;
  /** The signature of the request. Empty if there is none. */
  readonly signature: string;
  /** True if an acquire had waited for a whole TTL before a bug. Missing otherwise. */
  readonly isAfterLongWait?: true;
}

export interface Outcome {
  readonly suspects: readonly Suspect[];
  /** The distinct steps at which the search can add another fault. All of them come after the last injected fault. */
  readonly steps: readonly OpenStep[];
  readonly refusedWrites: number;
  /** True if the lock aborted a job. */
  readonly hasAborted?: boolean;
  readonly firstHold?: Hold | undefined;
  /** False if the run ended before all planned faults were injected. */
  readonly hasAllFaults: boolean;
  readonly isUndecided: boolean;
  /** Cost of the run, roughly in Redis commands. Unlike elapsed time, it is the same on every machine. */
  readonly work: number;
}

export function hasBug({ suspects }: Pick<Outcome, 'suspects'>): boolean {
  return suspects.some(({ name }) => isBugName(name));
}

/**
 * Returns whether a test case has a bug after which further faults would show nothing new. A failed call is no such
 * bug.
 */
export function hasBlockingBug({ suspects }: Outcome): boolean {
  return hasBug({ suspects: suspects.filter(({ rule }) => rule !== 'call-fails') });
}

/** Returns whether only a long wait shows that a rule is broken. After one such violation, test cases skip the wait. */
export function needsLongWait({ rule }: { readonly rule?: LockRule }): boolean {
  return /^(locked-out|never-returns|never-expires|renewal-goes-on)$/.test(rule ?? '');
}

export function suspectOf(history: TestCaseHistory, violation: Violation): Suspect {
  const isAfterLongWait = isBugName(violation.name) && jobAfterLongWait(history, violation) !== undefined;
  return { ...kindOfViolation(history, violation), ...(isAfterLongWait && { isAfterLongWait }) };
}

function kindOfViolation(history: TestCaseHistory, { rule, name, cause, request, job }: Violation): Suspect {
  // The last request of a failed call is no suspect. Only a command that took the lock away is.
  if (rule === 'call-fails')
    return { rule, name, kind: `${job!.failure!.operation}-fails`, signature: cause ? request!.signature : '' };
  const kindOf = (): string => {
    if (cause?.kind === 'changed') return `${cause.state.change} ${roleOf(history, request!)}`;
    return cause?.kind === 'not-taken' ? `${cause.kind} ${name}` : (cause?.kind ?? rule);
  };
  return { rule, name, kind: kindOf(), signature: request?.signature ?? '' };
}

export function outcomeOf(testCase: TestCase, history: TestCaseHistory, strict: StrictRules, work: number): Outcome {
  const { violations, refusals } = evaluate(history, strict);
  const suspects = violations.map((one) => suspectOf(history, one));
  if (testCase.clients[0]!.lock === 2 && !history.jobs.some(({ call }) => call.lock === 2))
    suspects.push({ rule: 'unusual-name', name: 'unusual-name', kind: 'unusual-name', signature: '' });
  return {
    suspects,
    steps: stepsOf(history),
    refusedWrites: refusals.length,
    hasAborted: history.jobs.some(({ isAborted }) => isAborted),
    firstHold: firstHoldOf(history),
    hasAllFaults: history.faults.length === testCase.faults.length,
    isUndecided: violations.length === 0 && hasNoResult(history),
    work,
  };
}

/** Returns true if a run ended too early to show whether the lock keeps working. */
export function hasNoResult({ isCutShort, isVirtual, waiters, jobs, deaths }: TestCaseHistory): boolean {
  const isOpen = ({ call }: Job): boolean =>
    call.returnedMs === Infinity && !deaths.some(({ process }) => process === call.process);
  return isCutShort || (!isVirtual && (waiters.length > 0 || jobs.some(isOpen)));
}

function stepsOf(history: TestCaseHistory): readonly OpenStep[] {
  const { facts, faults } = history;
  const states = statesOn(history, 0);
  const leftMs = (atMs: number): number => {
    const ms =
      freeMsOf(
        states.map((one) => one.findLast((state) => state.atMs <= atMs)?.endMs ?? -Infinity),
        facts.isSharded,
      ) - atMs;
    return ms > 0 && ms < 3 * facts.leaseMs ? Math.round(ms) : facts.leaseMs;
  };
  const counts = new Map<string, number>();
  const lastCallMs = history.calls.find(({ isLast }) => isLast)?.calledMs ?? Infinity;
  // Index the steps, because the check for duplicates below also compares the next command.
  const signatures = new Map(
    history.steps.map(({ process, number, request }) => [`${process}.${number}`, request?.signature ?? 'job']),
  );
  return history.steps.flatMap(({ process, number, atMs, request, situation }) => {
    if (atMs <= (faults.at(-1)?.atMs ?? -Infinity) || (faults.length === 0 && atMs >= lastCallMs)) return [];
    const answer = /^(?:[-+*$]|:0|:-?)/.exec(request?.answers.at(-1)?.replace(/^[$*]-1/, '_') ?? '')?.[0] ?? '_';
    const kind = `${request?.signature ?? 'job'} ${answer} ${situation} ${copiesOf(facts) === 1 && situation.includes('asks') ? signatures.get(`${process}.${number + 1}`) : ''}`;
    const count = (counts.get(`${process} ${kind}`) ?? 0) + 1;
    counts.set(`${process} ${kind}`, count);
    // The same command goes to every server. Test only its first copy, and the copy that completes the majority.
    if (count !== 1 && (request === null || count !== majorityOf(copiesOf(facts)))) return [];
    const afterMs = leftMs(atMs + (history.isVirtual ? 0 : 60));
    return {
      process,
      number,
      isJob: request === null,
      kind: `${kind} ${count}`,
      beforeMs: leftMs(atMs - 1e-3),
      afterMs,
    };
  });
}
