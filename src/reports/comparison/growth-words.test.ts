import { expect, it } from 'vitest';
import { omit } from '../../base/omit.js';
import type { GrowthFigure, GrowthName } from '../../contract/growth.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { changed, compared, version } from './against.testing.js';
import { casesOf, changesOf } from './against.testing.js';
import { growthAcceptValue } from './growth-words.js';

function figure(name: GrowthName, large: number, more: Partial<GrowthFigure> = {}): GrowthFigure {
  return { name, small: 1, large, grows: true, ...more };
}

const between = (before: GrowthFigure[], now: GrowthFigure[]) =>
  compared(version({}, { figures: before }), version({}, { figures: now }));
const warningsOf = (document: AgainstDocument): string[] =>
  changesOf(document, 'growth').flatMap(({ mark, text }) => (mark === 'warning' ? text : []));
const flat = { grows: false };
const [keys, scripts, heap] = ['growth.names.keys', 'growth.names.scripts', 'growth.names.heap'] as const;
const renewal = 'growth.longJob.commands';

it.each<[string, GrowthName | undefined, GrowthFigure[], GrowthFigure[]]>([
  ['no growth', undefined, [], []],
  ['the larger of two', scripts, [], [figure(keys, 2000), figure(scripts, 4000)]],
  [
    'the one that is farthest from main',
    keys,
    [figure(scripts, 400, flat)],
    [figure(scripts, 4000), figure(keys, 2000)],
  ],
  ['a measured one, if it is alone', heap, [figure(heap, 10, flat)], [figure(heap, 900_000)]],
])('tells first %s', (_, name, before, now) => {
  expect(changesOf(between(before, now), 'growth').find(({ mark }) => mark === 'worse')?.name).toBe(name);
});

it('a mended growth has no cause, and needs a figure of the new version', () => {
  const old = figure(keys, 9000);
  const now = figure(keys, 900, { cause: { how: 'leaves', origin: null } });
  const document = between([old, figure(scripts, 2000)], [now]);
  expect(changesOf(document, 'growth').filter(({ mark }) => mark === 'better')).toMatchObject([
    { name: keys, now: '900' },
  ]);
  expect(changesOf(changed({}, { candidate: omit(version(), 'growth') }, document), 'growth')).toEqual([]);
});

it('suggests no size for a count that was cut off', () => {
  const candidate = figure(keys, 2000, { isAtLeast: true });
  expect(growthAcceptValue({ baseline: null, candidate, isAccepted: false })).toBe(keys);
});

it.each<[string, GrowthFigure[], GrowthFigure[], string[]]>([
  [
    'counters that stay',
    [],
    [figure(keys, 3000), figure('growth.names.counters', 2000)],
    ['after 2,000 lock names, 2,000 counters remain permanently instead of 1'],
  ],
  [
    'a first renewal',
    [figure(keys, 7, flat), figure(renewal, 0, flat)],
    [figure(keys, 7, flat), figure(renewal, 0.3, flat)],
    ['during a job of 30s, the holder sends 0.3 commands per second instead of 0'],
  ],
  ['a lock that is still silent', [figure(renewal, 0, flat)], [figure(renewal, 0, flat)], []],
  ['a renewal that fails the comparison', [figure(renewal, 0, flat)], [figure(renewal, 50)], []],
  ['a renewal that is no longer counted', [figure(renewal, 0, flat)], [], []],
  ['a renewal that main has not counted', [], [figure(renewal, 0.3, flat)], []],
])('the warnings for %s', (_, before, now, notes) => {
  expect(warningsOf(between(before, now))).toEqual(notes);
});

it('a figure passes only if it was compared with main', () => {
  const document = between(
    [],
    [figure(keys, 7, flat), figure(scripts, 2000, { cause: { how: 'loads', origin: null, command: 'EVAL' } })],
  );
  const message =
    'after 2,000 lock names, the server has cached 2,000 scripts instead of 1, because the lock sends a new script with each EVAL';
  expect(casesOf(document, 'growth')).toEqual([
    { name: keys, group: 'growth', outcome: 'passed', message: 'keys left by 2,000 lock names: 7' },
    { name: scripts, group: 'growth', outcome: 'failure', message },
  ]);
  const alone = { ...document, exact: { ...omit(document.exact, 'newGrowths'), baseline: null } };
  expect(casesOf(alone, 'growth').map(({ outcome }) => outcome)).toEqual(['skipped', 'skipped']);
  expect(warningsOf(alone)).toEqual([]);
  expect(casesOf(changed({}, { candidate: omit(version(), 'growth') }), 'growth')).toEqual([]);
});
