/** From the records of a run to the verdict of a threshold on `violations`. */
import { expect, it } from 'vitest';
import type { LockTest, NodeFailure } from '../../contract/index.js';
import { controlNotes } from '../../reports/benchmark/answer.js';
import { runPage } from '../../reports/benchmark/page.js';
import { result, run, type RunChanges } from '../../reports/benchmark/testing.js';
import { resultOfRecords, type WrittenRequest } from '../run/records.testing.js';
import { planOf } from '../run/testing.js';
import { assessAlone } from './status.js';
import { evaluateThreshold, firstImpossibleThreshold } from './thresholds.js';

const plan = await planOf({ strategy: 'single', keys: 10, workers: 2, contenders: 1, threshold: 'violations==0' });
const [threshold] = plan.thresholds;
const first = { worker: 0, at: 100, wait: 1, hold: 50 };

it.each<[string, WrittenRequest, number, string]>([
  ['comes after the holder', { worker: 1, at: 300, wait: 1, hold: 5 }, 4, 'failure'],
  ['uses another key', { worker: 1, at: 120, wait: 40, hold: 5, key: 1 }, 4, 'failure'],
  ['waits for the holder', { worker: 1, at: 120, wait: 40, hold: 5 }, 0, 'passed'],
  ['gives up', { worker: 1, at: 120, wait: 5, refusal: 'busy' }, 0, 'passed'],
])('if the second request %s', async (_, second, exitCode, outcome) => {
  const measured = await resultOfRecords(plan, [{ ms: 5000, requests: [first, second] }]);
  const junit = runPage(measured).suites[0].cases.find(({ name }) => name === threshold.text);
  expect([measured.exitCode, junit?.outcome]).toEqual([exitCode, outcome]);
});

it.each<[string, NodeFailure[], boolean]>([
  ['no server has failed', [], true],
  ['a server has failed', [{ node: 0, code: 'TIMEOUT', count: 3 }], false],
])('decides whether retries show contention if %s', async (_, nodeFailures, wasContended) => {
  const retried = { worker: 1, at: 300, wait: 5, refusal: 'unreachable' } as const;
  const written = { ms: 5000, requests: [first, retried], reports: [{}, { nodeFailures }] };
  expect((await resultOfRecords(plan, [written])).runs[0].wasContended).toBe(wasContended);
});

const controlWith = (violationsPer1000: number) => ({ detectionPower: { grants: 90, violationsPer1000 } });
const lockTest = { findings: [], untested: [] } as unknown as LockTest;

it.each<[string, RunChanges, string]>([
  ['requests met, but not in the control run', { wasContended: true, ...controlWith(0) }, 'PASS'],
  ['only the control run overlapped', { wasContended: false, ...controlWith(5) }, 'PASS'],
  ['nothing overlapped', { wasContended: false, ...controlWith(0) }, 'FAIL'],
  ['only the control run can tell', { wasContended: null, ...controlWith(0) }, 'FAIL'],
  ['there is one client', { contenders: 1 }, 'FAIL'],
  ['each client has its key', { keyChoice: 'own' }, 'FAIL'],
  ['there is no lock', { topology: { kind: 'none', nodes: 0, replicas: 0 } }, 'FAIL'],
  ['only the simulation has tested it', { contenders: 1, lockTest }, 'PASS'],
])('if %s', (_, changes, status) => {
  const measured = run('a', changes);
  const thresholds = [evaluateThreshold(threshold, measured)];
  expect(assessAlone({ ...measured, thresholds }, false).status).toBe(status);
});

it('does not end a run before its control run', () => {
  const soFar = run('a', { wasContended: false, detectionPower: null });
  expect(firstImpossibleThreshold([threshold], soFar, true)).toBeNull();
});

it.each([
  [1, 'Use more load'],
  [2, 'Use fewer --keys'],
])('with --keys %i, the advice is: %s', (keys, advice) => {
  const { runs } = result([run('a', { keys, ...controlWith(0) })]);
  expect(controlNotes(runs)[0].text).toContain(advice);
});
