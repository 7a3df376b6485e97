/** From the counts of a stored run and a new one to the report and the exit code. */
import { expect, it } from 'vitest';
import type { Costs, FreeKey, Result, RunResult } from '../../contract/index.js';
import { withBaseline } from '../../measure/compare/count-changes.js';
import { flawless } from '../../measure/run/lock-files.testing.js';
import { caseLinesOf, linesOf, remarksOf } from '../shared/lines.testing.js';
import { checkedPage, runPage } from './page.js';
import { severalRunsPage } from './several.js';
import { freeKey, latency, result, round, run, type RunChanges } from './testing.js';
import { statusIn } from '../shared/testing.js';

const counted = (free: Partial<FreeKey> = {}, more: RunChanges = {}): RunResult =>
  run('lock', { freeKey: freeKey(free), repeats: [round(1, 9)], ...more });

function against(
  before: RunResult,
  now: RunResult,
  accept = '',
  { inconclusiveFails = false, exitCode = 0 } = {},
): Result {
  const environment = { ...result([]).environment, projectCommit: 'abcdef012345' };
  const stored = result([before], { startedAt: '2026-03-01T08:00:00.000Z', environment, folder: null });
  const baseline = { path: 'old', result: stored, run: before, accepted: [accept], inconclusiveFails };
  return withBaseline(result([now], { exitCode }), baseline);
}

const older = { acquireWaits: null, releaseWaits: null, acquireRoundTrips: 1 };
const ownKeys = (roundTripsPerGrant: number): RunResult => run('lock', { keyChoice: 'own', roundTripsPerGrant });
const ownClient = { file: './lock.mjs', client: null };

it('checks the counts of a stored run, and only shows its times', () => {
  const now = counted(
    { acquireWaits: 4, releaseWaits: 2, commandsPerGrant: 7, acquireUs: latency(950, 1, 1) },
    { throughputHz: 800, waitUs: latency(5500, 1, 1) },
  );
  const page = runPage(against(counted({ releaseWaits: 2, commandsPerGrant: 9 }), now));
  expect(statusIn(page).text).toMatch(/^lock against the stored run \(abcdef0, 2026-03-01\): 1 regression/);
  expect(linesOf(page.blocks[0])).toEqual([
    'stored lock | candidate',
    'round trips per acquire | 1 | 4 | ✗ regressed [violation]',
    'round trips per release | 2 | 2',
    'commands per acquire + release | 9 | 7 | ✓ improved [good]',
    'uncontended acquire p50 | 600us | 950us',
    'mean wait | 8.12ms | 5.50ms',
    'throughput | 3,120/s | 800/s',
  ]);
  expect(remarksOf(page.blocks[0])).toEqual([
    'Tested on one Redis server.',
    'The timings above were not compared, because separate runs differ by chance.',
  ]);
  expect(page.suites[0].cases.filter(({ outcome }) => outcome !== 'passed')).toMatchObject([
    { outcome: 'failure', group: 'baseline', name: 'round trips to lock' },
    { outcome: 'failure', group: 'baseline', name: 'round trips to lock and unlock' },
  ]);
});

const passes = /: no regression[^]*Skipped: timing[^]*so a slower lock can pass/;

it.each<[number, RunResult, RunResult, string, RegExp]>([
  [0, counted(), counted(), '', passes],
  [0, counted(), counted({ acquireWaits: 1.04, releaseWaits: 0.7 }), '', passes],
  [0, counted(), counted({ acquireWaits: 1.3, releaseWaits: 1.3 }), '', passes],
  [0, counted(), counted({ releaseWaits: 0 }), '', passes],
  [0, counted(), counted({ acquireWaits: 2 }), 'cost.roundTrips=2', /: 1 accepted regression/],
  [
    4,
    counted(),
    counted({ acquireWaits: 2, releaseWaits: 4, commandsPerGrant: 7 }),
    'cost.releaseRoundTrips',
    /: 2 regressions, 1 accepted regression[^]*--accept cost.roundTrips=2,cost.commands=7\n/,
  ],
  [
    4,
    counted(older),
    counted({ acquireRoundTrips: 1, roundTripsPerGrant: 4 }),
    '',
    /--accept cost.releaseRoundTrips=3/,
  ],
  [
    0,
    counted(older, ownClient),
    counted({ acquireRoundTrips: 5 }, ownClient),
    '',
    /Inconclusive: round trips[^]*The stored run lacks some counts/,
  ],
  [4, ownKeys(2), ownKeys(5), '', /The candidate lacks some counts[^]*--accept cost.roundTrips=5/],
])('the comparison %# ends with %i', (exitCode, before, now, accept, text) => {
  const compared = against(before, now, accept);
  const { suites } = runPage(compared);
  const status = statusIn(runPage(compared));
  expect([compared.exitCode, status.verdict]).toEqual([exitCode, exitCode === 0 ? 'PASS' : 'FAIL']);
  expect(suites[0].summary).toMatch(text);
  expect(suites[0].cases.some(({ outcome }) => outcome === 'failure')).toBe(exitCode !== 0);
});

it('shows the sum of the round trips if its parts are unknown', () => {
  expect(linesOf(runPage(against(ownKeys(2), ownKeys(4))).blocks[0]).slice(1, 3)).toEqual([
    'round trips per acquire | not counted | not counted | inconclusive [warning]',
    'round trips per acquire + release | 2 | 4 | ✗ regressed [violation]',
  ]);
});

it('is inconclusive without counts, and hides no violation', () => {
  const strict = { inconclusiveFails: true };
  const results = [{}, strict, { ...strict, exitCode: 5 }].map((more) => against(run('lock'), counted(), '', more));
  const pages = results.map((one) => runPage(one));
  expect(results.map(({ exitCode }) => exitCode)).toEqual([6, 4, 5]);
  expect(pages.map((page) => statusIn(page).verdict)).toEqual(['INCONCLUSIVE', 'FAIL', 'FAIL']);
  expect(pages.map((page) => statusIn(page).text.includes('--inconclusive fail'))).toEqual([false, true, false]);
  expect(pages[0].answer).toContainEqual(expect.stringContaining('without --keys, --rate or --fault'));
  expect(caseLinesOf(pages[0]).filter((line) => line.startsWith('skipped'))).toHaveLength(4);
  expect(against(ownKeys(2), ownKeys(2), '', strict).exitCode).toBe(0);
});

it('gives no verdict to reports that do not show the comparison', () => {
  const compared = against(counted(), counted());
  const stored = { result: compared, histograms: () => [] };
  expect(checkedPage(compared).verdict).toMatchObject({
    status: { text: expect.not.stringContaining('against') },
  });
  expect(severalRunsPage([stored, stored]).verdict.kind).not.toBe('status');
});

it('shows a simulated cost that has risen, and how to accept it', () => {
  const taking = (us: number): RunResult =>
    counted({}, { lockTest: { ...flawless, costs: { values: { 'cost.acquire': [us] } } as unknown as Costs } });
  const page = runPage(against(taking(1000), taking(51_000)));
  expect(linesOf(page.blocks[0])).toContainEqual(expect.stringMatching(/1.00ms \| 51.0ms \| ✗ regressed/));
  expect(page.suites[0].summary).toMatch(/: 1 regression[^]*--accept cost.acquire=5\dms/);
  expect(page.suites[0].cases.filter(({ outcome }) => outcome !== 'passed')).toMatchObject([
    { name: 'cost.acquire', outcome: 'failure' },
  ]);
});

it('names a tenfold slowdown', () => {
  const page = runPage(against(counted(), counted({ acquireUs: latency(50_000, 1, 1) })));
  expect(statusIn(page)).toMatchObject({
    verdict: 'INCONCLUSIVE',
    text: expect.stringMatching(/Inconclusive: timing\.$/),
  });
  expect(linesOf(page.blocks[0])).toContain('uncontended acquire p50 | 600us | 50.0ms | inconclusive [warning]');
  expect(page.suites[0].cases.filter(({ outcome }) => outcome !== 'passed')).toMatchObject([
    { outcome: 'error', message: expect.stringContaining('10 times worse than in the stored run: uncontended') },
  ]);
});
