import { expect, it } from 'vitest';
import { loadSqlParser } from '../../base/sql/parse-sql.js';
import type { LockFinding } from '../../contract/index.js';
import type { Trip } from '../simulation/record.js';
import type { CallCosts, Hold } from './document.js';
import { ageBeforeBaseline, ageOf, type Searched } from './bug-age.js';
import { regressionsOf } from './regressions.js';
import { spansIn } from './spans.js';

await loadSqlParser();

/** A call with one hold and one effect, which is inside the hold if `effect` names it. */
function callWith({ effect, ...more }: Partial<Hold> & { effect?: string }): CallCosts {
  const effects = effect === undefined ? [] : [{ text: effect, count: 1, place: null }];
  const hold: Hold = {
    kind: 'lock',
    name: 'account:*',
    place: null,
    roundTrips: 4,
    sleepMs: 0,
    requests: [],
    effects,
    blocks: [],
    ...more,
  };
  return {
    name: 'pay',
    roundTrips: 9,
    connections: 1,
    holds: [hold],
    effects: [{ text: effect ?? 'charge', within: effects.map(() => hold.kind) }],
    failure: null,
  };
}

it.each<[Parameters<typeof callWith>[0], Parameters<typeof callWith>[0], string]>([
  [{}, { roundTrips: 8 }, ''],
  [{}, { roundTrips: 9 }, 'cost.hold'],
  [{ roundTrips: 10 }, { roundTrips: 19 }, ''],
  [{ roundTrips: 10 }, { roundTrips: 20, name: 'wallet:*' }, 'cost.hold'],
  [{ sleepMs: 200 }, { sleepMs: 200, roundTrips: 24 }, ''],
  [{ kind: 'transaction' }, { kind: 'transaction', roundTrips: 24 }, ''],
  [{}, { effect: 'charge', sleepMs: 200 }, 'cost.heldEffects,cost.hold'],
  [{ effect: 'charge' }, { effect: 'take money' }, ''],
  [{}, { blocks: ['pay'] }, 'cost.sharedLocks'],
  [{ blocks: ['pay'] }, { blocks: ['pay', 'newCall'] }, ''],
])('from %j to %j, the regression is "%s"', (before, now, costs) => {
  expect(
    regressionsOf([callWith(before)], [callWith(now)])
      .map(({ cost }) => cost)
      .join(),
  ).toBe(costs);
});

it('a longer hold has the repeated request as its cause', () => {
  const requests = [{ text: 'select items', count: 20, place: { file: 'app.mjs', line: 15 } }];
  expect(regressionsOf([callWith({})], [callWith({ roundTrips: 24, requests })])).toMatchObject([
    { cost: 'cost.hold', cause: requests[0] },
  ]);
});

it.each([
  [
    'begin|select 1|select from a for update|update a set n = 1|insert into b values (1)|commit',
    'a transaction 0-5,rows of a 2-5',
  ],
  ['update a set n = 1|select pg_advisory_xact_lock(1)|select 1', ''],
  [
    'select pg_advisory_lock(7)|begin|commit|select pg_advisory_unlock(7)|select 1',
    'advisory lock 7 0-3,a transaction 1-2',
  ],
])('%s holds "%s"', (text, spans) => {
  const step = { access: { changes: [] }, result: { error: null, isEmpty: false } };
  const trips = text
    .split('|')
    .map((sql) => ({ server: 'PostgreSQL', connection: 1, commands: [[sql]], step }) as unknown as Trip);
  expect(
    spansIn(trips, [])
      .map(({ name, from, to }) => `${name} ${from}-${to}`)
      .join(),
  ).toBe(spans);
});

/** In "ab: a 2b", the calls change a and b. One race harms a, and one with two ids harms b. `?` marks a search that is incomplete. */
function searched(text: string): Searched {
  const [changed, ...races] = text.replace('?', '').split(/:? |:/).filter(Boolean);
  const mistakes = races.map(
    (race) =>
      ({
        name: 'race',
        harms: race.match(/[a-z]/g),
        story: { text: `pay:1,pay:${race.includes('2') ? 2 : 1}` },
      }) as unknown as LockFinding,
  );
  return { mistakes, changed: new Set(changed), isComplete: !text.includes('?') };
}

it.each([
  ['the same race', 'ab: a', 'ab: a', 'old'],
  ['a first race', 'ab:', 'ab: a', 'new'],
  ['a first race, after a short search', 'ab?:', 'ab: a', 'unclear'],
  ['a race that now harms more', 'ab: a', 'ab: ab', 'new'],
  ['a race that now needs no common id', 'ab: a', 'ab: 2a', 'new'],
  ['an old race with a new column', 'a: a', 'ac: ac', 'unclear'],
  ['a race of its own in a new column', 'a: a', 'ac: c a', 'new'],
  ['an old race in a renamed column', 'a: a', 'c: c', 'unclear'],
])('knows the age of %s', (_, old, now, age) =>
  expect(ageOf(searched(now).mistakes[0]!, searched(old), searched(now))).toBe(age),
);

it('takes every bug for new if the old version lacks the application test', () => {
  const bugs = [{ name: 'race', isMistake: true } as const];
  expect(ageBeforeBaseline(bugs, false)).toEqual({ newMistakes: bugs, unclearMistakes: [] });
  expect(ageBeforeBaseline(bugs, true)).toEqual({ newMistakes: [], unclearMistakes: bugs });
});
