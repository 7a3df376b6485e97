import { expect, it } from 'vitest';
import { isGrowth, type Growth, type GrowthFigure } from '../../contract/growth.js';
import type { FreeKey, Result, RunResult } from '../../contract/index.js';
import { runPage } from '../../reports/benchmark/page.js';
import { severalRunsPage } from '../../reports/benchmark/several.js';
import { uncounted, latency, result, run } from '../../reports/benchmark/testing.js';
import { withBaseline } from './count-changes.js';
import { newGrowths } from './growth-changes.js';
import { statusIn } from '../../reports/shared/testing.js';

const name = 'growth.waiters.commands';
const commands = (large: number): Growth => ({
  figures: [{ name, small: 3, large, grows: isGrowth(name, 3, large) }],
  missing: {},
});

it.each([
  ['a growth that main lacks', 4, 30, 1],
  ['polling in both versions', 12, 20, 0],
  ['polling that has become much worse', 12, 130, 1],
  ['a small step across the limit', 7.9, 8.1, 0],
])('%s: from %d to %d commands gives %d regressions', (_, before, now, count) =>
  expect(newGrowths(commands(before), commands(now), [])).toHaveLength(count),
);

it('--accept covers the growth of its cost, and a baseline that was not counted proves nothing', () => {
  expect(newGrowths(commands(4), commands(30), ['cost.waiterCommands'])[0].isAccepted).toBe(true);
  expect(newGrowths(commands(4), commands(30), ['cost.leaks'])[0].isAccepted).toBe(false);
  expect(newGrowths({ figures: [], missing: { [name]: 'it hung' } }, commands(30), [])).toEqual([]);
});

const figure = (large: number, more: Partial<GrowthFigure> = {}): GrowthFigure => ({
  name,
  small: 3,
  large,
  grows: true,
  ...more,
});
const growthOf = (...figures: GrowthFigure[]): Growth => ({ figures, missing: {} });
const flat = { grows: false };
const heap = { name: 'growth.names.heap' } as const;
const followed = { ...heap, followedUpTo: 30_000 };

it.each<[string, GrowthFigure | null, GrowthFigure, boolean]>([
  ['twice a flat figure', figure(10, flat), figure(20), true],
  ['less than twice a flat figure', figure(10, flat), figure(19), false],
  ['three times a growing figure', figure(10), figure(30), true],
  ['less than three times a growing figure', figure(10), figure(29), false],
  ['a higher figure that does not grow', figure(10, flat), figure(90, flat), false],
  ['a figure above one that was cut off', figure(10, { isAtLeast: true }), figure(90), false],
  ['a count that the baseline lacks', null, figure(20), true],
  ['a measured figure that the baseline lacks', null, figure(9e5, heap), false],
  ['three times a measured figure', figure(3e5, { ...heap, ...flat }), figure(9e5, heap), true],
  ['less than three times a measured figure', figure(3e5, { ...heap, ...flat }), figure(8e5, heap), false],
  ['a followed heap beside a warm-up', figure(3e5, heap), figure(4e5, followed), true],
  ['two followed heaps', figure(3e5, followed), figure(4e5, followed), false],
])('whether the growth is new, for %s', (_, baseline, candidate, isNew) => {
  const other = figure(7000, { name: 'growth.names.keys' });
  const before = baseline === null ? growthOf(other) : growthOf(other, baseline);
  expect(newGrowths(before, growthOf(candidate), [])).toEqual(
    isNew ? [{ baseline, candidate, isAccepted: false }] : [],
  );
});

it.each([
  [`${name}=40`, {}, true],
  [`${name}=40`, { isAtLeast: true }, false],
  [name, { isAtLeast: true }, true],
  ['cost.commands=40', {}, false],
] as const)('--accept %s covers a growth to 40 with %j: %s', (value, more, isAccepted) => {
  expect(newGrowths(growthOf(), growthOf(figure(40, more)), [value])[0].isAccepted).toBe(isAccepted);
});

function night(
  day: number,
  commandsPerGrant: number,
  us = 100,
  counts: Partial<FreeKey> = {},
  more: Partial<RunResult> = {},
): Result {
  const acquireUs = latency(us, null, us);
  const freeKey = {
    throughputHz: 9,
    acquireUs,
    releaseUs: acquireUs,
    grants: 99,
    failed: 0,
    commandsPerGrant,
    roundTripsPerGrant: 2,
    windows: [],
    ...uncounted,
    ...counts,
  };
  const plain = result([run('redlock', { freeKey, ...more })]);
  const environment = { ...plain.environment, projectCommit: String(day).repeat(12) };
  return { ...plain, environment, startedAt: `2026-03-0${day}T02:00:00.000Z` };
}

it('a stored baseline evaluates counts, and times only if they are ten times as long', () => {
  const evaluated = (now: Result, accepted: string[] = [], old: RunResult = night(1, 10).runs[0]): Result =>
    withBaseline(now, { path: 'old', result: night(1, 10), run: old, accepted, inconclusiveFails: false });
  expect(evaluated(night(2, 10.4, 900)).exitCode).toBe(0);
  expect(evaluated(night(2, 10.4, 9000)).exitCode).toBe(6);
  expect(evaluated(night(2, 10.5)).exitCode).toBe(4);
  expect(evaluated(night(2, 15), ['cost.commands']).exitCode).toBe(0);
  expect(evaluated({ ...night(2, 15), exitCode: 5 }).exitCode).toBe(5);
  expect(statusIn(runPage(evaluated(night(2, 15)))).text).toContain('(1111111, 2026-03-01): 1 regression');
  expect(statusIn(runPage(evaluated(night(2, 15), [], run('redlock', { freeKey: null })))).verdict).toBe(
    'INCONCLUSIVE',
  );
});

it('a report of several runs names the commit at which a count has changed', () => {
  const page = severalRunsPage(
    [night(3, 15), night(1, 10), night(2, 10)].map((one) => ({ result: one, histograms: () => [] })),
  );
  expect(page.answer[0]).toBe(
    'redlock: at 3333333 (2026-03-03), it needs 15 commands per acquire + release instead of 10. The previous run was at 2222222 (2026-03-02).',
  );
  expect(JSON.stringify(page.blocks)).toContain('redlock (1111111)');
  expect(page.trends![0].curves[0].points.map(({ value }) => value)).toEqual([10, 10, 15]);
});

const ofFile = (counts: Partial<FreeKey>): Result => night(1, 4, 100, counts, { file: 'lock.mjs', client: null });
const waits = (acquireWaits: number, writes: number): Result =>
  ofFile({ acquireWaits, releaseWaits: 1, roundTripsPerGrant: writes });
const builtIn = (acquireRoundTrips: number, roundTripsPerGrant: number): Result =>
  night(1, 4, 100, { acquireRoundTrips, roundTripsPerGrant });

it.each<[string, Result, Result, string[], number, RegExp]>([
  ['more waits', waits(1, 4), waits(3, 4), [], 4, /--accept cost.roundTrips=3$/m],
  ['more writes', waits(1, 2), waits(1, 4), [], 0, /: no regression(,|$)/m],
  ['fewer waits', waits(3, 4), waits(1, 4), [], 0, /Only uncontended counts/],
  ['an accepted size', waits(1, 4), waits(3, 4), ['cost.roundTrips=3'], 0, /1 accepted regression/],
  ['too small a size', waits(1, 4), waits(3, 4), ['cost.roundTrips=2'], 4, /: 1 regression/],
  ['an older run of a file', ofFile({}), waits(1, 4), [], 0, /Inconclusive: round trips/],
  ['an older acquire', builtIn(1, 2), builtIn(2, 3), [], 4, /--accept cost.roundTrips=2$/m],
  ['an older release', builtIn(1, 2), builtIn(1, 3), [], 4, /--accept cost.releaseRoundTrips=2$/m],
  ['an older sum', night(1, 4), builtIn(2, 3), [], 4, /--accept cost.roundTrips=3$/m],
])('a stored baseline evaluates %s', (_, old, now, accepted, exitCode, text) => {
  const evaluated = withBaseline(now, {
    path: 'old',
    result: old,
    run: old.runs[0],
    accepted,
    inconclusiveFails: false,
  });
  expect(evaluated.exitCode).toBe(exitCode);
  expect(runPage(evaluated).suites[0].summary).toMatch(text);
});
