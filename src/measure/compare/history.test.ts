import { expect, it } from 'vitest';
import { seededRandom } from '../../base/random.js';
import type { Environment, FreeKey } from '../../contract/index.js';
import { latency } from '../../reports/benchmark/testing.js';
import { comparableSeries, countSteps, timingHistories, type Point } from './history.js';
import { machines, pointAt, simulatedSeries, type Truth } from './history.testing.js';

/** Returns six usual runs, and then six with other values. */
const stepTo = (free: Partial<FreeKey>, environment: Partial<Environment> = {}): Point[] =>
  Array.from({ length: 12 }, (_, at) => pointAt(at, at < 6 ? {} : free, {}, environment));
const doubtsOf = (series: readonly Point[]): string[] =>
  timingHistories(series).flatMap(({ name, changes }) => (changes ?? []).map(({ doubt }) => `${name} ${doubt}`));
const slow = { clientCpuUs: 140, acquireUs: latency(1200, 1, 1) };

it('attributes a change to the code only if nothing else explains it', () => {
  expect(doubtsOf(stepTo(slow))).toEqual(['p50 null', 'clientCpu null']);
  expect(doubtsOf(stepTo({ clientCpuUs: 140, busiestServerCpuUs: 35 }))).toEqual(['clientCpu null']);
  expect(doubtsOf(stepTo({ ...slow, busiestServerCpuUs: 45 }))).toEqual(['p50 server-too', 'clientCpu server-too']);
  const overloaded = { clientCpuUs: 7000, acquireUs: latency(60_000, 1, 1), busiestServerCpuUs: 90 };
  expect(doubtsOf(stepTo(overloaded))).toEqual(['p50 server-too', 'clientCpu null']);
  expect(doubtsOf(stepTo({ clientCpuUs: 35, busiestServerCpuUs: 20 }))).toEqual(['clientCpu server-too']);
  expect(doubtsOf(stepTo({ clientCpuUs: 140, busiestServerCpuUs: null }))).toEqual(['clientCpu no-control']);
  expect(doubtsOf(stepTo({ acquireUs: slow.acquireUs }))).toEqual(['p50 only-under-load']);
  expect(doubtsOf(stepTo({ clientCpuUs: 140 }, { projectCommit: 'a' }))).toEqual(['clientCpu same-commit']);
  expect(doubtsOf(stepTo({ clientCpuUs: 140 }, { projectCommit: 'a-dirty' }))).toEqual(['clientCpu null']);
});

it('finds an added sleep, which costs no CPU time', () => {
  const series = stepTo({ acquireUs: slow.acquireUs }).map(({ result, run }, at) => ({
    result,
    run: { ...run, freeLockUs: at < 6 ? 100 : 700 },
  }));
  expect(doubtsOf(series)).toEqual(['p50 null', 'oneClientP50 null']);
});

it('separates machines, software and options, and leaves out interrupted runs', () => {
  const interrupted = pointAt(7);
  const points = [
    pointAt(0),
    pointAt(1, {}, {}, { cpu: 'another' }),
    pointAt(2, {}, {}, { cores: 2 }),
    pointAt(3, {}, {}, { node: '24.0.0' }),
    pointAt(4, {}, { contenders: 64 }),
    pointAt(5, {}, {}, { os: 'linux 6.9', node: '20.21.0', memoryBytes: 16e9 + 4096 }),
    pointAt(6, {}, {}, { cpu: 'another' }),
    { ...interrupted, result: { ...interrupted.result, partial: true } },
  ];
  const indexes = comparableSeries(points).map((series) => series.map((one) => points.indexOf(one)));
  expect(indexes).toEqual([[0, 5], [1, 6], [2], [3], [4]]);
});

it('adds up changes of a count that are each within its tolerance', () => {
  const points = [2, 2, 2.3, 2.6, 2.6, 4].map((commandsPerGrant, at) => pointAt(at, { commandsPerGrant }));
  expect(
    countSteps(points).map(({ from, to, isDrift }) => [points.indexOf(from), points.indexOf(to), isDrift]),
  ).toEqual([
    [1, 3, true],
    [4, 5, false],
  ]);
});

it.each(Object.entries(machines))('has few false alarms, and finds most steps of 2x, with %s', (name, machine) => {
  const random = seededRandom(1, name);
  const alarmsIn200 = (truth: Truth): number =>
    Array.from({ length: 200 }, () => doubtsOf(simulatedSeries(20, truth, machine, random))).filter((doubts) =>
      doubts.includes('clientCpu null'),
    ).length;
  expect(alarmsIn200(() => 1)).toBeLessThanOrEqual(4);
  expect(alarmsIn200((at) => (at < 10 ? 1 : 2))).toBeGreaterThan(140);
});
