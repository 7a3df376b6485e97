import { expect, it } from 'vitest';
import type { LockTest, RequestTimeline, RunResult, ThresholdResult } from '../../contract/index.js';
import { hungAnswer, requestTraces } from './one-request.js';
import { run, type RunChanges } from './testing.js';

const lines = [{ atMs: 0, place: 'lock.mjs:3', text: 'PING → no reply', count: 1, ms: 7000, isOpen: true } as const];
const runWith = (kind: RequestTimeline['kind'], changes: RunChanges = {}): RunResult =>
  run('ours', { request: { kind, waitMs: 7000, lines, omitted: 0 }, ...changes });

it('shows the slowest request in the short report only if a threshold fails', () => {
  const isLeading = (...oks: boolean[]) =>
    requestTraces([runWith('slowest', { thresholds: oks.map((ok) => ({ ok }) as ThresholdResult) })])[0].isLeading;
  expect([isLeading(), isLeading(true), isLeading(true, false)]).toEqual([undefined, undefined, true]);
});

it('leads with a hung request, unless a fault or a lock that is kept after its job explains it', () => {
  const lockTest = { findings: [{ name: 'kept-after-job' }] } as unknown as LockTest;
  const faults = [{ name: 'kill' }] as unknown as RunResult['faults'];
  expect([{}, { faults }, { lockTest }].map((changes) => hungAnswer({ ...runWith('hung'), ...changes }))).toEqual([
    [
      'ours: 1 request hung for up to 7.00s, also while no job ran on its key. The one that got furthest stopped at lock.mjs:3.',
    ],
    [],
    [],
  ]);
});
