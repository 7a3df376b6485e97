import { describe, expect, it } from 'vitest';
import type { FaultRecord } from '../../../contract/index.js';
import { faultOf, historyOf } from '../../../verify/checks/testing.js';
import { quorum, run } from '../../../reports/benchmark/testing.js';
import type { WorkerReport } from '../../worker/protocol.js';
import { findCutOffs, hasFailedIn, hasLoopRun, WorkerGaps, type CutOffFacts } from './cut-off.js';
import { logOf } from './slots.testing.js';

const [openNs] = historyOf([]).windowNs;
const windowNs = [openNs, openNs + 6000e6] as const;
const reportOf = (more: Partial<WorkerReport> = {}) =>
  ({ requests: [], failures: [], lostToOthers: [], eventLoopDelayMsMax: 0, ...more }) as WorkerReport;
const span = (fromMs: number, untilMs: number) => ({ fromMs, untilMs });
const time = (fromMs: number, untilMs: number, hasEnded = true) => ({ round: 3, fromMs, untilMs, hasEnded });
const cut = (changes: Partial<FaultRecord> = {}): Partial<CutOffFacts> => ({
  faults: [{ ...faultOf('cut', ['primary'], 500, 6000), clients: ['worker 1'], ...changes }],
});

/**
 * Each of two workers has two clients. The last one waits from 1 s to 4 s. A fifth client, which is not measured, gets
 * a lock in that time.
 */
function cutOffsOf(changes: Partial<CutOffFacts>, reports = [reportOf(), reportOf()], isGranted = true) {
  const gaps = new WorkerGaps(windowNs, { workers: 2, contenders: 2 });
  const steps = [
    { contender: 4, enter: 2000, leave: 2000, validUntil: 9000 },
    { contender: 3, enter: 4000, leave: 4000, validUntil: 9000, acquireMs: 3000 },
  ];
  for (const block of historyOf(isGranted ? steps : []).rows.blocks()) gaps.rows(block);
  const usual = { round: 3, strategy: run('a', quorum), faults: [], silences: [], quickMs: 1, slotMs: 250 };
  return findCutOffs(gaps.all, reports, { ...usual, sharedOutages: [], ...cut(), ...changes });
}

it.each<[string, Partial<CutOffFacts>, object[]]>([
  ['is cut off from the primary', {}, [time(1000, 4000)]],
  ['is cut off from three of five servers', cut({ servers: ['1', '2', '3'] }), [time(1000, 4000)]],
  ['is cut off from two of five servers', cut({ servers: ['1', '2'] }), []],
  ['is cut off only later', cut({ startedMs: 2000 }), [time(2000, 4000)]],
  ['has a fault that never began', cut({ startedMs: null }), []],
  ['waits over twice as long as a quick request', { quickMs: 1499 }, [time(1000, 4000)]],
  ['waits twice as long as a quick request', { quickMs: 1500 }, []],
  ['shares a part of its outage', { sharedOutages: [span(2000, 2500)] }, [time(1000, 2000), time(2500, 4000)]],
  ['shares all of its outage', { sharedOutages: [span(900, 4100)] }, []],
  ['shares other outages', { sharedOutages: [span(0, 400), span(5000, 5500)] }, [time(1000, 4000)]],
])('finds the times of a worker that %s', (_, changes, times) => expect(cutOffsOf(changes)).toEqual([[], times]));

describe('a worker that waits until the end', () => {
  const failures = [{ key: 0, fromMs: 1000, untilMs: 6000 }];

  it.each<[string, Partial<CutOffFacts>, object[]]>([
    ['is still cut off if the fault lasts', {}, [time(1000, 6000, false)]],
    ['is cut off only until the fault ends', cut({ healedMs: 3000 }), [time(1000, 3000)]],
    [
      'has an ended part before a shared outage',
      { sharedOutages: [span(2000, 2500)] },
      [time(1000, 2000), time(2500, 6000, false)],
    ],
  ])('%s', (_, changes, times) => {
    expect(cutOffsOf(changes, [reportOf(), reportOf({ failures })], false)).toEqual([[], times]);
  });
});

it('finds nothing if a report is missing, or if there is only one worker', () => {
  expect(cutOffsOf({}, [reportOf()])).toEqual([]);
  expect(new WorkerGaps(windowNs, { workers: 1, contenders: 2 }).all).toEqual([]);
});

it.each([
  [499, true],
  [500, false],
  [null, false],
])('a worker with a delay of %s ms has run in a time of 1 s: %s', (eventLoopDelayMsMax, hasRun) => {
  expect(hasLoopRun(reportOf({ eventLoopDelayMsMax }), span(2000, 3000))).toBe(hasRun);
});

it.each([
  [500, 750, true],
  [501, 2000, false],
  [0, 749, false],
])('a failure in the slot from 500 to 750 ms lies between %i and %i ms: %s', (fromMs, untilMs, hasFailed) => {
  const requests = [logOf({ 1: { gaveUp: 1 }, 2: { failed: 1 }, 3: { succeeded: 1 } })];
  expect(hasFailedIn(reportOf({ requests }), span(fromMs, untilMs), 250)).toBe(hasFailed);
});
