/** The rules for a confirmed and for an invalid comparison, with measurements without noise. */
import { describe, expect, it } from 'vitest';
import { conclude, regressionsIn, type Evidence } from './conclude.js';
import type { WorkerSetResults } from './worker-set.js';
import { pairOf, repeated, setOf, setsOf } from './steady.testing.js';
import { evidence, plan } from './testing.js';

const fewer = { locks: 800 };
const later = { acquireP50Us: 600 };

describe('a second measurement', () => {
  it.each<[string, WorkerSetResults[], WorkerSetResults[], string[], boolean]>([
    ['has a slightly lower throughput', setsOf(20, fewer), setsOf(6, { locks: 990 }), ['throughput'], true],
    ['has the throughput of the baseline', setsOf(20, fewer), setsOf(6), ['throughput'], false],
    ['has a slightly higher median', setsOf(20, later), setsOf(6, { acquireP50Us: 404 }), ['acquireP50'], true],
    ['has the median of the baseline', setsOf(20, later), setsOf(6), ['acquireP50'], false],
    ['is too short for an interval', setsOf(6, fewer), setsOf(5, fewer), ['throughput'], false],
    ['outweighs the first one', setsOf(6, fewer), setsOf(20, { locks: 990 }), ['throughput'], false],
    ['is worse only in another metric', setsOf(20, fewer), setsOf(6, later), ['throughput'], false],
    ['has a regression of its own', setsOf(6, fewer), setsOf(20, later), ['throughput'], false],
    ['repeats one of two', setsOf(20, { ...fewer, ...later }), setsOf(7, later), ['throughput', 'acquireP50'], true],
  ])('that %s', (_, first, confirming, alarmed, confirmed) => {
    expect(conclude(evidence(first, { confirming }))).toMatchObject({
      verdict: confirmed ? 'regression' : 'inconclusive',
      confirmation: { alarmed, confirmed, generations: confirming.length },
    });
  });

  it('counts for the joint figures, the grants and the noise, but not for the first figures', () => {
    const confirming = setsOf(18, { locks: 600 }, { machine: { stealRatio: 0, pressureRatio: 0.5 } });
    const { metrics, confirmation, exact, noise } = conclude(evidence(setsOf(6, fewer), { confirming }));
    expect(metrics[0].candidate).toBeCloseTo(4000);
    expect(confirmation!.metrics[0].candidate).toBeCloseTo(3000);
    expect([exact.baseline.grants, noise.pressureRatio]).toEqual([24_000, 0.375]);
  });

  it('is ignored if no metric of the verdict was worse in the first one', () => {
    const first = setsOf(6, { cycleP50Us: 2000 });
    const { verdict, confirmation, metrics } = conclude(evidence(first, { confirming: setsOf(6, fewer) }));
    expect([verdict, confirmation, regressionsIn(metrics)]).toEqual(['equivalent', null, []]);
  });
});

describe('the reasons for an invalid comparison', () => {
  const early = (count: number): string => `the comparison ended after ${count} of the 6 rounds that it needs`;

  it.each<[string, WorkerSetResults[], Partial<Evidence>, string[]]>([
    ['six rounds', setsOf(6), {}, []],
    [
      'five rounds',
      setsOf(5),
      {},
      [
        'the machine stalled so often that the comparison has only 5 of the 6 rounds that it needs. Use a larger --budget, or a quieter machine',
      ],
    ],
    [
      'five rounds and the time limit',
      setsOf(5),
      { reachedLimitMs: 45_000 },
      [
        'the comparison reached its time limit of 45s after 5 of the 6 rounds that it needs. Use a larger --budget, or a quieter machine',
      ],
    ],
    ['six rounds and the time limit', setsOf(6), { reachedLimitMs: 45_000 }, []],
    ['five rounds and an early end', setsOf(5), { earlyEnd: 'undecidable' }, []],
    ['an interruption', setsOf(4), { interrupted: true }, [early(4)]],
    ['an error before the first round', [], { failure: 'it was killed' }, ['it was killed', early(0)]],
    [
      'a baseline without grants',
      repeated(6, setOf([pairOf({}, { grants: 0 })])),
      {},
      ['no client got a lock from the baseline'],
    ],
    [
      'changed servers',
      setsOf(6),
      { disturbances: { changes: ['a was restarted', 'b was emptied'], doubts: ['c paused'] } },
      ['a was restarted', 'b was emptied'],
    ],
  ])('for %s', (_, sets, more, reasons) => {
    expect(conclude(evidence(sets, more)).invalid).toEqual(reasons);
  });

  it('tell a single violation in the singular', () => {
    const sets = [...setsOf(5), setOf([pairOf({}, { violations: 1 })])];
    const disturbances = { changes: ['a was restarted'], doubts: [] };
    expect(conclude(evidence(sets, { plan: { ...plan, keys: 1 }, disturbances })).invalid[0]).toMatch(/\(1 time\)$/);
  });

  it('tell the violations that a disturbance may have caused, and only that side counts as unchecked', () => {
    const sets = repeated(6, setOf([pairOf({ grants: 700 }, { violations: 200 })]));
    const disturbances = { changes: ['a was restarted'], doubts: ['c paused'] };
    expect(conclude(evidence(sets, { plan: { ...plan, keys: 1 }, disturbances }))).toMatchObject({
      invalid: [
        'a was restarted; c paused. This may be the reason why two clients held the same lock at the same time (1,200 times)',
      ],
      exact: {
        baseline: { grants: 6000, checked: 0, violations: 0 },
        candidate: { grants: 4200, checked: 4200, violations: 0 },
        comparable: false,
      },
    });
  });

  /** Returns sets of workers whose throughput is higher or lower than that of the baseline by this factor. */
  const varying = (factor: number, acquireP50Us = 400): WorkerSetResults[] =>
    [1000 * factor, 1000 / factor].flatMap((locks) => setsOf(3, { locks, acquireP50Us }));
  const floor = (throughput: number, more = {}): Partial<Evidence> => ({ floors: { throughput, p50: 0.1, ...more } });

  // The smallest effect is the factor to the power of 1.43, which is 1.5 for a factor of 1.328.
  it.each<[string, string, WorkerSetResults[], Partial<Evidence>]>([
    ['a factor of 1.32', 'inconclusive', varying(1.32), {}],
    ['a factor of 1.34', 'invalid', varying(1.34), {}],
    ['an early end', 'inconclusive', varying(2), { earlyEnd: 'undecidable' }],
    ['a clearly better median', 'improvement', varying(2, 200), {}],
    ['a strict floor of 50 %', 'invalid', varying(2), floor(0.5, { isStrict: true })],
    ['a strict floor of 60 %', 'inconclusive', varying(2), floor(0.6, { isStrict: true })],
    ['a calibrated floor of 60 %', 'invalid', varying(2), floor(0.6)],
  ])('for a varying throughput with %s make it %s', (_, verdict, sets, more) => {
    const why =
      'the measurements vary so much that even a change of 50.0 % could not be detected. Use a larger --budget, or a quieter machine';
    expect(conclude(evidence(sets, more))).toMatchObject({ verdict, invalid: verdict === 'invalid' ? [why] : [] });
  });
});
