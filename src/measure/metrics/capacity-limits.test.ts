import { describe, expect, it } from 'vitest';
import type { PlannedRequests } from '../../contract/index.js';
import { latency, point, quorum, run, series, type RunChanges } from '../../reports/benchmark/testing.js';
import { callsLoad, hotKey } from './call-figures.testing.js';
import {
  backlogGrows,
  ceilingOf,
  highestCarried,
  keyLimitHz,
  keyLimitOf,
  lostShare,
  standingQueueOf,
} from './capacity.js';

const { claims } = run('a');
const atRate = (targetHz: number): RunChanges => ({ load: { shape: 'rate', targetHz, achievedHz: targetHz } });

it('loses no share of no requests', () => expect(lostShare([])).toBe(0));

describe('the highest rate of the hottest key', () => {
  it('grows with the number of keys', () => expect(keyLimitHz({ keys: 4, holdMs: 20 })).toBe(200));

  it.each<[string, RunChanges, number]>([
    ['jobs of 2 ms', {}, 500],
    ['the workload hold', { workload: 'hold' }, 500],
    ['a workload that skips jobs', { workload: 'dedup' }, Infinity],
    ['a workload of the user', { workload: './counter' }, Infinity],
    ['another workload of the user', { workload: 'hold.mjs' }, Infinity],
    ['no lock', { claims: { ...claims, exclusion: false } }, Infinity],
    ['jobs as long as the lease', { holdMs: 2000 }, 0.5],
    ['jobs that outlast the lease', { holdMs: 2500 }, Infinity],
    ['a lease that the lock renews', { holdMs: 2500, claims: { ...claims, lease: 'renewed' } }, 0.4],
    ['an extended lease', { holdMs: 2500, latencyUs: { extend: latency(1, 2, 3) } }, 0.4],
    [
      'a few jobs that outlast the lease',
      {
        holdSpread: [
          [0, 1],
          [0.5, 2],
          [1, 2001],
        ],
      },
      Infinity,
    ],
    ['calls', { calls: callsLoad({ hottestKeys: [hotKey(100, 0.25), hotKey(150, 0.5), hotKey(null, 1)] }) }, 300],
  ])('with %s', (_, changes, hz) => expect(keyLimitOf(run('a', changes))).toBe(hz));
});

it.each<[string, RunChanges, number, string]>([
  ['16 clients', {}, 500, 'keys'],
  ['6 clients, which just fill the key', { contenders: 6 }, 500, 'keys'],
  ['3 clients', { contenders: 3 }, 250, 'clients'],
  ['a key for each client', { keyChoice: 'own', contenders: 12 }, 1000, 'clients'],
  ['a workload that skips jobs', { workload: 'dedup' }, 1600, 'clients'],
  ['a rate, which has no pauses', { ...atRate(100), keys: 8, contenders: 3 }, 1500, 'clients'],
  ['a rate that the keys rule out', { ...atRate(4000), keys: 8, contenders: 3 }, 4000, 'keys'],
  ['calls', { contenders: 1, calls: callsLoad({ hottestKeys: [hotKey(900, 1)] }) }, 900, 'keys'],
])('jobs of 2 ms and pauses of 10 ms have a ceiling with %s', (_, changes, hz, of) => {
  expect(ceilingOf(run('a', changes))).toEqual({ hz, of });
});

it.each<[string, RunChanges, number]>([
  ['a closed loop', { load: run('a').load }, 0],
  ['calls', { calls: callsLoad() }, 0],
  ['retries alone', { commandsPerGrant: null }, 50],
  ['two commands on each of five servers', { ...quorum, tries: 0, commandsPerGrant: 10 }, 0],
  ['more commands on five servers', { ...quorum, tries: 0, commandsPerGrant: 11 }, 50],
])('the standing queue with %s', (_, changes, length) => {
  expect(standingQueueOf(run('a', { ...atRate(100), ...changes }))).toBe(length);
});

describe('a backlog', () => {
  /** Each point has 100 requests. The quickest takes 1 ms, and the average one 9 ms. */
  const pointsOf = (backlogs: readonly number[], planned: Partial<PlannedRequests> = {}) =>
    backlogs.map((backlog, at) => point(at + 1, { backlog, meanUs: 9000, ...planned }));

  it.each<[number[], Partial<PlannedRequests>, boolean]>([
    [[10, 20], {}, false],
    [[0, 3, 6], {}, true],
    [[0, 2, 60], {}, false],
    [[0, 3, 5], {}, false],
    [[0, 50, 60], {}, true],
    [[0, 50, 59], {}, false],
    [[0, 10, 30], { asked: 1000 }, true],
    [[0, 10, 29], { asked: 1000 }, false],
    [[0, 0, 0, 10, 90, 20, 20], {}, true],
    [[0, 0, 10, 20, 12, 90], {}, false],
    [[0, 0, 10, 20, 40, 39], {}, false],
    [[0, 10, 20], { meanUs: 1500 }, false],
    [[0, 10, 20], { meanUs: 1501 }, true],
    [[0, 10, 20], { meanUs: null, minUs: null }, false],
  ])('of %j with %j grows: %s', (backlogs, planned, grows) => {
    expect(backlogGrows(pointsOf(backlogs, planned))).toBe(grows);
  });

  it('compares the middle third with the quickest request of all', () => {
    const [first, ...others] = pointsOf([0, 10, 20], { minUs: 9000 });
    expect(backlogGrows([point(1), ...others])).toBe(true);
    expect(backlogGrows([first, ...others])).toBe(false);
    expect(backlogGrows([point(1, { minUs: null }), ...others])).toBe(false);
  });

  it('grows if some requests of the middle third never end', () => {
    const points = pointsOf([0, 0, 10, 20, 30, 40], { meanUs: 1000 });
    expect(backlogGrows(points.with(2, point(3, { backlog: 10, open: 1 })))).toBe(true);
  });

  it('must end above the standing queue', () => {
    expect([19, 20].map((queue) => backlogGrows(pointsOf([0, 10, 20]), queue))).toEqual([true, false]);
  });

  it('is unknown in an earlier result', () => expect(backlogGrows(series([1, 2, 3]))).toBe(false));
});

it.each([
  [null, [850, 723, 614, 522, 444]],
  [700, [850, 723]],
  [850, []],
])('the search below 1,000 per second, with %s known, tries %j', async (knownHz, rates) => {
  const tried: number[] = [];
  const carries = (hz: number): Promise<boolean> => {
    tried.push(Math.round(hz));
    return Promise.resolve(false);
  };
  expect(await highestCarried(1000, knownHz, carries)).toBe(knownHz);
  expect(tried).toEqual(rates);
});
