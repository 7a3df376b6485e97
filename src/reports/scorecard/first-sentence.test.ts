import { expect, it } from 'vitest';
import type { ScorecardRow } from '../../scorecard/row.js';
import { cell, event, row } from './cards.testing.js';
import { designAnswer, ownAnswer } from './first-sentence.js';

const lostData = cell('restart-empty', 'BROKEN');
const single = row('single', [event('server dies', 'no lock'), event('network splits', 'held'), lostData]);
const failover = row('failover', [event('server dies', 'held'), event('network splits', 'BROKEN'), lostData]);
const redlock = row('redlock', [event('one copy lost', 'held'), lostData], { topology: 'quorum', servers: 5 });

it.each<[string, ...ScorecardRow[]]>([
  [
    'The locks differ: after a server dies, single gives no lock; if the network splits, failover breaks.',
    single,
    failover,
  ],
  ['A fault broke single and redlock.', single, redlock],
  ['The lock has limits: if the network splits, failover breaks', failover],
  ['all 3 locks give no lock', single, single, single],
  ['4 of 5 locks give no lock', single, single, single, single, failover],
  ['A fault broke c.', row('c', [cell('cut', 'BROKEN')])],
  ['No test showed two holders.', row('c', [cell('cut', 'held'), cell('kill', 'not decided')])],
  ['Not decided: ', row('c', [cell('kill', 'not decided')])],
])('answers "%s"', (text, ...rows) => expect(designAnswer(rows)).toContain(text));

it('leads with what the known lock does better, and names what was seen', () => {
  const shared = event('connection breaks', 'no lock');
  const own = row('own', [
    shared,
    event('planned switch', 'no lock', { symptom: 'READONLY' }),
    event('server falls silent', 'no lock', { symptom: 'it hung' }),
  ]);
  expect(ownAnswer(own, row('known', [shared])).slice(0, 3)).toEqual([
    'own does not work again after a planned switch: READONLY.',
    'server falls silent: it hung.',
    'To repeat "connection breaks": again',
  ]);
});
