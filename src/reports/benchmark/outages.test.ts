import { expect, it } from 'vitest';
import type { FaultRecord, RunResult } from '../../contract/index.js';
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
import { afterFaultCell, zoneMapOf, zoneSettingTexts } from './zones.js';
import { noFailoverTexts, outageNotes } from './outages.js';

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

it('says what the waits include', () => {
  const unsent = (count: number, surplus = 0): RunChanges => ({ unsent: { count, failed: 0, open: 0, surplus } });
  const few = (suggestedClients: number): RunChanges => ({ load: { ...fine.load, suggestedClients } });
  const textOf = (...runs: RunResult[]): string =>
    waitNotes(runs, [])
      .map(({ text }) => text)
      .join('\n');
  expect(textOf(run('a', unsent(30)), run('b', unsent(4)))).toContain('add 34 requests');
  expect(textOf(run('a', unsent(0, 5)), fine)).toContain('counted at the request rate from before it');
  expect(textOf(run('a', few(40)), run('b', few(90)), fine)).toMatch(/^a and b: .* Use -c 90\.$/);
  expect(textOf(stuck, run('a', failing(20)))).toBe('');
});

const crashed = { orphans: { count: 1, longestMs: 2000 } };
const zones = { roundTripsMs: [1, 30], servers: [['node 1', 'node 3'], ['node 2']], raisedMs: {} };

it.each<[RunResult, ...string[]]>([
  [back],
  [
    hit('a', 10_000, replicated),
    'nothing in this design promotes a replica. To test a failover, use failover-sentinel or --fault',
  ],
  [hit('a', 10_000, { ...replicated, file: './lock.mjs' }), 'To test a failover, use --fault'],
  [hit('a', 10_000, sentinel, { servers: ['primary', 'sentinel 1', 'sentinel 2'] }), '2 of the 3 sentinels were lost'],
  [hit('a', 10_000, quorum, { servers: ['1', '2', '3'] }), '3 of the 5 servers were lost'],
  [hit('a', 10_000, etcd, { servers: ['1', '2'] }), '2 of the 3 servers were lost'],
  [hit('a', 10_000, quorum, { servers: ['1', '2'] })],
  [hit('a', 5500, quorum, { servers: ['1', '2', '3'] })],
  [
    hit('a', 5500, { ...sentinel, zones: { ...zones, afterFault: { freeLockUs: 1, leader: null, elections: 2 } } }),
    'needed 2 elections',
  ],
  [hit('a', 4000, { ...crashed, keys: 2 }), 'until its TTL of 2s expires'],
  [hit('a', null, crashed)],
  [hit('a', null, { ...crashed, keys: 2 })],
  [hit('a', 4000, { ...crashed, keys: 2, claims: { ...fine.claims, expires: false } }), 'never expires'],
  [
    hit('a', 2250, { ...etcd, timerMs: 250 }),
    'The outage includes the failure detection timeout: a 250ms (default 1s).',
    "250ms here (lock option electionTimeout; the server's default is 1s).",
  ],
  [hit('a', 2249, { ...etcd, timerMs: 250 })],
  [hit('a', 5500, { ...etcd, timerMs: 250 }, { healedMs: 5000 })],
  [hit('a', 5500, { ...etcd, timerMs: 250 }, { clients: ['worker 0'] })],
])('gives only proven reasons for the outage %#', (given, ...texts) => {
  expect([...noFailoverTexts(given), ...outageNotes([given]).map(({ text }) => text)]).toEqual(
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
  expect(runs.map((one) => afterFaultCell(one).remark)).toEqual(['leader in zone 2', undefined]);
  expect(zoneMapOf(runs)).toMatchObject({
    lostZone: 0,
    faultTitle: 'the loss of zone 1 (kill)',
    designs: [
      {
        servers: [['node 1 (leader)', 'node 3'], ['node 2 (took over)']],
        course: { faultMs: [2000, 7000], outageMs: [2000, 5500], text: 'outage of 3.50s' },
      },
      { servers: zones.servers, course: { faultMs: [2000, Infinity], outageMs: [2000, 10_000], text: 'no recovery' } },
    ],
  });
  expect(zoneSettingTexts(runs)).toEqual([
    expect.stringContaining('TTL of 2s'),
    expect.stringContaining('increased these timeouts'),
  ]);
});
