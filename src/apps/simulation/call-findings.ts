/** Collects the findings about calls: each problem once, the gravest one first. */
import { hideSecrets } from '../../base/passwords.js';
import { isCallBug } from '../../contract/finding-names.js';
import type { IgnoredDifference, LockFinding } from '../../contract/index.js';
import type { Confirmed } from './pair.js';
import { callsOf, appTestCaseText, narrowName, type CallFault, type AppTestCase } from './test-case.js';
import { findingOf } from './finding.js';

type Draft = Pick<Confirmed, 'testCase' | 'suspicion'>;

const mostFaultNotes = 5;
const mostIgnoredPerRule = 50;

/** Effects come first, then data, then waits and checks, and then answers. */
const gravityOf = ({ suspicion: { harm } }: Draft): number => ['effects', 'data', undefined, 'answers'].indexOf(harm);

export function isAcceptedBy(accepted: readonly string[], name: string, testCase: AppTestCase): boolean {
  return [name, `${name}:${callsOf(testCase)}`, narrowName(name, testCase)].some((one) => accepted.includes(one));
}

export class CallFindings {
  readonly excused: IgnoredDifference[] = [];
  #entries: (Draft & { readonly finding: LockFinding })[] = [];

  /**
   * @param faults The faults after which a wrong outcome is a bug.
   * @param isCompared True to keep a bug for each set of harms.
   */
  constructor(
    private readonly accepted: readonly string[],
    private readonly faults: readonly CallFault[],
    private readonly isCompared: boolean,
  ) {}

  get all(): readonly LockFinding[] {
    const rankOf = (one: Draft): number =>
      one.suspicion.outcome === 'lost'
        ? this.isMistake(one)
          ? -1
          : 3.5
        : this.isMistake(one)
          ? gravityOf(one)
          : one.suspicion.rule
            ? 4 + gravityOf(one)
            : 8 + Number(one.testCase.fault !== null);
    return this.#entries.toSorted((a, b) => rankOf(a) - rankOf(b)).map(({ finding }) => finding);
  }

  get hasBug(): boolean {
    return this.#entries.some(({ finding }) => finding.isMistake);
  }

  /** Returns the bugs of the calls of a test case. */
  bugsOf(testCase: AppTestCase): readonly Draft[] {
    return this.#entries.filter((one) => one.finding.isMistake && callsOf(one.testCase) === callsOf(testCase));
  }

  isAccepted({ testCase, suspicion: { name } }: Draft): boolean {
    return isAcceptedBy(this.accepted, name, testCase);
  }

  isMistake(found: Draft): boolean {
    const { fault } = found.testCase;
    return (
      isCallBug(found.suspicion.name) &&
      !this.isAccepted(found) &&
      (fault === null ||
        (this.faults.includes(fault.kind) && (fault.kind !== 'error' || found.suspicion.outcome !== 'unavoidable')))
    );
  }

  /** Returns whether `found` adds nothing to `known`. */
  #covers(known: Draft, found: Draft): boolean {
    const [one, other] = [known.suspicion, found.suspicion];
    const isSamePair =
      callsOf(known.testCase) === callsOf(found.testCase) ||
      (known.testCase.tick !== undefined && known.testCase.tick === found.testCase.tick);
    const isInFocus = other.focus.length === 0 || one.focus.includes(other.focus[0]!);
    if (this.isMistake(known)) {
      if (other.rule !== undefined) return isSamePair && isInFocus && one.name === 'race';
      if (this.isCompared)
        return (
          narrowName(one.name, known.testCase) === narrowName(other.name, found.testCase) &&
          one.harms?.join() === other.harms?.join()
        );
      return isSamePair && one.name === other.name && isInFocus && gravityOf(known) <= gravityOf(found);
    }
    if (this.isMistake(found) || (known.testCase.fault === null) !== (found.testCase.fault === null)) return false;
    if (one.outcome !== other.outcome) return false;
    if (other.outcome === 'unavoidable') return true;
    if (found.testCase.fault !== null)
      return (one.focus[0] ?? one.name) === (other.focus[0] ?? other.name) && one.isLack === other.isLack;
    if (isCallBug(other.name)) return narrowName(one.name, known.testCase) === narrowName(other.name, found.testCase);
    return one.name === other.name && one.call === other.call && one.ignore?.join() === other.ignore?.join();
  }

  isKnown(found: Draft): boolean {
    const isFaultNote = (one: Draft): boolean => one.testCase.fault !== null && !this.isMistake(one);
    return (
      (isFaultNote(found) &&
        found.suspicion.outcome !== 'lost' &&
        this.#entries.filter(isFaultNote).length >= mostFaultNotes) ||
      this.#entries.some((known) => this.#covers(known, found))
    );
  }

  /** @param isOfAllIds True if the test case fails with one id and with two. */
  add(found: Confirmed, isOfAllIds: boolean): void {
    const { testCase, suspicion } = found;
    const { isQuestion, ...traced } = findingOf(found, appTestCaseText(testCase));
    const finding = {
      ...traced,
      ...(isOfAllIds && { accept: `${suspicion.name}:${callsOf(testCase)}` }),
      isMistake: this.isMistake(found),
      ...(this.isAccepted(found) ? { isAccepted: true as const } : isQuestion && { isQuestion }),
    };
    if (suspicion.rule !== undefined)
      this.excuse({ rule: suspicion.rule, what: suspicion.ignore!.join(', '), ignore: suspicion.ignore! });
    this.#entries = [
      ...this.#entries.filter((known) => known.finding.isAccepted || !this.#covers(found, known)),
      { testCase, suspicion, finding },
    ];
  }

  excuse({ rule, what, ignore }: IgnoredDifference): void {
    const own = this.excused.filter((one) => one.rule === rule);
    const ignoredDifference =
      own.length < mostIgnoredPerRule
        ? { rule, what: hideSecrets(what), ...(ignore && { ignore: ignore.map((entry) => hideSecrets(entry)) }) }
        : { rule, what: 'further ones' };
    if (own.every((one) => one.what !== ignoredDifference.what)) this.excused.push(ignoredDifference);
  }
}
