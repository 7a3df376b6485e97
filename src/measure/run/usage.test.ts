import { expect, it } from 'vitest';
import { busiestServerMs, limitBetween, resourcesUsed, type UsageInput, type UsageSample } from './usage.js';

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
])('tells %s', (_, more, expected) => expect(resourcesUsed({ ...usual, ...more })).toMatchObject(expected));
