/** Each rule of README.md for a recommendation, with a case on both sides. */
import { expect, it } from 'vitest';
import type { LockFindingName } from '../contract/index.js';
import { cell, cleanSearch, event, row } from '../reports/scorecard/cards.testing.js';
import type { ScorecardCell } from './cell.js';
import { choose, isWorseThanSingle, needsSynchronousReplicas, untestedOf, withCode } from './choice.js';
import type { Confirmation } from './load.js';
import type { ScorecardRow } from './row.js';
import { faultCell } from './events.js';
import type { EventName } from './event-names.js';
import { events } from './events.js';

const own = row('own', [], { lockTest: cleanSearch });

it('chooses nothing from no locks', () => expect(choose([])).toStrictEqual({ fast: [], survivors: [], fenced: [] }));

it("prefers a known lock to the user's lock", () => {
  expect(choose([own, row('single')]).simplest?.strategy).toBe('single');
  expect(choose([own]).simplest).toBe(own);
});

it.each([
  [1000, 10_000],
  [100, 5100],
])('calls a lock fast beside one of %d us up to %d us', (fastestUs, limitUs) => {
  const rows = [limitUs + 1, limitUs, fastestUs].map((freeLockUs) => row('a', [], { freeLockUs }));
  expect(choose(rows).fast).toEqual(rows.slice(1));
});

it.each<[LockFindingName, boolean]>([
  ['other-servers', false],
  ['kept-after-failure', false],
  ['crashes', false],
  ['stuck', false],
  ['blocks-itself', false],
  ['release-fails', false],
  ['no-renewal', true],
])('a lock with the note %s can be chosen: %s', (note, isChosen) => {
  const findings = (['fixed-lease', note] as const).map((name) => ({ name, isMistake: false }));
  expect(choose([{ ...own, lockTest: { ...cleanSearch, findings } }]).fast).toHaveLength(isChosen ? 1 : 0);
});

it('does not choose a lock whose search is incomplete', () => {
  expect(choose([{ ...own, lockTest: { ...cleanSearch, untested: ['waiting'] } }]).fast).toEqual([]);
});

it.each([true, null])('chooses a lock whose answer to the load is %s', (carries) => {
  const result = { time: 'virtual', carries } as Confirmation;
  expect(choose([row('a', [], { underLoad: result, confirmation: result })]).fast).toHaveLength(1);
});

it('finds the first lock that has code', () => {
  const names = ['single', 'failover-sentinel', 'redlock', 'postgres-lease', 'etcd'];
  const found = names.map((name) => withCode([row('zookeeper'), row(name)])?.strategy);
  expect(found).toEqual([...names.slice(0, 4), undefined]);
});

it('takes the cell of the first fault of a situation, and never that of an event', () => {
  const cells = [cell('b', 'held'), cell('a', 'BROKEN', { event: 'server dies' }), cell('a', 'no lock')];
  expect(faultCell(row('lock', cells), 'c', 'a', 'b')).toBe(cells[2]);
});

it('names what was not tested by its event, its situation or its fault', () => {
  const titlesOf = (...names: EventName[]) => names.map((name) => events.find((one) => one.name === name)?.title);
  const cells = [
    event('planned switch', 'not decided'),
    cell('restart', 'not tested'),
    cell('slow', 'not decided'),
    cell('kill', 'held'),
  ];
  expect(untestedOf(row('postgres-lease@a=1', cells, { backend: 'postgres' }))).toEqual([
    ...titlesOf('holder crashes', 'server dies', 'servers split', 'one copy lost', 'one clock jumps'),
    ...titlesOf('planned switch', 'server restarts'),
    'slow',
  ]);
  expect(untestedOf(row('a', [cell('clock-jump', 'held')], { backend: 'etcd' }))).toEqual(
    titlesOf('holder crashes', 'server dies', 'servers split', 'one copy lost'),
  );
});

it.each<[boolean, ...ScorecardCell['outcome'][]]>([
  [true, 'BROKEN', 'held'],
  [true, 'BROKEN', 'no lock'],
  [true, 'BROKEN', 'not tested'],
  [false, 'BROKEN', 'late write'],
  [false, 'BROKEN'],
  [false, 'held', 'held'],
  [false],
])('needs synchronous replicas: %s, if the two promotions give %s and %s', (isNeeded, ...outcomes) => {
  const cells = outcomes.map((outcome, at) => cell(at === 0 ? 'promote-lagging' : 'promote-synchronous', outcome));
  expect(needsSynchronousReplicas(row('a', cells))).toBe(isNeeded);
});

const predicted = (outcome: 'BROKEN' | 'held') => ({ prediction: { outcome, why: '' } });

it.each<[string, boolean, ScorecardCell]>([
  ['a predicted promotion', false, cell('promote-lagging', 'BROKEN', predicted('BROKEN'))],
  ['a promotion that it should survive', true, cell('promote-lagging', 'BROKEN', predicted('held'))],
  ['a promotion without a prediction', true, cell('promote-lagging', 'BROKEN')],
  ['another predicted fault', true, cell('cut', 'BROKEN', predicted('BROKEN'))],
  ['a fault that breaks single', false, cell('restart', 'BROKEN')],
  ['a fault that single survives', true, cell('kill', 'BROKEN')],
  ['a fault that breaks single only as an event', true, cell('failover', 'BROKEN')],
])('a lock that breaks in %s is worse than single: %s', (_, isWorse, broken) => {
  const single = row('single', [cell('restart', 'BROKEN'), cell('kill', 'held'), event('server dies', 'BROKEN')]);
  const lock = row('own', [cell('slow', 'held'), broken]);
  expect(isWorseThanSingle(lock, [lock, single])).toBe(isWorse);
});

it.each(['split-brain', 'sentinel-failover', 'promote-restarted'])(
  'blames a lock for %s only if its design should survive that',
  (fault) => {
    const verdicts = (['BROKEN', 'held'] as const).map((outcome) => {
      const lock = row('own', [cell(fault, 'BROKEN', { prediction: { outcome, why: '' } })]);
      return isWorseThanSingle(lock, [lock, row('single')]);
    });
    expect(verdicts).toEqual([false, true]);
  },
);

it('ignores no broken fault if single was not tested', () => {
  expect(isWorseThanSingle(row('own', [cell('restart', 'BROKEN')]), [])).toBe(true);
});

it.each<[string, boolean, ScorecardCell[], Partial<ScorecardRow>?]>([
  ['is unavailable or untested at worst', true, [cell('kill', 'no lock'), cell('cut', 'not tested')]],
  ['has no tokens', false, [], { hasTokens: false }],
  ['has a mistake', false, [], { hasMistake: true }],
  ['lets a stale write through', false, [cell('pause-disconnected', 'late write')]],
  ['breaks in a promotion, and has no synchronous replica', false, [cell('promote-lagging', 'BROKEN')]],
])('a lock that %s protects shared data: %s', (_, isFenced, cells, more = {}) => {
  const lock = row('a', [cell('pause-before-write', 'refused'), ...cells], { hasTokens: true, ...more });
  expect(choose([lock]).fenced).toEqual(isFenced ? [lock] : []);
});
