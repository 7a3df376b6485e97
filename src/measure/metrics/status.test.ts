import { describe, expect, it } from 'vitest';
import type { LockFinding, RunResult, ThresholdResult } from '../../contract/index.js';
import { control, failing, fault, result, run, type RunChanges } from '../../reports/benchmark/testing.js';
import { currentResult } from '../../stored/run.js';
import { omit } from '../../base/omit.js';
import { callsLoad } from './call-figures.testing.js';
import { assessAlone, assessResult, exportedResult } from './status.js';

const threshold = (metric: string, ok = true): ThresholdResult =>
  ({ text: metric, metric, operator: '<', limit: 1, unit: 'count', observed: 0, ok, why: '' }) as ThresholdResult;

function summaryOf(runs: readonly RunResult[], exitCode = 0, overloadsOnPurpose = false): readonly string[] {
  const { status, warnings } = assessResult(result(runs, { exitCode }), overloadsOnPurpose);
  return [status, ...warnings.map(({ code, affectsStatus }) => (affectsStatus ? `${code}!` : code))];
}

describe('the status', () => {
  it.each<[readonly string[], RunChanges]>([
    [['PASS'], {}],
    [['WARN', 'requests-failed!'], failing(3000)],
    [['PASS'], { ...failing(3000), thresholds: [threshold('failed')] }],
    [['WARN', 'requests-failed!'], { ...failing(3000), thresholds: [threshold('wait.p99')] }],
    [['WARN', 'starved!'], { fairness: { jain: 0.9, starved: 2 } }],
    [['PASS', 'starved'], { fairness: { jain: 0.9, starved: 2 }, thresholds: [threshold('starved')] }],
    [['PASS', 'uneven-shares'], { fairness: { jain: 0.5, starved: 0 } }],
    [['PASS', 'exclusion-untested'], { contenders: 1 }],
    [['INCONCLUSIVE', 'exclusion-untested!'], { contenders: 1, faults: [fault()] }],
    [['INCONCLUSIVE', 'exclusion-untested!'], { contenders: 1, thresholds: [threshold('violations')] }],
    [['WARN', 'requests-failed!', 'exclusion-untested!'], { ...failing(3000), contenders: 1, faults: [fault()] }],
  ])('is %j in case %#', (expected, changes) => expect(summaryOf([run('a', changes)])).toEqual(expected));

  it('of an application under a fault is inconclusive if nothing has checked its data', () => {
    const app = { calls: callsLoad(), verdicts: [] };
    expect(summaryOf([run('a', app)])).toEqual(['PASS', 'data-unchecked']);
    expect(summaryOf([run('a', { ...app, faults: [fault()] })])).toEqual(['INCONCLUSIVE', 'data-unchecked!']);
  });

  it('warns of failed requests if a threshold allows them only for one call', () => {
    const thresholds = [{ ...threshold('failed'), call: 'pay' }];
    const app = run('a', { ...failing(3000), calls: callsLoad(), verdicts: [], thresholds });
    expect(summaryOf([app])).toEqual(['WARN', 'requests-failed!', 'data-unchecked']);
  });

  it.each([
    [4, 'FAIL'],
    [5, 'FAIL'],
    [3, 'INCONCLUSIVE'],
    [6, 'INCONCLUSIVE'],
    [130, 'INCONCLUSIVE'],
  ])('follows the exit code %i, and keeps the warnings', (exitCode, status) => {
    expect(summaryOf([run('a', failing(3000))], exitCode)).toEqual([status, 'requests-failed!']);
  });

  it('ignores the control run, and the failures of a search for the highest rate', () => {
    expect(summaryOf([run('a'), { ...control(0), contenders: 1, faults: [fault()] }])).toEqual(['PASS']);
    expect(summaryOf([run('a', failing(3000))], 0, true)).toEqual(['PASS']);
  });

  it('of one lock depends on its own thresholds and records', () => {
    expect(assessAlone(run('a', { thresholds: [threshold('wait.p99', false)] }), false).status).toBe('FAIL');
    expect(assessAlone(run('a'), true).status).toBe('INCONCLUSIVE');
  });
});

it('a warning has its lock, its values and a sentence', () => {
  const { assessment } = exportedResult(result([run('a'), run('b', { fairness: { jain: 0.9, starved: 2 } })]));
  expect(assessment?.warnings).toEqual([
    {
      code: 'starved',
      lock: 'b',
      values: { starved: 2, clients: 16, isPerRound: false },
      affectsStatus: true,
      message: '2 of 16 clients starved while others kept acquiring the lock',
    },
  ]);
});

it('names the warnings of a simulation, without accepted ones and without a key that expires in time', () => {
  const findings = [
    { name: 'no-renewal', isMistake: false },
    { name: 'no-signal', isMistake: false, isAccepted: true },
    { name: 'kept-after-death', isMistake: false, ms: 2000 },
  ] as LockFinding[];
  const namesWith = (ttlMs: number): unknown => {
    const lockTest = { findings, ttlMs } as unknown as NonNullable<RunResult['lockTest']>;
    return assessAlone(run('a', { lockTest }), false).warnings.map(({ values }) => values);
  };
  expect(namesWith(1000)).toEqual([{ names: ['no-renewal'] }]);
  expect(namesWith(999)).toEqual([{ names: ['no-renewal', 'kept-after-death'] }]);
});

it('a result without codes gets its status, and keeps its sentences and its exit code', () => {
  const warnings = ['a: one thing', 'another: thing'];
  const stored = omit(result([run('a', failing(3000))], { warnings }), 'recordedWarnings');
  const read = exportedResult(currentResult(stored, ''));
  expect(read).toMatchObject({ exitCode: 0, warnings, assessment: { status: 'WARN' } });
  expect(read.recordedWarnings).toEqual([
    { code: 'stored', lock: 'a', values: { text: 'one thing' } },
    { code: 'stored', lock: null, values: { text: 'another: thing' } },
  ]);
});
