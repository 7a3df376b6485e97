import { describe, expect, it } from 'vitest';
import { latency, run } from '../../reports/benchmark/testing.js';
import { failedShare, sharesOf, withLowerBounds } from './failed.js';

describe('the share of failed requests', () => {
  const requests = { asked: 107, succeeded: 70, gaveUp: 10, failed: 20, open: 7 };

  it('counts those that gave up or failed, among the finished ones', () => {
    expect(failedShare(run('a', { requests }))).toBe(30 / 100);
  });

  it('adds the unsent requests that would have finished', () => {
    const unsent = { count: 140, failed: 50, open: 40, surplus: 0 };
    expect(failedShare(run('a', { requests, unsent }))).toBe(80 / 200);
  });

  it('leaves out the failures above the earlier pace', () => {
    const unsent = { count: 0, failed: 0, open: 0, surplus: 20 };
    expect(failedShare(run('a', { requests, unsent }))).toBe(10 / 80);
  });

  it('is unknown if no request has finished', () => {
    expect(failedShare(run('a', { requests: { asked: 7, succeeded: 0, gaveUp: 0, failed: 0, open: 7 } }))).toBeNull();
  });
});

describe('the shares of all requests', () => {
  const requests = { asked: 100, succeeded: 63, gaveUp: 10, failed: 20, open: 7 };

  it('count the open requests too', () => {
    expect(sharesOf(run('a', { requests }))).toEqual({ cutShort: 0, open: 0.07 });
  });

  it('add the unsent requests, and leave out the failures above the earlier pace', () => {
    const unsent = { count: 104, failed: 54, open: 13, surplus: 4 };
    const shares = sharesOf(run('a', { requests, unsent, cutShortJobs: 6 }));
    expect(shares).toEqual({ cutShort: 6 / 63, open: 0.1 });
  });

  it('are unknown without a request', () => {
    const none = { asked: 0, succeeded: 0, gaveUp: 0, failed: 0, open: 0 };
    expect(sharesOf(run('a', { requests: none }))).toEqual({ cutShort: null, open: null });
  });
});

describe('unfinished waits', () => {
  const waits = latency(10, 70, 90);

  it('make the mean and the maximum lower bounds', () => {
    expect(withLowerBounds(waits, 0)).toStrictEqual(waits);
    expect(withLowerBounds(waits, 1e-9)).toEqual({ ...waits, atLeast: ['mean', 'max'] });
  });

  it.each([
    ['p50', 0.5],
    ['p90', 0.1],
    ['p95', 0.05],
    ['p99', 0.01],
    ['p999', 0.001],
  ])('make %s a lower bound if their share exceeds %s', (name, share) => {
    expect(withLowerBounds(waits, share).atLeast).not.toContain(name);
    expect(withLowerBounds(waits, share + 1e-9).atLeast).toContain(name);
  });
});
