/** Runs one client with a clock that only the test moves, so that each latency has an exact answer. */
import { expect, it, vi } from 'vitest';
import { Lease } from '../../../strategies/shared/lease.js';
import { CancelSource, noCancel } from '../../base/cancel.js';
import type { AcquireOutcome } from '../../contract/index.js';
import { exactMaxNs, exactSumNs } from '../record/histogram.js';
import { allocateShared, windowIndex } from '../record/shared.js';
import { Contender } from './contender.js';
import { openResource, openWorkerContext, type WorkerContext } from './worker-context.js';

/**
 * The lock freezes for 2 s during the first request. The requests start at 100, 2100 and 2110 ms, and end at 2100, 2110
 * and 2120 ms.
 */
const requests = [
  { intendedMs: 100, takesMs: 2000 },
  { intendedMs: 200, takesMs: 10 },
  { intendedMs: 300, takesMs: 10 },
];

const plan = {
  seed: 1,
  workers: 1,
  contenders: 1,
  keys: 1,
  keyPrefix: 'test:',
  workload: 'hold',
  durationMs: 10_000,
  faults: [],
  operations: null,
  extendEveryMs: null,
  lateEvery: null,
};

async function runRequests({ open }: { readonly open: boolean }): Promise<WorkerContext> {
  let clockMs = 0;
  let answered = 0;
  const ending = new CancelSource();
  const session = {
    acquire(key: string): Promise<AcquireOutcome> {
      const { takesMs } = requests[answered];
      const grant = new Lease(key, 'token', Infinity, clockMs);
      clockMs += takesMs;
      answered += 1;
      if (answered === requests.length) ending.cancel();
      return Promise.resolve({ kind: 'granted', grant, tries: 1, roundMs: takesMs, decidedMs: clockMs });
    },
    release: () => Promise.resolve({ kind: 'released' }),
  };
  const schedule = {
    open,
    arrivals: { nextMs: () => requests[answered].intendedMs, missed: () => [] },
    until(ms: number): Promise<void> {
      clockMs = ms;
      return Promise.resolve();
    },
  };
  const shared = allocateShared(plan);
  const task = { plan, shared, index: 0, strategy: { options: {} }, historyFile: null, resource: null } as never;
  const resource = await openResource(task, () => {});
  const parts = { session, resource, triggers: { active: false }, recorder: null, ending, cancel: noCancel };
  const context = await openWorkerContext(task, parts as never, () => Infinity);
  context.control.window[windowIndex.closeNs] = plan.durationMs * 1e6;
  // This workload never yields to the event loop, so timers of other tests cannot see the replaced clock.
  const workload = { ...context.workload, section: () => Promise.resolve(0) };
  const clock = vi.spyOn(process, 'hrtime').mockImplementation(() => [0, clockMs * 1e6]);
  try {
    await new Contender({ ...context, workload }, 0, schedule, () => 0).run();
  } finally {
    clock.mockRestore();
  }
  return context;
}

const sumMs = (histogram: Float64Array): number => exactSumNs(histogram) / 1e6;

it('counts latency from the intended start, so that a freeze also delays the requests behind it', async () => {
  const { columns, tally } = await runRequests({ open: true });
  const { response, wait, service, sendDelay } = columns.histograms;
  const expectedMs = 2000 + 1910 + 1820;
  expect(sumMs(response)).toBe(expectedMs);
  expect(sumMs(wait)).toBe(expectedMs);
  expect(columns.waitNsOf[0] / 1e6).toBe(expectedMs);
  expect(sumMs(service)).toBe(2000 + 10 + 10);
  expect(sumMs(sendDelay)).toBe(1900 + 1810);
  // The chart over time has each request in the second of its intended start.
  expect(tally.requests.list()[0].slots.map(({ sumNs }) => sumNs / 1e6)).toEqual([expectedMs, 0, 0]);
});

it('counts latency from the real start if the load has no fixed schedule', async () => {
  const { columns } = await runRequests({ open: false });
  expect(sumMs(columns.histograms.response)).toBe(2000 + 10 + 10);
  expect(exactMaxNs(columns.histograms.sendDelay)).toBe(0);
});
