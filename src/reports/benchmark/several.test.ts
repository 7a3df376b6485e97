import { expect, it } from 'vitest';
import type { Result, StoredHistograms } from '../../contract/index.js';
import { csvRowsOf, textsOf } from '../shared/lines.testing.js';
import { severalRunsPage } from './several.js';
import { failed, result, run, withSetupWarnings } from './testing.js';
import type { Outcome } from '../shared/verdict.js';
import type { Page } from '../shared/page.js';

const pageOf = (...results: Result[]): Page =>
  severalRunsPage(results.map((one) => ({ result: one, histograms: () => [] })));
const at = (time: string, ...names: string[]): Result =>
  result(
    names.map((name) => run(name)),
    { startedAt: `2026-03-${time}.000Z`, folder: null },
  );
const { environment } = result([]);

it.each<[string[], ...Result[]]>([
  [['a', 'b'], at('01T08:00:00', 'a'), at('01T08:00:00', 'b')],
  [['a (2026-03-01)', 'b', 'c', 'a (2026-03-02)'], at('01T08:00:00', 'a', 'b'), at('02T08:00:00', 'c', 'a')],
  [
    ['a (2026-03-01 08:00:10)', 'a (2026-03-01 08:00:20)', 'a (2026-03-01 09:00)'],
    ...['08:00:10', '08:00:20', '09:00:00'].map((time) => at(`01T${time}`, 'a')),
  ],
  [['a (2026-03-01, run 1)', 'a (2026-03-01, run 2)'], at('01T08:00:00', 'a'), at('01T08:00:00', 'a')],
])('adds only as much of the date as tells the rows apart: %j', (names, ...results) => {
  expect(pageOf(...results).suites.map(({ name }) => name)).toEqual(names);
});

it('gives the histograms the names of the rows', () => {
  const stored = [at('01T08:00:00', 'a'), at('02T08:00:00', 'a')].map((one, round) => ({
    result: one,
    histograms: () => ['a', 'other'].map((strategy) => ({ strategy, round }) as StoredHistograms),
  }));
  expect(severalRunsPage(stored).histograms?.()).toEqual([
    { strategy: 'a (2026-03-01)', round: 0 },
    { strategy: 'other', round: 0 },
    { strategy: 'a (2026-03-02)', round: 1 },
    { strategy: 'other', round: 1 },
  ]);
});

it('keeps the seed, the folder, the machine and the warnings of each run', () => {
  const page = pageOf(
    result([run('a'), run('b')], { seed: 1, folder: 'first', ...withSetupWarnings('disk full') }),
    result([run('c')], { seed: 2, folder: null, environment: { ...environment, cores: 2 } }),
    result([run('d')], { seed: 3, folder: 'third', ...withSetupWarnings('clock slow') }),
  );
  expect(page.intro).toEqual([
    expect.stringMatching(/^first \(a, b\): lockbench 0\.1\.0, seed 1, /),
    expect.stringMatching(/^Run 2 \(c\): lockbench 0\.1\.0, seed 2, /),
    expect.stringMatching(/^third \(d\): lockbench 0\.1\.0, seed 3, /),
  ]);
  expect(page).toMatchObject({
    verdict: { outcome: 'passed' },
    folder: null,
    repeat: null,
    partial: null,
    environment: '8 cores, a processor, linux 6.8, Node 20.20.2. 2 cores, a processor, linux 6.8, Node 20.20.2.',
    document: [1, 2, 3].map((seed) => ({ schemaVersion: 2, seed })),
  });
  expect(csvRowsOf(page).map(({ seed }) => seed)).toEqual([1, 1, 2, 3]);
  expect(page.suites.map(({ properties }) => properties['seed'])).toEqual([1, 1, 2, 3]);
  const { findings } = page.blocks.find((block) => block.kind === 'findings')!;
  expect(findings.filter(({ level }) => level === 'warning').map(({ text }) => text)).toEqual([
    'disk full',
    'clock slow',
  ]);
});

it('tells a failure once, and always prints that the runs were separate', () => {
  const broken = run('b', { verdicts: [failed('mutual-exclusion', 2)], clientOptions: { processRoundTripUs: 90 } });
  const page = pageOf(result([run('a')]), result([broken], { exitCode: 5 }));
  expect(textsOf(page)).toEqual(
    [/^b: two clients /, /^These are 2 separate/, /^b: this lock runs in a separate/, /^Control run/].map(
      (text): unknown => expect.stringMatching(text),
    ),
  );
  expect(page.notes?.map(({ shown }) => shown)).toEqual(['always', 'always', 'always']);
});

it('does not show the baseline of the first run as that of all', () => {
  const times = { freeLockUs: 1, meanWaitUs: 2, throughputHz: 3 };
  const baseline = {
    path: 'old',
    strategy: 'a',
    startedAt: '2026-02-01',
    projectCommit: null,
    optionChanges: null,
    counts: [],
    times,
  };
  const { blocks } = pageOf(result([run('a')], { baseline }), result([run('b')]));
  expect(blocks[0]).toMatchObject({ label: 'strategy', rows: [{ label: 'a' }, { label: 'b' }] });
});

it('names the servers of all runs, and gives each point of a chart the seed of its run', () => {
  const on = (name: string, seed: number, ...versions: string[]): Result => {
    const servers = versions.map((version) => ({ version }) as Result['environment']['servers'][number]);
    return result([run(name)], { seed, environment: { ...environment, servers } });
  };
  const { servers, points } = pageOf(on('a', 1, 'Redis 7'), on('b', 2, 'etcd 3', 'Redis 7'));
  expect(servers).toEqual(['Redis 7', 'etcd 3']);
  const seeds = points.map(({ name, extra }) => `${name.split(':')[0]} ${extra.split(', ').at(-1)}`);
  expect([...new Set(seeds)]).toEqual(['a seed: 1', 'b seed: 2']);
});

it.each([
  [5, 6],
  [5, 130],
  [130, 0],
])('has failed if a run with a violation ended with %d, and another one with %d', (exitCode, other) => {
  const broken = run('a', { verdicts: [failed('mutual-exclusion', 2)] });
  expect(pageOf(result([run('b')], { exitCode: other }), result([broken], { exitCode })).verdict.outcome).toBe(
    'failed',
  );
});

it.each<[Outcome, ...number[]]>([
  ['failed', 0, 4],
  ['not valid', 4, 6],
  ['not valid', 130, 0],
])('is "%s" for runs without a violation that ended with %d and %d', (outcome, ...codes) => {
  expect(pageOf(...codes.map((exitCode) => result([run('a')], { exitCode }))).verdict.outcome).toBe(outcome);
});

it('names the rows by what differs between the runs, and by time only where nothing does', () => {
  const on = (day: string, projectCommit: string, ...versions: string[]): Result => ({
    ...at(`${day}T08:00:00`, 'a'),
    environment: {
      ...environment,
      projectCommit,
      servers: versions.map((version) => ({ ...environment.servers[0], version })),
    },
  });
  const namesOf = (...results: Result[]) => pageOf(...results).suites.map(({ name }) => name);
  const redis = on('01', '1111111111', 'Redis 7');
  expect(namesOf(redis, on('02', '1111111111', 'Valkey 8'))).toEqual(['a (Redis 7)', 'a (Valkey 8)']);
  expect(namesOf(redis, on('02', '2222222222', 'Redis 7', 'etcd 3'))).toEqual(['a (1111111)', 'a (2222222)']);
  expect(namesOf(redis, on('02', '1111111111', 'Redis 7'), on('03', '1111111111', 'Redis 8'))).toEqual([
    'a (Redis 7, 2026-03-01)',
    'a (Redis 7, 2026-03-02)',
    'a (Redis 8)',
  ]);
});
