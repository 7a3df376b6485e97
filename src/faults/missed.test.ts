import { expect, it } from 'vitest';
import { repeatIfMissed } from '../base/repeat.testing.js';
import { whyTooBusy } from '../cli/e2e/busy.testing.js';
import type { FaultRecord, RunResult, Verdict } from '../contract/index.js';
import { passed, result, resultWithFaults, round, run } from '../reports/benchmark/testing.js';
import { whyCaseMissed } from './testing.js';

const exclusion = 'mutual-exclusion';
const [someFault] = resultWithFaults().runs.flatMap(({ faults }) => faults);
const hit = { effective: true, event: null, intendedMs: 100, startedMs: 110, whyNotHealed: null, unhealthy: [] };
const holds = passed(exclusion);
const broken: Verdict = { ...holds, verdict: 'fail', violations: 1 };
const stoodStill: Verdict = {
  ...broken,
  check: 'assumptions',
  evidence: [{ kind: 'count', what: 'standstill-ms', seen: 3000, expected: 2000, key: null }],
};
const runWith = (verdict: Verdict, fault: Partial<FaultRecord> = {}): RunResult =>
  run('single', { verdicts: [verdict], faults: [{ ...someFault, ...hit, ...fault }] });
const noEffect = { effective: false, whyNoEffect: 'nobody held the lock' };

it.each([
  ['a false alarm', [runWith(broken)], [null], false],
  ['a false alarm after a fault without effect', [runWith(broken, noEffect)], [null], false],
  [
    'a false alarm beside a lock that was missed',
    [runWith(holds, noEffect), runWith(broken)],
    [exclusion, null],
    false,
  ],
  ['a violation that was not found', [runWith(holds)], [exclusion], false],
  ['the same beside a lock that was missed', [runWith(holds), runWith(holds, noEffect)], [exclusion, null], false],
  ['a run that is not valid for another reason', [runWith({ ...broken, check: 'assumptions' })], [null], false],
  ['a late fault that breaks the lock', [runWith(broken, { startedMs: 900 })], [exclusion], false],
  ['a late fault that breaks nothing', [runWith(holds, { startedMs: 900 })], [exclusion], true],
  ['a fault without effect', [runWith(holds, noEffect)], [exclusion], true],
  ['a machine that stood still', [runWith(stoodStill)], [null], true],
] as const)('a test of a fault decides whether to repeat %s', (_, runs, fails, isRepeated) => {
  expect(whyCaseMissed(runs, fails) !== null).toBe(isRepeated);
});

it('a run that was too short is repeated only on an overloaded machine, and only if nothing else is wrong', () => {
  const calm = run('single', { grants: 3, throughputHz: 0, repeats: [round(1, 0)] });
  const busy = { ...calm, resources: { ...calm.resources, runQueueWaitRatio: 0.7 } };
  const isRepeated = (one: RunResult, exitCode = 6): boolean => whyTooBusy(result([one], { exitCode })) !== null;
  const disturbed = { ...busy, verdicts: [{ ...broken, check: 'assumptions' }] };
  expect([isRepeated(busy), isRepeated(calm), isRepeated(busy, 5), isRepeated(disturbed)]).toEqual([
    true,
    false,
    false,
    false,
  ]);
});

it('a run is repeated until it counts, or until the limit', async ({ task }) => {
  const from = (...results: string[]): Promise<string> =>
    repeatIfMissed(
      () => Promise.resolve(results.shift()!),
      (result) => (result === 'missed' ? result : null),
    );
  expect(await from('wrong', 'right')).toBe('wrong');
  expect(await from('missed', 'wrong', 'right')).toBe('wrong');
  expect(await from('missed', 'missed', 'missed', 'right')).toBe('missed');
  // Takes the reasons away, so that the closing lines do not list this test.
  expect(task.meta.repeatedBecause!.splice(0)).toEqual(['missed', 'missed', 'missed']);
});
