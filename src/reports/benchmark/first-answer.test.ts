import { expect, it } from 'vitest';
import type { KeyResult, LockTest, RunResult } from '../../contract/index.js';
import { cleanSearch } from '../scorecard/cards.testing.js';
import { overviewIn } from '../shared/testing.js';
import { nearestLimitText } from '../sweep/rate-answer.js';
import { thresholdFacts } from './facts.js';
import { hotKeyTexts } from './hottest-keys.js';
import { runPage } from './page.js';
import { calm, freeKey, latency, result, run, type RunChanges } from './testing.js';

const limit = { metric: 'wait.p99', operator: '<', limit: 250_000, unit: 'us', why: '' } as const;
const limited = (name: string, observed: number, more: RunChanges = {}): RunResult =>
  run(name, {
    thresholds: [
      { ...limit, text: 'wait.p99<250ms', observed, ok: observed < 250_000 },
      { ...limit, text: 'failed<1%', metric: 'failed', unit: 'ratio', observed: 0, ok: true },
    ],
    ...more,
  });
const skipped: LockTest = { ...cleanSearch, isUnsearched: true, isSearchSkipped: true };

it('says first which lock meets the limits, and puts a skipped search into the load', () => {
  const runs = [limited('lock', 565_000, { lockTest: skipped }), limited('fair', 93_000, { lockTest: skipped })];
  const page = runPage(result(runs, { exitCode: 4 }));
  expect(page.answer).toEqual(['fair meets both limits; lock does not (wait.p99 565ms).']);
  expect(overviewIn(page)).toMatchObject({
    status: { text: page.answer[0] },
    load: [expect.stringContaining('no search for bugs')],
  });
});

it("names a lock's own lease in the load, and not as a warning", () => {
  const lockTest = {
    ...cleanSearch,
    findings: [{ name: 'fixed-lease', isMistake: false }],
  } as LockTest;
  const { load, caveats } = overviewIn(
    runPage(result([run('a', { lockTest, givenTtlMs: 2000, ttlMs: 10_000 }), run('b')])),
  );
  expect([load[0], caveats.join()]).toEqual([
    expect.stringContaining('lease of 10s (a)'),
    expect.not.stringContaining('TTL'),
  ]);
});

it('says so once if all locks meet them', () => {
  const page = runPage(result([limited('a', 5), limited('b', 5)]));
  const { status, conclusions } = overviewIn(page);
  expect([page.answer[0], status.text]).toEqual([
    'a and b meet both limits.',
    expect.stringMatching(/^a and b meet both limits\. No viol/),
  ]);
  expect(conclusions.join()).not.toContain('meet');
});

it('does not list a threshold as failed that an interrupted run never measured', () => {
  const unmeasured = { ...limit, text: 'x', observed: null, ok: false, why: 'nothing was measured' };
  const [fact] = thresholdFacts(result([run('a', { thresholds: [unmeasured], freeKey: freeKey(), repeats: [] })]));
  expect(fact.text).toBe('? x: not measured, because the run ended early');
});

const keyOf = (key: number | null, requests: number, mean: number): KeyResult => ({
  key,
  requests,
  failed: 0,
  waitUs: { ...latency(1, 1, 1, requests), mean },
});

it('says where the waiting is, for the slowest lock, if one key has most of it', () => {
  const slow = (mean: number) =>
    run('slow', {
      hottestKeys: [keyOf(0, 220, mean), keyOf(null, 780, 1000)],
      waitUs: { ...latency(1, 1, 1, 1000), mean: 1e6 },
      waitBreakdown: { requests: 1000, queuedUs: 590_000, overtakenUs: 0, noJobUs: 410_000, notSentUs: 0 },
    });
  // 220 × 35,850 is 91 % of 220 × 35,850 + 780 × 1,000.
  const text =
    'With slow, key 1 has 22 % of the requests and 91 % of the waiting. For 41 % of all waiting, no job was running.';
  const page = runPage(result([run('quick'), slow(35_850)]));
  expect([page.notes![0].text, overviewIn(page).conclusions[0]]).toEqual([text, text]);
  expect(hotKeyTexts([slow(3000)])).toEqual([]);
});

it('names what was nearest to its limit at a rate that failed', () => {
  const at = (cpuRatio: number): string =>
    nearestLimitText(
      run('a', {
        keys: 1,
        holdMs: 10,
        throughputHz: 80,
        serverLoad: { cpuRatio, peakConnections: 1 },
        resources: { ...calm, eventLoopUtilisation: 0.12 },
      }),
    );
  expect(at(0.04)).toBe(
    " Nearest to its limit was the hottest key (80 % busy), before the load generator (12 % busy) and a server's CPU (4.0 % busy).",
  );
  expect(at(0.97)).toMatch(/was a server's CPU \(97 % busy\)/);
});
