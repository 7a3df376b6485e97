import { expect, it } from 'vitest';
import { processTimes } from '../../base/thread-times.js';
import {
  busiestServerMs,
  limitBetween,
  resourcesUsed,
  sampleUsage,
  type UsageInput,
  type UsageSample,
} from './usage.js';

const server = (pid: number, cpuMs: number, queuedMs = 0) => ({ pid, cpuNs: cpuMs * 1e6, queuedNs: queuedMs * 1e6 });
const sample = (busy: number, total: number, ...servers: UsageSample['servers']) =>
  ({ servers, machine: { busy, total } }) as UsageSample;
const worker = (cpuMs: number, more = {}) =>
  ({
    cpuNs: cpuMs * 1e6,
    queuedNs: 60e6,
    pacerCpuNs: null,
    eventLoopUtilisation: 0.2,
    eventLoopDelayUsP99: 900,
    ...more,
  }) as UsageInput['reports'][number];

/** In 2 s, the servers use 100 and 300 ms, the workers 400 and 500 ms, and the timer 80 ms. */
const usual: UsageInput = {
  begin: sample(10, 100, server(1, 50, 10), server(2, 70)),
  end: sample(150, 300, server(1, 150, 250), server(2, 370)),
  reports: [worker(400), worker(500, { pacerCpuNs: 80e6, eventLoopUtilisation: 0.3, eventLoopDelayUsP99: 1700 })],
  windowMs: 2000,
  grants: 4000,
  serverCpuMs: [1, 700],
};

it('divides the CPU time by the grants and by the time', () => {
  expect(resourcesUsed(usual)).toEqual({
    limitedBy: 'lock',
    generatorUsPerCycle: 245,
    serverUsPerCycle: 100,
    machineBusyRatio: 0.7,
    runQueueWaitRatio: 0.12,
    eventLoopUtilisation: 0.3,
    eventLoopDelayUsP99: 1700,
    pacerCpuRatio: 0.04,
  });
  expect(busiestServerMs(usual.begin, usual.end)).toBe(300);
  expect([350, 360].map((ms) => limitBetween(usual.begin, usual.end, ms, 0))).toEqual(['server', 'lock']);
});

it.each<[string, Partial<UsageInput>, object]>([
  ['a busy worker', { reports: [worker(1710, { queuedNs: 9e9 })] }, { limitedBy: 'generator', runQueueWaitRatio: 1 }],
  ['a busy event loop', { reports: [worker(1, { eventLoopUtilisation: 0.86 })] }, { limitedBy: 'generator' }],
  ['a busy server', { end: sample(150, 300, server(1, 1760)) }, { limitedBy: 'server' }],
  [
    'a busy machine',
    { end: sample(202, 300) },
    { limitedBy: 'machine', serverUsPerCycle: null, runQueueWaitRatio: 0.03 },
  ],
  [
    'everything at its limit',
    { end: sample(200, 300, server(1, 1750)), reports: [worker(1700, { eventLoopUtilisation: 0.85 })] },
    { limitedBy: 'lock' },
  ],
  [
    'a restarted server',
    { end: sample(10, 100, server(1, 150), server(9, 370)) },
    { serverUsPerCycle: null, machineBusyRatio: null },
  ],
  [
    'a server that reports its own time',
    { end: sample(150, 300, server(1, 150), null) },
    { serverUsPerCycle: 200, runQueueWaitRatio: 0.03 },
  ],
  [
    'a worker without a CPU clock',
    { reports: [worker(0, { cpuNs: null })] },
    { limitedBy: 'lock', generatorUsPerCycle: null, pacerCpuRatio: null },
  ],
  [
    'no report',
    { reports: [], grants: 0 },
    { limitedBy: 'unknown', serverUsPerCycle: null, eventLoopDelayUsP99: null },
  ],
  [
    'a server that was not seen at the start',
    { begin: { servers: [null, server(2, 70)], machine: null } },
    { serverUsPerCycle: null, machineBusyRatio: null, runQueueWaitRatio: 0.03 },
  ],
  [
    'a server that reports no time',
    { end: { servers: [server(1, 150), null], machine: null }, serverCpuMs: [] },
    { serverUsPerCycle: null, machineBusyRatio: null },
  ],
  [
    'times that have gone back',
    { end: sample(150, 300, server(1, 40, 5)), reports: [worker(1, { queuedNs: null })] },
    { serverUsPerCycle: 0, runQueueWaitRatio: 0 },
  ],
  [
    'no waiting times',
    { end: sample(150, 300, null), reports: [worker(1, { queuedNs: null, eventLoopDelayUsP99: null })] },
    { runQueueWaitRatio: null, eventLoopDelayUsP99: null },
  ],
  [
    'a busy worker beside an unknown one',
    { reports: [worker(0, { cpuNs: null }), worker(1710)] },
    { limitedBy: 'generator' },
  ],
  [
    'a busy worker before a busy server',
    { reports: [worker(1710)], end: sample(202, 300, server(1, 1760)) },
    { limitedBy: 'generator' },
  ],
  ['no time', { windowMs: 0 }, { limitedBy: 'lock', runQueueWaitRatio: null, pacerCpuRatio: null }],
])('tells %s', (_, more, expected) => expect(resourcesUsed({ ...usual, ...more })).toMatchObject(expected));

it('knows no busiest server if one of them cannot be seen', () => {
  const end = sample(150, 300, server(1, 150), null);
  expect([end, sample(150, 300)].map((one) => busiestServerMs(usual.begin, one))).toEqual([null, null]);
  expect([100, 200].map((ms) => limitBetween(usual.begin, end, ms, 0))).toEqual(['server', 'lock']);
});

it('adds the times of its children to a server, and knows none for a process that has ended', () => {
  const { pid } = process;
  const ended = 2 ** 30;
  const before = processTimes(pid);
  const twice = (ns: number): unknown => expect.toSatisfy((seen: number) => seen >= 2 * ns);
  // Without /proc, no process has times.
  const family = before && { pid, cpuNs: twice(before.cpuNs), queuedNs: twice(before.queuedNs) };
  expect(sampleUsage([[], [ended, pid], [pid, ended, pid]]).servers).toEqual([null, null, family]);
});
