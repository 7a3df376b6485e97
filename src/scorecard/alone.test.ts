import { expect, it, vi } from 'vitest';
import { repeatedAlone } from './alone.js';
import { emptyCell, type ScorecardCell } from './cell.js';

const withoutEvent = { ...emptyCell({ fault: 'failover', prediction: null, command: '' }, ''), outageMs: 251 };
const short: ScorecardCell = { ...withoutEvent, event: 'server dies', outcome: 'held' };

it.each<[string, number, ScorecardCell]>([
  ['an outage of 251 ms', 1, short],
  ['an outage of 749 ms', 1, { ...short, outageMs: 749 }],
  ['an outage of 750 ms', 0, { ...short, outageMs: 750 }],
  ['no outage', 0, { ...short, outageMs: 0 }],
  ['an unknown outage', 0, { ...short, outageMs: null }],
  ['two holders', 0, { ...short, outcome: 'BROKEN' }],
  ['an outage that was measured alone', 0, { ...short, alone: true }],
  ['a test that is no event', 0, { ...withoutEvent, outcome: 'held' }],
  ['an interrupted test', 0, { ...short, outcome: 'not tested' }],
])('%s gets %i more runs', async (_, count, cell) => {
  const repeat = vi.fn(() => Promise.resolve(short));
  await repeatedAlone(cell, repeat);
  expect(repeat).toHaveBeenCalledTimes(count);
});

it.each<Partial<ScorecardCell>>([{ outageMs: 0 }, { outageMs: 900 }, { outcome: 'BROKEN' }])(
  'keeps the result %j of the run alone, whether it is better or worse',
  async (changes) => {
    const second = { ...short, ...changes };
    expect(await repeatedAlone(short, () => Promise.resolve(second))).toEqual({ ...second, alone: true });
  },
);

it.each(['not decided', 'not tested'] as const)('leaves the first result if the run alone is %s', async (outcome) => {
  expect(await repeatedAlone(short, () => Promise.resolve({ ...short, outcome }))).toBe(short);
});
