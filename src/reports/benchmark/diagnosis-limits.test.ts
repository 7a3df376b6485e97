import { describe, expect, it } from 'vitest';
import type { RunResult, SeriesPoint } from '../../contract/index.js';
import { call, key, shop } from '../../apps/reports/load/call-figures.testing.js';
import { capacityColumns, diagnosisOf, growthOf, loadAnswer } from './diagnosis.js';
import { fault, point, run, series, type RunChanges } from './testing.js';

const course = { startedAt: '2026-03-02T10:00:00.000Z', outages: [], limits: [] };
const silent = { ...course, outages: [{ fromMs: 2000, untilMs: 5000, silentServers: ['primary'] }] };
const rate = { shape: 'rate', targetHz: 200, achievedHz: 150 };

describe('a run at a fixed rate', () => {
  const reached = 'a: reached only 150 of 200 acquires per second, so the run is inconclusive';
  const atRate = (changes: RunChanges): RunResult =>
    run('a', { load: rate, throughputHz: 150, attempts: 2000, tries: 1, commandsPerGrant: 2, ...changes });
  const paced = (...grants: number[]) => series(grants).map((one) => ({ ...one, wantedHz: 200 }));
  const random = { ...rate, shape: 'random' };
  const atLimit = { load: { ...rate, targetHz: 500, achievedHz: 500 } };

  it.each<[string, RunChanges, ...string[]]>([
    ['no throughput', { throughputHz: null }, `${reached}.`],
    ['grants only for earlier requests', { grants: 0 }, `${reached}.`],
    ['grants only after the end', { grantsInWindow: 0 }, `${reached}.`],
    ['a rate below 70 % of the ceiling', { holdMs: 3.4 }, `${reached}.`],
    // Of 100 random arrivals in 500 ms, 5 % and three standard deviations of 10 can be missing.
    ['random arrivals within chance', { load: random, series: paced(100, 65, 100) }, `${reached}.`],
    [
      'random arrivals beyond chance',
      { load: random, series: paced(100, 64, 100) },
      `${reached}. It fell behind at 500ms after the start.`,
    ],
    ['bursts', { load: { ...rate, shape: 'bursts' }, series: paced(100, 0, 100) }, `${reached}.`],
    ['a backlog that does not grow', { series: [point(1, { backlog: 7 })] }, `${reached}.`],
    ['a fault at the limit of the key', { ...atLimit, faults: [fault()] }],
  ])('is described with %s', (_, changes, ...texts) => expect(diagnosisOf(atRate(changes))).toEqual(texts));

  it('comes before the other runs if it has missed its rate', () => {
    const runs = [{ ...atRate(atLimit), strategy: 'b' }, atRate({})];
    expect(loadAnswer(runs)[0]).toContain('a: reached only');
  });

  it('names the call whose backlog grew', () => {
    const growing = [1, 2, 3].map((second) => point(second, { backlog: 20 * second, meanUs: 9000 }));
    const calls = [call('list'), call('pay', {}, { series: growing })];
    const changes = { load: { ...rate, achievedHz: 200 }, throughputHz: 150, series: [point(1, { backlog: 99 })] };
    expect(diagnosisOf(shop({ calls }, changes))).toEqual([
      'shop: reached only 150 of 200 calls per second, so the run is inconclusive. The backlog of pay kept growing, to 60 at the end.',
    ]);
  });

  it('says that no call succeeded while a server was silent', () => {
    expect(diagnosisOf(shop({}, { course: silent }))).toEqual([
      'shop: no call succeeded for 3.00s from 2.00s after the start (10:00:02 UTC), because the server did not reply.',
    ]);
  });
});

describe('the growth of waits', () => {
  const waits = (...all: (number | null)[]): SeriesPoint[] => all.map((p90Us, at) => point(at + 1, {}, { p90Us }));

  it.each<[SeriesPoint[], ReturnType<typeof growthOf>]>([
    [waits(null, null, null), null],
    [waits(100, 300, 301, 302), { at: 2, firstUs: 100 }],
    [waits(100, 900, 200, 900), null],
    [waits(null, 100, null, 400), { at: 2, firstUs: 100 }],
    [waits(100, 300, 1, 1, 1, 1, 1, 1, 600, 601, 602), { at: 9, firstUs: 200 }],
    [[...waits(100, 900), point(3, { open: 100 }, { p90Us: 100 })], { at: 1, firstUs: 100 }],
  ])('counts from three times the first tenth, for at least two points: case %#', (points, growth) =>
    expect(growthOf(points)).toEqual(growth),
  );
});

describe('a ramp', () => {
  const load = { shape: 'rate', targetHz: 100, rampToHz: 1000, achievedHz: 550 };

  /** Creates ten points, from 100 to 1,000 requests per second. The p90 is 9 ms from the point with the index `bend`. */
  function points(mostHz: number, bend = 10): SeriesPoint[] {
    return Array.from({ length: 10 }, (_, at) => {
      const asked = 100 * (at + 1);
      const succeeded = Math.min(asked, mostHz);
      const changes = { wantedHz: asked, grants: succeeded, p90Us: at < bend ? 1000 : 9000 };
      return point(at + 1, { asked, succeeded, gaveUp: asked - succeeded }, changes);
    });
  }
  const ramp = (name: string, all: SeriesPoint[], changes: RunChanges = {}): RunResult =>
    run(name, { load, holdMs: 0, series: all, ...changes });
  const limited = (rateHz: number): RunChanges => ({
    course: { ...course, limits: [{ threshold: 'x', atMs: 3000, rateHz, observed: 4000 }] },
  });
  const lost = 'more than 1 % of requests do not succeed';
  const capacity = `a: the load is sustained up to about 600 acquires per second. Above that rate, ${lost}.`;
  const met = (hz: number, who = 'a'): string =>
    `${who}: x is met up to ${hz} acquires per second, and fails from 3.00s after the start (10:00:03 UTC).`;
  const grows = 'a: at 900 acquires per second, the p90 wait rises from 1.00ms';
  const endingWith = (p90Us: number, open: number): SeriesPoint[] => [
    ...points(1000, 8).slice(0, 9),
    point(10, { asked: 1000, succeeded: 1000 - open, open }, { wantedHz: 1000, grants: 1000, p90Us }),
  ];

  it.each<[string, RunResult, ...string[]]>([
    ['no points', ramp('a', [])],
    ['no grants', ramp('a', points(650), { grants: 0 })],
    ['a bend after the capacity', ramp('a', points(650, 7)), capacity],
    ['a threshold that holds up to the capacity', ramp('a', points(650), limited(600)), capacity, met(600)],
    ['a threshold and no bend', ramp('a', points(1000), limited(300)), met(300)],
    [
      'a threshold and a bend',
      ramp('a', endingWith(7000, 0), limited(300)),
      met(300),
      `${grows} to 9.00ms, and ends at 7.00ms.`,
    ],
    ['an open request', ramp('a', endingWith(7000, 1)), `${grows} to at least 9.00ms, and 1 request never finished.`],
    [
      'a key that is never free',
      ramp('a', points(1000), { holdMs: 2 }),
      'a: the load is sustained up to about 400 acquires per second. Above that rate, the hottest key is saturated. With this hold time, one key allows at most 500 acquires per second.',
    ],
    // The last six points serve 3,700 requests, and the reserve leaves 85 % of that rate.
    [
      'random arrivals',
      ramp('a', points(650), { load: { ...load, shape: 'random' }, ...limited(600) }),
      `a: the load is sustained up to about 524 acquires per second, which leaves headroom for bursts. At higher rates, ${lost}.`,
      met(600),
    ],
  ])('is described with %s', (_, one, ...texts) => expect(diagnosisOf(one)).toEqual(texts));

  it('names the call that limits a mix, but not the only call', () => {
    const pay = call('pay', {}, { series: points(650) });
    const textsOf = (...calls: (typeof pay)[]): readonly string[] =>
      diagnosisOf(shop({ calls, hottestKeys: [{ ...key, mostHz: null }] }, { load, series: points(1000) }));
    expect([[pay, call('list')], [pay], [call('list')]].flatMap((calls) => textsOf(...calls))).toEqual([
      `shop: pay is sustained up to about 600 calls per second in total. Above that rate, ${lost}.`,
      `shop: the load is sustained up to about 600 calls per second. Above that rate, ${lost}.`,
      'shop: the p90 call duration shows no lasting rise up to 1,000 calls per second.',
    ]);
  });

  it('has a column only if all runs are undisturbed ramps', () => {
    const runs = [ramp('a', points(650)), ramp('b', points(1000)), ramp('c', points(50)), ramp('d', [])];
    expect(capacityColumns(runs)).toMatchObject([
      {
        cells: [
          { text: '600/s', value: 600 },
          { text: 'above 1,000/s', value: 1000 },
          { level: 'warning', text: 'below 100/s', value: 0 },
          { text: '-' },
        ],
        title: 'capacity',
      },
    ]);
    expect(capacityColumns([runs[0], run('e')])).toEqual([]);
    expect(capacityColumns([ramp('a', points(650), { course: silent })])).toEqual([]);
  });

  it('of an older version needs two slow points, and stays within the limit of the key', () => {
    const capacityOf = (holdMs: number, ...grants: number[]) => {
      const all = series(grants).map((one, at) => ({ ...one, wantedHz: 100 * (at + 1) }));
      return capacityColumns([ramp('a', all, { holdMs })])[0].cells[0].text;
    };
    expect([capacityOf(0, 50, 100, 110), capacityOf(0, 50, 100, 110, 130), capacityOf(5, 50, 100, 110, 130)]).toEqual([
      'above 300/s',
      '240/s',
      '200/s',
    ]);
  });
});
