import { expect, it } from 'vitest';
import { assessAlone } from '../../measure/metrics/status.js';
import { troubleAnswer } from './fault-answer.js';
import { hasBlockedRenewal } from './incidents.js';
import { failed, fault, run, undecided, type RunChanges, series } from './testing.js';

const longStall = fault({ name: 'pause-holder' });
const shortStall = { ...longStall, outlastedStallMs: 300 };

it('says once that the lease outlasted a stall, and claims nothing about a longer one', () => {
  const faults = [shortStall, { ...shortStall, round: 2 }];
  expect(troubleAnswer([run('a', { faults }), run('b', { faults }), run('c', { faults: [longStall] })])).toEqual([
    'a and b: the lease outlasted the 300ms stall. This does not show that a longer stall is safe.',
  ]);
});

it.each([
  [2, 'Both locks'],
  [3, 'All 3 locks'],
])('counts %i locks with long names', (length, subject) => {
  const outages = [{ round: 1, fromMs: 3000, untilMs: 9000, hasEnded: false }];
  const names = Array.from({ length }, (_, at) => `a lock with a long name ${at}`);
  const [first] = troubleAnswer(names.map((name) => run(name, { design: name, faults: [longStall], outages })));
  expect(first).toMatch(new RegExp(`^${subject} .*did not recover`));
});

it('puts a lock that did not recover before that good news', () => {
  const outages = [{ round: 1, fromMs: 3000, untilMs: 9000, hasEnded: false }];
  const [first, second] = troubleAnswer([run('a', { faults: [shortStall], outages })]);
  expect(first).toContain('did not recover');
  expect(second).toContain('outlasted');
});

it.each<[string, RunChanges]>([
  ['it ended in another round', { faults: [shortStall, { ...longStall, round: 2 }] }],
  ['two clients held the lock', { verdicts: [failed('mutual-exclusion', 1)] }],
  ['the checks have no result', { verdicts: [undecided('mutual-exclusion', '')] }],
])('does not say that the lease outlasted a stall if %s', (_, changes) => {
  expect(troubleAnswer([run('a', { faults: [shortStall], ...changes })])).toEqual([]);
});

it('does not attribute an expired lease to a stall that the lease outlasted', () => {
  const overstayed = run('a', { claims: { ...run('a').claims, lease: 'renewed' }, verdicts: [failed('overstay', 1)] });
  expect(hasBlockedRenewal({ ...overstayed, faults: [longStall] })).toBe(true);
  expect(hasBlockedRenewal({ ...overstayed, faults: [shortStall] })).toBe(false);
});

it.each([
  ['steady', [400, 410, 420], 1],
  ['jumping', [400, 3500, 420], 0],
  ['unknown', [], 0],
])('reports a slowdown only beyond the variation before the fault, which is %s', (_, medians, sentences) => {
  const points = medians.map((p50Us, at) => ({ ...series([9, 9, 9])[at], p50Us }));
  const faults = [fault({ medianUs: { before: 410, during: 3600, after: 410 } })];
  expect(troubleAnswer([run('a', { faults, series: points })])).toHaveLength(sentences);
});

it.each([
  [8000, 'had repeated outages of up to 1.00s, and the last one lasted until the end of the run'],
  [7000, 'did not recover'],
])('tells a recurring stall from a lock that stays down, since %i ms', (fromMs, text) => {
  const outages = [
    { round: 1, fromMs: 3000, untilMs: 4000, hasEnded: true },
    { round: 1, fromMs, untilMs: 9000, hasEnded: false },
  ];
  const result = run('a', { outages });
  expect(troubleAnswer([result])[0]).toContain(text);
  const warning = assessAlone(result, false).warnings.find(({ code }) => code === 'not-recovered');
  expect(warning?.values).toEqual(fromMs === 8000 ? { isRecurring: true } : {});
});
