/** The evidence of the checks that look at the lease of each grant. */
import { describe, expect, it } from 'vitest';
import { rowFlags, type CheckContext, type History, type LeaseEvidence } from '../../contract/index.js';
import grantedInTime from './granted-in-time.js';
import lostLeaseSignalled from './lost-lease-signalled.js';
import { counted, failed, notDecided, passed, reason } from './outcomes.testing.js';
import overstay from './overstay.js';
import { context, faultOf, historyOf, verdictOf, type Step } from './testing.js';
import validityHonoured from './validity-honoured.js';

const job = { key: 3, contender: 2, enter: 100, leave: 150, validUntil: 900 };
const cut = faultOf('cut', ['master 1'], 10, 20);
const wrongClock = { ...cut, breaksClocks: true };

function lease(what: LeaseEvidence['what'], more: Partial<LeaseEvidence> = {}): LeaseEvidence {
  return { kind: 'lease', what, key: 3, contender: 'c2', atMs: 100, leaseLeftMs: 800, ...more };
}

it.each([
  [grantedInTime, 7, { flags: rowFlags.lateGrant, acquireMs: 40 }, lease('granted-late', { waitedMs: 40 })],
  [lostLeaseSignalled, 6, { flags: rowFlags.lost }, lease('loss-not-told')],
  [
    validityHonoured,
    7,
    { flags: rowFlags.releaseLost, releaseMs: 30 },
    lease('vanished', { atMs: 150, leaseLeftMs: 720 }),
  ],
])('$name counts six violations and shows five, although records are missing', (check, samples, more, evidence) => {
  const steps = [...Array<Step>(6).fill({ ...job, ...more }), { ...job, flags: rowFlags.extended }];
  expect(verdictOf(check, historyOf(steps, { lost: ['worker 1'] }))).toEqual(
    failed(check.name, 6, samples, ...Array<LeaseEvidence>(5).fill(evidence)),
  );
});

it.each([
  [499, [cut, wrongClock], 'pass'],
  [500, [cut, wrongClock], 'fail'],
  [499, [cut], 'fail'],
])('a wrong clock excuses a late grant only below half of the TTL: %d ms (case %#)', (acquireMs, faults, verdict) => {
  const history = historyOf([{ ...job, acquireMs, flags: rowFlags.lateGrant }], { faults });
  expect(verdictOf(grantedInTime, history)?.verdict).toBe(verdict);
});

it.each([
  [[], reason('nothing-granted')],
  [['worker 1'], reason('records-missing', 'worker 1')],
])('granted-in-time is not decided without a grant, and says why (case %#)', (lost, why) => {
  expect(verdictOf(grantedInTime, historyOf([], { lost }))).toEqual(notDecided('granted-in-time', why));
});

describe('a lock that is gone at its release', () => {
  const name = 'validity-honoured';
  const gone = { ...job, flags: rowFlags.releaseLost };
  const vanished = lease('vanished', { atMs: 150, leaseLeftMs: 750 });
  const evaluated = (steps: Step[], more: Partial<History> = {}) =>
    verdictOf(validityHonoured, historyOf(steps, more), { claims: { ...context.claims, toleratesLoss: 1 } });

  it.each<[string, Partial<Step>]>([
    ['only 1 ms of its lease is left', { leave: 899 }],
    ['its request had no answer', { flags: rowFlags.releaseLost | rowFlags.unknown }],
    ['its holder died', { flags: rowFlags.releaseLost | rowFlags.open }],
  ])('proves nothing if %s', (_, more) => {
    expect(evaluated([{ ...gone, ...more }])).toEqual(notDecided(name, reason('nothing-released')));
  });

  it('has no time left to show if it never expires', () => {
    expect(evaluated([{ ...gone, validUntil: Infinity }])?.evidence).toEqual([{ ...vanished, leaseLeftMs: null }]);
  });

  it('is ignored by a wrong clock, if the design tolerates a loss', () => {
    const faults = [cut, wrongClock];
    expect(evaluated([gone, gone], { faults })).toEqual(
      notDecided(name, counted('locks-lost-with-data', 2, 1), vanished),
    );
    expect(evaluated([job], { faults })).toEqual(passed(name, 1));
  });
});

describe('holders that work after their lease', () => {
  const late = (key: number, flags = 0): Step[] => [
    { key, contender: 1, enter: 100 * key, leave: 2000, validUntil: 100 * key + 500, flags },
    { key, contender: 2, enter: 100 * key + 530, leave: 2100, validUntil: 3000 },
  ];
  const given: Partial<CheckContext> = { holder: 'naive', holdMs: 450 };

  it('are all counted, and the first one is shown', () => {
    const verdict = verdictOf(overstay, historyOf([...late(1), ...late(2)]), given);
    expect(verdict).toMatchObject({
      check: 'overstay',
      violations: 2,
      samples: 4,
      evidence: [
        {
          kind: 'overlap',
          key: 1,
          atMs: 630,
          leaseLeftMs: -30,
          moreEntered: 0,
          wrongReleaser: null,
          diagram: { contenders: ['c1', 'c2'] },
        },
      ],
    });
  });

  it.each([
    [rowFlags.extended, 'undecided'],
    [0, 'fail'],
  ])('are ignored only if each one is (case %#)', (flags, verdict) => {
    const history = historyOf([...late(1, rowFlags.extended), ...late(2, flags)]);
    expect(verdictOf(overstay, history, given)?.verdict).toBe(verdict);
  });
});
