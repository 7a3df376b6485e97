/** The evidence of the checks, and the reasons for which they blame no lock. */
import { expect, it } from 'vitest';
import { rowFlags, type History, type LockFinding, type Verdict } from '../../contract/index.js';
import assumptions from './assumptions.js';
import keysLeft from './keys-left.js';
import lostUpdates from './lost-updates.js';
import mutualExclusion from './mutual-exclusion.js';
import { isViolation, evaluateHistory } from './shared/run-checks.js';
import { context, historyOf, verdictOf } from './testing.js';
import { heldTwice } from '../../measure/metrics/assessment.testing.js';

const job = { contender: 1, enter: 0, leave: 100, validUntil: 1000 };
const key = { keysLeft: ['a'] };

it.each<[Verdict['verdict'], string | undefined, Partial<History>, number?]>([
  ['pass', undefined, { hasWaiters: true }, rowFlags.open],
  ['fail', 'keys-left', { ...key, unreachable: ['master 2'] }],
  ['undecided', 'no-answer', { unreachable: ['master 2'] }],
  ['undecided', 'worker-killed', key, rowFlags.open],
  ['undecided', 'still-waiting', { ...key, hasWaiters: true }],
  ['undecided', 'records-missing', { ...key, lost: ['worker 0'] }],
])('keys that are left give "%s" with the reason %s', (verdict, what, more, flags = 0) => {
  expect(verdictOf(keysLeft, historyOf([{ ...job, flags }], more))).toMatchObject({
    verdict,
    evidence: what ? [{ what }] : [],
  });
});

it('lets a dead worker explain more updates, but not fewer', () => {
  const history = historyOf([], { lost: ['worker 0'], resource: { kind: 'memory', believed: [5, 10], found: [6, 7] } });
  expect(verdictOf(lostUpdates, history)).toMatchObject({
    violations: 3,
    samples: 15,
    evidence: [{ kind: 'count', what: 'updates', seen: 7, expected: 10, key: 1 }],
  });
});

it('names each defect of the records', () => {
  const steps = [
    { ...job, enter: 100 },
    { ...job, enter: 100 },
    { ...job, enter: 200 },
    { ...job, enter: 300 },
  ];
  expect(
    verdictOf(assumptions, historyOf(steps, { windowNs: [7, 7], standstillMs: 9000, disturbances: ['a restart'] })),
  ).toMatchObject({
    violations: 5,
    evidence: [
      { kind: 'count', what: 'records-backwards', seen: 2 },
      { what: 'empty-window' },
      { kind: 'text', text: 'a restart' },
      { kind: 'count', what: 'standstill-ms' },
    ],
  });
});

it('makes a run invalid for a doubt only if the doubt can explain a violation', () => {
  const verdictsOf = (enter: number) =>
    evaluateHistory(
      [mutualExclusion, assumptions],
      historyOf([job, { ...job, contender: 2, enter, leave: 300 }], { doubts: ['a failover'] }),
      context,
    );
  const reason = { kind: 'text', text: 'a failover' };
  expect(verdictsOf(200)).toMatchObject([{ verdict: 'pass' }, { verdict: 'pass' }]);
  expect(verdictsOf(50)).toMatchObject([
    { verdict: 'undecided', evidence: [reason, { kind: 'overlap' }] },
    { verdict: 'fail', evidence: [reason] },
  ]);
});

const failed: Verdict = {
  check: 'real-jobs',
  verdict: 'fail',
  claimed: false,
  violations: 1,
  samples: 1,
  evidence: [],
};

it.each(['mutual-exclusion-recheck', 'overstay', 'granted-in-time', 'lost-updates', 'deadlock-freedom'])(
  '%s counts without a promise',
  (check) => {
    expect(isViolation({ ...failed, check })).toBe(true);
  },
);

it.each([
  ['late-release', 'BROKEN'],
  ['renewal-stops', 'BROKEN'],
  ['renewal-too-rare', 'BROKEN'],
  ['never-expires', 'never'],
])('after the bug %s, "held twice" is %s', (name, answer) => {
  const finding = { name, isMistake: true } as LockFinding;
  const verdicts: Verdict[] = [
    { ...failed, check: 'mutual-exclusion', verdict: 'pass' },
    {
      ...failed,
      evidence: [
        { kind: 'untested', parts: [] },
        { kind: 'lock-finding', finding },
      ],
    },
  ];
  expect(heldTwice({ verdicts, faults: [], detectionPower: null, contenders: 2, keyChoice: 'uniform' })).toBe(answer);
});
