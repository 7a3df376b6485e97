import { expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import { fault, freeKey, point, round, run, type RunChanges } from '../../reports/benchmark/testing.js';
import { dueHzOf, invalidity, missedRateBeforeFault, pileUp } from './run-validity.js';

const paced = (load: Partial<RunResult['load']>, more: RunChanges = {}): RunResult =>
  run('a', {
    load: { shape: 'rate', targetHz: 100, achievedHz: 100, ...load },
    attempts: 1000,
    tries: 1000,
    commandsPerGrant: 2,
    ...more,
  });
const growing = { series: [1, 2, 3].map((second) => point(second, { backlog: 20 * second, meanUs: 9000 })) };
const nothing = { grants: 0, grantsInWindow: 0 };
const failover = (worksMs: number | null, recovery = 'recovered'): RunChanges => ({
  faults: [fault()],
  failover: { worksMs, recovery } as never,
});

it.each<[string, RunResult, ...string[]]>([
  ['two missing requests of 50', paced({ targetHz: 5, achievedHz: 4.8 + 1e-9 })],
  ['three missing requests of 50', paced({ targetHz: 5, achievedHz: 4.7 }), 'arrivals-per-second'],
  ['fewer random arrivals than the average', paced({ shape: 'random', achievedHz: 90 }, { attempts: 900 })],
  ['a growing backlog', paced({}, growing), 'the requests began faster than they ended'],
  ['a rate that a failover has cost', paced({ achievedHz: 50 }, failover(5000))],
  ['a missed rate without an outage', paced({ achievedHz: 50 }, failover(0)), 'arrivals-per-second'],
  [
    'an open failover',
    run('a', failover(null, 'not decided')),
    'it ended too early to decide whether the lock recovers from the failover',
  ],
  ['grants only for the warm-up', paced({ achievedHz: 9 }, { grants: 0 }), 'arrivals-per-second'],
  ['no grant at a rate', paced({ achievedHz: 9 }, nothing), 'arrivals-per-second', 'nothing-granted'],
  ['no grant in 1 s', run('a', { ...nothing, durationMs: 1000 }), 'nothing-granted'],
  ['no grant in less time', run('a', { ...nothing, durationMs: 999, errors: { DOWN: 0 } }), 'too-short'],
  ['no grant in less than three jobs', run('a', { ...nothing, holdMs: 3400 }), 'too-short'],
  [
    'only errors in a short time',
    run('a', { ...nothing, durationMs: 9, errors: { DOWN: 0, RESET: 1 } }),
    'nothing-granted',
  ],
  ['no answer in a short time', run('a', { ...nothing, durationMs: 9, unknown: 1 }), 'nothing-granted'],
  ['only free keys so far', run('a', { ...nothing, freeKey: freeKey() })],
  ['only grants of free keys', run('a', { ...nothing, freeKey: freeKey(), repeats: [round(1, 0)] }), 'nothing-granted'],
  ['an empty round', run('a', { repeats: [round(1, 5), round(2, 0)] }), 'nothing-granted'],
  ['an empty short round of a default run', run('a', { freeKey: freeKey(), repeats: [round(1, 5), round(2, 0)] })],
  ['too few operations', run('a', { operations: 3001, repeats: [round(1, 5)] }), 'grants-in-all'],
  ['a lost server', run('a', { unreachable: ['primary'], outages: [], series: [point(1)] }), 'servers-gone'],
])('judges a run with %s', (_, given, ...reasons) => {
  expect(invalidity(given).map((one) => ('what' in one ? one.what : 'text' in one && one.text))).toEqual(reasons);
});

it('expects a growing backlog in a ramp, a burst, a fault, and behind a rare long job', () => {
  const spread = { ...growing, holdSpread: [[1, 900]] } as const;
  const excused = [
    paced({ rampToHz: 900 }, growing),
    paced({ shape: 'bursts' }, growing),
    paced({}, { ...growing, faults: [fault()] }),
    paced({}, spread),
    run('a', growing),
  ];
  expect(excused.filter(pileUp)).toEqual([]);
  expect(pileUp(paced({ targetHz: 500 }, spread))).toBe(true);
});

it('does not count the burst that a fault has interrupted', () => {
  const more = {
    thinkMs: 2000,
    faults: [fault({ startedMs: 3100 })],
    series: [point(1), point(2, {}, { grants: 10, failed: 90 }), point(3, {}, { grants: 0 })],
  };
  expect(['bursts', 'rate'].map((shape) => missedRateBeforeFault(paced({ shape, achievedHz: 50 }, more)))).toEqual([
    false,
    true,
  ]);
  expect(dueHzOf(paced({ shape: 'bursts' }, { attempts: 875 }))).toBe(87.5);
});
