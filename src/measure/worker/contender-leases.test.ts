/** Tests how a client treats its lease, and what it reports to faults and to the trace. */
import { describe, expect, it, vi } from 'vitest';
import { delay, nowMs } from '../../base/clock.js';
import type { ExtendOutcome, Grant, Workload } from '../../contract/index.js';
import {
  answerAfter,
  clientId,
  granted,
  key,
  leaseUntil,
  runClient,
  throwAfter,
  timeout,
} from './contender.testing.js';
import type { Triggers } from './triggers.js';

const grantOf = (lease: Grant) => () => delay(10).then(() => granted(lease));

async function extend(grant: Grant, ttlMs: number): Promise<ExtendOutcome> {
  const validUntilMs = nowMs() + ttlMs;
  await delay(3);
  Object.assign(grant, { validUntilMs });
  return { kind: 'extended', validUntilMs };
}

it('records that a renewal was only assumed', async () => {
  const { rows } = await runClient({ acquire: grantOf(Object.assign(leaseUntil(300), { isRenewalAssumed: true })) });
  expect(rows).toMatchObject([{ flags: ['measured', 'assumedRenewal'] }]);
});

describe('a lease that ends during the work', () => {
  it.each([
    ['auto', 360],
    ['guarded', 300],
    ['naive', 360],
  ] as const)('lets a job that is too long work with --holder %s until %i ms', async (holder, leave) => {
    const { calls, rows } = await runClient({ plan: { holder, holdMs: 150 } });
    expect(calls.at(-1)).toBe(`${leave} release`);
    expect(rows).toMatchObject([{ leave, validUntil: 300, flags: ['measured', 'releasedLate', 'tooLong'] }]);
  });

  it('stops a job that only a stall has made late', async () => {
    const { rows } = await runClient({ plan: { holder: 'auto' }, section: answerAfter(150, 0) });
    expect(rows).toMatchObject([{ leave: 300, flags: ['measured', 'releasedLate'] }]);
  });

  it.each([
    [false, 305, ['measured', 'releasedLate', 'tooLong']],
    [true, 300, ['measured', 'releasedLate']],
  ])('and is shorter than the TTL stops a job only after a stall: %s', async (hasStalled, leave, flags) => {
    const spy = vi.fn<(ms: number) => boolean>(() => hasStalled);
    const { rows } = await runClient({ plan: { holder: 'auto', holdMs: 95 }, mayHaveStalledSince: spy });
    expect(spy).toHaveBeenCalledWith(200);
    expect(rows).toMatchObject([{ leave, flags }]);
  });

  it.each([
    ['ends the section of a guarded holder', { holder: 'guarded' }, 220, ['measured', 'lossTold']],
    ['is ignored by a naive holder', { holder: 'naive' }, 250, ['measured']],
    [
      'is recorded by a naive holder that extends',
      { holder: 'naive', extendEveryMs: 60 },
      250,
      ['measured', 'lossTold'],
    ],
  ] as const)('the signal of the loss %s', async (_, plan, leave, flags) => {
    const lease = leaseUntil(300);
    const section = answerAfter(40, 0);
    const { rows } = await runClient({ plan, section, acquire: grantOf(lease), at: { 220: () => lease.lose() } });
    expect(rows).toMatchObject([{ leave, flags }]);
  });

  it('wakes a guarded holder as soon as it is lost', async () => {
    const lease = leaseUntil(300);
    const { calls } = await runClient({ acquire: grantOf(lease), at: { 220: () => lease.lose() } });
    expect(calls.at(-1)).toBe('220 release');
  });

  it('does not become longer through a late signal of the loss', async () => {
    const lease = leaseUntil(300);
    const section = answerAfter(150, 0);
    const { rows } = await runClient({ section, acquire: grantOf(lease), at: { 320: () => lease.lose() } });
    expect(rows).toMatchObject([{ leave: 300 }]);
  });

  it.each([
    { plan: { holder: 'guarded' }, validUntilMs: 300, doubleGrants: 0 },
    { plan: { holder: 'naive' }, validUntilMs: 220, doubleGrants: 0 },
    { plan: { holder: 'naive' }, validUntilMs: 240, doubleGrants: 1 },
    { plan: { holder: 'naive', extendEveryMs: 60 }, validUntilMs: 300, doubleGrants: 1 },
  ] as const)('makes a rival a second holder only if the recorded times do: %j', async (one) => {
    const lease = leaseUntil(300);
    const lose = (): void => Object.assign(lease, { validUntilMs: one.validUntilMs }).lose();
    const { rows, doubleGrants } = await runClient({
      plan: one.plan,
      section: answerAfter(40, 0),
      acquire: grantOf(lease),
      at: { 220: lose, 230: ({ enterAsRival }) => enterAsRival() },
    });
    const [{ leave, validUntil }] = rows;
    expect(Math.min(leave, validUntil) > 230).toBe(one.doubleGrants > 0);
    expect(doubleGrants()).toBe(one.doubleGrants);
  });
});

it('a holder stops listening for the loss of its lease when it leaves', async () => {
  const lease = leaseUntil(300);
  const stoppedMs: number[] = [];
  lease.onLost = () => () => stoppedMs.push(nowMs());
  await runClient({ acquire: grantOf(lease) });
  expect(stoppedMs).toEqual([250]);
});

describe('a late release', () => {
  it('comes at every nth grant, counted from the number of the client', async () => {
    const { rows } = await runClient({ plan: { lateEvery: 3 }, plannedMs: [200, 400, 600, 800, 1000, 1200] });
    expect(rows.map(({ release }) => release)).toEqual([5, 5, 55, 5, 5, 55]);
  });

  it.each([
    ['the end of the lease', 300, 300],
    ['one TTL, if the lock never expires', Infinity, 310],
  ])('keeps the holder inside until %s, and comes half a TTL later', async (_, validUntilMs, leave) => {
    const { calls, rows } = await runClient({ plan: { lateEvery: 1 }, acquire: grantOf(leaseUntil(validUntilMs)) });
    expect(rows).toMatchObject([{ leave }]);
    expect(calls.at(-1)).toBe(`${leave + 50} release`);
  });

  it('comes at once if the client is cancelled', async () => {
    const { calls } = await runClient({ plan: { lateEvery: 1 }, at: { 320: ({ cancel }) => cancel.cancel() } });
    expect(calls.at(-1)).toBe('320 release');
  });
});

describe('extensions', () => {
  const plan = { extendEveryMs: 60, holdMs: 150 };
  const oneGrant = { attempts: 1, tries: 1, grants: 1, released: 1 };

  it('are sent at each interval until the work ends', async () => {
    const { calls, counts, latencySums, rows } = await runClient({ plan, extend });
    expect(calls).toEqual(['200 acquire', '210 work', '270 extend', '330 extend', '360 release']);
    expect(counts()).toEqual({ ...oneGrant, extended: 2 });
    expect(latencySums()).toMatchObject({ extend: 6 });
    expect(rows).toMatchObject([{ leave: 360, validUntil: 430, flags: ['measured', 'extended'] }]);
  });

  it('are not measured for a grant of the warm-up', async () => {
    const { counts, countsWithWarmup, latencySums } = await runClient({ plan, extend, plannedMs: [99] });
    expect(countsWithWarmup()).toEqual({ ...oneGrant, extended: 2 });
    expect([counts(), latencySums()]).toEqual([{}, {}]);
  });

  it('are answered before the release is sent', async () => {
    const { calls } = await runClient({ plan: { ...plan, holdMs: 61 }, extend });
    expect(calls.slice(2)).toEqual(['270 extend', '273 release']);
  });

  it('stop at their limit', async () => {
    const { counts } = await runClient({ plan: { ...plan, maxExtensions: 1 }, extend });
    expect(counts()).toEqual({ ...oneGrant, extended: 1 });
  });

  it('make a rival a second holder, although the first lease is over', async () => {
    await runClient({ plan, extend, at: { 320: ({ enterAsRival }) => expect(enterAsRival()).toEqual([clientId]) } });
  });

  it.each([
    ['lost', answerAfter(3, { kind: 'lost' }), ['measured', 'lost'], {}],
    ['unknown', answerAfter(3, { kind: 'unknown' }), ['measured'], {}],
    ['error', throwAfter(3), ['measured'], { TypeError: 1 }],
  ])('count as failed with the result "%s", and leave the lease as it is', async (result, fail, flags, errors) => {
    const { counts, rows, trace, tally } = await runClient({
      plan: { ...plan, holdMs: 80 },
      extend: fail,
      isTraced: true,
      at: { 280: ({ enterAsRival }) => expect(enterAsRival()).toEqual([clientId]) },
    });
    expect(counts()).toEqual({ ...oneGrant, extendFailed: 1 });
    expect(rows).toMatchObject([{ validUntil: 300, flags }]);
    expect(trace[1]).toBe(`273 2 token extension: ${result}`);
    expect(tally.errors).toEqual(errors);
  });

  it.each([true, false])('mark a lease that expires as lost (with a trace: %s)', async (isTraced) => {
    const { rows, trace } = await runClient({ plan: { ...plan, holder: 'naive' }, isTraced });
    expect(rows).toMatchObject([{ flags: ['measured', 'lost', 'releasedLate', 'tooLong'] }]);
    expect(trace.includes('303 2 token lease over')).toBe(isTraced);
  });
});

it.each([
  ['released', answerAfter(5, { kind: 'released' })],
  ['release: lost', answerAfter(5, { kind: 'lost' })],
  ['release: unknown', answerAfter(5, { kind: 'unknown', failure: timeout })],
  ['release: error', throwAfter(5)],
])('the trace has the time, key and token of each step until "%s"', async (last, release) => {
  const { trace } = await runClient({ plan: { extendEveryMs: 30 }, extend, release, isTraced: true });
  expect(trace).toEqual(['210 2 token granted', '243 2 token extended', '250 2 token leaves', `255 2 token ${last}`]);
});

describe('a scheduled fault', () => {
  const activeTriggers = () => ({
    active: true,
    sent: vi.fn<Triggers['sent']>(),
    ended: vi.fn<Triggers['ended']>(),
    granted: vi.fn<Triggers['granted']>(() => null),
    watch: vi.fn<Triggers['watch']>((resource) => resource),
  });

  it('learns of each step, with the client, the key and the grant', async () => {
    const triggers = activeTriggers();
    await runClient({ plan: { extendEveryMs: 30 }, extend, triggers, release: answerAfter(5, { kind: 'lost' }) });
    const holder = { contender: clientId, key, grant: { token: 'token' } };
    expect(triggers.sent.mock.calls).toMatchObject([
      ['acquire-sent', { ...holder, grant: null }],
      ['extend-sent', holder],
    ]);
    expect(triggers.granted.mock.calls).toMatchObject([[holder, { untilMs: 340 }]]);
    expect(triggers.watch.mock.calls).toMatchObject([[{ key }, holder]]);
    expect(triggers.ended.mock.calls).toEqual([
      ['acquire', clientId, 'granted'],
      ['grant', clientId, 'lost'],
    ]);
  });

  it.each([
    ['too-late', answerAfter(10, { kind: 'refused', why: 'too-late', tries: 1 })],
    ['unknown', answerAfter(10, { kind: 'unknown', failure: timeout, tries: 1 })],
    ['error', throwAfter(10)],
  ])('learns that an acquire has ended with "%s"', async (result, acquire) => {
    const triggers = activeTriggers();
    await runClient({ acquire, triggers });
    expect(triggers.ended.mock.calls).toEqual([['acquire', clientId, result]]);
  });

  it('can pause the holder before its work', async () => {
    const { calls } = await runClient({ triggers: { ...activeTriggers(), granted: () => delay(25) } });
    expect(calls).toEqual(['200 acquire', '235 work', '275 release']);
  });

  it('can wrap the data that the holder works on', async () => {
    const section = vi.fn<Workload['section']>(answerAfter(1, 0));
    await runClient({ section, triggers: { ...activeTriggers(), watch: () => 'wrapped' as never } });
    expect(section.mock.calls[0][0]).toBe('wrapped');
  });
});
