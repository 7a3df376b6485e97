import { describe, expect, it } from 'vitest';
import { rowFlags, type Check, type CheckContext, type History, type Verdict } from '../../contract/index.js';
import accounting from './accounting.js';
import assumptions from './assumptions.js';
import availability from './availability.js';
import deadlockFreedom from './deadlock-freedom.js';
import grantedInTime from './granted-in-time.js';
import { combineVerdicts, isInvalid, isViolation, evaluateHistory } from './shared/run-checks.js';
import keysLeft from './keys-left.js';
import lostLeaseSignalled from './lost-lease-signalled.js';
import lostUpdates from './lost-updates.js';
import mutualExclusionRecheck from './mutual-exclusion-recheck.js';
import mutualExclusion from './mutual-exclusion.js';
import overstay from './overstay.js';
import { context, faultOf, historyOf, shown, verdictOf } from './testing.js';
import validityHonoured from './validity-honoured.js';

const evaluate = (check: Check, history: History, claims = context.claims): Verdict =>
  verdictOf(check, history, { claims })!;
const sound = historyOf([
  { contender: 1, enter: 0, leave: 10, validUntil: 1000 },
  { contender: 2, enter: 11, leave: 20, validUntil: 1011 },
  { contender: 3, enter: 5, leave: 15, validUntil: 1000, key: 1 },
]);

describe('mutual exclusion', () => {
  it('passes grants that do not overlap, and reports how many it checked', () => {
    expect(evaluate(mutualExclusion, sound)).toMatchObject({ verdict: 'pass', violations: 0, samples: 3 });
  });

  it('fails when two contenders have a valid lease at the same time, and reports who and when', () => {
    const verdict = evaluate(
      mutualExclusion,
      historyOf([
        { contender: 1, enter: 0, leave: 100, validUntil: 80 },
        { contender: 2, enter: 50, leave: 60, validUntil: 1050 },
      ]),
    );
    expect(verdict).toMatchObject({ verdict: 'fail', violations: 1, claimed: true });
    expect(verdict.evidence).toMatchObject([
      { kind: 'overlap', key: 0, atMs: 50, entering: 'c2', inside: 'c1', leaseLeftMs: 30, moreEntered: 0 },
    ]);
    expect(shown(verdict).some((line) => line.includes('+0.050000 s') && line.includes('c2 acquires the lock'))).toBe(
      true,
    );
  });

  it('finds a short grant inside a long one, even if another grant came in between', () => {
    const verdict = evaluate(
      mutualExclusion,
      historyOf([
        { contender: 1, enter: 0, leave: 1000, validUntil: 1000 },
        { contender: 2, enter: 10, leave: 20, validUntil: 1010 },
        { contender: 3, enter: 900, leave: 910, validUntil: 1900 },
      ]),
    );
    // Two contenders got the lock during the same lease, which counts as one violation.
    expect(verdict.violations).toBe(1);
    expect(verdict.evidence).toMatchObject([{ moreEntered: 1 }]);
  });

  it('does not blame the lock if the first holder kept working after its lease, but overstay fails', () => {
    const history = historyOf([
      { contender: 1, enter: 0, leave: 100, validUntil: 40 },
      { contender: 2, enter: 50, leave: 60, validUntil: 1050 },
    ]);
    expect(evaluate(mutualExclusion, history).verdict).toBe('pass');
    expect(evaluate(overstay, history)).toMatchObject({ verdict: 'fail', violations: 1, claimed: false });
    expect(evaluate(overstay, history).evidence).toMatchObject([{ entering: 'c2', inside: 'c1', leaseLeftMs: -10 }]);
  });

  it('does not decide whether holders overstay if nobody got the lock', () => {
    expect(evaluate(overstay, historyOf([]))).toMatchObject({
      verdict: 'undecided',
      evidence: [{ what: 'nothing-granted' }],
    });
  });

  it('blames the lock on several machines only if the first holder left before its lease ended', () => {
    const verdictWith = (flags: number): string =>
      evaluate(
        mutualExclusion,
        historyOf([
          { contender: 1, enter: 0, leave: 100, validUntil: 80, flags },
          { contender: 2, enter: 50, leave: 60, validUntil: 1050 },
        ]),
      ).verdict;
    expect([verdictWith(0), verdictWith(rowFlags.leftLate)]).toEqual(['fail', 'pass']);
  });

  it('reports a contender whose late release deleted the lock of the next holder', () => {
    const history = historyOf([
      { contender: 1, enter: 0, leave: 300, validUntil: 200 },
      { contender: 2, enter: 205, leave: 505, validUntil: 405 },
      { contender: 3, enter: 310, leave: 610, validUntil: 510 },
    ]);
    const verdict = evaluate(mutualExclusion, history, { ...context.claims, ownerRelease: false });
    expect(verdict.evidence).toMatchObject([{ inside: 'c2', wrongReleaser: { contender: 'c1', lateMs: 100 } }]);
  });

  it('supports locks that never expire', () => {
    const verdict = evaluate(
      mutualExclusion,
      historyOf([
        { contender: 1, enter: 0, leave: 100, validUntil: Infinity },
        { contender: 2, enter: 50, leave: 60, validUntil: Infinity },
      ]),
    );
    expect(verdict.evidence).toMatchObject([{ leaseLeftMs: null }]);
    expect(shown(verdict)[0]).toContain("c1's lease never expires");
  });

  it('is undecided when records are missing, but fails if the remaining ones show a violation', () => {
    const lost = ['worker 1: killed'];
    expect(evaluate(mutualExclusion, historyOf([], { lost }))).toMatchObject({ verdict: 'undecided' });
    const overlapping = historyOf(
      [
        { contender: 1, enter: 0, leave: 100, validUntil: 100 },
        { contender: 2, enter: 50, leave: 60, validUntil: 1050 },
      ],
      { lost },
    );
    expect(evaluate(mutualExclusion, overlapping).verdict).toBe('fail');
  });

  it('ignores an acquire that got no answer', () => {
    const history = historyOf([
      { contender: 1, enter: 0, leave: 100, validUntil: 100 },
      { contender: 2, enter: 50, leave: 50, validUntil: 50, flags: rowFlags.unknown },
    ]);
    expect(evaluate(mutualExclusion, history).verdict).toBe('pass');
    expect(evaluate(overstay, history).verdict).toBe('pass');
  });

  it('has its own count from shared memory, and does not apply without shared memory', () => {
    const conflicts = [{ key: 0, atNs: 5_050e6, insideContender: 1, enteringContender: 2, insideValid: true }];
    const verdict = evaluate(
      mutualExclusionRecheck,
      historyOf([], { cell: { doubleGrants: 3, overstays: 1, conflicts } }),
    );
    expect(verdict).toMatchObject({ verdict: 'fail', violations: 3 });
    expect(verdict.evidence).toMatchObject([{ kind: 'overlap', atMs: 50, entering: 'c2', inside: 'c1' }]);
    expect(verdictOf(mutualExclusionRecheck, historyOf([], { cell: null }))).toBeNull();
  });
});

describe('the other checks', () => {
  it('detect a lock that was granted after its lease had ended', () => {
    const late = historyOf([{ contender: 1, enter: 100, leave: 110, validUntil: 100, flags: rowFlags.lateGrant }]);
    expect(evaluate(grantedInTime, late)).toMatchObject({ verdict: 'fail', violations: 1 });
    expect(evaluate(grantedInTime, sound).verdict).toBe('pass');
    expect(
      evaluate(grantedInTime, {
        ...late,
        faults: [{ ...faultOf('client-clock-step', [], 0, 100), breaksClocks: true }],
      }).verdict,
    ).toBe('pass');
  });

  it('count missing updates and updates that nobody made', () => {
    expect(
      evaluate(lostUpdates, historyOf([], { resource: { kind: 'memory', believed: [10, 5], found: [7, 6] } })),
    ).toMatchObject({
      verdict: 'fail',
      violations: 4,
    });
    expect(
      evaluate(lostUpdates, historyOf([], { resource: { kind: 'memory', believed: [10], found: [10] } })),
    ).toMatchObject({
      verdict: 'pass',
      samples: 10,
    });
    expect(verdictOf(lostUpdates, sound)).toBeNull();
  });

  it('detect a lock that stays free, and are undecided if the run is too short', () => {
    const wait = (sinceMs: number, untilMs: number) => [
      { key: 0, sinceNs: 5_000e6 + sinceMs * 1e6, untilNs: 5_000e6 + untilMs * 1e6 },
    ];
    const kindOf = (history: History) => evaluate(deadlockFreedom, history).verdict;
    const one = { contender: 1, enter: 100, leave: 200, validUntil: 1100 };
    expect(kindOf(historyOf([one], { waits: wait(150, 2800) }))).toBe('fail');
    expect(kindOf(historyOf([one], { waits: wait(150, 2600) }))).toBe('pass');
    // The servers may keep a lock for longer than the TTL.
    expect(kindOf(historyOf([one], { waits: wait(150, 7600), longestLeaseMs: 6000 }))).toBe('pass');
    expect(kindOf(historyOf([one], { waits: wait(150, 7800), longestLeaseMs: 6000 }))).toBe('fail');
    expect(kindOf(historyOf([one], { waits: wait(57_000, 62_000) }))).toBe('fail');
    expect(kindOf(historyOf([one], { waits: wait(58_000, 63_000) }))).toBe('pass');
    const other = { contender: 2, enter: 2000, leave: 2100, validUntil: 3000 };
    expect(kindOf(historyOf([one, other], { waits: wait(150, 4000) }))).toBe('pass');
    const late = historyOf([one, { contender: 2, enter: 3000, leave: 3001, validUntil: 4000, acquireMs: 2900 }]);
    expect(kindOf(late)).toBe('fail');
    const dead = { contender: 1, enter: 0, leave: 9000, validUntil: Infinity, flags: rowFlags.open };
    expect(kindOf(historyOf([dead], { waits: wait(0, 9000) }))).toBe('fail');
    expect(kindOf(historyOf([{ ...dead, validUntil: 20_000 }], { waits: wait(0, 9000) }))).toBe('pass');
    expect(kindOf(historyOf([], { windowNs: [0, 2_000e6] }))).toBe('undecided');
    // The verdict is undecided if something other than the lock may have caused the violation.
    for (const more of [
      { standstillMs: 3000 },
      { silentServers: 1 },
      { unreachable: ['primary'] },
      { lost: ['worker 0'] },
    ]) {
      expect(kindOf(historyOf([one], { waits: wait(150, 2800), ...more }))).toBe('undecided');
    }
  });

  it('do not blame the lock if other users disturbed the machine or the servers', () => {
    const both = [
      { contender: 1, enter: 0, leave: 100, validUntil: 1000 },
      { contender: 2, enter: 50, leave: 80, validUntil: 1050 },
    ];
    expect(evaluate(mutualExclusion, historyOf(both)).verdict).toBe('fail');
    for (const more of [{ disturbances: ['primary was restarted'] }, { standstillMs: 3000 }]) {
      expect(evaluate(mutualExclusion, historyOf(both, more)).verdict).toBe('undecided');
      expect(evaluate(assumptions, historyOf(both, more)).verdict).toBe('fail');
    }
  });

  it('do not blame a holder that was delayed, unless it planned to be late or a fault stopped it', () => {
    const late = historyOf([
      { contender: 1, enter: 0, leave: 1500, validUntil: 1000 },
      { contender: 2, enter: 1200, leave: 1210, validUntil: 2200 },
    ]);
    const kinds = (history: History, more: Partial<CheckContext>): string[] =>
      evaluateHistory([overstay, assumptions], history, { ...context, holder: 'naive', ...more }).map(
        ({ verdict }) => verdict,
      );
    expect(kinds(late, { holdMs: 20 })).toEqual(['undecided', 'fail']);
    expect(kinds(late, { holdMs: 1500 })).toEqual(['fail', 'pass']);
    expect(kinds({ ...late, faults: [faultOf('pause-holder', [], 0, 10)] }, { holdMs: 20 })[0]).toBe('fail');
  });

  it('detect keys that are left on the servers', () => {
    expect(evaluate(keysLeft, historyOf([], { keysLeft: ['lockbench:0'] }))).toMatchObject({
      verdict: 'fail',
      violations: 1,
    });
    expect(verdictOf(keysLeft, historyOf([], { keysLeft: null }))).toBeNull();
  });

  it('detect an attempt without an outcome, and a grant without a record', () => {
    const counters = historyOf([]).counters;
    expect(evaluate(accounting, historyOf([], { counters: { ...counters, attempts: 1 } })).verdict).toBe('fail');
    expect(
      evaluate(accounting, historyOf([], { counters: { ...counters, attempts: 1, grants: 1, released: 1 } })).verdict,
    ).toBe('fail');
    expect(evaluate(accounting, sound).verdict).toBe('pass');
  });

  it('reject records that end before they begin, and runs without records', () => {
    expect(evaluate(assumptions, historyOf([{ contender: 1, enter: 10, leave: 5, validUntil: 20 }])).verdict).toBe(
      'fail',
    );
    expect(evaluate(assumptions, historyOf([])).verdict).toBe('undecided');
    expect(evaluate(assumptions, sound).verdict).toBe('pass');
  });
});

describe('validity honoured', () => {
  const held = { contender: 1, enter: 0, leave: 100, validUntil: 1000 };
  const gone = { ...held, flags: rowFlags.releaseLost };

  it('passes locks that still existed when they were released', () => {
    expect(evaluate(validityHonoured, sound)).toMatchObject({ verdict: 'pass', samples: 3 });
  });

  it('fails when a release finds the lock gone before its lease has ended', () => {
    const verdict = evaluate(validityHonoured, historyOf([gone]));
    expect(verdict).toMatchObject({ verdict: 'fail', violations: 1, claimed: true });
    expect(verdict.evidence).toMatchObject([{ what: 'vanished', contender: 'c1', atMs: 100, leaseLeftMs: 900 }]);
    expect(evaluate(validityHonoured, historyOf([{ ...gone, validUntil: Infinity }])).verdict).toBe('fail');
  });

  it('passes when the lock may have expired before the release was answered', () => {
    const kindOf = (history: History) => evaluate(validityHonoured, history).verdict;
    expect(kindOf(historyOf([held, { ...gone, leave: 1000 }]))).toBe('pass');
    expect(kindOf(historyOf([held, { ...gone, leave: 999.5 }]))).toBe('pass');
    expect(kindOf(historyOf([{ ...gone, leave: 1000 }]))).toBe('undecided');
    const slow = historyOf([{ ...gone, releaseMs: 950 }]);
    expect(kindOf(slow)).toBe('undecided');
    expect(kindOf(historyOf([held, { ...gone, flags: rowFlags.releaseLost | rowFlags.releaseUnknown }]))).toBe('pass');
    expect(kindOf(historyOf([held, { ...gone, flags: rowFlags.releaseLost | rowFlags.releasedLate }]))).toBe('pass');
  });

  it('is undecided if records are missing, or if the design tolerates that a server loses its data', () => {
    expect(evaluate(validityHonoured, historyOf([held], { lost: ['worker 0'] })).verdict).toBe('undecided');
    const cut = faultOf('cut', ['master 1'], 50, 60);
    const faults = [{ ...cut, name: 'restart-empty', lost: ['master 1'] }];
    const withstands = { ...context.claims, toleratesLoss: 1 };
    expect(evaluate(validityHonoured, historyOf([gone], { faults }), withstands).verdict).toBe('undecided');
    expect(evaluate(validityHonoured, historyOf([gone]), withstands).verdict).toBe('fail');
    // No server lost data, so only the lock itself can be the cause.
    expect(evaluate(validityHonoured, historyOf([gone], { faults: [cut] }), withstands).verdict).toBe('fail');
    expect(evaluate(validityHonoured, historyOf([gone], { faults })).verdict).toBe('fail');
  });
});

describe('lost lease signalled', () => {
  const held = { contender: 1, enter: 0, leave: 100, validUntil: 1000 };
  const flagged = (flags: number, more = {}): History => historyOf([{ ...held, flags }], more);

  it('passes holders that were told about the lost lease, and fails the others', () => {
    const verdict = evaluate(lostLeaseSignalled, flagged(rowFlags.lost | rowFlags.lossTold));
    expect(verdict).toMatchObject({ verdict: 'pass', samples: 1 });
    const silent = evaluate(lostLeaseSignalled, flagged(rowFlags.lost | rowFlags.extended));
    expect(silent).toMatchObject({ verdict: 'fail', violations: 1 });
    expect(silent.evidence).toMatchObject([{ what: 'loss-not-told', contender: 'c1' }]);
  });

  it('is undecided if records are missing, and does not apply if no lease was extended', () => {
    expect(evaluate(lostLeaseSignalled, flagged(rowFlags.extended, { lost: ['worker 0'] })).verdict).toBe('undecided');
    expect(evaluate(lostLeaseSignalled, flagged(rowFlags.extended)).verdict).toBe('pass');
    expect(verdictOf(lostLeaseSignalled, sound)).toBeNull();
  });
});

describe('availability', () => {
  const claims = { ...context.claims, toleratesDown: 1 };
  // The wait is longer than the limit of 2.5 s, which is the sum of lease, retry delay and 1 s for a busy machine.
  const waits = [{ key: 0, sinceNs: 5_000e6 + 1000e6, untilNs: 5_000e6 + 9000e6 }];
  const one = { contender: 1, enter: 500, leave: 510, validUntil: 1500 };
  const during = (faults: ReturnType<typeof faultOf>[], more = {}): History =>
    historyOf([one], { faults, waits, ...more });

  it('fails when a lock stays free although the design tolerates the number of servers that are down', () => {
    const verdict = evaluate(availability, during([faultOf('kill', ['master 2'], 2000, 6000)]), claims);
    expect(verdict).toMatchObject({ verdict: 'fail', violations: 1, claimed: true });
    expect(verdict.evidence).toMatchObject([
      { kind: 'stall', serversDown: ['master 2'], toleratesDown: 1, fromMs: 2000, untilMs: 6000 },
    ]);
  });

  it('passes when a contender gets the lock during the outage', () => {
    const next = [2500, 4500, 6500].map((enter) => ({
      contender: 2,
      enter,
      leave: enter + 10,
      validUntil: enter + 1000,
    }));
    const history = historyOf([one, ...next], { waits, faults: [faultOf('freeze', ['master 2'], 2000, 6000)] });
    expect(evaluate(availability, history, claims)).toMatchObject({ verdict: 'pass', samples: 1 });
  });

  it('counts servers of overlapping faults together, and each server only once', () => {
    const kindOf = (...faults: ReturnType<typeof faultOf>[]) => evaluate(availability, during(faults), claims);
    const first = faultOf('kill', ['master 2'], 2000, 7000);
    expect(kindOf(first, faultOf('freeze', ['master 3'], 2100, 7000))).toMatchObject({
      verdict: 'undecided',
      evidence: [{ what: 'servers-down', seen: 2, expected: 1 }],
    });
    expect(kindOf(first, faultOf('freeze', ['master 2'], 2100, 7000)).verdict).toBe('fail');
    expect(kindOf(faultOf('kill', ['master 1', 'master 3'], 2000, 7000)).evidence).toMatchObject([
      { what: 'servers-down', seen: 2, expected: 1 },
    ]);
  });

  it('is undecided if the outage was short, or if something else may be the reason', () => {
    expect(evaluate(availability, during([faultOf('kill', ['master 2'], 2000, 3000)]), claims).verdict).toBe(
      'undecided',
    );
    for (const more of [{ standstillMs: 3000 }, { lost: ['worker 0'] }]) {
      const history = during([faultOf('kill', ['master 2'], 2000, 6000)], more);
      expect(evaluate(availability, history, claims).verdict).toBe('undecided');
    }
  });

  it('does not apply if no server was down, or if the design tolerates no outage', () => {
    expect(verdictOf(availability, during([faultOf('delay', ['master 2'], 2000, 6000)]), { claims })).toBeNull();
    const ineffective = { ...faultOf('kill', ['master 2'], 2000, 6000), effective: false };
    expect(verdictOf(availability, during([ineffective]), { claims })).toBeNull();
    expect(verdictOf(availability, during([faultOf('kill', ['master 2'], 2000, 6000)]))).toBeNull();
  });
});

describe('verdicts', () => {
  const pass: Verdict = { check: 'a', verdict: 'pass', claimed: true, violations: 0, samples: 300, evidence: [] };
  const fail: Verdict = {
    check: 'a',
    verdict: 'fail',
    claimed: true,
    violations: 2,
    samples: 100,
    evidence: [{ kind: 'text', text: 'why' }],
  };

  it('of several rounds are combined: the worst one counts, and violations are added up', () => {
    expect(combineVerdicts([[pass], [fail], [fail]])).toEqual([{ ...fail, violations: 4, samples: 500 }]);
    expect(combineVerdicts([[pass], [pass]])[0].samples).toBe(600);
  });

  it('set the exit code for mutual exclusion always, and for other properties only if the design promises them', () => {
    expect(isViolation({ ...fail, check: 'mutual-exclusion', claimed: false })).toBe(true);
    expect(isViolation({ ...fail, check: 'keys-left', claimed: false })).toBe(false);
    expect(isViolation({ ...fail, check: 'keys-left', claimed: true })).toBe(true);
    expect(isInvalid({ ...fail, check: 'accounting' })).toBe(true);
    expect(isViolation({ ...fail, check: 'accounting' })).toBe(false);
    expect(isViolation({ ...fail, check: 'contiguity', claimed: false })).toBe(true);
    for (const check of ['fencing-order', 'validity-honoured', 'lost-lease-signalled', 'availability']) {
      expect(isViolation({ ...fail, check, claimed: false })).toBe(false);
      expect(isViolation({ ...fail, check, claimed: true })).toBe(true);
    }
  });

  it('are undecided for safety properties if the fault had no effect', () => {
    const checks = [mutualExclusion, overstay, keysLeft, validityHonoured];
    const idle = {
      ...faultOf('kill', ['master 2'], 2000, 6000),
      effective: false,
      whyNoEffect: 'it could not be brought about',
    };
    const verdictsOf = (steps: Parameters<typeof historyOf>[0], faults: (typeof idle)[]) =>
      evaluateHistory(checks, historyOf(steps, { faults }), context).map(({ verdict }) => verdict);
    const one = { contender: 1, enter: 0, leave: 100, validUntil: 1000 };
    const open = evaluateHistory(checks, historyOf([one], { faults: [idle] }), context)[0];
    expect(shown(open)).toEqual([
      'the fault kill had no effect, so the lock was not tested against it. Reason: it could not be brought about',
    ]);
    expect(verdictsOf([one], [idle])).toEqual(['undecided', 'undecided', 'pass', 'undecided']);
    expect(verdictsOf([one], [{ ...idle, effective: true }])).toEqual(['pass', 'pass', 'pass', 'pass']);
    const broken = [one, { contender: 2, enter: 50, leave: 60, validUntil: 1050 }];
    expect(verdictsOf(broken, [idle])[0]).toBe('fail');
  });
});
