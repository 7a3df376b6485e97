import { expect, it } from 'vitest';
import type { FaultRecord, RunResult } from '../../contract/index.js';
import { linesOf } from '../shared/lines.testing.js';
import { faultAnswer } from './fault-answer.js';
import { outageNotes } from './outages.js';
import { overviewOf } from './overview.js';
import {
  etcd,
  failing,
  fault,
  freeKey,
  quorum,
  replicated,
  run,
  sentinel,
  series,
  type RunChanges,
} from './testing.js';
import { waitNotes } from './waits.js';
import { doubleGrantAnswer, nearServersAnswer, zoneMapOf, zonesAnswer, zoneSettingTexts, zonesTable } from './zones.js';

/** Creates a run of 10 s. A server is killed at 2 s, and the lock works again at `untilMs`. */
function hit(
  name: string,
  untilMs: number | null,
  changes: RunChanges = {},
  more: Partial<FaultRecord> = {},
): RunResult {
  const outages = untilMs === null ? [] : [{ round: 1, fromMs: 2000, untilMs, hasEnded: untilMs < 10_000 }];
  return run(name, {
    faults: [fault({ name: 'kill', servers: ['primary'], clients: [], startedMs: 2000, healedMs: null, ...more })],
    outages,
    ...changes,
  });
}
const [fine, back, stuck] = [hit('fine', null), hit('back', 5500), hit('stuck', 10_000)];
const split = hit('split', null, { cutOff: { clients: 4, ms: 1500 } });
const medians = (during: number) => ({ medianUs: { before: 300, during, after: 400 } });
const failedBefore = (before: number) => ({ failedShare: { before, during: 0.9, after: 0 } });

it.each<[string, ...RunResult[]]>([
  ['a had no outage', hit('a', null, {}, medians(900))],
  ['a had no outage, but its median wait rose from 300us to 901us', hit('a', null, {}, medians(901))],
  ['a had no outage, but 20 % of its requests failed', hit('a', null, failing(20), failedBefore(0))],
  ['a had no outage, but 20 % of its requests failed, also before it', hit('a', null, failing(20), failedBefore(0.1))],
  ['split had 4 of 16 clients cut off for 1.50s', split],
  ['back had an outage of 3.50s, and then recovered', back],
  ['stuck did not recover in the remaining 8.00s of the run', stuck],
  ['back and b had an outage, and then recovered', back, hit('b', 3000)],
  ['stuck did not recover in this run', back, stuck],
  ['stuck did not recover in this run', split, stuck],
  ['split had clients cut off', fine, split],
  ['stuck did not recover in this run, and only fine had no outage', fine, back, stuck],
  [
    'fine and a had no outage (but requests failed, also before it)',
    fine,
    hit('a', null, failing(20), failedBefore(0.1)),
  ],
  ['2 locks had no outage', fine, hit('a'.repeat(32), null)],
])('concludes that %s', (text, ...runs) => expect(faultAnswer(runs)).toEqual([`After the fault kill, ${text}.`]));

it('never shows a failure or an unfinished wait as a quick success', () => {
  const runs = [
    hit('a', 5500, failing(20), { ...medians(50), ...failedBefore(0) }),
    hit(
      'b',
      10_000,
      { harm: { words: 'updates lost', count: 3, costOnly: false } },
      { ...medians(7e6), openShare: { before: 0, during: 0.9, after: 0 } },
    ),
    split,
    hit('missed', null, {}, { effective: false }),
  ];
  const table = overviewOf(runs);
  expect(linesOf(table)).toEqual([
    'strategy | median wait: before | median wait: during | wait p99 | locks/s | outage | clients cut off | failed | held twice | damage',
    'a | 300us | failing [warning] | 41.2ms | 3,120 | 3.50s | none | 20 % [warning] | never [good] | none [good]',
    'b | 300us | ≥7.00s | 41.2ms | 3,120 | no recovery [warning] | none | 0 % | never [good] | 3 [violation]',
    'split | - | - | 41.2ms | 3,120 | none | 4 of 16 [warning] | 0 % | never [good] | none [good]',
    'missed | - | - | 41.2ms | 3,120 | not decided [warning] | none | 0 % | not decided [warning] | none',
  ]);
  expect(table.remarks).toEqual(['damage: updates lost.']);
  expect(
    waitNotes(runs, table.columns)
      .map(({ text }) => text)
      .join('\n'),
  ).toMatch(/^a and b: clients stop asking.*\nA wait also ends.*\n≥: at least.*$/);
});

it('says what the waits include', () => {
  const unsent = (count: number, surplus = 0): RunChanges => ({ unsent: { count, failed: 0, open: 0, surplus } });
  const few = (suggestedClients: number): RunChanges => ({ load: { ...fine.load, suggestedClients } });
  const textOf = (...runs: RunResult[]): string =>
    waitNotes(runs, [])
      .map(({ text }) => text)
      .join('\n');
  expect(textOf(run('a', unsent(30)), run('b', unsent(4)))).toContain('include 34 requests');
  expect(textOf(run('a', unsent(0, 5)), fine)).toContain('failures count at the earlier pace');
  expect(textOf(run('a', few(40)), run('b', few(90)), fine)).toMatch(/^a and b: .* Use -c 90\.$/);
  expect(textOf(stuck, run('a', failing(20)))).toBe('');
});

const crashed = { orphans: { count: 1, longestMs: 2000 } };
const zones = { roundTripsMs: [1, 30], servers: [['node 1', 'node 3'], ['node 2']], raisedMs: {} };

it.each<[RunResult, ...string[]]>([
  [back],
  [
    hit('a', 10_000, replicated),
    'nothing in this design promotes a replica. For one, use failover-sentinel or --fault',
  ],
  [hit('a', 10_000, { ...replicated, file: './lock.mjs' }), 'For one, use --fault'],
  [hit('a', 10_000, sentinel, { servers: ['primary', 'sentinel 1', 'sentinel 2'] }), '2 of the 3 sentinels were lost'],
  [hit('a', 10_000, quorum, { servers: ['1', '2', '3'] }), '3 of the 5 servers were lost'],
  [hit('a', 10_000, etcd, { servers: ['1', '2'] }), '2 of the 3 servers were lost'],
  [hit('a', 10_000, quorum, { servers: ['1', '2'] })],
  [hit('a', 5500, quorum, { servers: ['1', '2', '3'] })],
  [
    hit('a', 5500, { ...sentinel, zones: { ...zones, afterFault: { freeLockUs: 1, leader: null, elections: 2 } } }),
    'needed 2 elections',
  ],
  [hit('a', 4000, { ...crashed, keys: 2 }), 'lasts until its --ttl of 2s ends'],
  [hit('a', null, crashed)],
  [hit('a', null, { ...crashed, keys: 2 }), 'no outage while other keys work'],
  [hit('a', null, { ...crashed, keys: 2, claims: { ...fine.claims, expires: false } }), 'never expires'],
  [
    hit('a', 2250, { ...etcd, timerMs: 250 }),
    'A failover waits for a timer: a 250ms (default 1s).',
    "250ms here (the lock's option electionTimeout; its own default is 1s).",
  ],
  [hit('a', 2249, { ...etcd, timerMs: 250 })],
  [hit('a', 5500, { ...etcd, timerMs: 250 }, { healedMs: 5000 })],
  [hit('a', 5500, { ...etcd, timerMs: 250 }, { clients: ['worker 0'] })],
])('gives only proven reasons for the outage %#', (given, ...texts) => {
  expect(outageNotes([given]).map(({ text }) => text)).toEqual(
    texts.map((text): unknown => expect.stringContaining(text)),
  );
});

it('shows the loss of a zone in the table and on the map', () => {
  const placed = { zones, freeKey: freeKey(), freeLockUs: 1300, series: series([10, 20, 30, 40, 0]) };
  const moved = { ...zones, raisedMs: { electionTimeout: 300 }, afterFault: { freeLockUs: 61_000, leader: 'node 2' } };
  const runs = [
    hit('etcd', 5500, { ...placed, ...etcd, zones: moved, freeLockUs: 32_000 }, { zone: 1, healedMs: 7000 }),
    hit('failover', 10_000, { ...placed, ...replicated }, { zone: 1 }),
  ];
  expect(linesOf(zonesTable(runs))).toEqual([
    'strategy | free lock: before | free lock: after | jobs/s before | outage | failed | held twice',
    'etcd | 32.0ms | 61.0ms | 50.0 | 3.50s | 0 % | never',
    'failover | 1.30ms | - | 50.0 | no recovery [warning] | 0 % | not seen [warning]',
  ]);
  expect(zonesTable(runs).columns[1].cells.map(({ remark }) => remark)).toEqual(['led from zone 2', undefined]);
  expect(zoneMapOf(runs)).toMatchObject({
    lostZone: 0,
    faultTitle: 'the loss of zone 1 (kill)',
    designs: [
      {
        servers: [['node 1 (leader)', 'node 3'], ['node 2 (took over)']],
        course: { faultMs: [2000, 7000], outageMs: [2000, 5500], text: 'no lock for 3.50s' },
      },
      { servers: zones.servers, course: { faultMs: [2000, Infinity], outageMs: [2000, 10_000], text: 'no recovery' } },
    ],
  });
  expect([...zonesAnswer(runs), ...zoneSettingTexts(runs), ...doubleGrantAnswer(runs)]).toEqual([
    'With zones 1ms and 30ms away, a free lock takes 1.30ms with failover and 32.0ms with etcd (median).',
    'A lock whose release was lost can add its --ttl of 2s to an outage.',
    'Timeouts that are raised to fit the distances: etcd: electionTimeout=300ms.',
    expect.stringMatching(/^not seen: failover can still/),
  ]);
});

it('shows waits in zones without a fault, and warns that --latency is no distance between servers', () => {
  const calm = [run('a', { zones })];
  expect(linesOf(zonesTable(calm))).toEqual([
    'strategy | wait mean | wait p99 | jobs/s on one key | held twice',
    'a | 8.12ms | 41.2ms | 3,120 | never',
  ]);
  expect([zoneMapOf(calm).designs[0].course, zonesAnswer(calm), zoneSettingTexts(calm)]).toEqual([null, [], []]);
  expect(
    nearServersAnswer([run('a', { latencyMs: [5] }), run('b', { ...etcd, latencyMs: [0, 5] }), run('c', etcd)]),
  ).toEqual([expect.stringContaining('the servers of b are')]);
});
