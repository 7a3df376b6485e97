import { describe, expect, it } from 'vitest';
import type { CallFigures, CallsLoad, FaultRecord, PlannedRequests, SeriesPoint } from '../../contract/index.js';
import { faultTexts, lostRequestsText } from './requests.js';
import { fault, latency, point, round, run, series, type RunChanges } from './testing.js';

const all = { asked: 100, succeeded: 100, gaveUp: 0, failed: 0, open: 0 };

it('names each way in which requests were lost, and is silent if none was', () => {
  const requests = { asked: 3000, succeeded: 2974, gaveUp: 23, failed: 2, open: 1 };
  expect(lostRequestsText(run('single', { requests }))).toEqual([
    'of 3,000 requests, 2,974 succeeded, 23 gave up waiting for a lock, 2 failed and 1 was unfinished at the end of the run',
  ]);
  expect(lostRequestsText(run('single', { requests: all }))).toEqual([]);
});

it('tells what a fault did to the requests that were planned while it lasted', () => {
  const points = series([100, 100, 0, 200]).map((point, at) => ({
    ...point,
    tMs: 1000 * (at + 1),
    planned: { ...all, maxUs: 2000, ...(at === 2 && { maxUs: 800_000, succeeded: 95, gaveUp: 5 }) } as PlannedRequests,
  }));
  const freeze = fault({ name: 'freeze', startedMs: 2100, healedMs: 2900, longestGap: null });
  const faults = [freeze, { ...freeze, effective: false }];
  expect(faultTexts(run('single', { series: points, faults, seriesRound: freeze.round }))).toEqual([
    'the fault freeze (master 2, master 4) ran from 2.10s to 2.90s, and in that time requests took up to 800ms (before it: 2.00ms), and 5 gave up waiting for a lock',
  ]);
});

const app = (...calls: CallFigures[]): CallsLoad => ({
  calls,
  locks: [],
  hottestKeys: [],
  pool: null,
  servers: null,
  leftOut: [],
});
const waiting = { ...all, succeeded: 98, open: 2 };
const stillOpen = '98 succeeded and 2 were unfinished at the end of the run';

it.each<[RunChanges, ...string[]]>([
  [{ requests: waiting }],
  [{ requests: all, calls: app() }],
  [{ requests: waiting, calls: app() }, `of 100 calls, ${stillOpen}`],
  [{ requests: waiting, load: { shape: 'rate', targetHz: 10, achievedHz: 10 } }, `of 100 requests, ${stillOpen}`],
  [
    { requests: { ...all, asked: 1, succeeded: 0, open: 1 } },
    'of 1 request, 0 succeeded and 1 was unfinished at the end of the run',
  ],
  [
    { requests: { ...all, succeeded: 94, gaveUp: 3, failed: 3 }, unsent: { count: 5, failed: 0, open: 0, surplus: 0 } },
    'of 100 requests that were sent, 94 succeeded, 3 gave up waiting for a lock and 3 failed',
  ],
])('is silent about open requests only in a closed loop that works (case %#)', (changes, ...texts) => {
  expect(lostRequestsText(run('a', changes))).toEqual(texts);
});

describe('the text about a fault', () => {
  const freeze = (changes: Partial<FaultRecord> = {}): FaultRecord =>
    fault({ name: 'freeze', servers: [], startedMs: 2000, healedMs: 3000, ...changes });
  const textsOf = (changes: RunChanges): readonly string[] => faultTexts(run('a', { faults: [freeze()], ...changes }));
  const ran = 'the fault freeze ran from 2.00s to 3.00s';
  const then = `${ran}, and in that time`;

  it.each<[RunChanges, ...string[]]>([
    [{ faults: [freeze({ healedMs: 2009 })] }, 'the fault freeze ran at 2.00s'],
    [{ faults: [freeze({ healedMs: 2010 })] }, 'the fault freeze ran from 2.00s to 2.01s'],
    [{ faults: [freeze({ healedMs: null })], repeats: [round(1, 9)] }, 'the fault freeze ran from 2.00s to 10.0s'],
    [
      { faults: [freeze(), freeze({ round: 2, healedMs: 7000 })], seriesRound: 2, repeats: [round(1, 9), round(2, 9)] },
      'the fault freeze ran from 2.00s to 5.00s in round 2',
    ],
    [{ faults: [freeze({ startedMs: null })] }],
  ])('says when it ran in the round that is shown (case %#)', (changes, ...texts) => {
    expect(textsOf(changes)).toEqual(texts);
  });

  it.each<[string, ...SeriesPoint[]]>([
    // The second point ends when the fault begins, and the fourth begins when the fault ends.
    [
      'took up to 7.00ms (before it: 1.00s)',
      ...[1e6, 9e6, 5000, 7000, 8e6].map((maxUs, at) => point(at + 1, { maxUs })),
    ],
    ['took up to 5.00ms', point(1, { maxUs: 1_000_001 }), ...series([1]), point(3, { maxUs: 5000 })],
    [
      'took up to 1.00ms or longer, and 5 failed and 1 was unfinished at the end of the run',
      point(3, { failed: 2, open: 1 }),
      point(4, { failed: 3, maxUs: null }),
    ],
  ])('says that requests %s', (effect, ...points) => {
    expect(textsOf({ series: points })).toEqual([`${then} requests ${effect}`]);
  });

  it('gives the medians, and the share of failures where a median would mislead', () => {
    const faults = [
      freeze({
        medianUs: { before: 100, during: 200, after: 300 },
        failedShare: { before: 0, during: 0.4, after: 0 },
        openShare: { before: 0, during: 0, after: 0.5 },
      }),
    ];
    expect([...textsOf({ faults }), ...textsOf({ faults, calls: app() })]).toEqual([
      'the fault freeze ran from 2.00s to 3.00s. The median wait was 100us before it and at least 300us after it. Of the finished requests, 40.0 % failed during it',
      'the fault freeze ran from 2.00s to 3.00s. The median call duration was 100us before it and at least 300us after it. Of the finished calls, 40.0 % failed during it',
    ]);
  });

  describe('in an app', () => {
    const call = (name: string, ...points: SeriesPoint[]): CallFigures => ({
      name,
      timeUs: latency(1, 1, 1),
      partsUs: { lockWait: 0, poolWait: 0, holding: 1, database: null, rest: 0 },
      errors: 0,
      firstError: null,
      unfinished: 0,
      refused: 0,
      share: null,
      requests: null,
      responseUs: null,
      throughputHz: null,
      series: points.length > 0 ? points : null,
    });
    const slowed = (name: string, maxUs = 4000): CallFigures => call(name, point(1), point(3, { maxUs }));
    const named = (name: string): string => `calls of ${name} took up to 4.00ms (before it: 1.00ms)`;
    const ofAll = 'calls took up to 9.00ms';

    it.each<[string, ...CallFigures[]]>([
      [ofAll, slowed('a', 3000), call('new', point(3)), call('old')],
      [named('b'), slowed('a', 3000), slowed('b')],
      ['calls of a took up to 1.00ms, and 2 failed', call('a', point(3, { failed: 2 }))],
      [['a', 'b', 'c'].map(named).join('; '), slowed('a'), slowed('b'), slowed('c')],
      [ofAll, slowed('a'), slowed('b'), slowed('c'), slowed('d')],
    ])('names up to three calls that failed or became over three times as slow (case %#)', (effect, ...calls) => {
      expect(textsOf({ calls: app(...calls), series: [point(3, { maxUs: 9000 })] })).toEqual([`${then} ${effect}`]);
    });
  });
});
