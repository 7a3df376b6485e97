import { describe, expect, it, vi } from 'vitest';
import { delay, nowMs, yieldTurn } from '../../base/clock.js';
import type { AcquireOutcome, LockSession, Workload } from '../../contract/index.js';
import {
  answerAfter,
  clientId,
  granted,
  grantSoon,
  key,
  leaseUntil,
  runClient,
  throwAfter,
  timeout,
} from './contender.testing.js';

const busy: AcquireOutcome = { kind: 'refused', why: 'busy', tries: 1 };

describe('a lock that freezes for 2 s', () => {
  /** The requests start at 100, 2100 and 2110 ms, and end at 2100, 2110 and 2120 ms. */
  const frozen = {
    plannedMs: [100, 200, 300],
    acquire: () => delay(nowMs() === 100 ? 2000 : 10).then(() => granted(leaseUntil(Infinity))),
    section: () => Promise.resolve(0),
    release: () => Promise.resolve({ kind: 'released' } as const),
  };

  it('counts latency from the intended start, so that a freeze also delays the requests behind it', async () => {
    const { latencySums, context, tally } = await runClient(frozen);
    const sumMs = 2000 + 1910 + 1820;
    expect(latencySums()).toMatchObject({ response: sumMs, wait: sumMs, service: 2020, sendDelay: 1900 + 1810 });
    expect(context.columns.waitNsOf[clientId] / 1e6).toBe(sumMs);
    // The chart over time has each request in the second of its intended start.
    expect(tally.requests.list()[0].slots.map(({ sumNs }) => sumNs / 1e6)).toEqual([sumMs, 0, 0]);
  });

  it('counts latency from the real start if the load has no fixed schedule', async () => {
    const { latencySums } = await runClient({ ...frozen, open: false });
    expect(latencySums()).toMatchObject({ response: 2020, wait: 2020 });
    expect(latencySums()).not.toHaveProperty('sendDelay');
  });
});

describe('a client', () => {
  it('acquires, works and releases once for each planned request', async () => {
    const { calls, counts, rows, freeMs, context } = await runClient({ plannedMs: [200, 400] });
    expect(calls).toEqual(['200 acquire', '210 work', '250 release', '400 acquire', '410 work', '450 release']);
    expect(freeMs).toEqual([0, 255, 455]);
    expect(counts()).toEqual({ attempts: 2, tries: 2, grants: 2, released: 2 });
    expect(context.expectedUpdates).toEqual([0, 0, 2]);
    const same = { key, contender: clientId, sendDelay: 0, acquire: 10, release: 5, flags: ['measured'] };
    expect(rows).toEqual([
      { ...same, enter: 210, leave: 250, validUntil: 300 },
      { ...same, enter: 410, leave: 450, validUntil: 500 },
    ]);
  });

  it('asks for its key with the TTL and wait time of the plan, and releases the grant that it got', async () => {
    const lease = leaseUntil(300);
    const acquire = vi.fn<LockSession['acquire']>(() => Promise.resolve(granted(lease)));
    const release = vi.fn<LockSession['release']>(answerAfter(5, { kind: 'released' }));
    await runClient({ acquire, release });
    expect(acquire.mock.calls).toMatchObject([['test:2', { ttlMs: 100, waitMs: 500 }]]);
    expect(release.mock.calls[0][0]).toBe(lease);
  });

  it('shows whether it waits, since when it holds the lock, and its latest planned start', async () => {
    await runClient({
      at: {
        199: ({ client }) => expect([client.isWaiting, client.openNs]).toEqual([false, Infinity]),
        205: ({ client }) => expect([client.isWaiting, client.openNs]).toEqual([true, Infinity]),
        220: ({ client }) => expect([client.isWaiting, client.openNs]).toEqual([false, 210e6]),
        230: ({ live }) => expect(live()).toMatchObject({ lastIntendedNs: 200e6 }),
      },
    });
  });

  it.each([
    ['refuses', answerAfter(10, busy), { attempts: 2, tries: 2, busy: 2 }],
    ['throws', throwAfter(10), { attempts: 2, errors: 2 }],
  ])('does no work and goes on if the lock %s', async (_, acquire, expected) => {
    const { calls, counts, freeMs } = await runClient({ plannedMs: [200, 400], acquire });
    expect(calls).toEqual(['200 acquire', '400 acquire']);
    expect(counts()).toEqual(expected);
    expect(freeMs).toEqual([0, 210, 410]);
  });

  it.each([
    ['refuses', () => Promise.resolve(busy)],
    ['throws', () => Promise.reject(new Error('broken'))],
  ])('lets other tasks run between two requests if the lock %s at once', async (_, answer) => {
    const order: string[] = [];
    const acquire = (): Promise<AcquireOutcome> => {
      order.push('request');
      void yieldTurn().then(() => order.push('other task'));
      return answer();
    };
    await runClient({ plannedMs: [200, 200], acquire });
    expect(order).toEqual(['request', 'other task', 'request', 'other task']);
  });

  it.each([
    ['releaseLost', 'releaseLost', answerAfter(5, { kind: 'lost' })],
    ['releaseUnknown', 'releaseUnknown', answerAfter(5, { kind: 'unknown', failure: timeout })],
    ['releaseErrors', 'releaseUnknown', throwAfter(5)],
  ])('counts a failed release in %s, and marks the grant with %s', async (counter, flag, release) => {
    const { counts, countsWithWarmup, rows } = await runClient({ plannedMs: [10, 200], release });
    expect(counts()).toEqual({ attempts: 1, tries: 1, grants: 1, [counter]: 1 });
    expect(countsWithWarmup()[counter]).toBe(2);
    expect(rows.map(({ flags }) => flags)).toEqual([[flag], ['measured', flag]]);
  });
});

describe('the schedule', () => {
  it('makes a client wait only for a request that is not due yet', async () => {
    const until = vi.fn((ms: number) => delay(ms - nowMs()));
    const { freeMs } = await runClient({ plannedMs: [200, 254, 310, 366], until });
    expect(freeMs).toEqual([0, 255, 310, 365, 421]);
    expect(until.mock.calls).toEqual([[200], [366]]);
  });

  it('can recall a request, which is then neither sent nor counted', async () => {
    const until = (ms: number) => (ms === 200 ? Promise.resolve('recalled' as const) : delay(ms));
    const { calls, counts } = await runClient({ plannedMs: [200, 400], until });
    expect(calls).toEqual(['400 acquire', '410 work', '450 release']);
    expect(counts()).toEqual({ attempts: 1, tries: 1, grants: 1, released: 1 });
  });
});

describe('the work inside the lock', () => {
  it('gets the data of its key, with the number of the grant and the fencing token', async () => {
    const dataOf = vi.fn(() => 'data' as never);
    const use = vi.fn(() => ({ section: dataOf }));
    const section = vi.fn<Workload['section']>(answerAfter(1, 0));
    await runClient({ plannedMs: [200, 400], resource: { use }, section });
    expect(use.mock.calls).toEqual([[clientId]]);
    expect(dataOf.mock.calls).toEqual([
      [key, 0, 77n],
      [key, 1, 77n],
    ]);
    // The warm-up of 70 ms ends at 100 ms.
    expect(section).toHaveBeenCalledWith('data', expect.anything(), { holdMs: 40, nowMs, startMs: 30 });
  });

  it('has a new length for each job if the lengths vary', async () => {
    const nextJobMs = vi.fn<() => number>().mockReturnValueOnce(7).mockReturnValueOnce(30);
    const { rows } = await runClient({ plannedMs: [200, 400], nextJobMs });
    expect(rows.map(({ enter, leave }) => leave - enter)).toEqual([7, 30]);
  });

  it('has the recorded key and length, and does not run in an empty slot', async () => {
    const recorded = new Map([
      [200, { key: 1, jobMs: 12 }],
      [400, { key: 0, jobMs: undefined }],
    ]);
    const { rows, context } = await runClient({
      plannedMs: [200, 400, 600],
      nextJobMs: () => 7,
      recordedAt: (ms) => recorded.get(ms) ?? null,
    });
    expect(rows.map(({ enter, leave }) => leave - enter)).toEqual([12, 7]);
    expect(context.expectedUpdates.map(Boolean)).toEqual([true, true, false]);
  });

  it('adds its updates to those that other clients have made in the meantime', async () => {
    const run = await runClient({
      section: answerAfter(40, 3),
      at: { 220: ({ context }) => (context.expectedUpdates[key] += 10) },
    });
    expect(run.context.expectedUpdates).toEqual([0, 0, 13]);
  });

  it('may throw: the error is recorded, and the lock is released', async () => {
    const { counts, tally, context } = await runClient({ section: throwAfter(20) });
    expect(tally.errors).toEqual({ TypeError: 1 });
    expect(counts()).toEqual({ attempts: 1, tries: 1, grants: 1, released: 1 });
    expect(context.expectedUpdates).toEqual([0, 0, 0]);
  });
});

describe('at the end of the run, a client', () => {
  it('finishes its request, and takes no other one from the schedule', async () => {
    const { calls, freeMs } = await runClient({ plannedMs: [200, 201], at: { 205: ({ ending }) => ending.cancel() } });
    expect(calls).toEqual(['200 acquire', '210 work', '250 release']);
    expect(freeMs).toEqual([0]);
  });

  it('ends its work early if it is cancelled', async () => {
    const { calls } = await runClient({ at: { 220: ({ cancel }) => cancel.cancel() } });
    expect(calls.at(-1)).toBe('220 release');
  });

  const wakeAt230 = (plannedMs: number, open: boolean) =>
    runClient({ open, plannedMs: [plannedMs], until: () => delay(230), at: { 229: ({ ending }) => ending.cancel() } });

  it('counts an overdue request as cancelled, with the time that it has waited', async () => {
    const { calls, counts, latencySums } = await wakeAt230(200, true);
    expect(calls).toEqual([]);
    expect(counts()).toEqual({ attempts: 1, cancelled: 1 });
    expect(latencySums()).toEqual({ wait: 30, response: 30, sendDelay: 30 });
  });

  it.each([
    ['is due just now', 230, true],
    ['is not due yet', 231, true],
    ['belongs to the warm-up', 99, true],
    ['has no fixed schedule', 200, false],
  ])('drops a request that %s', async (_, plannedMs, open) => {
    const { calls, countsWithWarmup } = await wakeAt230(plannedMs, open);
    expect(calls).toEqual([]);
    expect(countsWithWarmup()).toEqual({});
  });
});

describe('an abandoned client', () => {
  const plannedMs = [200, 400];

  it.each([
    ['releases a later grant without work', grantSoon, ['200 acquire', '210 release']],
    ['ignores a later refusal', answerAfter(10, busy), ['200 acquire']],
    ['ignores a later error', throwAfter(10), ['200 acquire']],
  ])('counts its acquire as unknown, and %s', async (_, acquire, expected) => {
    const { calls, counts } = await runClient({ plannedMs, acquire, at: { 205: ({ client }) => client.abandon() } });
    expect(calls).toEqual(expected);
    expect(counts()).toEqual({ attempts: 1, unknown: 1 });
  });

  it('counts its acquire as cancelled if it gives up, and releases a later grant', async () => {
    const { calls, counts, rows } = await runClient({ plannedMs, at: { 205: ({ client }) => client.giveUp() } });
    expect(calls).toEqual(['200 acquire', '210 release']);
    expect(counts()).toEqual({ attempts: 1, tries: 1, cancelled: 1 });
    expect(rows).toEqual([]);
  });

  describe.each([
    ['succeeds', answerAfter(5, { kind: 'released' })],
    ['throws', throwAfter(5)],
  ])('whose release %s', (_, release) => {
    it('records nothing more if it was inside the lock', async () => {
      const run = await runClient({ plannedMs, release, at: { 220: ({ client }) => client.abandon() } });
      expect(run.calls).toEqual(['200 acquire', '210 work', '250 release']);
      expect(run.counts()).toEqual({ attempts: 1, tries: 1, grants: 1 });
      expect(run.live()).toEqual({ startedInWindow: 1, grantsInWindow: 1, lastIntendedNs: 200e6 });
      expect(run.rows).toMatchObject([{ leave: 220, validUntil: 300, flags: ['measured', 'open'] }]);
    });

    it('records nothing more if it was releasing', async () => {
      const run = await runClient({ plannedMs, release, at: { 252: ({ client }) => client.abandon() } });
      expect(run.counts()).toEqual({ attempts: 1, tries: 1, grants: 1, releaseUnknown: 1 });
      expect(run.rows).toMatchObject([{ release: 2, flags: ['measured', 'releaseUnknown'] }]);
    });
  });
});

describe('on several machines, a client', () => {
  /** The central clock is 1000 ms ahead, and each way to it takes 2 ms. */
  const resource = { visit: () => delay(4).then(() => (nowMs() - 2 + 1000) * 1e6) };

  it('asks the central clock before and after its work, and records those times', async () => {
    const { calls, rows } = await runClient({ resource });
    expect(calls).toEqual(['200 acquire', '214 work', '258 release']);
    expect(rows).toMatchObject([{ enter: 1212, leave: 1256, validUntil: 1302, release: 5, flags: ['measured'] }]);
  });

  it('claims no valid lease if it is abandoned inside the lock', async () => {
    const { rows } = await runClient({ resource, at: { 220: ({ client }) => client.abandon() } });
    expect(rows).toMatchObject([{ enter: 1212, validUntil: 1212, flags: ['measured', 'open', 'leftLate'] }]);
  });
});
