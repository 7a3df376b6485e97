import { describe, expect, it } from 'vitest';
import type { Comparison, RunResult } from '../../contract/index.js';
import { speedAnswer, throughputRange, waitRange } from './speed.js';
import { control, failing, fault, freeKey, latency, result, round, run, type RunChanges } from './testing.js';

const rate = { shape: 'rate', targetHz: 100, achievedHz: 100 };
const ramp = { ...rate, rampToHz: 500 };
const answerTo = (...runs: RunResult[]): readonly string[] => speedAnswer(result(runs));
const slow = (changes: RunChanges = {}): RunResult =>
  run('b', { throughputHz: 40, waitUs: latency(30_000, 1, 1), ...changes });
const waits = 'Under this load, the mean wait is 8.12ms with a and 30.0ms with b.';

describe('the speed of one lock', () => {
  const measured = { freeKey: freeKey(), freeLockUs: 200, repeats: [round(1, 9)] };

  it.each<[RunChanges, ...string[]]>([
    [
      { ...measured, freeKey: freeKey({ acquireWaits: 3, isLocal: false }) },
      'a: a free lock takes 3 round trips: 200us here (median).',
    ],
    [{ ...measured, freeLockUs: null }, 'a: 16 clients get 3,120 locks per second, after a mean wait of 8.12ms.'],
    [{ ...measured, freeKey: freeKey({ throughputHz: null }) }],
    [
      { waitUs: { ...latency(100, 1, 1), mean: 300, atLeast: ['mean'] } },
      'a: 16 clients get 3,120 locks per second, after a mean wait of at least 300us.',
    ],
    [{ throughputHz: 0 }],
    [{ waitUs: { ...latency(100, 1, 1), mean: null } }],
    [{ load: ramp }],
  ])('is told only where it was measured (case %#)', (changes, ...texts) => {
    expect(answerTo(run('a', changes))).toEqual(texts);
  });
});

describe('a range', () => {
  it('of rates leaves out ramps, faults and the run without a lock', () => {
    const others = [control(1), run('c', { load: ramp }), run('d', { faults: [fault()] })];
    expect(throughputRange(others)).toEqual([]);
    expect(throughputRange([run('a'), slow(), ...others])).toEqual([
      'Under this load, the locks per second are 40.0 with b and 3,120 with a.',
    ]);
  });

  it('of waits needs two steady runs with a mean', () => {
    const unmeasured = run('a', { waitUs: { ...latency(1, 1, 1), mean: null } });
    const cases = [[run('a')], [run('a'), slow({ load: ramp })], [unmeasured, unmeasured]];
    expect(cases.flatMap(waitRange)).toEqual([]);
    expect(waitRange([run('a', failing(0)), slow()])).toEqual([waits]);
  });
});

describe('a ranking', () => {
  const ranked = (measurement: Comparison['measurement'], low = 2, high = 3): Comparison => ({
    measurement,
    fastest: 'a',
    other: 'b',
    ratio: { estimate: low, low, high },
  });
  const twice = 'a is 2.0 to 3.0 times as fast as b.';
  const competing = 'When 16 clients compete for the same lock';
  const busy = { resources: { ...run('a').resources, limitedBy: 'machine' } } as const;

  function ranking(runs: RunResult[], comparisons = [ranked('hot')], modes = ['process'], cores = 1) {
    const servers = modes.map((mode) => ({ name: 'server', version: '7', mode, settings: {} }));
    const environment = { ...result([]).environment, servers, cores };
    return speedAnswer(result(runs, { comparisons, environment }));
  }
  const fast = (changes: RunChanges = {}): RunResult => run('a', { throughputHz: 100, ...changes });

  it('keeps the free key and the hot key apart', () => {
    expect(ranking([fast(), slow()], [ranked('hot'), ranked('free', 4, 5)], [])).toEqual([
      'Without contention, a is 4.0 to 5.0 times as fast as b.',
      `${competing}, ${twice}`,
    ]);
  });

  it('gives the waits instead of the rates if a lock ran at a given rate', () => {
    expect(ranking([fast({ load: rate }), slow(), control(1)], [ranked('free'), ranked('hot')], [])).toEqual([
      `Without contention, ${twice}`,
      waits,
    ]);
  });

  it('gives the waits if no ratio is known', () => {
    expect(ranking([fast(), slow()], [{ ...ranked('hot'), ratio: null }])).toEqual([waits]);
  });

  it.each<[string, RunChanges, string[], number]>([
    [competing, {}, ['process'], 1],
    ['Without contention', { contenders: 1, thinkMs: 0, throughputHz: 10 }, ['process'], 1],
    [`${competing}, with clients and servers on 1 shared core`, busy, ['external', 'process'], 1],
    [competing, busy, ['external'], 1],
    [`${competing}, with clients and servers on 5 shared cores`, { ...busy, nodes: 2 }, ['process'], 5],
    [competing, busy, ['process'], 5],
  ])('begins with "%s" (case %#)', (where, changes, modes, cores) => {
    expect(ranking([fast(changes), slow()], [ranked('hot')], modes, cores)).toEqual([`${where}, ${twice}`]);
  });

  it('names a lock without grants, by the measurement that was compared', () => {
    const stalled = 'the clients of b got no locks in most rounds or in all.';
    const unknown = (measurement: Comparison['measurement']) => [{ ...ranked(measurement), ratio: null }];
    expect(ranking([fast(), slow({ throughputHz: 0 })], unknown('hot'))).toEqual([`${competing}, ${stalled}`]);
    expect(ranking([fast(), slow({ freeKey: freeKey({ throughputHz: 0 }) })], unknown('free'), [])).toEqual([
      `Without contention, ${stalled}`,
    ]);
  });

  it.each([
    [1.051, 1.24, '1.05 to 1.24'],
    [1.1, 1.31, '1.1 to 1.3'],
  ])('writes the interval from %d to %d as %s', (low, high, text) => {
    expect(ranking([fast(), slow()], [ranked('hot', low, high)])).toEqual([
      `${competing}, a is ${text} times as fast as b.`,
    ]);
  });

  // Jobs of 2 ms allow 500 locks per second on one key.
  it('gives way to the ceiling that the fastest lock came near, wherever it is in the list', () => {
    expect(ranking([slow(), fast({ throughputHz: 300 }), slow({ strategy: 'c', throughputHz: 70 })])).toEqual([
      'Under this load, the locks per second are from 40.0 with b to 300 with a. The one key allows at most 500 locks per second. For the top speed, use --hold 0 --think 0.',
    ]);
  });

  it('takes no ceiling from a run without a lock, or with a fault', () => {
    const hit = { faults: [fault()], throughputHz: 400 };
    expect(ranking([fast(), slow(hit), control(1)])).toEqual([`${competing}, ${twice}`]);
    expect(ranking([fast(hit), slow(hit)])).toEqual([`${competing}, ${twice}`]);
  });
});
