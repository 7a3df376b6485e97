import { expect, it } from 'vitest';
import { faultOf } from '../../../verify/checks/testing.js';
import { resultOfRecords, type WrittenRequest, type WrittenRound } from '../records.testing.js';
import { planOf } from '../testing.js';

/** A client that gets its own key every 10 ms for 6 s. If it stalls, its request at 1 s takes 3 s. */
function requestsOf(worker: number, stalls: boolean): WrittenRequest[] {
  const all = Array.from({ length: 600 }, (_, at) => ({ worker, key: worker, at: 10 * at, wait: 1 }));
  return stalls ? all.toSpliced(100, 301, { ...all[100], wait: 3000 }) : all;
}

async function runOf(stalls: boolean[], more: Partial<WrittenRound>) {
  const load = { workers: '2', contenders: '1', keys: '2', workload: 'hold', duration: '6s' };
  const plan = await planOf({ strategy: 'single', ...load, threshold: 'wait.p90<100ms' });
  const requests = stalls.flatMap((one, worker) => requestsOf(worker, one));
  const { runs, exitCode } = await resultOfRecords(plan, [{ ms: 6000, requests, ...more }]);
  return { ...runs[0], exitCode };
}

const record = { ...faultOf('cut', ['primary'], 1000, 4000), clients: ['worker 1'] };
const cut = { measured: { faults: [{ record, preparationStartMs: 1000 }] } };
const silent = {
  course: { startedAt: '', limits: [], outages: [{ fromMs: 1000, untilMs: 4000, silentServers: ['primary'] }] },
};
const stoodStill = { reports: [{}, { eventLoopDelayMsMax: 2900 }] };

it('adds the 299 requests that a worker did not send while it was cut off', async () => {
  const run = await runOf([false, true], cut);
  expect(run).toMatchObject({ exitCode: 4, outages: [], cutOff: { clients: 1, ms: 3000 }, unsent: { count: 299 } });
  // The slowest 120 of 1,200 requests began in the first 1.2 s of the 3 s.
  expect((run.waitUs.p90 ?? 0) / 1e6).toBeCloseTo(1.8, 1);
});

it('corrects an outage of silent servers without a fault', async () => {
  const run = await runOf([true, true], silent);
  expect(run).toMatchObject({ exitCode: 4, unsent: { count: 598 } });
  expect(run.cutOff).toBeUndefined();
});

it.each([
  ['one worker only waits', [false, true], {}],
  ['another worker was cut off', [true, false], cut],
  ['the worker itself stood still', [false, true], { ...cut, ...stoodStill }],
  ['the servers answered', [true, true], {}],
  ['the machine stood still', [true, true], { ...silent, ...stoodStill }],
])('corrects nothing if %s', async (_, stalls, more) => {
  const { unsent, cutOff } = await runOf(stalls, more);
  expect([unsent, cutOff]).toEqual([undefined, undefined]);
});

it('needs no fault if the requests of one worker fail', async () => {
  const failing = requestsOf(1, false).map((one, at): WrittenRequest =>
    at >= 100 && at < 400 ? { ...one, refusal: 'unreachable' } : one,
  );
  const { cutOff } = await runOf([], { requests: [...requestsOf(0, false), ...failing] });
  expect(cutOff).toEqual({ clients: 1, ms: expect.closeTo(3000, -2) as number });
});

it.each([
  [{ name: 'cut-replies', healedMs: 2500 }, 1500],
  [{ name: 'blackhole', healedMs: null, servers: ['master 1'] }, 3000],
  [{ name: 'delay' }, undefined],
  [{ effective: false }, undefined],
  [{ servers: [] }, undefined],
  [{ clients: ['worker 0', 'worker 1'] }, undefined],
  [{ healedMs: 1250 }, undefined],
])('the fault %j proves a cut of %s ms', async (more, ms) => {
  const { cutOff } = await runOf([false, true], {
    measured: { faults: [{ record: { ...record, ...more }, preparationStartMs: 1000 }] },
  });
  expect(cutOff?.ms).toBe(ms);
});

it.each([
  ['is starved, and not cut off, if the servers replied', () => true, undefined],
  ['is starved, even if a few of its commands were rejected', (at: number) => at % 10 > 0, undefined],
  ['is cut off if the servers did not reply', () => false, 1],
])('a worker whose acquires throw %s', async (_, wasAnswered, clients) => {
  const failing = requestsOf(1, false).map((one, at): WrittenRequest =>
    at >= 100 && at < 400 ? { ...one, error: new Error('busy'), wasAnswered: wasAnswered(at) } : one,
  );
  const { cutOff } = await runOf([], { requests: [...requestsOf(0, false), ...failing] });
  expect(cutOff?.clients).toBe(clients);
});
