import { expect, it } from 'vitest';
import { lostShare } from '../../src/measure/metrics/capacity.js';
import { resultOfRecords, type WrittenRequest, type WrittenRound } from '../../src/measure/run/records.testing.js';
import { planOf } from '../../src/measure/run/testing.js';
import type { RawOptions } from '../../src/plan/options.js';
import { outcomeOf } from '../../src/scorecard/verdicts/of-run.js';
import { screenOf } from './contradictions.js';
import { disagreementsOf } from './formats.js';

/** 100 jobs of one client, which fill 10 s. */
const steady = Array.from({ length: 100 }, (_, at): WrittenRequest => ({ worker: 0, at: 100 * at, wait: 1, hold: 50 }));
const round = (...more: Omit<WrittenRequest, 'worker'>[]): WrittenRound => ({
  ms: 10_000,
  requests: [...steady, ...more.map((one) => ({ ...one, worker: 1 }))],
});
const starved = { measured: { starved: [{ fromNs: 1e9, toNs: 2e9 }] } };
const lateGrantAt = (at: number) => round({ at, wait: 1, isLateGrant: true });
/** Two acquires during one lease, which the two checks of mutual exclusion count differently. */
const overlapping = round({ at: 110, wait: 1, hold: 5 }, { at: 120, wait: 1, hold: 5 });

async function report(options: RawOptions, ...rounds: WrittenRound[]) {
  const plan = await planOf({
    strategy: 'single',
    workers: '2',
    contenders: '1',
    ttl: '1s',
    duration: '10s',
    ...options,
  });
  const result = await resultOfRecords(plan, rounds);
  const screen = screenOf(result);
  expect(disagreementsOf(result, screen), screen).toEqual([]);
  const cells = result.runs.map((run) => outcomeOf(run, { isInstant: false, plan })[0]);
  return { result, screen, cells, run: result.runs[0], exitCode: result.exitCode };
}

/** Adds a request that waits for its key, so that the load tests mutual exclusion. */
const contended = (written: WrittenRound, lock: number): WrittenRound => ({
  ...written,
  lock,
  requests: [...written.requests, { worker: 1, at: 9910, wait: 45, hold: 5 }],
});

const cases = {
  clean: [round(), 'passed', 'held', 0],
  'two holders': [overlapping, 'failed', 'BROKEN', 5],
  'two holders while starved': [{ ...overlapping, ...starved }, 'failed', 'BROKEN', 5],
  'a late grant while starved': [{ ...lateGrantAt(570), ...starved }, 'invalid', 'not decided', 6],
  'a late grant long after starvation': [{ ...lateGrantAt(8570), ...starved }, 'failed', 'BROKEN', 5],
} as const;

it.each(Object.entries(cases))(
  '%s has one verdict, before or after a clean lock',
  async (_, [written, outcome, cell, code]) => {
    for (const lock of [0, 1]) {
      const options = { strategy: 'single,single-fenced', threshold: 'violations==0' };
      const { result, cells, exitCode } = await report(options, contended(written, lock), contended(round(), 1 - lock));
      const verdicts = result.runs.map((run, at) => [run.assessment?.outcome, cells[at], run.thresholds[0].ok]);
      expect(verdicts[lock]).toEqual([outcome, cell, code === 0]);
      expect(verdicts[1 - lock]).toEqual(['passed', 'held', true]);
      expect(exitCode).toBe(code);
    }
  },
);

it('names the check whose violation starvation may have caused', async () => {
  const { screen } = await report({ threshold: 'violations==0' }, { ...lateGrantAt(570), ...starved });
  expect(screen).toMatch(/granted-in-time[^]*\? violations==0/);
});

it('gives a violation of the late-release phase its own row, with the count of the headline', async () => {
  const { screen, run } = await report({}, round(), { ...overlapping, measurement: 'late' });
  const count = run.metrics?.['violations'];
  expect(screen).toMatch(new RegExp(`\\(${count} times?,[^]* 0 of 100\\nlate-release[^]* ${count} of 102\\n`));
});

it('counts the acquires of the warm-up as checked, but no request without a reply', async () => {
  const { run } = await report({}, round({ at: -100, wait: 1 }, { at: 60, wait: 5, refusal: 'no reply' }));
  expect(run.assessment?.checkedAcquires).toBe(101);
});

it.each([
  [11, 'failed<1%', 0],
  [12, 'failed<1%', 4],
  [12, 'failed<11%', 0],
])('with %i open requests and 100 successes, %s exits with %i', async (length, threshold, code) => {
  const open = Array.from({ length }, () => ({ at: 9900, wait: 200, refusal: 'cancelled' as const }));
  const { exitCode, screen } = await report({ threshold }, round(...open));
  expect(exitCode).toBe(code);
  expect(screen).toMatch(/failed<[^]*(9\.91|10\.7)\s%/);
});

it('a client that starves from the warm-up on fails wait.max, and changes no other statistic', async () => {
  const { run, exitCode } = await report(
    { threshold: 'wait.max<5s' },
    round({ at: -100, wait: 10_200, refusal: 'cancelled' }),
  );
  expect(exitCode).toBe(4);
  expect(run.metrics).toMatchObject({ 'wait.max': 10_200_000, 'wait.mean': 1000, 'wait.count': 100, starved: null });
});

it.each([
  [2000, 0],
  [2200, 1 / 101],
])('a request that succeeds after %i ms in the drain counts against the capacity with %f', async (wait, lost) => {
  const { run } = await report({}, round({ at: 9900, wait }));
  expect([run.metrics?.['failed'], lostShare([run.requests])]).toEqual([0, lost]);
});

it('finds a screen or an exit code that disagrees', async () => {
  const { result, screen } = await report({}, round());
  expect(disagreementsOf({ ...result, exitCode: 5 }, screen.replace('1.00ms', '2.00ms'))).toHaveLength(2);
});
