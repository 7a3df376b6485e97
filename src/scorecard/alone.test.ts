import { expect, it } from 'vitest';
import { stepsAlone } from './alone.js';
import { emptyCell, type ScorecardCell } from './cell.js';

const withoutEvent = { ...emptyCell({ fault: 'failover', prediction: null, command: '' }, ''), outageMs: 251 };
const short: ScorecardCell = { ...withoutEvent, event: 'server dies', outcome: 'held' };

function repeat(cell: ScorecardCell | undefined) {
  const kept: ScorecardCell[] = [];
  const keep = (one: ScorecardCell): void => void kept.push(one);
  const step = { title: 'redlock, server dies', total: 9, expectedMs: null, run: () => Promise.resolve(short), keep };
  return { steps: stepsAlone(cell, step), kept };
}

it.each<[string, number, ScorecardCell | undefined]>([
  ['an outage of 251 ms', 1, short],
  ['an outage of 749 ms', 1, { ...short, outageMs: 749 }],
  ['an outage of 750 ms', 0, { ...short, outageMs: 750 }],
  ['no outage', 0, { ...short, outageMs: 0 }],
  ['an unknown outage', 0, { ...short, outageMs: null }],
  ['two holders', 0, { ...short, outcome: 'BROKEN' }],
  ['an outage that was measured alone', 0, { ...short, alone: true }],
  ['a test that is no event', 0, { ...withoutEvent, outcome: 'held' }],
  ['an interrupted test', 0, undefined],
])('%s gets %i more runs', (_, count, cell) => {
  expect(repeat(cell).steps).toHaveLength(count);
});

it.each<Partial<ScorecardCell>>([{ outageMs: 0 }, { outageMs: 900 }, { outcome: 'BROKEN' }])(
  'keeps the result %j of the run alone, whether it is better or worse',
  (changes) => {
    const { steps, kept } = repeat(short);
    steps[0].keep({ ...short, ...changes });
    expect(kept).toEqual([{ ...short, ...changes, alone: true }]);
  },
);

it.each(['not decided', 'not tested'] as const)('leaves the first result if the run alone is %s', (outcome) => {
  const { steps, kept } = repeat(short);
  steps[0].keep({ ...short, outcome });
  expect(kept).toEqual([]);
});
