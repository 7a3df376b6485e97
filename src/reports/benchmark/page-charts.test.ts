import { describe, expect, it } from 'vitest';
import type { CallFigures, RunResult, SeriesPoint } from '../../contract/index.js';
import type { Page, Timeline } from '../shared/page.js';
import { runPage } from './page.js';
import { control, fault, latency, point, result, round, run, series, type RunChanges } from './testing.js';
import { appSubject, lockSubject } from '../../rules/subject.js';
import appReport from '../../apps/parts/report.js';

const pageOf = (...runs: RunResult[]): Page => runPage(result(runs), { appReport });
const timelineIn = ({ blocks }: Page): Timeline | undefined => blocks.find((block) => block.kind === 'timeline');
const ramp = { shape: 'rate', targetHz: 100, achievedHz: 300, rampToHz: 500 };

/** Creates one point for each p90. The rate rises by 100 in each second. */
const rising = (...p90sUs: (number | null)[]): SeriesPoint[] =>
  p90sUs.map((p90Us, at) => point(at + 1, {}, { wantedHz: 100 * (at + 1), p90Us, p50Us: 10 + at }));

function call(name: string, meanUs: number, changes: Partial<CallFigures> = {}): CallFigures {
  return {
    name,
    timeUs: latency(meanUs, 1, 1),
    responseUs: latency(meanUs, 1, 1),
    partsUs: { lockWait: 0, poolWait: 0, holding: 1, database: null, rest: 0 },
    requests: { asked: 9, succeeded: 9, gaveUp: 0, failed: 0, open: 0 },
    series: [1, 2].map((second) => point(second, {}, { p90Us: meanUs + second })),
    share: null,
    throughputHz: null,
    errors: 0,
    firstError: null,
    unfinished: 0,
    refused: 0,
    ...changes,
  };
}
const app = (calls: CallFigures[], changes: RunChanges = {}): RunResult =>
  run('app', {
    calls: { calls, locks: [], hottestKeys: [], pool: null, servers: null, leftOut: [] },
    series: rising(50, 60),
    ...changes,
  });

describe('the timelines', () => {
  const points = series([4, 7]);
  const outage = { fromMs: 100, untilMs: 400, silentServers: ['primary'] };
  const course = { startedAt: '2026-03-02T10:15:31.000Z', outages: [], limits: [] };
  const measured = { round: 1, fromMs: 200, untilMs: 900, hasEnded: true };
  const common = { label: 'a', windowMs: 1000, series: points, faults: [], subject: lockSubject };

  it('of calm runs are only for the web page', () => {
    const page = pageOf(run('a', { series: points, course, capacityHz: null }), run('without points'));
    expect(page.overTime).toStrictEqual([{ ...common, ...course }]);
    expect(timelineIn(page)).toBeUndefined();
  });

  it.each<[string, RunChanges, Partial<Timeline['locks'][number]>]>([
    [
      'an outage without a fault',
      { course: { ...course, outages: [outage] }, outages: [measured] },
      { ...course, outages: [outage] },
    ],
    ['a ramp', { load: ramp, capacityHz: 250, joinedSeries: series([1]) }, { capacityHz: 250 }],
    ['a fault in an older result', { faults: [fault()] }, { faults: [fault()] }],
    [
      'a fault and no points',
      { faults: [fault()], series: [], outages: [measured] },
      { faults: [fault()], series: [], windowMs: 10_000, outages: [{ ...measured, silentServers: [] }] },
    ],
  ])('of %s are a section of the report', (_, changes, drawn) => {
    const page = pageOf(run('a', { series: points, repeats: [round(1, 9)], ...changes }), run('calm'));
    expect(timelineIn(page)).toStrictEqual({
      kind: 'timeline',
      isDetail: true,
      title: 'Timeline',
      locks: [{ ...common, ...drawn }],
    });
    expect(page.overTime).toEqual([]);
  });

  it('of a mix show each call that has requests and points, the slowest first', () => {
    const [fast, slow] = [call('fast', 100), call('slow', 900)];
    const unasked = call('unasked', 1, { requests: { asked: 0, succeeded: 0, gaveUp: 0, failed: 0, open: 0 } });
    const page = pageOf(app([fast, unasked, call('empty', 1, { series: [] }), slow], { joinedSeries: points }));
    const ofCall = { windowMs: 2000, faults: [], subject: appSubject };
    expect(page.overTime).toEqual([
      { ...common, label: 'app', isJoined: true, subject: appSubject },
      { ...ofCall, label: 'slow', series: slow.series },
      { ...ofCall, label: 'fast', series: fast.series },
    ]);
  });

  it('of a single call are not drawn twice', () => {
    expect(pageOf(app([call('only', 100)])).overTime?.map(({ label }) => label)).toEqual(['app']);
  });
});

describe('the chart of a ramp', () => {
  const curvesOf = (points: SeriesPoint[]) => pageOf(run('a', { load: ramp, series: points })).trends?.[0].curves;

  it('has the p90 and the median at each rate, the bend and the capacity', () => {
    const bending = run('a', { load: ramp, series: rising(50, 150, 151, 900), capacityHz: 250 });
    const flat = run('b', { load: ramp, series: rising(70, 80), capacityHz: null });
    const drawn = (...values: number[]) => values.map((value, at) => ({ x: 100 * (at + 1), value, median: 10 + at }));
    expect(pageOf(bending, flat).trends).toStrictEqual([
      {
        title: 'Wait by request rate',
        hint: 'The thick line is the p90, and the thin one the median. A ring marks the knee: from there on, the p90 stays above three times its starting value. A dashed line marks the capacity. Rates at which 10 % or more of the requests never finished are omitted. Both axes are logarithmic.',
        others: '',
        unit: 'us',
        xAxis: 'acquires per second',
        curves: [
          { label: 'a', detail: 'knee at 300 per second', points: drawn(50, 150, 151, 900), bend: 2, capacityHz: 250 },
          { label: 'b', detail: 'no knee', points: drawn(70, 80) },
        ],
      },
    ]);
  });

  it('leaves out points without a p90, without a rate, or with many open requests', () => {
    const [first, open, ...rest] = rising(50, 60, null, 0, 70);
    const points = [first, { ...open, ...point(2, { open: 10 }) }, ...rest, point(6, {}, { p90Us: 80 })];
    expect(curvesOf(points)?.[0].points.map(({ x }) => x)).toEqual([100, 500]);
  });

  it('marks the last point before a bend whose requests never ended', () => {
    expect(curvesOf(rising(50, null, 800, 900))).toMatchObject([{ bend: 0, detail: 'knee at 100 per second' }]);
  });

  it('needs a rising rate and two points', () => {
    expect(curvesOf(rising(50, null))).toBeUndefined();
    expect(pageOf(run('a', { series: rising(50, 60) })).trends).toBeUndefined();
  });

  it('has a curve for the six slowest calls of a mix, against the rate of all calls', () => {
    const calls = [1, 2, 3, 4, 5, 6, 7].map((number) => call(`call ${number}`, 10 * number));
    const [{ title, xAxis, curves }] = pageOf(app(calls, { load: ramp, capacityHz: 150 })).trends!;
    expect([title, xAxis]).toEqual(['Call duration by request rate', 'calls per second']);
    expect(curves.map(({ label }) => label)).toEqual([7, 6, 5, 4, 3, 2].map((number) => `call ${number}`));
    expect(curves[0]).toMatchObject({
      capacityHz: 150,
      points: [
        { x: 100, value: 71 },
        { x: 200, value: 72 },
      ],
    });
  });
});

it('draws the shares of clients only for a lock with at least two', () => {
  const fairness = { jain: 1, starved: 0, grantsOf: [4, 9], waitUsOf: [70, null] };
  const alone = run('b', { fairness: { ...fairness, grantsOf: [4] } });
  expect(pageOf(run('a', { fairness }), alone, run('c')).shares).toEqual([
    { label: 'a', grantsOf: [4, 9], waitUsOf: [70, null] },
  ]);
  expect(pageOf(app([call('only', 100)], { fairness })).shares).toEqual([]);
});

it('says whether the latencies are those of calls', () => {
  expect([pageOf(run('a')).subject, pageOf(app([call('only', 100)])).subject]).toEqual([undefined, appSubject]);
});

describe('the values for a benchmark action', () => {
  it('have fixed names and units, and leave out the run without a lock', () => {
    const extra = 'grants: 31204, servers: 1, client: ioredis, seed: 3735928559';
    expect(pageOf(run('a'), control(3)).points).toStrictEqual(
      [
        ['smaller', 'a: acquire p50', 'us', 412],
        ['smaller', 'a: acquire p99', 'us', 1930],
        ['smaller', 'a: release p99', 'us', 1720],
        ['smaller', 'a: wait p99', 'us', 41_200],
        ['smaller', 'a: commands per grant', 'commands', 3],
        ['smaller', 'a: violations', 'violations', 0],
        ['bigger', 'a: grants', 'per second', 3120.4],
        ['bigger', 'a: hand-offs', 'per second', 2950.2],
        ['bigger', 'a: fairness', "Jain's index", 0.998],
      ].map(([better, name, unit, value]) => ({ better, name, unit, value, extra })),
    );
  });

  it('have a range from two rounds on, and are absent if they were not measured', () => {
    const valuesOf = (changes: RunChanges) => new Map(pageOf(run('a', changes)).points.map((one) => [one.name, one]));
    const values = valuesOf({ repeats: [round(1, 140), round(2, 90)], commandsPerGrant: null });
    expect(values.get('a: grants')?.range).toEqual([90, 140]);
    expect(values.get('a: fairness')).not.toHaveProperty('range');
    expect(values.has('a: commands per grant')).toBe(false);
    expect(valuesOf({ repeats: [round(1, 140)] }).get('a: grants')).not.toHaveProperty('range');
  });
});
