import { describe, expect, it } from 'vitest';
import type { Arrivals, LoadSpec } from '../contract/index.js';
import { burstArrivals, evenArrivals, randomArrivals } from './arrivals.js';

const spec: LoadSpec = { rateHz: 100, thinkMs: 0, workers: 1, workerIndex: 0, startMs: 1000, random: () => 0 };

/** Returns the next start times, without rounding errors. */
function take(arrivals: Arrivals, count: number): number[] {
  return Array.from({ length: count }, () => Number(arrivals.nextMs(0).toFixed(6)));
}

describe('even arrivals', () => {
  it.each<[string, Partial<LoadSpec>, number[]]>([
    ['begin at the start', {}, [1000, 1010, 1020]],
    ['are divided among the workers', { workers: 4 }, [1000, 1040, 1080]],
    ['let the workers take turns', { workers: 4, workerIndex: 3 }, [1030, 1070, 1110]],
    ['come once a second without a rate', { rateHz: null }, [1000, 2000, 3000]],
    ['follow a rising rate', { rampHz: (ms) => (ms < 1020 ? 50 : 200) }, [1000, 1020, 1025]],
  ])('%s', (_, load, expectedMs) => expect(take(evenArrivals({ ...spec, ...load }), 3)).toEqual(expectedMs));

  it('do not move if a client is late', () => {
    const arrivals = evenArrivals(spec);
    expect([arrivals.nextMs(5000), arrivals.nextMs(6000)]).toEqual([1000, 1010]);
  });

  it('list each missed job once, up to but not including the given time', () => {
    const arrivals = evenArrivals(spec);
    arrivals.nextMs(0);
    expect(arrivals.missed(1030)).toEqual([1010, 1020]);
    expect(arrivals.missed(1030)).toEqual([]);
    expect(arrivals.nextMs(0)).toBe(1030);
  });
});

describe('random arrivals', () => {
  it.each<[string, Partial<LoadSpec>, number[]]>([
    ['have exponential gaps, also before the first job', {}, [1010, 1040, 1040, 1045]],
    ['are divided among the workers', { workers: 2, workerIndex: 1 }, [1020, 1080, 1080, 1090]],
    ['follow a rising rate', { rampHz: (ms) => (ms < 1010 ? 50 : 500) }, [1020, 1026, 1026, 1027]],
  ])('%s', (_, load, expectedMs) => {
    // The share of gaps that are shorter than x times the mean is 1 - e^-x.
    const draws = [1, 3, 0, 0.5].map((x) => 1 - Math.exp(-x));
    expect(take(randomArrivals({ ...spec, ...load, random: () => draws.shift() ?? 0 }), 4)).toEqual(expectedMs);
  });
});

describe('bursts', () => {
  it.each<[string, Partial<LoadSpec>, number[]]>([
    ['start all jobs of an interval just after its beginning', {}, [1000.001, 1000.001, 1000.001, 1030.001]],
    ['are divided among the workers', { workers: 2, workerIndex: 1 }, [1000.001, 1030.001, 1030.001, 1060.001]],
    ['meet the start of the measurement', { rateHz: 40, openMs: 1080 }, [1020.001, 1020.001, 1050.001, 1080.001]],
    ['keep their times for a worker that starts late', { openMs: 950 }, [1010.001, 1010.001, 1010.001, 1040.001]],
    ['are even arrivals without an interval', { thinkMs: 0 }, [1000, 1010, 1020, 1030]],
  ])('%s', (_, load, expectedMs) => {
    expect(take(burstArrivals({ ...spec, thinkMs: 30, ...load }), 4)).toEqual(expectedMs);
  });

  it.each([30, 70, 300])('have equal sizes at %i jobs a second, in spite of rounding errors', (rateHz) => {
    const arrivals = burstArrivals({ ...spec, rateHz, thinkMs: 100 });
    const sizes = Array.from({ length: 20 }, (_, burst) => arrivals.missed(1001 + 100 * burst).length);
    expect(new Set(sizes)).toEqual(new Set([rateHz / 10]));
  });
});
