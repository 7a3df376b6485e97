import { describe, expect, it } from 'vitest';
import type { RepeatResult, ThresholdResult } from '../../contract/index.js';
import { failed, fault, run } from '../../reports/benchmark/testing.js';
import { exitCodeOf } from '../metrics/assessment.js';

const crossed: ThresholdResult = {
  text: 'acquire.p99<1us',
  metric: 'acquire.p99',
  operator: '<',
  limit: 1,
  unit: 'us',
  observed: 1930,
  ok: false,
  why: '',
};

const nothing = { count: 0, mean: null, p50: null, p90: null, p95: null, p99: null, p999: null, max: null };
const repeat = (round: number, throughputHz: number): RepeatResult => ({
  round,
  throughputHz,
  handoffHz: 0,
  waitUs: nothing,
  acquireUs: nothing,
  violations: 0,
});

describe('the exit code', () => {
  const thresholds = [crossed];
  const load = { shape: 'rate', targetHz: 2000, achievedHz: 900 };
  const verdicts = [failed('mutual-exclusion', 1)];

  it('is 4 if any lock misses a threshold, and 0 if all thresholds are met', () => {
    expect(exitCodeOf([run('a'), run('b', { thresholds })], false)).toBe(4);
    expect(exitCodeOf([run('a', { thresholds: [{ ...crossed, ok: true }] })], false)).toBe(0);
  });

  it('is 6 if the run is not valid, even if a threshold was missed', () => {
    expect(exitCodeOf([run('a', { thresholds }), run('b', { load })], false)).toBe(6);
    expect(exitCodeOf([run('a', { thresholds, faults: [fault({ effective: false })] })], false)).toBe(6);
    expect(exitCodeOf([run('a', { thresholds, grants: 0 })], false)).toBe(6);
    expect(exitCodeOf([run('a', { thresholds, operations: 1e9, repeats: [repeat(1, 100)] })], false)).toBe(6);
    expect(exitCodeOf([run('a', { thresholds, repeats: [repeat(1, 100), repeat(2, 0)] })], false)).toBe(6);
    expect(exitCodeOf([run('a', { thresholds })], true)).toBe(6);
  });

  it('is 5 for a violation, even if the run is not valid', () => {
    expect(exitCodeOf([run('a', { thresholds, load }), run('b', { verdicts })], true)).toBe(5);
  });

  it('is 0 if only a property fails that the design does not promise', () => {
    expect(exitCodeOf([run('a', { verdicts: [failed('keys-left', 1, [], false)] })], false)).toBe(0);
  });
});
