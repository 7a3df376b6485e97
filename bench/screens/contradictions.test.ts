import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { RunResult } from '../../src/contract/index.js';
import { answerOf, failed, fault, latency, result, run, series } from '../../src/reports/benchmark/testing.js';
import { commandLines } from './command-lines.js';
import { contradictionsOf, screenOf } from './contradictions.js';

type Changes = Partial<RunResult>;

const requests = (failures: number, open = 0) => ({
  asked: 800,
  succeeded: 800 - failures - open,
  gaveUp: 0,
  failed: failures,
  open,
});
const phases = (before: number, during: number) => ({ before, during, after: before });
const outage = { round: 1, fromMs: 2001, untilMs: 6004, hasEnded: true };
const rate = { shape: 'rate', targetHz: 80, achievedHz: 80 };

const unharmed: Changes = { faults: [fault({ medianUs: phases(300, 320) })], outages: [] };
const slow: Changes = { faults: [fault({ medianUs: phases(300, 20_000) })], outages: [] };
const failing: Changes = {
  faults: [fault({ medianUs: phases(300, 90), failedShare: phases(0, 1) })],
  outages: [outage],
  requests: requests(400),
};
const stuck: Changes = {
  faults: [fault({ medianUs: phases(300, 2e6), openShare: phases(0, 0.9) })],
  outages: [{ ...outage, untilMs: 10_000, hasEnded: false }],
  requests: requests(0),
  unsent: { count: 3200, failed: 0, open: 3200, surplus: 0 },
  waitUs: { ...latency(2e6, 7e6, 8e6), atLeast: ['mean', 'p99', 'max'] },
};
const noErrors: Changes = {
  thresholds: [
    { text: 'errors==0', metric: 'errors', operator: '==', limit: 0, unit: 'count', observed: 0, ok: true, why: '' },
  ],
};
const overloaded: Changes = { load: { ...rate, targetHz: 900 }, throughputHz: 480 };
const inZones: Changes = { zones: { roundTripsMs: [2, 35], servers: [['primary'], []], raisedMs: {} } };

const oneOf = (...all: Changes[]): fc.Arbitrary<Changes> => fc.constantFrom(...all);
const locksWith = (...outcomes: Changes[]): fc.Arbitrary<Changes[]> =>
  fc.array(oneOf(...outcomes), { minLength: 1, maxLength: 4 });
const names = ['single', 'failover-sentinel', 'redlock', 'etcd'];
const resultOf = (...locks: Changes[]) => result(locks.map((changes, at) => run(names[at], changes)));
const textOf = (...locks: Changes[]): string => screenOf(resultOf(...locks)).replace(/\s+/g, ' ');

it('the sentences of generated results match their figures', async () => {
  const broken = { verdicts: [failed('mutual-exclusion', 3)] };
  const missed = { faults: [fault({ effective: false })] };
  const property = fc.property(
    fc.oneof(locksWith(unharmed, slow, failing, stuck, missed), locksWith({}, { requests: requests(90) }, broken)),
    oneOf({}, { load: rate }, { load: { ...rate, suggestedClients: 40 } }, overloaded),
    oneOf({}, inZones),
    oneOf({}, noErrors),
    (locks, load, zones, thresholds) => {
      const generated = resultOf(...locks.map((lock) => ({ ...lock, ...load, ...zones, ...thresholds })));
      const screen = screenOf(generated);
      expect(contradictionsOf(generated, screen), screen).toEqual([]);
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 150 });
});

it('finds a false sentence', () => {
  const swapped = screenOf(resultOf(stuck, unharmed));
  expect(contradictionsOf(resultOf(unharmed, stuck), swapped)).toEqual(['single: "did not recover" is true']);
});

it('finds a ceiling that is below the measured throughput', () => {
  const rule = 'single: no "at most" is below the measured value';
  expect(contradictionsOf(resultOf({ ...overloaded, throughputHz: 510 }))).toEqual([rule]);
});

it('finds a fivefold difference that is called unclear without a reason', () => {
  const ratio = { estimate: 33, low: 0.01, high: 10_000 };
  const compared = { measurement: 'hot', fastest: 'single', other: 'failover-sentinel', ratio } as const;
  const unclear = { ...resultOf({}, {}), comparisons: [{ ...compared, ratio: null }], tailComparisons: [compared] };
  const rule = 'a fivefold difference is not called unclear without a reason';
  expect(contradictionsOf(unclear, screenOf(resultOf({}, {})))).toEqual([rule]);
  expect(contradictionsOf(unclear, `${screenOf(resultOf({}, {}))}too few samples`)).toEqual([]);
});

it.each([
  ['single slowed down during the fault', slow],
  ['single 4.00s 300us failing', failing],
  ['single no recovery 300us ≥2.00s 80.0 %', stuck],
  [': 0, but 50.0 % of requests failed', { ...failing, ...noErrors }],
  ['and was already behind before the fault', { ...unharmed, ...overloaded }],
])('says "%s"', (words, changes) => expect(textOf(changes)).toContain(words));

it('a ramp whose last requests never finished has no final p90', () => {
  const waitsUs = [300, 300, 300, 4e6, 5e6, 2e6];
  const points = series([800, 800, 800, 800, 0, 0]).map((point, at) => ({
    ...point,
    wantedHz: 100 * (at + 1),
    p90Us: waitsUs[at],
    planned: { ...requests(0, 800 - point.grants), minUs: 1, meanUs: waitsUs[at], maxUs: waitsUs[at], backlog: 0 },
  }));
  expect(answerOf(resultOf({ series: points, load: { ...rate, rampToHz: 600 } })).join()).toContain(
    'to at least 5.00s, and 1,600 requests never finished',
  );
});

it('a seed decides the command lines', () => {
  expect(commandLines(5, 3).slice(0, 2)).toEqual(commandLines(5, 2));
  expect(commandLines(6, 2)).not.toEqual(commandLines(5, 2));
});
