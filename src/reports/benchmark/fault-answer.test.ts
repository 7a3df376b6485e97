import { expect, it } from 'vitest';
import type { FaultRecord, RunResult } from '../../contract/index.js';
import { faultAnswer, faultTitle, lostZone } from './fault-answer.js';
import { control, failing, fault, run, type RunChanges } from './testing.js';

const hit = (name: string, more: Partial<FaultRecord> = {}, changes: RunChanges = {}): RunResult =>
  run(name, { faults: [fault(more)], outages: [], ...changes });
const down = (name: string, hasEnded: boolean): RunResult =>
  hit(name, {}, { outages: [{ round: 1, fromMs: 2100, untilMs: 5000, hasEnded }] });
const failedBefore = { failedShare: { before: 0.1, during: 0.2, after: 0 } };

it.each<[string, number | null, ...Partial<FaultRecord>[]]>([
  ['the fault cut', null, {}, {}, { name: 'kill', effective: false }],
  ['the faults cut and kill', null, {}, { name: 'kill' }],
  ['the loss of zone 3 (cut and kill)', 2, { zone: 3 }, { zone: 3, name: 'kill' }],
  ['the fault cut', null, { zone: 3 }, { zone: 1 }],
  ['the fault cut', null, { zone: 3 }, {}],
])('names the faults that had an effect as "%s": case %#', (title, zone, ...faults) => {
  const runs = faults.map((one) => hit('a', one));
  expect([faultTitle(runs), lostZone(runs)]).toEqual([title, zone]);
});

it('says nothing about a fault without effect, or about the run without a lock', () => {
  expect(faultAnswer([hit('a', { effective: false }), { ...control(1), faults: [fault()] }])).toEqual([]);
});

it.each<[string, ...RunResult[]]>([
  ['a had no outage', hit('a', { medianUs: { before: null, during: 900, after: 100 } })],
  ['a had no outage', hit('a', { medianUs: { before: 100, during: null, after: 900 } })],
  ['a had no outage, but 5.0 % of its requests failed', hit('a', {}, failing(5))],
  ['a had no outage, but 5.0 % of its requests failed', hit('a', { ...failedBefore, round: 2 }, failing(5))],
  ['a had an outage of 2.90s, and then recovered', { ...down('a', true), cutOff: { clients: 2, ms: 700 } }],
  ['a and b did not recover in this run', down('a', false), down('b', false)],
  ['a and b had no outage', hit('a'), hit('b')],
  ['only a had no outage', hit('a'), down('b', true)],
  ['a and b had no outage (but requests failed)', hit('a', failedBefore, failing(5)), hit('b', {}, failing(5))],
])('concludes that %s: case %#', (text, ...runs) =>
  expect(faultAnswer(runs)).toEqual([`After the fault cut, ${text}.`]),
);
