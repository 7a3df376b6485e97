import { describe, expect, it } from 'vitest';
import type { LockTest, RunResult } from '../contract/index.js';
import { omit } from '../base/omit.js';
import { assess } from '../measure/metrics/assessment.js';
import { flawless } from '../measure/run/lock-files.testing.js';
import { runPage } from '../reports/benchmark/page.js';
import { failed, fault, freeKey, passed, result, round, run } from '../reports/benchmark/testing.js';
import { currentFinding, currentLockTest } from './lock-test.js';
import { currentRound, type RoundFile } from './round.js';
import { currentRun, type StoredRun } from './run-of-lock.js';
import { currentResult } from './run.js';

/** Migrates a run that lacks the given fields. */
function opened(changes: object, ...lacking: (keyof RunResult)[]): RunResult {
  return currentRun({ ...omit(run('redlock@quorum=all'), ...lacking), ...changes } as StoredRun);
}

const faultOfVersion1 = {
  name: 'cut',
  target: 'master 2, master 4',
  startedMs: 2001,
  effective: false,
  what: 'cut off master 2, master 4; no effect: nothing went over these links; not healed: it took too long',
  steps: [],
  unhealthy: [],
  lost: [],
  longestGap: null,
  round: 1,
};

describe('a run of version 1', () => {
  const verdict = { verdict: 'pass', claimed: true, violations: 0, evidence: [] };
  const verdicts = [
    { ...verdict, check: 'assumptions', upperBound: 3 / 1200 },
    { ...verdict, check: 'mutual-exclusion-cell', upperBound: 1 },
    { ...verdict, check: 'mutual-exclusion', verdict: 'fail', violations: 1, upperBound: null, evidence: ['a', 'b'] },
  ];
  const stored = { engine: 'library', verdicts, faults: [faultOfVersion1] };
  const current = opened(stored, 'design', 'backend', 'refusedOperations', 'freeKey', 'lateHolders', 'waitCheck');

  it('gets the current names of its lock, verdicts and faults', () => {
    expect(current).toMatchObject({
      design: 'redlock',
      backend: 'redis',
      verdicts: [
        { samples: 1200 },
        { check: 'mutual-exclusion-recheck', samples: 3 },
        { evidence: [{ kind: 'text', text: 'a' }, { text: 'b' }] },
      ],
      faults: [
        {
          servers: ['master 2', 'master 4'],
          what: 'cut off master 2, master 4',
          whyNoEffect: 'nothing went over these links',
          whyNotHealed: 'it took too long',
        },
      ],
    });
    expect(runPage(result([current])).answer[0]).toContain('two clients held the lock at the same time');
  });

  it('has null, and not 0, for what it did not measure', () => {
    expect(current).toMatchObject({ refusedOperations: null, freeKey: null, lateHolders: null, waitCheck: null });
    expect([current.verdicts[2].samples, current.faults[0].gapBeforeMs]).toEqual([null, null]);
  });

  it('has rounds with a phase, and with the current form of their faults', () => {
    const converted = currentRound({ history: { faults: [faultOfVersion1] } } as unknown as RoundFile);
    expect(converted).toMatchObject({
      measurement: 'chosen',
      history: { faults: [{ servers: ['master 2', 'master 4'] }] },
    });
    expect(currentRound(converted)).toEqual(converted);
  });
});

it('removes the names of version 1 from a run of version 2, and counts no check twice', () => {
  const { claims } = run('a');
  const recheck = failed('mutual-exclusion-recheck', 2);
  const current = opened({
    engine: 'redis',
    claims: { ...claims, honoursWaitTime: false, waitsAsAsked: false },
    verdicts: [recheck, { ...recheck, check: 'mutual-exclusion-cell' }].map((one) => ({ ...one, upperBound: null })),
    faults: [{ ...fault(), target: 'master 2, master 4' }],
  });
  expect(current).not.toHaveProperty('engine');
  expect([current.claims, current.verdicts, current.faults]).toEqual([
    { ...claims, honoursWaitTime: false },
    [recheck],
    [fault()],
  ]);
});

it('does not change a current result, and refuses an unknown version', () => {
  const lateHolders = { grants: 9, violations: 0, ttlMs: 200 };
  const whole = { ...run('a', { freeKey: freeKey(), lateHolders }), verdicts: [failed('contiguity', 2)], outages: [] };
  const current = result([omit(whole, 'estimatedOutages')]);
  expect(currentResult(current, 'run')).toEqual(current);
  expect(() => currentResult({ ...current, schemaVersion: 3 as 2 }, 'run')).toThrow('in run have the format version 3');
});

describe('a field that follows from the stored values', () => {
  it.each([
    [100, 20, { gaveUp: 20, failed: 7 }],
    [100, null, { gaveUp: 0, failed: 27 }],
    [90, 20, { gaveUp: 20, failed: 0 }],
  ])('is the requests, from %i attempts and %s refusals', (attempts, busy, expected) => {
    const counters = { attempts, grants: 70, cancelled: 3, refused: { busy, tooLate: 0, unreachable: 0 } };
    expect(opened(counters, 'requests').requests).toEqual({ asked: attempts, succeeded: 70, open: 3, ...expected });
  });

  it('is the table of errors, the most frequent first', () => {
    expect(opened({ errors: { DOWN: 1, TIMEOUT: 5, BUSY: 0 } }, 'errorTable').errorTable.kinds).toMatchObject([
      { message: 'TIMEOUT', count: 5 },
      { message: 'DOWN', count: 1 },
    ]);
  });

  it('is an estimate of the outages, which stay unmeasured', () => {
    const faults = [fault({ longestGap: { ms: 3000, untilMs: 5001 } })];
    expect(opened({ faults }, 'outages')).toMatchObject({
      outages: null,
      estimatedOutages: [{ fromMs: 2001, untilMs: 5001, hasEnded: true }],
    });
  });

  it.each([
    [0, 4],
    [1, 0],
  ])('is the violations of late releases, if the contended round has %i', (violations, expected) => {
    const verdicts = [failed('mutual-exclusion', 4)];
    const current = opened({ verdicts, repeats: [{ ...round(1, 100), violations }], lateHolders: { grants: 9 } });
    expect(current.lateHolders).toEqual({ grants: 9, ttlMs: null, violations: expected });
  });

  it.each([
    [{ grants: 5, failed: 0 }, 0],
    [{ grants: 5, failed: 1 }, null],
    [{ grants: 0, failed: 0 }, null],
  ])('is the share of failed uncontended requests, for %j', (counts, share) => {
    expect(opened({ freeKey: omit(freeKey(counts), 'failedShare') }).freeKey?.failedShare).toBe(share);
  });
});

describe('a stored simulation', () => {
  it('names a finding after its test case, and describes it', () => {
    const story = { number: 41, trouble: 'none', mistake: 'overlap' } as const;
    const stored = { name: 'story', isMistake: true, story, place: 'lock.mjs:9' } as const;
    expect(currentFinding({ ...stored, story: { ...story, mistake: 'never-expires' } })).toMatchObject({
      name: 'never-expires',
      text: 'an unreleased lock stays held far longer than its TTL (lock.mjs:9)',
    });
    const verdicts = [
      passed('mutual-exclusion'),
      { ...failed('real-jobs', 1), evidence: [{ kind: 'lock-finding', finding: stored }] },
    ];
    expect(assess(opened({ verdicts })).hasTwoHolders).toBe(true);
  });

  it('takes the handoff time from a finding, or else leaves it unmeasured', () => {
    const stored = omit(flawless, 'handOverMs', 'coverage') as LockTest;
    const findings = [{ name: 'kept-after-job', isMistake: false, ms: 70 }] as const;
    expect(currentLockTest(stored)).toMatchObject({ handOverMs: null, coverage: null });
    expect(currentLockTest({ ...stored, findings }).handOverMs).toBe(70);
  });
});

it('a stall in a stored diagram gets its current name', () => {
  const diagram = { moments: [{ event: 'step', text: 'is paused' }] };
  const verdicts = [{ ...failed('mutual-exclusion', 1), evidence: [{ kind: 'overlap', diagram }] }];
  expect(opened({ verdicts }).verdicts[0].evidence).toMatchObject([{ diagram: { moments: [{ text: 'stalls' }] } }]);
});
