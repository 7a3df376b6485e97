import { describe, expect, it } from 'vitest';
import { exitCodes, type Replay } from '../../contract/index.js';
import { evaluateThreshold } from '../metrics/thresholds.js';
import { failed, latency, result, run } from '../../reports/benchmark/testing.js';
import { sweepPage } from '../../reports/sweep/page.js';
import { neededDurationMs, rateRangeOf, rateSearch } from './rate-search.js';
import { settingsText, type SweepRun } from './runs.js';
import { type Sweep } from './sweep.js';
import { planOf } from '../run/testing.js';

/** Searches with locks that become slow above a known rate, instead of real locks. A run lasts ten seconds. */
async function search(limitsHz: Readonly<Record<string, number>>, threshold = 'response.p99<10ms', replay?: Replay) {
  const strategy = Object.keys(limitsHz).join(',');
  const plan = await planOf({ strategy, rate: '200', threshold });
  const planned = rateSearch('test', { ...plan, ...(replay && { replay }) });
  const finished = new Map<string, SweepRun>();
  const steps = [];
  const durationsMs = [];
  for (let step = planned.next(finished); step !== null; step = planned.next(finished)) {
    const { settings, plan: own } = step;
    const rateHz = own.rateHz!;
    durationsMs.push(own.durationMs);
    steps.push({ rateHz, later: step.later, locks: own.strategies.map(({ label }) => label) });
    const runs = own.strategies.map(({ label }) => {
      const us = rateHz > limitsHz[label] ? 80_000 : 2000;
      const measured = run(label, {
        holdMs: 0,
        ...(own.replay && { replay: own.replay }),
        load: { shape: 'rate', targetHz: rateHz, achievedHz: rateHz },
        latencyUs: { response: latency(us / 2, rateHz < 100 ? null : us, us, rateHz * 10) },
      });
      return { ...measured, thresholds: own.thresholds.map((one) => evaluateThreshold(one, measured)) };
    });
    const isMet = runs.every(({ thresholds }) => thresholds.every(({ ok }) => ok));
    const exitCode = isMet ? exitCodes.ok : exitCodes.threshold;
    finished.set(settingsText(settings), { settings, result: result(runs, { exitCode }), exitCode, why: '' });
  }
  const content = planned.content(finished);
  const sweep: Sweep = {
    schemaVersion: 1,
    startedAt: '2026-01-01T12:00:00.000Z',
    seed: 42,
    id: 'test',
    partial: false,
    exitCode: planned.exitCode(content.runs),
    folder: 'results/study',
    thresholds: planned.thresholds!,
    ...content,
  };
  return { steps, durationsMs, sweep, answer: sweepPage(sweep).answer.join('\n') };
}

describe('the search with recorded traffic', () => {
  const replay: Replay = {
    file: 'requests.csv',
    sha256: '',
    columns: [],
    fileRequests: 6618,
    firstRequest: 0,
    requests: 6618,
    startsAt: '',
    lengthMs: 60_000,
    recordedHz: 110.3,
    speed: 1,
    hasDurations: false,
    isSpread: false,
    busiestKeyShare: 1,
    keyNames: [],
  };
  const searchUpTo = (times: number, lengthMs = replay.lengthMs) =>
    search({ single: times * replay.recordedHz }, 'response.max<10ms', { ...replay, lengthMs });

  it('answers with a multiple of the recorded rate', async () => {
    const { durationsMs, answer } = await searchUpTo(2.45);
    expect(durationsMs).toEqual([60_000, 30_000, 15_000, 21_429, 25_000, 23_077]);
    expect(answer).toMatch(/^single can take 2.4 times this traffic: .* 264.72 requests.*\(2.6 times\)/s);
    expect((await searchUpTo(0.51)).answer).toContain('can take only 0.5 times');
  });

  it.each([
    [0.95, exitCodes.threshold],
    [1.01, exitCodes.ok],
  ])('exits as a lock that takes %d times the traffic should', async (times, exitCode) => {
    expect((await searchUpTo(times)).sweep.exitCode).toBe(exitCode);
  });

  it.each([
    [1000, 60_000, 1875],
    [0, 60_000, 300_000],
    [0, 2000, 20_000],
    [0, 600_000, 600_000],
  ])('ends at its limit if a lock takes %d times a part of %d ms', async (times, lengthMs, lastMs) => {
    expect((await searchUpTo(times, lengthMs)).durationsMs.at(-1)).toBe(lastMs);
  });
});

describe('the search for the highest rate', () => {
  it.each([1.5, 130, 200, 1234, 50_000])('finds a limit of %d requests per second', async (limitHz) => {
    const { sweep, steps } = await search({ single: limitHz }, 'response.max<10ms');
    const { met, missed } = rateRangeOf(sweep.runs, 'single');
    expect(met!.rateHz).toBeLessThanOrEqual(limitHz);
    expect(missed!.rateHz).toBeGreaterThan(limitHz);
    expect(missed!.rateHz / met!.rateHz).toBeLessThanOrEqual(1.1);
    expect(sweep.exitCode).toBe(exitCodes.ok);
    expect(steps.length).toBeLessThan(14);
    expect(steps.at(-1)!.later).toBe(0);
  });

  it('ends without a result if a server dies', async () => {
    const { sweep } = await search({ single: 300 });
    const planned = rateSearch('test', await planOf({ strategy: 'single', rate: '200' }));
    const load = { shape: 'rate', targetHz: 400, achievedHz: 400 };
    const died = run('single', { load, verdicts: [failed('assumptions', 1, ['primary exited'])] });
    const runs = [sweep.runs[0], { settings: { rate: '400' }, result: result([died]), exitCode: 6, why: '' }];
    expect(planned.next(new Map(runs.map((one) => [settingsText(one.settings), one])))).toBeNull();
    const exitCode = planned.exitCode(runs);
    expect(exitCode).toBe(exitCodes.invalid);
    expect(sweepPage({ ...sweep, runs, exitCode }).answer[0]).toContain('without a result, because primary exited');
  });

  it('measures several locks together as long as they need the same rate', async () => {
    const { steps, answer } = await search({ single: 3000, redlock: 700 });
    expect(steps.slice(0, 3).map(({ locks }) => locks.length)).toEqual([2, 2, 2]);
    expect(new Set(steps.map(({ rateHz }) => rateHz)).size).toBe(steps.length);
    expect(answer).toMatch(/^single: the highest rate that meets response\.p99<10ms is (2,[6-9]00|3,000) requests/m);
    expect(answer).toMatch(/^redlock: the highest rate .* is (6[5-9]0|700) requests .* response\.p99 was 80\.0ms/m);
  });

  it('says that no rate is low enough, or that the runs are too short to know', async () => {
    const slow = await search({ single: 0 }, 'response.max<10ms');
    expect(slow.answer).toMatch(/^single: no measured rate meets response\.max<10ms\. At 1\/s, response\.max was/);
    expect(slow.sweep.exitCode).toBe(exitCodes.threshold);
    expect((await search({ single: 90 }, 'response.p99<1ms')).answer).toContain('was at least 1.00ms (the p50');
    expect((await search({ single: 90 }, 'response.p999<10ms')).answer).toContain('Use a longer --duration');
  });

  it('accepts a rate with too few samples for a p99, if the maximum meets the limit', async () => {
    expect((await search({ single: 90 })).answer).toMatch(/meets response\.p99<10ms is (8\d|90) requests/);
  });

  it('shows the number of clients, and says if it may have decided the result', async () => {
    const { sweep, answer } = await search({ single: 700 });
    const runs = sweep.runs.map(({ result: own, ...rest }) => {
      const changed = own!.runs.map((one) => {
        return { ...one, contenders: one.load.targetHz! / 10, load: { ...one.load, mayLackClients: true as const } };
      });
      return { ...rest, result: { ...own!, runs: changed } };
    });
    const page = sweepPage({ ...sweep, runs });
    expect(page.blocks[0]).toMatchObject({ columns: { 0: { title: 'clients', cells: { 0: { value: 20 } } } } });
    expect(page.answer.join()).toMatch(/The limit may be the 7\d clients and not the lock/);
    expect(answer).not.toContain('clients');
  });
});

it.each([
  ['2s', 0],
  ['10ms..1s', 25_000],
  ['p50=30ms,p99=800ms', 55_000],
  ['1s..5s', 60_000],
])('with --hold %s, a run of the search needs %i ms', async (hold, ms) => {
  expect(neededDurationMs(await planOf({ strategy: 'single', rate: '200', ttl: '10s', hold }))).toBe(ms);
});
