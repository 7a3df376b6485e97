import { describe, expect, it, vi } from 'vitest';
import type { Cancel, Grant, RetryPlan, StrategyEnv } from '../contract/index.js';
import { CancelSource } from './cancel.js';
import { acquireWithRetry, retryPolicy, type Pause, type Try } from './retry.js';

const plan: RetryPlan = { kind: 'fixed', minMs: 10, maxMs: 100, limit: null };

describe('the delays before the first four retries', () => {
  it.each<[string, Partial<RetryPlan>, (number | null)[]]>([
    ['are the minimum if they are fixed', {}, [10, 10, 10, 10]],
    ['are between the minimum and the maximum if they are uniform', { kind: 'uniform' }, [32.5, 32.5, 32.5, 32.5]],
    ['have a range that doubles up to the maximum with full jitter', { kind: 'full-jitter' }, [5, 10, 20, 25]],
    ['end after the limit', { limit: 2 }, [10, 10, null, null]],
    ['are missing with a limit of 0', { limit: 0 }, [null, null, null, null]],
  ])('%s', (_, changes, expected) => {
    const policy = retryPolicy({ ...plan, ...changes });
    expect([1, 2, 3, 4].map((retry) => policy.delayMs(retry, () => 0.25))).toEqual(expected);
  });
});

it.each([
  [0, 0],
  [1, 900_000],
])('full jitter from %d ms does not overflow after thousands of retries', (minMs, expected) => {
  const policy = retryPolicy({ kind: 'full-jitter', minMs, maxMs: 3_600_000, limit: null });
  expect(policy.delayMs(5000, () => 0.25)).toBe(expected);
});

describe('a request for a lock', () => {
  const grant: Grant = { key: 'lock', token: 'token', validUntilMs: 9000, onLost: () => () => {} };
  const busy: Try = { kind: 'refused', why: 'busy' };
  const unknown: Try = { kind: 'unknown', failure: { code: 'TIMEOUT', fate: 'maybe-executed', message: 'late' } };

  /** The clock starts at 100 ms. Each attempt takes 3 ms, and returns the next of the outcomes. */
  function prepare(outcomes: readonly Try[], changes: Partial<RetryPlan> = {}) {
    let clockMs = 100;
    const startsMs: number[] = [];
    const cancel = new CancelSource();
    const sleep = vi.fn(async (ms: number, _cancel: Cancel): Promise<void> => void (clockMs += ms));
    const env: StrategyEnv = {
      nowMs: () => clockMs,
      sleep,
      after: () => () => {},
      random: () => 0.25,
      token: () => 'token',
      retry: retryPolicy({ ...plan, ...changes }),
    };
    const tryOnce = async (): Promise<Try> => {
      const outcome = outcomes.at(startsMs.length);
      if (outcome === undefined) throw new Error('one attempt too many');
      startsMs.push(clockMs);
      clockMs += 3;
      return outcome;
    };
    const acquire = (waitMs: number, pause?: Pause) =>
      acquireWithRetry(env, { ttlMs: 5000, waitMs, cancel }, tryOnce, pause);
    return { acquire, startsMs, cancel, sleep };
  }

  it('retries after refusals and failures, and reports the duration of the last attempt', async () => {
    const { acquire, startsMs } = prepare([busy, unknown, { kind: 'granted', grant, decidedMs: 123 }], {
      kind: 'full-jitter',
    });
    expect(await acquire(1000)).toEqual({
      kind: 'granted',
      grant,
      tries: 3,
      roundMs: 2,
      decidedMs: 123,
      queued: false,
    });
    expect(startsMs).toEqual([100, 108, 121]);
  });

  it('reports that it waited in a queue on the server', async () => {
    const { acquire } = prepare([{ kind: 'granted', grant, decidedMs: 103, queued: true }]);
    expect(await acquire(0)).toMatchObject({ kind: 'granted', tries: 1, queued: true });
  });

  it.each([
    [0, [100]],
    [3, [100]],
    [4, [100, 104]],
    [30, [100, 113, 126, 130]],
  ])('that may wait %d ms starts no attempt after its deadline', async (waitMs, expected) => {
    const { acquire, startsMs } = prepare([busy, busy, busy, busy]);
    expect(await acquire(waitMs)).toEqual({ ...busy, tries: expected.length });
    expect(startsMs).toEqual(expected);
  });

  it('returns the last outcome without another pause when the retries are used up', async () => {
    const { acquire, sleep } = prepare([busy, busy, unknown], { limit: 2 });
    expect(await acquire(1000)).toEqual({ ...unknown, tries: 3 });
    expect(sleep).toHaveBeenCalledTimes(2);
  });

  it('makes no attempt if it is already cancelled', async () => {
    const { acquire, cancel } = prepare([]);
    cancel.cancel();
    expect(await acquire(1000)).toEqual({ kind: 'cancelled', tries: 0 });
  });

  it('can be cancelled during a pause', async () => {
    const { acquire, cancel, sleep } = prepare([busy]);
    sleep.mockImplementation(async () => cancel.cancel());
    expect(await acquire(1000)).toEqual({ kind: 'cancelled', tries: 1 });
    expect(sleep.mock.calls[0][1]).toBe(cancel);
  });

  it('returns a grant that arrives after the cancellation, so that the caller can release it', async () => {
    const { acquire, cancel } = prepare([{ kind: 'granted', grant, decidedMs: 103 }]);
    const outcome = acquire(1000);
    cancel.cancel();
    expect(await outcome).toMatchObject({ kind: 'granted', grant });
  });

  it('gives the delay, the remaining time and the refusal to a custom pause, and waits for its end', async () => {
    const { acquire, startsMs } = prepare([busy, busy], { limit: 1 });
    const seen: unknown[] = [];
    await acquire(50, async (delayMs, leftMs, refused) => {
      await Promise.resolve();
      seen.push({ delayMs, leftMs, refused, attempts: startsMs.length });
    });
    expect(seen).toEqual([{ delayMs: 10, leftMs: 47, refused: busy, attempts: 1 }]);
    expect(startsMs).toEqual([100, 103]);
  });
});
