/** From the counts of runs of different days to the report and the exit code. */
import { expect, it } from 'vitest';
import type { FreeKey, Result, RunResult } from '../../contract/index.js';
import { withBaseline } from '../../measure/compare/count-changes.js';
import { caseLinesOf, linesOf, textsOf } from '../shared/lines.testing.js';
import { historyAnswer } from './history.js';
import { runPage } from './page.js';
import { severalRunsPage } from './several.js';
import { failed, freeKey, latency, result, round, run, type RunChanges } from './testing.js';

const counted = (free: Partial<FreeKey> = {}, more: RunChanges = {}): RunResult =>
  run('lock', { freeKey: freeKey(free), repeats: [round(1, 9)], ...more });

function stored(one: RunResult, time: string, projectCommit?: string): Result {
  const environment = { ...result([]).environment, ...(projectCommit !== undefined && { projectCommit }) };
  return result([one], { startedAt: `2026-03-${time}:00.000Z`, environment, folder: null });
}

function against(
  before: RunResult,
  now: RunResult,
  accept = '',
  { inconclusiveFails = false, exitCode = 0 } = {},
): Result {
  const baseline = {
    path: 'old',
    result: stored(before, '01T08:00', 'abcdef012345'),
    run: before,
    accepted: [accept],
    inconclusiveFails,
  };
  return withBaseline(result([now], { exitCode }), baseline);
}

const than = 'than in the stored run (abcdef0, 2026-03-01)';
const noWorse =
  'lock is no worse than the stored run (abcdef0, 2026-03-01) in round trips and commands. Left out: times. Only uncontended counts were checked, so a slower lock can pass.';
const older = { acquireWaits: null, releaseWaits: null, acquireRoundTrips: 1 };
const ownKeys = (roundTripsPerGrant: number): RunResult => run('lock', { keyChoice: 'own', roundTripsPerGrant });
const ownClient = { file: './lock.mjs', client: null };

it('judges the counts of a stored run, and only shows its times', () => {
  const now = counted(
    { acquireWaits: 4, releaseWaits: 2, commandsPerGrant: 7, acquireUs: latency(950, 1, 1) },
    { throughputHz: 80, waitUs: latency(5500, 1, 1) },
  );
  const page = runPage(against(counted({ releaseWaits: 2, commandsPerGrant: 9 }), now));
  expect(page.answer).toEqual([
    `lock costs more ${than}: a free lock needs 4 round trips to lock instead of 1. In return, a free lock needs 7 commands to lock and unlock instead of 9. If you want this, add --accept cost.roundTrips=4`,
  ]);
  expect(linesOf(page.blocks[1])).toEqual([
    'stored lock | now',
    'round trips for a free lock | 1 | 4 | ✗ worse [violation]',
    'round trips for its release | 2 | 2',
    'commands for each job | 9 | 7 | ✓ better [good]',
    'uncontended.wait.p50 | 600us | 950us | not judged',
    'wait.mean | 8.12ms | 5.50ms | not judged',
    'throughput | 3,120/s | 80.0/s | not judged',
  ]);
  expect(caseLinesOf(page).filter((line) => !line.startsWith('passed'))).toEqual([
    'failure | baseline | round trips to lock | 4 round trips to lock instead of 1',
    'failure | baseline | round trips to lock and unlock | 6 round trips to lock and unlock instead of 3',
  ]);
});

it.each<[number, RunResult, RunResult, string, string]>([
  [0, counted(), counted(), '', noWorse],
  [0, counted(), counted({ acquireWaits: 1.04, releaseWaits: 0.7 }), '', noWorse],
  [0, counted(), counted({ acquireWaits: 1.3, releaseWaits: 1.3 }), '', noWorse],
  [0, counted(), counted({ releaseWaits: 0 }), '', noWorse],
  [
    0,
    counted(),
    counted({ acquireWaits: 2 }),
    'cost.roundTrips=2',
    'lock: you have accepted that a free lock needs 2 round trips to lock instead of 1.',
  ],
  [
    0,
    counted(),
    counted({ acquireWaits: 2 }, ownClient),
    'cost.releaseRoundTrips',
    'lock: you have accepted that a free lock needs 2 round trips to lock instead of 1.',
  ],
  [
    4,
    counted(older),
    counted({ acquireRoundTrips: 1, roundTripsPerGrant: 4 }),
    '',
    `lock costs more ${than}: a free lock needs 3 round trips to unlock instead of 1. If you want this, add --accept cost.releaseRoundTrips=3`,
  ],
  [
    0,
    counted(older, ownClient),
    counted({ acquireRoundTrips: 5 }, ownClient),
    '',
    'lock was not compared with the stored run (abcdef0, 2026-03-01) in full. Not decided: round trips. Left out: times. Passed: commands. The stored run lacks some counts, so store a new one.',
  ],
  [
    4,
    ownKeys(2),
    ownKeys(5),
    '',
    `lock costs more ${than}: a free lock needs 5 round trips to lock and unlock instead of 2. The candidate lacks some counts. If you want this, add --accept cost.roundTrips=5`,
  ],
])('the comparison %# ends with %i', (exitCode, before, now, accept, text) => {
  const compared = against(before, now, accept);
  expect([compared.exitCode, ...runPage(compared).answer]).toEqual([exitCode, text]);
});

it('fails without counts only on request, and hides no violation', () => {
  const page = runPage(against(run('lock'), counted()));
  expect(page.answer[0]).toMatch(/^lock was not compared/);
  expect(caseLinesOf(page).filter((line) => line.startsWith('skipped'))).toHaveLength(4);
  const strict = { inconclusiveFails: true };
  expect(
    [{}, strict, { ...strict, exitCode: 5 }].map((more) => against(run('lock'), counted(), '', more).exitCode),
  ).toEqual([0, 4, 5]);
  expect(against(ownKeys(2), ownKeys(2), '', strict).exitCode).toBe(0);
});

const first = stored(counted(), '01T08:00');
const pageOf = (...results: Result[]) => severalRunsPage(results.map((one) => ({ result: one, histograms: () => [] })));

it('sorts runs by their date, and names the commit that changed a count', () => {
  const last = stored(counted({ commandsPerGrant: 6 }, { nodes: 3, throughputHz: 70 }), '09T08:00', 'abcdef012345');
  const page = pageOf(last, first, stored(run('lock', { throughputHz: 900 }), '01T09:30'));
  expect(textsOf(page)).toEqual([
    'lock: at abcdef0 (2026-03-09), a free lock needs 6 commands to lock and unlock instead of 2, on 3 servers instead of 1. The run before was on 2026-03-01.',
    'These are 3 separate runs, so small differences in speed between them can be chance.',
    'Without a lock, 412 of 1,000 jobs overlapped.',
  ]);
  expect(page.suites.map(({ name }) => name)).toEqual([
    'lock (abcdef0, 2026-03-09)',
    'lock (2026-03-01 08:00)',
    'lock (2026-03-01 09:30)',
  ]);
  expect(page.intro[1]).toMatch(/^Run 2 \(lock \(2026-03-01 08:00\)\): lockbench/);
  expect(page.csvTable.rows).toHaveLength(3);
  expect(page.trends).toMatchObject([
    {
      title: 'Commands for a free lock, run by run',
      unit: 'number',
      xAxis: ['03-01', '03-01', 'abcdef0'],
      curves: [
        {
          points: [
            { x: 0, value: 2 },
            { x: 2, value: 6 },
          ],
        },
      ],
    },
    {
      title: 'Uncontended wait p50, run by run',
      unit: 'us',
      hint: expect.stringContaining('load of the machine') as string,
    },
    {
      title: 'Locks per second, run by run',
      unit: 'hz',
      curves: [{ points: [{ value: 3120.4 }, { value: 900 }, { value: 70 }] }],
    },
  ]);
});

it('says that no count changes only if two runs have them', () => {
  expect(historyAnswer([first, { ...first }])).toEqual([
    'lock: no count for a free lock changes clearly from one of the 2 runs to the next.',
  ]);
  expect(historyAnswer([first, stored(run('lock'), '02T08:00')])).toEqual([]);
  expect(pageOf(first, { ...first }).suites[1].name).toBe('lock (2026-03-01, run 2)');
});

it('fails if one of several runs has failed', () => {
  const page = pageOf(
    first,
    result([run('other', { verdicts: [failed('mutual-exclusion', 2)] })], { exitCode: 5, partial: true }),
  );
  expect(textsOf(page).slice(0, 3).join('\n')).toMatch(/^other: two clients.*\nThe results are incomplete.*/);
  expect([page.outcome, page.partial, page.trends]).toEqual([
    'failed',
    expect.stringContaining('ended early'),
    undefined,
  ]);
});
