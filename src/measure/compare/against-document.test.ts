import { expect, it } from 'vitest';
import type { GrowthFigure, GrowthName } from '../../contract/growth.js';
import type { ThresholdResult } from '../../contract/index.js';
import type { ProbeChange } from '../../contract/probes.js';
import { changed, compared, lostCostsOf, version } from '../../reports/comparison/against.testing.js';
import {
  againstFile,
  wakesSooner,
  type AgainstDocument,
  type ExactPart,
  type RealTimePart,
} from './against-document.js';
import { ofKind } from './checks/checks.js';
import { lockComparison } from './checks/of-lock.js';
import type { CostChange } from './cost-changes.js';

const lostGrowthsOf = (document: AgainstDocument) =>
  ofKind(lockComparison(document).checks, 'lost growth').map(({ id, why }) => [id, why]);
const figure = (name: GrowthName): GrowthFigure => ({ name, small: 1, large: 2000, grows: true });
const growth = (name: GrowthName) => ({ baseline: null, candidate: figure(name), isAccepted: false });
const threshold = (ok: boolean) => ({ ok, text: 'cost.bytes<9' }) as ThresholdResult;
const worse = { baseline: 1, candidate: 9, verdict: 'worse', isAccepted: false } as const;
const moreTrips: CostChange = { ...worse, name: 'cost.roundTrips' };
const lost: CostChange = { ...worse, name: 'cost.bytes', candidate: null, verdict: 'unknown' };

function part(verdict: RealTimePart['verdict'], baseline = 0, candidate = 0): RealTimePart {
  return { keys: 'free', verdict, why: '', metrics: [], violations: { baseline, candidate }, folder: null };
}

const undecided = { candidate: { ...version(), isDecided: false } };
const lostGrowth = {
  baseline: version({}, { figures: [figure('growth.names.keys')] }),
  candidate: version({}, { missing: { 'growth.names.keys': 'it hung' } }),
};

it.each<[string, number, Partial<AgainstDocument>, Partial<ExactPart>]>([
  ['two holders in one of two loads', 5, { realTime: [part('equivalent'), part('equivalent', 0, 1)] }, {}],
  ['two holders beside an undecided search', 5, { realTime: [part('equivalent', 0, 1)] }, undecided],
  ['two holders only on main', 0, { realTime: [part('equivalent', 1, 0)] }, {}],
  ['an undecided search beside a cost', 6, {}, { ...undecided, costs: [moreTrips] }],
  ['an undecided search of a changed lock', 6, { isIdentical: false }, undecided],
  ['a cost beside a growth', 4, {}, { costs: [moreTrips], newGrowths: [growth('growth.names.keys')] }],
  ['a cost beside a slower real time', 4, { realTime: [part('regression')] }, { costs: [moreTrips] }],
  ['a growth that is only a note', 0, {}, { newGrowths: [growth('growth.names.counters')] }],
  ['a met threshold', 0, {}, { thresholds: [threshold(true)] }],
  ['a cost beside a lost one', 4, {}, { costs: [lost, moreTrips] }],
  ['a missed threshold beside a lost cost', 4, {}, { costs: [lost], thresholds: [threshold(true), threshold(false)] }],
  ['a lost cost beside a lost growth', 6, {}, { ...lostGrowth, costs: [lost] }],
  ['a lost cost beside failing noise', 6, { realTime: [part('invalid')], inconclusiveFails: true }, { costs: [lost] }],
  ['an open result that fails', 4, { realTime: [part('inconclusive')], inconclusiveFails: true }, {}],
  ['a clear result with --inconclusive fail', 0, { realTime: [part('equivalent')], inconclusiveFails: true }, {}],
])('%s gives exit code %i', (_, exitCode, more, exact) => {
  expect(changed(more, exact).exitCode).toBe(exitCode);
});

it('a cost is lost only if main has it, and if it is not accepted', () => {
  const costs = [{ ...lost, baseline: null }, { ...lost, isAccepted: true }, moreTrips, lost];
  expect(lostCostsOf(changed({}, { costs }))).toEqual([lost]);
});

it.each([
  ['cost.wait', [['growth.waiters.commands', 'it hung']]],
  ['growth.waiters.commands', []],
  ['cost.commands', []],
])('with --accept %s, the lost growths are %j', (accept, growths) => {
  const before = version({}, { figures: [figure('growth.names.keys'), figure('growth.waiters.commands')] });
  const now = version({}, { missing: { 'growth.waiters.commands': 'it hung', 'growth.names.heap': 'it crashed' } });
  expect(lostGrowthsOf(compared(before, now, accept))).toEqual(growths);
});

it('no growth is lost if a version has no growth at all', () => {
  const plain = { costs: null, mistakes: [], coverage: null, isDecided: true };
  for (const exact of [{ baseline: null }, { baseline: plain }, { candidate: plain }])
    expect(lostGrowthsOf(changed({}, { ...lostGrowth, ...exact }))).toEqual([]);
});

it.each<[ProbeChange['name'], ProbeChange['verdict'], boolean]>([
  ['cost.wakeUp', 'better', true],
  ['cost.wakeUp', 'same', false],
  ['cost.manyNames', 'better', false],
])('if %s is %s, the waiters wake sooner: %s', (name, verdict, isSooner) => {
  const probes: ProbeChange[] = [
    { ...worse, name: 'cost.rowsRead' },
    { ...worse, name, verdict },
  ];
  expect(wakesSooner(changed({ probes }))).toBe(isSooner);
});

it('is stored under the name that other programs read', () => {
  expect(againstFile).toBe('against.json');
});
