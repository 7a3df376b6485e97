import { expect, it } from 'vitest';
import type { Hold } from '../contract/index.js';
import { burstArrivals, randomArrivals } from './arrivals.js';
import { holdOption, jobMsAt, longestJobMs, parseHold } from './hold.js';
import { seededRandom } from '../base/random.js';

const holdOf = (text: string): Hold => parseHold(text) as Hold;

it.each([
  ['p50=30ms,p99=800ms', 'p50=30ms,p99=800ms'],
  [' P99: 0.8 s; median 30ms ', 'p50=30ms,p99=800ms'],
  ['p50=30,p999=2s,max=1m', 'p50=30ms,p99.9=2s,max=60s'],
  ['10..50ms', '10ms..50ms'],
  ['500ms - 2s', '500ms..2s'],
  ['1–2s', '1s..2s'],
])('--hold %s means %s', (text, clean) => {
  expect(holdOption(holdOf(text))).toBe(clean);
  expect(holdOf(clean)).toEqual(holdOf(text));
});

it.each(['p99=800ms', 'p50=1s,p99=800ms', 'p50=1,p50=2', 'p50=1,p200=2', 'p50=30ms,p99=8x', '50ms..10ms'])(
  '--hold %s is refused',
  (text) => expect(parseHold(text)).toBeTypeOf('string'),
);

it('jobs have the given percentiles, and a longest one', () => {
  const hold = holdOf('p50=30ms,p90=100ms,p99=800ms');
  expect([0.5, 0.9, 0.99].map((share) => Math.round(jobMsAt(hold, share)))).toEqual([30, 100, 800]);
  expect(longestJobMs(hold)).toBeGreaterThan(800);
  expect(jobMsAt(hold, 1)).toBe(jobMsAt(hold, 0.9995));
  expect(holdOf('10ms..50ms').holdMs).toBe(30);
  expect(parseHold('20ms')).toBeNull();
});

const spec = { rateHz: 100, thinkMs: 500, workers: 2, workerIndex: 1, startMs: 1300, openMs: 2000 };

it('bursts of all workers begin together, and keep the rate', () => {
  const times = burstArrivals({ ...spec, random: () => 0 })
    .missed(2900)
    .map(Math.round);
  expect(times).toEqual([1500, 2000, 2500].flatMap((ms) => Array<number>(25).fill(ms)));
});

it('random arrivals keep the rate, with gaps of all lengths', () => {
  const times = randomArrivals({ ...spec, random: seededRandom(1) }).missed(201_300);
  expect(times.length / 10_000).toBeCloseTo(1, 1);
  const longGaps = times.filter((ms, at) => ms - times[at - 1]! > 20);
  expect(longGaps.length / times.length).toBeCloseTo(Math.exp(-1), 1);
});
