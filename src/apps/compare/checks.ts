/** The checks of an application test against a git revision. */
import { exitCodes } from '../../contract/index.js';
import type { CallCosts, CallsAgainstDocument, Regression } from './document.js';
import {
  bugChecks,
  decide,
  identicalParts,
  newBugRule,
  regressionRule,
  sameIf,
  searchId,
} from '../../measure/compare/checks/checks.js';
import { thresholdChecks } from '../../measure/compare/checks/checks.js';
import type { BugFound, CheckOf, Comparison, Part, Rule, ThresholdCheck } from '../../measure/compare/checks/checks.js';

export type CallsCheck =
  | CheckOf<'search'>
  | BugFound
  | ThresholdCheck
  | CheckOf<'unchanged call', { call: CallCosts }>
  | CheckOf<'regression', { regression: Regression }>;

type Evaluated = Omit<CallsAgainstDocument, 'exitCode'>;

export const holdsOfNewCall = (name: string): string => `the holds of the new call ${name}`;

function costChecks(call: CallCosts, { regressions, baseline }: Evaluated): readonly CallsCheck[] {
  const own = regressions.filter((one) => one.call === call.name);
  const isCompared = call.failure === null && baseline?.some(({ name }) => name === call.name);
  if (own.length === 0)
    return [{ kind: 'unchanged call', id: call.name, state: isCompared ? 'same' : 'unknown', call }];
  return own.map((regression) => ({
    kind: 'regression',
    id: `${regression.cost}:${call.name}`,
    state: regression.excuse ?? 'worse',
    regression,
  }));
}

function partsOf(evaluated: Evaluated): readonly Part[] {
  const { baseline, candidate, whyUndecided, unclearMistakes, orders, notTested = [], partial } = evaluated;
  if (evaluated.isIdentical) return identicalParts;
  if (baseline === null) return ['mistakes', 'holds'].map((name) => [name, 'inconclusive']);
  const added = candidate.filter(({ name }) => baseline.every((old) => old.name !== name));
  return [
    ['mistakes', sameIf(whyUndecided === null && unclearMistakes.length === 0 && !partial)],
    ['holds', sameIf(added.length < candidate.length)],
    ...notTested.map((name): Part => [name, 'inconclusive']),
    ...added.map(({ name }): Part => [holdsOfNewCall(name), 'unknown']),
    ...(orders[0] < orders[1] ? [['some orders', 'unknown'] as const] : []),
  ];
}

export function callsComparison(evaluated: Evaluated, inconclusiveFails: boolean): Comparison<CallsCheck> {
  const ifDecided = evaluated.isIdentical ? 'unknown' : 'same';
  const checks: readonly CallsCheck[] = [
    { kind: 'search', id: searchId, state: evaluated.whyUndecided === null ? ifDecided : 'inconclusive' },
    ...bugChecks('newBug', evaluated.newMistakes),
    ...bugChecks('inconclusive', evaluated.unclearMistakes),
    ...bugChecks('existing', evaluated.oldMistakes),
    ...evaluated.candidate.flatMap((call) => costChecks(call, evaluated)),
    ...thresholdChecks(evaluated.thresholds),
  ];
  const rules: readonly Rule<CallsCheck>[] = [
    newBugRule,
    [exitCodes.invalid, ({ kind, state }) => kind === 'search' && state === 'inconclusive'],
    regressionRule,
    [exitCodes.threshold, ({ state }) => inconclusiveFails && state === 'inconclusive'],
  ];
  return decide(checks, rules, partsOf(evaluated), evaluated.partial);
}
