import { expect, it } from 'vitest';
import type { Comparison, MachineResult, RunResult } from '../../contract/index.js';
import { linesOf, remarksOf } from '../shared/lines.testing.js';
import { costsAnswer, costsOf } from './costs.js';
import { figuresOf } from './figures.js';
import { machinesOf } from './machines.js';
import { overviewOf } from './overview.js';
import { speedAnswer, useShare } from './speed.js';
import { survivalOf, untriedAnswer } from './survival.js';
import { control, etcd, failing, fault, freeKey, latency, quorum, result, round, run, sentinel } from './testing.js';

const single = run('single', { freeKey: freeKey(), freeLockUs: 200 });
const redlock = run('redlock', {
  ...quorum,
  freeKey: freeKey({ commandsPerGrant: 10, clientCpuUs: 310, throughputHz: 2500 }),
  freeLockUs: 560,
});
const raft = run('etcd', {
  ...etcd,
  durability: 'quorum fsync',
  freeKey: freeKey({ acquireWaits: 2, commandsPerGrant: 3 }),
  freeLockUs: 4000,
});

it('adds 1 ms for each round trip: 1.56 ms is 30 % more than 1.2 ms', () => {
  const runs = [redlock, single, raft, control(1)];
  expect(costsOf(runs).flatMap(linesOf)).toEqual([
    'strategy | free lock, light load | round trips to lock | to lock and unlock: commands | to lock and unlock: client CPU | to lock and unlock: busiest server CPU | 1 ms away (estimate)',
    'redlock | 560us | 1 | 10 | 310us | 30.0us | 1.6ms',
    'single | 200us | 1 | 2 | 70.0us | 30.0us | 1.2ms',
    'etcd | 4.00ms | 2 | 3 | 70.0us | 30.0us | -',
  ]);
  expect(costsAnswer(runs)).toEqual([
    'redlock and single need one round trip; etcd needs 2 round trips, so 1 ms away redlock and single differ by about 30 % (estimate).',
    'For each lock, redlock sends 5 times the commands of single.',
    'There is no estimate for etcd, whose servers can also wait for each other.',
  ]);
});

it.each<[string, Partial<RunResult>]>([
  ['they differ by less than 10 %', { freeLockUs: 250 }],
  ['they differ by a factor of about 2.0', { freeLockUs: 1400 }],
  ['need one round trip for a free lock.', { latencyMs: [5], ...etcd }],
])('says of two locks with equal commands: %s', (text, more) => {
  expect(costsAnswer([single, { ...single, ...more }])).toEqual([expect.stringContaining(text)]);
});

const slow = run('b', { waitUs: latency(30_000, 1, 1) });

it.each<[RunResult[], ...string[]]>([
  [
    [single],
    'single: a free lock takes one round trip: 200us here (median), and an estimated 1.2ms with the servers 1 ms away.',
  ],
  [
    [run('old', { freeKey: freeKey({ acquireWaits: null }) })],
    'old: with 16 busy clients, a lock takes 600us here (median).',
  ],
  [[{ ...single, freeKey: freeKey({ standstillMs: 900 }) }]],
  [[run('a'), control(1)], 'a: 16 clients get 3,120 locks per second, after a mean wait of 8.12ms.'],
  [
    [run('a', { ...failing(7), contenders: 1 })],
    'a: 1 client gets 3,120 locks per second, but 7.0 % of the requests failed.',
  ],
  [[run('a', { faults: [fault()] })]],
  [[slow, run('a'), run('c')], 'Under this load, the mean wait is from 8.12ms with a to 30.0ms with b.'],
  [[run('a', failing(7)), slow], 'The share of failed requests is 0 % with b and 7.0 % with a.'],
])('tells the speed of the runs %#', (runs, ...texts) => expect(speedAnswer(result(runs))).toEqual(texts));

function ranked(
  other: string,
  low: number | null,
  high = 0,
  measurement: Comparison['measurement'] = 'hot',
): Comparison {
  return { measurement, fastest: 'a', other, ratio: low === null ? null : { estimate: low, low, high } };
}

it.each<[string, Partial<RunResult>, ...Comparison[]]>([
  [
    'When 16 clients compete for the same lock, a is 1.11 to 1.27 times as fast as b and 2.8 to 3.4 times as fast as c.',
    {},
    ranked('b', 1.11, 1.27),
    ranked('c', 2.81, 3.44),
  ],
  [
    'When 16 clients compete for 3 locks, this run shows no clear difference in locks per second between a and b.',
    { keys: 3 },
    ranked('b', 1.05, 9),
  ],
  [
    'Without contention, with clients and servers on 8 shared cores, a is 2.0 to 3.0 times as fast as b. The clients of stuck got no locks in most rounds or in all. In this run, a is not clearly faster than c. This run is too short to compare the speed of a and d.',
    { keyChoice: 'own', nodes: 5 },
    ranked('b', 2, 3),
    ranked('c', 1, 3),
    ranked('d', null),
    ranked('stuck', null),
  ],
  [
    'Without contention, this run shows no clear difference in the time to get a lock between a and b.',
    { nodes: 4 },
    ranked('b', 1, 2, 'free'),
  ],
  // Jobs of 2 ms allow 500 locks per second on one key.
  [
    'Under this load, the locks per second are 0 with stuck and 250 with a. The one key allows at most 500 locks per second. For the top speed, use --hold 0 --think 0.',
    { throughputHz: 250 },
    ranked('b', 2, 3),
  ],
])('ranks: %s', (text, more, ...comparisons) => {
  const environment = {
    ...result([]).environment,
    servers: [{ name: 'primary', version: '7', mode: 'process', settings: {} }],
  };
  const runs = [run('a', { throughputHz: 249, ...more }), run('stuck', { throughputHz: 0 })];
  expect(speedAnswer(result(runs, { comparisons, environment }))).toEqual([text]);
});

it('counts the acquire and the release as time in which a key is used', () => {
  expect(useShare(run('a', { throughputHz: 100, keys: 2 }))).toBeCloseTo((100 * 0.002802) / 2, 5);
});

it('shows what each design is built to survive, beside its speed', () => {
  const runs = [
    run('setnx', { claims: { ...single.claims, expires: false } }),
    run('failover', { ...sentinel, durability: 'fsync every second' }),
    redlock,
    raft,
  ];
  expect(
    survivalOf([...runs, control(1)])
      .flatMap(linesOf)
      .slice(1),
  ).toEqual([
    'setnx | no: locked for ever [warning] | no: no locks [warning] | has none',
    'failover | yes | by a failover | no: can grant twice [warning]',
    'redlock | yes | yes: 2 of 5 | needs none',
    'etcd | yes | yes: 1 of 3 | yes',
  ]);
  expect(untriedAnswer(runs)[0]).toMatch(
    / By design, setnx can stay locked after a crash, and failover can grant twice\.$/,
  );
  expect(linesOf(figuresOf(runs)).map((line) => line.split(' | ').slice(1, 4).join())).toEqual([
    'servers,servers: may be down,servers: durability',
    '1,0,none',
    '3+3,0,1s',
    '5,2,none',
    '3,1,quorum',
  ]);
  expect(linesOf(overviewOf([runs[0], { ...redlock, contenders: 4, repeats: [round(1, 9)] }]))).toEqual([
    'strategy | free key: lock p50 | free key: lock p99 | free key: locks/s | under load: wait mean | under load: wait p99 | under load: locks/s | held twice',
    'setnx | - | - | - | 8.12ms | 41.2ms | 3,120 | never',
    'redlock | 600us | 1.50ms | 2,500 | 8.12ms | 41.2ms | 3,120 | never',
  ]);
});

it('has a row for each machine', () => {
  const near: MachineResult = {
    name: 'near',
    throughputHz: 120,
    waitUs: latency(900, 1, 1),
    acquireUs: latency(400, 1, 1),
    roundTripsUs: [310, null, 150],
    clockErrorMs: 2,
  };
  const spread = run('a', { machines: [near, { ...near, name: 'far', roundTripsUs: [null], clockErrorMs: 7 }] });
  const [table] = machinesOf([spread]);
  expect(linesOf(table)).toEqual([
    'machine | locks/s | wait p50 | acquire p50 | nearest server | farthest server',
    'near | 120 | 900us | 400us | 150us | 310us',
    'far | 120 | 900us | 400us | - | -',
  ]);
  expect(remarksOf(table)[0]).toContain('at most 7.00ms');
  expect(machinesOf([spread, single])[0].rows[0].label).toBe('a: near');
});
