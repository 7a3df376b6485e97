import { describe, expect, it } from 'vitest';
import type { AppTest, LockFinding, Result, RunResult, TestCaseTrace } from '../../../contract/index.js';
import { exitCodeOf } from '../../../measure/metrics/assessment.js';
import { withAppTest } from '../../load/app-tests.js';
import { comparisonsOf } from '../../../measure/run/ranking.js';
import table from '../../../reports/table.js';
import { call, key, shop } from './call-figures.testing.js';
import { runPage } from '../../../reports/benchmark/page.js';
import { severalRunsPage } from '../../../reports/benchmark/several.js';
import { fault, result, type RunChanges } from '../../../reports/benchmark/testing.js';
import { appReport } from './app-page.js';
import { closingIn } from '../../../reports/shared/testing.js';
import { sweepPage } from '../../../reports/sweep/page.js';
import { sweepOf } from '../../../reports/sweep/testing.js';

const clean: AppTest = { findings: [], whyUntested: null, skipped: [] };
const race: LockFinding = { name: 'race', isMistake: true, calls: ['sell'], text: 'an update is lost' };
const afterStall: LockFinding = {
  ...race,
  isMistake: false,
  story: { trouble: 'paused', events: [] } as unknown as TestCaseTrace,
};

interface Traits {
  readonly test?: Partial<AppTest>;
  readonly busy?: number;
  readonly changes?: RunChanges;
}

function app(strategy: string, ratesHz: readonly number[], { test, busy = 0, changes }: Traits = {}): RunResult {
  const frequent = [{ text: '"sold"', ratio: 1 - busy }, ...(busy > 0 ? [{ text: '"busy"', ratio: busy }] : [])];
  const servers = [
    { backend: 'redis', isDelayed: true, hasFsync: false },
    { backend: 'postgres', isDelayed: true, hasFsync: true },
  ] as const;
  const run = shop({ results: { sampled: 2000, frequent }, servers }, { thinkMs: 0, latencyMs: [1], ...changes });
  const repeats = ratesHz.map((throughputHz, at) => ({
    round: at + 1,
    throughputHz,
    handoffHz: 0,
    waitUs: run.waitUs,
    acquireUs: run.waitUs,
    violations: 0,
  }));
  return withAppTest({ ...run, strategy, design: strategy, repeats, throughputHz: ratesHz[0] }, { ...clean, ...test });
}

function compared(...runs: RunResult[]): Result {
  const comparisons = comparisonsOf(runs, [
    { name: 'chosen', windows: 1, generations: 1, windowMs: 3000, settings: {} },
  ]);
  return { ...result(runs), comparisons, exitCode: exitCodeOf(runs, false) };
}

const style = { columns: 100, colour: false, brief: true };
const screenOf = (of: Result): string => table.render(runPage(of, { appReport }), style).replace(/\s+/g, ' ');
const [fast, slow] = [
  [3000, 3050, 2950],
  [300, 305, 298],
];

describe('a comparison of application tests', () => {
  it('names the fastest file, and says which servers were delayed and synced', () => {
    const screen = screenOf(compared(app('row', slow), app('update', fast), app('redis', [100, 101, 99])));
    expect(screen).toContain('update completed 10 times as many calls as the next best, row.');
    expect(screen).toContain('latency 1ms to PostgreSQL and Redis, fsync only on PostgreSQL');
    expect(screen).toMatch(/row 0\.10 \[0\.0\d+, 0\.1\d\] redis 0\.033/);
    expect(screen).toMatch(/PASS \(exit 0\) $/);
  });

  it('confirms no difference that lies within the noise, or that one round has shown', () => {
    expect(screenOf(compared(app('a', [300, 420, 350]), app('b', [330, 280, 290])))).toContain(
      'cannot tell a and b apart.',
    );
    expect(screenOf(compared(app('a', [3000]), app('b', [300])))).toContain('Unconfirmed: a completed 10 times');
    expect(screenOf(compared(app('a', [320]), app('b', [300])))).toContain('too few rounds to rank');
  });

  it('does not say that no call succeeded if a hung worker has only lost their results', () => {
    const hung = app('hung', [85]);
    const lost = { ...hung, calls: { ...hung.calls!, results: { sampled: 0, frequent: [] } } };
    const screen = screenOf(compared(lost, app('ok', [300])));
    expect(screen).toContain('hung is not ranked, because the results of the calls were not recorded.');
  });

  it('fails on a bug, and does not let that file win', () => {
    const all = compared(
      app('none', [9000, 9000, 9000], { test: { findings: [race] } }),
      app('a', fast),
      app('b', slow),
    );
    expect([all.exitCode, all.comparisons.map(({ fastest }) => fastest)]).toEqual([5, ['a']]);
    expect(screenOf(all)).toMatch(
      /^none failed the simulation.*bug \[race\].*none is not ranked, because a bug was found/,
    );
  });

  it('puts a race that needs a fault, or a missing simulation, next to the name', () => {
    const all = compared(
      app('a', fast, { test: { findings: [afterStall] } }),
      app('b', slow, { test: { whyUntested: 'it uses a native client' } }),
    );
    expect(all.exitCode).toBe(0);
    expect(screenOf(all)).toContain(
      'a (race condition after a stall) completed 10 times as many calls as b (not tested for race conditions).',
    );
    expect(screenOf(all)).toMatch(/Reason: it uses a native client\..*Nothing checked the data of b\./);
  });

  it('does not rank a file whose results clearly differ', () => {
    const screen = screenOf(
      compared(app('try', [9000, 9000, 9000], { busy: 0.1 }), app('a', fast), app('b', slow, { busy: 0.03 })),
    );
    expect(screen).toContain(
      'a completed 10 times as many calls as b. try is not ranked, because the calls had other results',
    );
    expect(screen).toContain('try 90.0 % "sold" 10.0 % "busy"');
  });

  it('ranks nothing if two groups of files disagree, or under a fault', () => {
    const busy = { busy: 0.5 };
    expect(compared(app('a', fast, busy), app('b', slow, busy), app('c', fast), app('d', slow)).comparisons).toEqual(
      [],
    );
    const changes = { faults: [fault()] };
    const all = compared(app('a', fast, { changes }), app('b', slow, { changes }));
    expect(all.comparisons).toEqual([]);
    expect(screenOf(all)).toContain('not ranked, because a fault hits only one of the servers');
  });

  it('says if the think time has limited a file', () => {
    const changes = { thinkMs: 10, contenders: 32 };
    expect(screenOf(compared(app('a', fast, { changes }), app('b', slow, { changes })))).toContain(
      'The think time limited the rate of a.',
    );
  });
});

it('labels stored runs of single files, and ranks none', () => {
  const stored = [
    { ...shop({}, { throughputHz: 824 }), strategy: 'row' },
    { ...shop({}, { throughputHz: 8340 }), strategy: 'update' },
  ];
  const screen = table.render(
    severalRunsPage(
      stored.map((run) => ({ result: result([run]), histograms: () => [] })),
      appReport,
    ),
    style,
  );
  expect(screen).toMatch(/row +824 .*not tested\n +update +8,340 /);
  expect(screen).not.toMatch(/times as many|ratio to/);
});

describe('the load test of one file', () => {
  const hotRow = { ...key, key: 'items 1', server: 'postgres', mostHz: 824 } as const;
  const screen = screenOf(result([shop({ calls: [call('sell', { lockWait: 50_000 })], hottestKeys: [hotRow] })]));

  it('names a hot row once, and does not round its capacity down', () => {
    expect(screen.match(/row 1 of items is hot/g)).toHaveLength(1);
    expect(screen).toContain('at most 830 calls per second');
  });

  it('says that nothing checked the data', () => expect(screen).toContain('PASS (exit 0). Nothing checked the data'));
});

it('a sweep ranks the files at each of its values', () => {
  const sweep = sweepOf({ keys: ['1', '50'] }, ({ keys }) => [
    app('a', keys === '1' ? fast : slow),
    app('b', keys === '1' ? slow : fast),
  ]);
  const runs = sweep.runs.map((one) => ({ ...one, result: one.result && compared(...one.result.runs) }));
  expect(closingIn(sweepPage({ ...sweep, runs }, appReport))).toEqual([
    expect.stringMatching(/^With --keys 1: .*\ba completed 10 times as many calls as b/),
    expect.stringMatching(/^With --keys 50: .*\bb completed 10 times as many calls as a/),
  ]);
});
