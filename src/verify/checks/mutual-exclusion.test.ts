/** Tests the verdicts and the evidence. shared/overlaps.test.ts tests which grants overlap. */
import { describe, expect, it } from 'vitest';
import { rowFlags } from '../../contract/index.js';
import recheck from './mutual-exclusion-recheck.js';
import mutualExclusion from './mutual-exclusion.js';
import { context, faultOf, historyOf, verdictOf } from './testing.js';

const oneGrant = [{ contender: 1, enter: 0, leave: 10, validUntil: 100 }];
const overlap = { kind: 'overlap', key: 3, inside: 'c1', entering: 'c2', moreEntered: 0, wrongReleaser: null };

it.each([mutualExclusion, recheck])('$name says whether the lock promises exclusion', (check) => {
  for (const exclusion of [true, false]) {
    const verdict = verdictOf(check, historyOf(oneGrant), { claims: { ...context.claims, exclusion } });
    expect(verdict).toMatchObject({ verdict: 'pass', claimed: exclusion, violations: 0, samples: 1, evidence: [] });
  }
});

describe('the check with recorded times', () => {
  it.each([
    ['nothing-granted', [], []],
    ['nothing-granted', [{ ...oneGrant[0], flags: rowFlags.unknown }], []],
    ['records-missing', [], ['worker 1']],
    ['records-missing', oneGrant, ['worker 1']],
  ])('is undecided with the reason %s for the grants %j', (what, grants, lost) => {
    expect(verdictOf(mutualExclusion, historyOf(grants, { lost }))).toMatchObject({
      check: 'mutual-exclusion',
      verdict: 'undecided',
      claimed: true,
      evidence: [{ kind: 'reason', what, names: lost }],
    });
  });

  it.each([
    [rowFlags.assumedRenewal, true],
    [0, undefined],
  ])('says whether a renewal of the broken lease was assumed', (flags, expected) => {
    const history = historyOf([
      { ...oneGrant[0], flags },
      { contender: 2, enter: 5, leave: 8, validUntil: 100 },
    ]);
    const evidence = verdictOf(mutualExclusion, history)?.evidence;
    expect(evidence?.map((one) => one.kind === 'overlap' && one.isRenewalAssumed)).toEqual([expected]);
  });

  it('counts all broken leases, shows the first four, and draws the first one', () => {
    const grants = Array.from({ length: 20 }, (_, round) => 1000 * round).flatMap((ms) => [
      { key: 3, contender: 1, enter: ms, leave: ms + 70, validUntil: ms + 80 },
      { key: 3, contender: 2, enter: ms + 50, leave: ms + 60, validUntil: ms + 150 },
    ]);
    expect(verdictOf(mutualExclusion, historyOf(grants))).toMatchObject({
      verdict: 'fail',
      violations: 20,
      samples: 40,
      evidence: [
        { ...overlap, atMs: 50, leaseLeftMs: 30, diagram: { contenders: ['c1', 'c2'] } },
        ...[1050, 2050, 3050].map((atMs) => ({ ...overlap, atMs, leaseLeftMs: 30, diagram: null })),
      ],
    });
  });

  it.each([
    { ownerRelease: false, hasFault: false, isBlamed: true },
    { ownerRelease: false, hasFault: true, isBlamed: true },
    { ownerRelease: true, hasFault: false, isBlamed: true },
    { ownerRelease: true, hasFault: true, isBlamed: false },
  ])('blames a late release, unless a fault is the more likely cause: %o', ({ ownerRelease, hasFault, isBlamed }) => {
    const grants = [
      { contender: 1, enter: 0, leave: 300, validUntil: 200, releaseMs: 4 },
      { contender: 2, enter: 205, leave: 400, validUntil: 405 },
      { contender: 3, enter: 310, leave: 320, validUntil: 510 },
    ];
    const history = historyOf(grants, { faults: hasFault ? [faultOf('crash', ['master 1'], 250, 260)] : [] });
    const verdict = verdictOf(mutualExclusion, history, { claims: { ...context.claims, ownerRelease } });
    expect(verdict?.evidence).toMatchObject([{ wrongReleaser: isBlamed ? { contender: 'c1', lateMs: 104 } : null }]);
  });
});

it('the check with shared memory shows the first five double grants, and no overstay', () => {
  const history = historyOf(oneGrant);
  const conflicts = [10, 20, 30, 40, 50, 60, 70].map((ms) => ({
    key: 3,
    atNs: history.windowNs[0] + ms * 1e6,
    insideContender: 1,
    enteringContender: 2,
    insideValid: ms !== 20,
  }));
  const verdict = verdictOf(recheck, { ...history, cell: { doubleGrants: 6, overstays: 1, conflicts } });
  expect(verdict).toMatchObject({ check: 'mutual-exclusion-recheck', verdict: 'fail', violations: 6 });
  expect(verdict?.evidence).toEqual([10, 30, 40, 50, 60].map((atMs) => ({ ...overlap, atMs, diagram: null })));
});
