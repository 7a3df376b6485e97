/** From the counts of two versions to the exit code of `compare --against`. */
import { expect, it } from 'vitest';
import type { Costs } from '../../contract/index.js';
import type { ExactPart, RealTimePart } from './against-document.js';
import { lockComparison } from './checks/of-lock.js';
import { allowanceOf } from './allowance.js';
import { costChanges } from './cost-changes.js';
import { throughputChange } from './testing.js';

interface Change {
  readonly costs?: Costs['values'];
  readonly exact?: Partial<ExactPart>;
  readonly realTime?: Partial<RealTimePart>;
  readonly accepted?: string[];
  readonly inconclusiveFails?: boolean;
}

const before = { 'cost.roundTrips': [2], 'cost.commands': [5] };
const version = { costs: null, mistakes: [], coverage: null, isDecided: true };
const bug = { name: 'late-release', isMistake: true } as const;
const moreTrips = { ...before, 'cost.roundTrips': [3] };
const tenth = { verdict: 'invalid', metrics: [throughputChange(-0.95)] } as const;
const twice = { violations: { baseline: 0, candidate: 7 } };

function exactOf({ costs = before, accepted = [], exact }: Change): ExactPart {
  const costsOf = (values: Costs['values']) => ({ values }) as Costs;
  const findings = { newMistakes: [], oldMistakes: [], newNotes: [], thresholds: [] };
  return {
    baseline: version,
    candidate: version,
    costs: costChanges(costsOf(before), costsOf(costs), accepted),
    ...findings,
    ...exact,
  };
}

it.each<[string, number, Change]>([
  ['no change', 0, {}],
  ['fewer commands', 0, { costs: { ...before, 'cost.commands': [4] } }],
  ['another round trip', 4, { costs: moreTrips }],
  ['an accepted round trip', 0, { costs: moreTrips, accepted: ['cost.roundTrips=3'] }],
  ['more than the accepted size', 4, { costs: moreTrips, accepted: ['cost.roundTrips=2'] }],
  ['a cost that is no longer counted', 6, { costs: { 'cost.commands': [5] } }],
  ['a new mistake beside a cost', 5, { costs: moreTrips, exact: { newMistakes: [bug] } }],
  ['two holders', 5, { realTime: twice }],
  ['two holders with an old mistake', 0, { realTime: twice, exact: { oldMistakes: [bug] } }],
  ['two holders on both sides', 0, { realTime: { violations: { baseline: 1, candidate: 7 } } }],
  ['an undecided search', 6, { exact: { candidate: { ...version, isDecided: false } } }],
  ['an old version that cannot run', 6, { exact: { baselineFailure: { hint: '' } } }],
  ['a slower real time', 4, { realTime: { verdict: 'regression' } }],
  ['an accepted real time', 0, { realTime: { verdict: 'regression' }, accepted: ['real-time'] }],
  ['an unconfirmed tenth of the throughput', 6, { realTime: tenth }],
  ['the same, but accepted', 0, { realTime: tenth, accepted: ['real-time'] }],
  ['the same with --inconclusive fail', 4, { realTime: tenth, inconclusiveFails: true }],
  ['noise', 0, { realTime: { verdict: 'invalid' } }],
  ['noise with --inconclusive fail', 4, { realTime: { verdict: 'invalid' }, inconclusiveFails: true }],
])('%s gives exit code %i', (_, exitCode, change) => {
  const { accepted = [], inconclusiveFails = false } = change;
  const part = { keys: 'free', verdict: 'improvement', why: '', metrics: [], folder: null } as const;
  const realTime = [{ ...part, violations: { baseline: 0, candidate: 0 }, ...change.realTime }];
  expect(
    lockComparison({ exact: exactOf(change), realTime, accepted, inconclusiveFails, isIdentical: false }).exitCode,
  ).toBe(exitCode);
});

it.each([
  ['cost.roundTrips=3', moreTrips, 1.5],
  ['cost.commands=7', { ...before, 'cost.commands': [7] }, 1.8],
  ['cost.roundTrips', moreTrips, Infinity],
  ['cost.roundTrips', before, null],
])('--accept %s with %j allows the factor %s in real time', (name, costs, factor) => {
  expect(allowanceOf(exactOf({ costs, accepted: [name] }), [name])).toBe(factor);
});
