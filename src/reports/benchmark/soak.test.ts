import { expect, it } from 'vitest';
import type { RunResult, Soak } from '../../contract/index.js';
import { assessAlone } from '../../measure/metrics/status.js';
import { evaluateThreshold } from '../../measure/metrics/thresholds.js';
import { planOf } from '../../measure/run/testing.js';
import { soakNotes, soakTrends } from './soak.js';
import { answerOf, result, run } from './testing.js';

function soaked(factor: number, grownMb: number, keepsRising = true, durationMs = 15_000): RunResult {
  const soak: Soak = {
    durationMs,
    cpu: { fromUs: 50, toUs: 50 * factor, factor, followsMachine: !keepsRising },
    heap: { fromBytes: 10e6, toBytes: 10e6 + grownMb * 1e6, keepsRising },
    points: [1, 2].map((at) => ({ tMs: 7500 * at, cpuUs: 50 * at, heapBytes: 10e6 * at })),
  };
  return run('ours', { soak });
}

async function limited(measured: RunResult, threshold: string): Promise<RunResult> {
  const { thresholds } = await planOf({ strategy: 'single', keys: 1, threshold });
  return { ...measured, thresholds: thresholds.map((one) => evaluateThreshold(one, measured)) };
}

function verdictOf(measured: RunResult): readonly string[] {
  const { status, warnings } = assessAlone(measured, false);
  return [status, ...warnings.filter(({ affectsStatus }) => affectsStatus).map(({ code }) => code)];
}

it.each<[RunResult, readonly string[]]>([
  [soaked(1.99, 49), ['PASS']],
  [soaked(2, 49), ['WARN', 'cpu-growing']],
  [soaked(1, 50), ['WARN', 'heap-growing']],
  [soaked(5, 500, false), ['PASS']],
])('warns only about a large growth that goes on (%#)', (measured, verdict) => {
  expect(verdictOf(measured)).toEqual(verdict);
});

it.each([
  ['cpu.growth<2', soaked(3, 0, false), 'FAIL'],
  ['cpu.growth<4', soaked(3, 0), 'PASS'],
  ['heap.growth<20MB', soaked(1, 20), 'FAIL'],
  ['heap.growth<0.5GB', soaked(1, 499), 'PASS'],
  ['heap.growth<900kB', soaked(1, 1), 'FAIL'],
  ['heap.growth<50MB', run('ours'), 'FAIL'],
])('lets %s decide', async (threshold, measured, status) => {
  expect(verdictOf(await limited(measured, threshold))).toEqual([status]);
});

it('leads with the growth, and charts the cost that grew first', async () => {
  expect(answerOf(result([soaked(3, 90)]))[0]).toBe(
    "ours got more expensive at a constant load: in 15s, the CPU time per acquire went from 50.0us to 150us, and a worker's heap went from 10 MB to 100 MB.",
  );
  const unitsOf = (measured: RunResult) => soakTrends([measured]).trends?.map(({ unit }) => unit);
  expect([soaked(3, 0), await limited(soaked(1, 30), 'heap.growth<20MB'), soaked(1, 0)].map(unitsOf)).toEqual([
    ['us', 'bytes'],
    ['bytes', 'us'],
    undefined,
  ]);
});

it('gives the figures of a healthy run only if it was long, or had such a threshold', async () => {
  const runs = [soaked(1, 0), soaked(1, 0, true, 60_000), await limited(soaked(1, 0), 'cpu.growth<2')];
  expect(runs.map((one) => soakNotes(one).length)).toEqual([0, 1, 1]);
});

it.each([
  { duration: '9s' },
  { fault: 'kill' },
  { rate: '10..100' },
  { operations: 100 },
  { strategy: 'single,setnx' },
])('refuses such a threshold with %o', async (options) => {
  await expect(planOf({ strategy: 'single', keys: 1, threshold: 'cpu.growth<2', ...options })).rejects.toThrow(
    'no soak test',
  );
});

it('refuses a size without a unit', async () => {
  await expect(planOf({ strategy: 'single', threshold: 'heap.growth<50' })).rejects.toThrow('50MB');
});
