import { describe, expect, it, vi } from 'vitest';
import type { AcquireOutcome } from '../../contract/index.js';
import { ContenderLog } from './contender-log.js';
import { atMs, clientId, granted, key, leaseUntil, openRecords, timeout } from './contender.testing.js';
import type { ReleaseKind } from './tally.js';

interface Settings {
  readonly plannedMs?: number;
  readonly open?: boolean;
  readonly guarded?: boolean;
  readonly confirmed?: boolean;
}

/** Opens a log with a request that is sent 3 ms after its planned start. Its lease will end at 300 ms. */
async function begin({ plannedMs = 200, open = true, guarded = true, confirmed }: Settings = {}) {
  const records = await openRecords();
  const log = new ContenderLog(records.context, clientId, open, guarded, confirmed);
  const lease = leaseUntil(300);
  atMs(plannedMs + 3, () => log.begins(key, plannedMs * 1e6));
  const steps = {
    enter: (ms = 210, more: object = {}) => atMs(ms, () => log.answered({ ...granted(lease), ...more })),
    leave: (ms = 250, untilMs = 300) => atMs(ms, () => log.leaves(lease, untilMs)),
    release: (ms = 255, kind: ReleaseKind = 'released') => atMs(ms, () => log.releaseEnded(kind)),
    abandon: (ms: number) => atMs(ms, () => log.abandon()),
  };
  const complete = (more: object = {}): void => {
    steps.enter(210, more);
    steps.leave();
    steps.release();
  };
  return { ...records, ...steps, complete, log, lease };
}

const request = { key, contender: clientId, sendDelay: 3, acquire: 7 };
const grantRow = { ...request, enter: 210, leave: 250, validUntil: 300, release: 5, flags: ['measured'] };
const unknownRow = { ...request, enter: 210, leave: 210, validUntil: 210, release: 0, flags: ['measured', 'unknown'] };
const requestLatencies = { sendDelay: 3, service: 7, response: 10, wait: 10 };
const afterGrant = { startedInWindow: 1, grantsInWindow: 1 };

it('a new client is free from now on, and has no request to abandon', async () => {
  const { context, rows, live } = await openRecords();
  const log = atMs(150, () => new ContenderLog(context, clientId, true, true));
  expect(log).toMatchObject({ freeNs: 150e6, openNs: Infinity, measured: false, isAcquiring: false });
  log.abandon();
  expect([rows, live()]).toEqual([[], {}]);
});

describe('a granted request', () => {
  it('has one row, and one sample of each latency', async () => {
    const { complete, rows, counts, latencySums, outcomes, tally, context } = await begin();
    complete({ tries: 4 });
    expect(rows).toEqual([grantRow]);
    expect(counts()).toEqual({ attempts: 1, tries: 4, grants: 1 });
    expect(latencySums()).toEqual({ ...requestLatencies, acquire: 2, release: 5, cycle: 12 });
    expect(outcomes()).toEqual({ succeeded: 1 });
    expect([...context.columns.grantsOf]).toEqual([0, 1, 0, 0]);
    expect([tally.failures.list(), context.waits.list()]).toEqual([[], []]);
  });

  it('is no failure, however long it has waited', async () => {
    const { enter, tally } = await begin();
    enter(9000);
    expect(tally.failures.list()).toEqual([]);
  });

  it('is shown as pending, then as holding, then as releasing', async () => {
    const { log, live, enter, leave, release } = await begin();
    const state = () => [live(), log.isAcquiring, log.openNs];
    expect(state()).toEqual([{ startedInWindow: 1, pending: 1 }, true, Infinity]);
    expect(enter()).toBe(210e6);
    expect(state()).toEqual([{ ...afterGrant, holding: 1 }, false, 210e6]);
    expect(leave()).toBe(250e6);
    expect(state()).toEqual([{ ...afterGrant, releasing: 1 }, false, 210e6]);
    release();
    expect(state()).toEqual([afterGrant, false, Infinity]);
    expect(log.freeNs).toBe(255e6);
  });

  it.each([{ roundMs: null }, { queued: true }])('has no latency of the lock itself with %o', async (more) => {
    const { enter, context } = await begin();
    enter(210, more);
    expect(context.columns.histograms.acquire.includes(1)).toBe(false);
  });

  it.each([
    { enterMs: 299, decidedMs: undefined, isLate: false },
    { enterMs: 300, decidedMs: undefined, isLate: true },
    { enterMs: 310, decidedMs: 299, isLate: false },
    { enterMs: 310, decidedMs: 300, isLate: true },
    // A decision that is more than 100 ms old is not trusted.
    { enterMs: 399, decidedMs: 299, isLate: false },
    { enterMs: 400, decidedMs: 299, isLate: true },
    { enterMs: 299, decidedMs: 100, isLate: false },
  ])('is late if its lease had ended when the lock decided: %o', async ({ enterMs, decidedMs, isLate }) => {
    const { enter, abandon, rows } = await begin();
    enter(enterMs, { decidedMs });
    abandon(500);
    expect(rows[0].flags).toEqual(isLate ? ['measured', 'lateGrant', 'open'] : ['measured', 'open']);
  });

  it.each([
    { guarded: true, untilMs: 251, recordedMs: 250 },
    { guarded: true, untilMs: 230, recordedMs: 230 },
    { guarded: true, untilMs: 205, recordedMs: 210 },
    { guarded: false, untilMs: 230, recordedMs: 250 },
  ])('ends with its lease only for a guarded holder: %o', async ({ guarded, untilMs, recordedMs }) => {
    const { enter, leave, release, rows } = await begin({ guarded });
    enter();
    expect(leave(250, untilMs)).toBe(250e6);
    release();
    expect(rows).toEqual([{ ...grantRow, leave: recordedMs }]);
  });

  it.each([
    ['released', 299, []],
    ['released', 300, ['releasedLate']],
    ['lost', 255, ['releaseLost']],
    ['unknown', 255, ['releaseUnknown']],
    ['error', 301, ['releaseUnknown', 'releasedLate']],
  ] as const)('whose release ends as "%s" at %i ms has the flags %j', async (kind, ms, flags) => {
    const { enter, leave, release, rows } = await begin();
    enter();
    leave();
    release(ms, kind);
    expect(rows).toEqual([{ ...grantRow, release: ms - 250, flags: ['measured', ...flags] }]);
  });

  it.each([
    { rivalMs: 299, hasLeft: false, found: [clientId] },
    { rivalMs: 300, hasLeft: false, found: [] },
    { rivalMs: 251, hasLeft: true, found: [] },
  ])('is seen by a rival until it leaves or its lease ends: %o', async ({ rivalMs, hasLeft, found }) => {
    const { enter, leave, enterAsRival } = await begin();
    enter();
    if (hasLeft) leave();
    expect(atMs(rivalMs, enterAsRival)).toEqual(found);
  });

  it('counts as given up if the call of an app says so', async () => {
    const { log, tally, enter, outcomes } = await begin();
    const nextRequest = vi.spyOn(tally, 'nextRequest').mockReturnValue({ call: 0, hasGivenUp: true });
    atMs(203, () => log.begins(key, 200e6));
    enter();
    expect(nextRequest.mock.calls).toEqual([[true]]);
    expect(outcomes()).toEqual({ gaveUp: 1 });
  });
});

describe('the measurement', () => {
  it.each([
    { plannedMs: 96, open: true, expected: { pendingFromWarmup: 1 } },
    { plannedMs: 99, open: true, expected: { startedInWindow: 1, pendingFromWarmup: 1 } },
    { plannedMs: 99, open: false, expected: { startedInWindow: 1, pending: 1 } },
    { plannedMs: 100, open: true, expected: { startedInWindow: 1, pending: 1 } },
    { plannedMs: 10_099, open: true, expected: { pending: 1 } },
    { plannedMs: 10_099, open: false, expected: {} },
  ])('includes a request by its planned start only with a fixed schedule: %o', async ({ expected, ...load }) => {
    const { log, live } = await begin(load);
    expect(live()).toEqual(expected);
    expect(log.measured).toBe('pending' in expected);
  });

  it('has no latency of a request from the warm-up, but keeps its row for the checks', async () => {
    const { complete, rows, counts, countsWithWarmup, latencySums, outcomes, live } = await begin({ plannedMs: 50 });
    complete();
    expect([counts(), latencySums(), outcomes()]).toEqual([{}, {}, {}]);
    expect(countsWithWarmup()).toEqual({ attempts: 1, tries: 1, grants: 1 });
    expect(live()).toEqual({ grantsInWindow: 1 });
    expect(rows).toEqual([{ ...grantRow, acquire: 157, flags: [] }]);
  });
});

const answer = (outcome: AcquireOutcome) => (log: ContenderLog) => log.answered(outcome);
const tries = 2;
const cause = new TypeError('broken');

interface FailedRequest {
  readonly how: string;
  readonly end: (log: ContenderLog) => unknown;
  readonly counts: object;
  readonly outcome: string;
  readonly errors?: object;
  readonly rows?: readonly object[];
}

describe.each<FailedRequest>([
  {
    how: 'finds the lock busy',
    end: answer({ kind: 'refused', why: 'busy', tries }),
    counts: { tries, busy: 1 },
    outcome: 'gaveUp',
  },
  {
    how: 'is answered too late',
    end: answer({ kind: 'refused', why: 'too-late', tries }),
    counts: { tries, tooLate: 1 },
    outcome: 'failed',
  },
  {
    how: 'reaches no server',
    end: answer({ kind: 'refused', why: 'unreachable', tries }),
    counts: { tries, unreachable: 1 },
    outcome: 'failed',
  },
  { how: 'is cancelled', end: answer({ kind: 'cancelled', tries }), counts: { tries, cancelled: 1 }, outcome: 'open' },
  {
    how: 'gets no answer',
    end: answer({ kind: 'unknown', failure: timeout, tries }),
    counts: { tries, unknown: 1 },
    outcome: 'failed',
    errors: { TIMEOUT: 1 },
    rows: [unknownRow],
  },
  {
    how: "fails in the user's lock",
    end: answer({ kind: 'unknown', failure: { ...timeout, cause }, tries }),
    counts: { tries, errors: 1 },
    outcome: 'failed',
    errors: { TypeError: 1 },
  },
  { how: 'throws', end: (log) => log.threw(cause), counts: { errors: 1 }, outcome: 'failed', errors: { TypeError: 1 } },
  { how: 'is abandoned', end: (log) => log.abandon(), counts: { unknown: 1 }, outcome: 'open', rows: [unknownRow] },
])('a request that $how', ({ end, ...expected }) => {
  it('is counted once, and stays in the sample of latencies', async () => {
    const { log, abandon, counts, outcomes, latencySums, live, rows, tally, context } = await begin();
    atMs(210, () => end(log));
    abandon(220);
    expect(counts()).toEqual({ attempts: 1, ...expected.counts });
    expect(outcomes()).toEqual({ [expected.outcome]: 1 });
    expect(latencySums()).toEqual(requestLatencies);
    expect(live()).toEqual({ startedInWindow: 1 });
    expect(rows).toEqual(expected.rows ?? []);
    expect(tally.errors).toEqual(expected.errors ?? {});
    expect(tally.failures.list()).toEqual([{ key, fromMs: 103, untilMs: 110 }]);
    expect(context.waits.list()).toEqual([{ key, sinceNs: 203e6, untilNs: 210e6 }]);
  });

  it('is not measured in the warm-up', async () => {
    const { log, counts, countsWithWarmup, latencySums, live } = await begin({ plannedMs: 50 });
    atMs(210, () => end(log));
    expect(countsWithWarmup()).toEqual({ attempts: 1, ...expected.counts });
    expect([counts(), latencySums(), live()]).toEqual([{}, {}, {}]);
  });
});

describe('abandoning a client', () => {
  it('records nothing between two requests', async () => {
    const { complete, abandon, rows, live } = await begin();
    complete();
    abandon(260);
    expect([rows, live()]).toEqual([[grantRow], afterGrant]);
  });

  it.each([
    { guarded: true, enterMs: 210, endMs: 220, leave: 220 },
    { guarded: true, enterMs: 210, endMs: 350, leave: 300 },
    { guarded: true, enterMs: 310, endMs: 350, leave: 310 },
    { guarded: false, enterMs: 210, endMs: 350, leave: 350 },
  ])('ends its section, at the latest with a guarded lease: %o', async ({ guarded, enterMs, endMs, leave }) => {
    const { enter, abandon, rows, live } = await begin({ guarded });
    enter(enterMs, { decidedMs: 210 });
    abandon(endMs);
    expect(rows).toMatchObject([{ enter: enterMs, leave, validUntil: 300, flags: ['measured', 'open'] }]);
    expect(live()).toEqual(afterGrant);
  });

  it('counts its pending release as unknown', async () => {
    const { enter, leave, abandon, rows, live, counts } = await begin();
    enter();
    leave();
    abandon(270);
    expect(rows).toEqual([{ ...grantRow, release: 20, flags: ['measured', 'releaseUnknown'] }]);
    expect(counts()).toEqual({ attempts: 1, tries: 1, grants: 1, releaseUnknown: 1 });
    expect(live()).toEqual(afterGrant);
  });

  it.each(['unknown', 'open'])('writes an %s row without values of the request before', async (flag) => {
    const { log, enter, leave, release, abandon, rows } = await begin();
    enter();
    leave();
    release(255, 'lost');
    atMs(260, () => log.begins(0, 260e6));
    if (flag === 'open') enter(270);
    abandon(270);
    expect(rows[1]).toMatchObject({ key: 0, sendDelay: 0, acquire: 10, release: 0, flags: ['measured', flag] });
  });
});

describe('with a central clock that is 1000 ms ahead', () => {
  // `entryMs` and `exitMs` are the local times at which the answers of the central clock arrive.
  it.each([
    { guarded: true, entryMs: 214, exitMs: 299, leave: 1297, validUntil: 1302, leftLate: false },
    { guarded: true, entryMs: 214, exitMs: 300, leave: 1298, validUntil: 1302, leftLate: true },
    { guarded: true, entryMs: 299, exitMs: 350, leave: 1302, validUntil: 1302, leftLate: true },
    { guarded: true, entryMs: 300, exitMs: 350, leave: 1212, validUntil: 1212, leftLate: true },
    { guarded: false, entryMs: 214, exitMs: 350, leave: 1348, validUntil: 1302, leftLate: true },
  ])(
    'a row proves only what was confirmed during the lease: %o',
    async ({ guarded, entryMs, exitMs, leftLate, ...times }) => {
      const { log, lease, enter, leave, release, rows } = await begin({ guarded, confirmed: true });
      enter();
      atMs(entryMs, () => log.entryConfirmed(1212e6, 210e6, lease));
      expect(log.openNs).toBe(1212e6);
      leave(exitMs - 4);
      atMs(exitMs, () => log.leaveConfirmed((exitMs - 2 + 1000) * 1e6, lease));
      release(exitMs + 5);
      const flags = leftLate ? ['measured', 'leftLate', 'releasedLate'] : ['measured', 'releasedLate'];
      expect(rows).toEqual([{ ...grantRow, enter: 1212, ...times, flags }]);
    },
  );

  it('an abandoned section proves no overlap', async () => {
    const { enter, abandon, rows } = await begin({ confirmed: true });
    enter();
    abandon(212);
    expect(rows).toMatchObject([{ enter: 210, validUntil: 210, flags: ['measured', 'open', 'leftLate'] }]);
  });

  it('an abandoned release has no negative duration', async () => {
    const { log, lease, enter, leave, abandon, rows } = await begin({ confirmed: true });
    enter();
    atMs(214, () => log.entryConfirmed(1212e6, 210e6, lease));
    leave();
    abandon(252);
    expect(rows).toMatchObject([{ release: 0 }]);
  });
});
