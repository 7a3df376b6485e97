/** A comparison as a list of checks. Its exit code, its answer and every format follow from that list. */
import type { GateAnswer } from '../../../contract/gate-answer.js';
import { exitCodes, type LockFinding, type ThresholdResult } from '../../../contract/index.js';

/**
 * - `worse`, `newBug` and `notMet` fail the comparison.
 * - `warning`, `accepted` and `repair` are worse too, but pass. `repair` is the price of fixing a bug.
 * - `excused` is higher only because fewer requests give up, and is not worse.
 * - `existing` and `fixed` are bugs of the old version.
 * - `inconclusive` should have had a result, and `unknown` was not compared.
 */
export type State =
  | 'worse'
  | 'newBug'
  | 'notMet'
  | 'warning'
  | 'accepted'
  | 'repair'
  | 'excused'
  | 'better'
  | 'same'
  | 'existing'
  | 'fixed'
  | 'inconclusive'
  | 'unknown';

export interface Check {
  readonly kind: string;
  /** The name in JUnit and CSV. */
  readonly id: string;
  readonly state: State;
  /** True if the comparison cannot pass while this check is inconclusive. */
  readonly isRequired?: boolean;
}

/** Describes the checks of one kind, with the records on which they rest. */
export type CheckOf<Kind extends string, Records = unknown> = Check & { readonly kind: Kind } & Readonly<Records>;
export type BugFound = CheckOf<'bug', { finding: LockFinding }>;
export type ThresholdCheck = CheckOf<'threshold', { threshold: ThresholdResult }>;
export type Decided<C> = C & { readonly exitCode: number };

/** The first rule that applies to any check decides the exit code. docs/verdicts.md lists the rules of each form. */
export type Rule<C> = readonly [exitCode: number, applies: (check: C) => boolean];
/** A part of a `GateAnswer`. Its name is stored, and `reports/shared/gate-words.ts` has its label. */
export type Part = readonly [name: string, state: State];

export interface Comparison<C extends Check> {
  readonly checks: readonly Decided<C>[];
  readonly exitCode: number;
  readonly answer: GateAnswer;
}

export const newBugRule: Rule<Check> = [exitCodes.violation, ({ state }) => state === 'newBug'];
export const regressionRule: Rule<Check> = [
  exitCodes.threshold,
  ({ state }) => state === 'worse' || state === 'notMet',
];
export const isRequiredAndOpen = ({ state, isRequired = false }: Check): boolean =>
  state === 'inconclusive' && isRequired;

const worseStates: readonly State[] = ['worse', 'newBug', 'warning', 'accepted', 'repair'];
export const isWorse = ({ state }: Pick<Check, 'state'>): boolean => worseStates.includes(state);
export const isCompared = ({ state }: Pick<Check, 'state'>): boolean => state !== 'inconclusive' && state !== 'unknown';

function answerOf(checks: readonly Check[], parts: readonly Part[], isInterrupted: boolean): GateAnswer {
  const namesOf = (isWanted: (state: State) => boolean): string[] => [
    ...new Set(parts.flatMap(([name, state]) => (isWanted(state) ? name : []))),
  ];
  const notDecided = namesOf((state) => state === 'inconclusive');
  const compared = namesOf((state) => isCompared({ state })).filter((name) => !notDecided.includes(name));
  if (isInterrupted && notDecided.length === 0) notDecided.push('the rest of the run');
  const lists = { compared, notDecided, leftOut: namesOf((state) => state === 'unknown') };
  if (checks.some(isWorse)) return { verdict: 'worse', ...lists };
  return { verdict: notDecided.length > 0 || compared.length === 0 ? 'not compared' : 'no worse', ...lists };
}

export function decide<C extends Check>(
  checks: readonly C[],
  rules: readonly Rule<C>[],
  parts: readonly Part[],
  isInterrupted: boolean,
): Comparison<C> {
  const exitCodeOf = (some: readonly C[]): number =>
    rules.find(([, applies]) => some.some(applies))?.[0] ?? exitCodes.ok;
  return {
    checks: checks.map((check) => ({ ...check, exitCode: exitCodeOf([check]) })),
    exitCode: exitCodeOf(checks),
    answer: answerOf(checks, parts, isInterrupted),
  };
}

/** Decides a stored comparison whose format does not record `--inconclusive fail`. Only its exit code shows that. */
export function asStored<C extends Check>(
  exitCode: number,
  compare: (inconclusiveFails: boolean) => Comparison<C>,
): Comparison<C> {
  const lenient = compare(false);
  return exitCode === exitCodes.threshold && lenient.exitCode !== exitCode ? compare(true) : lenient;
}

export const ofKind = <C extends Check, Kind extends C['kind']>(checks: readonly C[], ...kinds: Kind[]) =>
  checks.filter((check): check is Extract<C, { kind: Kind }> => kinds.some((kind) => kind === check.kind));

/** Returns the state of a part that is either compared or inconclusive. */
export const sameIf = (isDecided: boolean): State => (isDecided ? 'same' : 'inconclusive');

/** Converts a stored verdict. A change that is worse but does not fail is `higher` or `lower`. */
export function stateOf(change: {
  readonly verdict: 'worse' | 'accepted' | 'better' | 'same' | 'unknown' | 'higher' | 'lower';
  readonly isAccepted?: boolean;
}): State {
  const { verdict, isAccepted = false } = change;
  if (verdict === 'worse' && isAccepted) return 'accepted';
  if (verdict === 'unknown') return 'inconclusive';
  return verdict === 'higher' || verdict === 'lower' ? 'warning' : verdict;
}

export const bugChecks = (state: State, findings: readonly LockFinding[] = []): readonly BugFound[] =>
  findings.map((finding) => ({ kind: 'bug', id: finding.name, state, finding }));

export const thresholdChecks = (thresholds: readonly ThresholdResult[]): readonly ThresholdCheck[] =>
  thresholds.map((threshold) => ({
    kind: 'threshold',
    id: threshold.text,
    state: threshold.ok ? 'same' : 'notMet',
    threshold,
  }));

export const searchId = 'search for mistakes';

export const identicalParts: readonly Part[] = [
  ['files and packages', 'same'],
  ['mistakes', 'unknown'],
  ['speed', 'unknown'],
];
