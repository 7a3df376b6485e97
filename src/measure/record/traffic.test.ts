import { describe, expect, it } from 'vitest';
import { perMeasuredCycle, trafficBetween, type TrafficSample } from './traffic.js';

const idle = { commands: 0, roundTrips: 0, acquires: 0, releases: 0, acquiring: 0, holding: 0, releasing: 0 };

function perCycle(start: Partial<TrafficSample>, end: Partial<TrafficSample>, keys: number, overall: number) {
  const traffic = trafficBetween([{ ...idle, ...start }], [{ ...idle, ...end }], keys);
  return perMeasuredCycle('commands', [traffic], overall);
}

describe('the commands per acquire', () => {
  it.each<[string, Partial<TrafficSample>, Partial<TrafficSample>]>([
    ['releases of the warm-up', { commands: 8, acquires: 8, holding: 8 }, { commands: 48, acquires: 16, releases: 16 }],
    ['acquires in flight at the end', {}, { commands: 72, acquires: 16, releases: 16, acquiring: 8 }],
    [
      'releases in flight at the start',
      { commands: 32, acquires: 8, releasing: 8 },
      { commands: 32, acquires: 8, releases: 8 },
    ],
    ['a job that outlasts the measurement', { commands: 1, acquires: 1 }, { commands: 1, acquires: 1 }],
  ])('are exact for an uncontended lock with 1 + 3 commands, despite %s', (_, start, end) => {
    expect(perCycle(start, end, 8, 4)).toBe(4);
  });

  it('leave out a drain in which 99 waiters acquire the lock without a retry', () => {
    const waiting = { acquiring: 99, holding: 1 };
    const end = { ...waiting, commands: 4100, acquires: 3, releases: 2 };
    expect(perCycle({ ...waiting, commands: 100, acquires: 1 }, end, 1, 107)).toBe(2000);
  });

  it('leave out a warm-up on more servers', () => {
    const start = { commands: 5000, acquires: 500, releases: 500, acquiring: 8 };
    expect(perCycle(start, { commands: 11_000, acquires: 1500, releases: 1500, acquiring: 8 }, 8, 7.3)).toBe(6);
  });

  it('count a release without its acquire as half a cycle', () => {
    expect(perCycle({ acquires: 1 }, { commands: 5000, acquires: 3, releases: 3 }, 1, 100)).toBe(2000);
  });

  it('are unknown if clients retried, and nobody acquired or released', () => {
    expect(perCycle({}, { commands: 5000 }, 1, 107)).toBeNull();
  });
});
