import { describe, expect, it } from 'vitest';
import type { FaultRecord, RunResult, Zones } from '../../contract/index.js';
import { linesOf } from '../shared/lines.testing.js';
import { control, etcd, failed, fault, freeKey, round, run, sentinel, series, type RunChanges } from './testing.js';
import {
  doubleGrantAnswer,
  nearServersAnswer,
  shareZones,
  zoneMapOf,
  zonesAnswer,
  zoneSettingTexts,
  zonesTable,
} from './zones.js';

const zones: Zones = { roundTripsMs: [1, 30], servers: [['one'], ['two', 'three']], raisedMs: {} };
const placed = (changes: RunChanges = {}): RunResult => run('a', { zones, repeats: [round(1, 9)], ...changes });
const kill = (changes: Partial<FaultRecord> = {}): FaultRecord =>
  fault({ name: 'kill', startedMs: 1000, healedMs: 4000, longestGap: null, ...changes });
const after = (leader: string | null, freeLockUs: number | null = 700): RunChanges => ({
  zones: { ...zones, afterFault: { freeLockUs, leader } },
});
const outage = (hasEnded: boolean): RunChanges => ({
  faults: [kill()],
  outages: [{ round: 1, fromMs: 1000, untilMs: 3000, hasEnded }],
});

it.each<[boolean, ...RunResult[]]>([
  [false],
  [false, run('b')],
  [false, placed(), run('b')],
  [false, placed(), placed({ zones: { ...zones, roundTripsMs: [13, 0] } })],
  [true, placed(), placed()],
])('runs share their zones: %s (case %#)', (areShared, ...runs) => expect(shareZones(runs)).toBe(areShared));

describe('the sentences about zones', () => {
  it('leave the run without a lock out of the times', () => {
    expect(zonesAnswer([placed({ freeLockUs: 1300 }), { ...control(1), zones, freeLockUs: 2 }])).toEqual([
      'With zones 1ms and 30ms away, a free lock takes 1.30ms with a (median).',
    ]);
  });

  it('warn of a second grant only where a failover can cause one, and none was seen', () => {
    const broken = placed({ ...sentinel, strategy: 'broken', verdicts: [failed('mutual-exclusion', 1)] });
    const safe = placed({ ...etcd, strategy: 'safe' });
    expect(doubleGrantAnswer([broken, safe])).toEqual([]);
    expect(doubleGrantAnswer([placed(sentinel), broken, safe])).toEqual([
      'not seen: a can still grant a lock twice, if a failover promotes a replica that lacks it.',
    ]);
  });

  it('suggest --zones if --latency has delayed only the clients', () => {
    expect(nearServersAnswer([run('a', { ...etcd, latencyMs: [0] })])).toEqual([]);
    expect(nearServersAnswer([run('a', { ...etcd, latencyMs: [5] })])).toEqual([
      '--latency delays only the clients: the servers of a are next to each other. To delay them too, use --zones.',
    ]);
  });

  it('list the raised timeouts of each lock, and the TTL only for an outage that ended', () => {
    const raised = (strategy: string, raisedMs: Zones['raisedMs']) =>
      placed({ strategy, zones: { ...zones, raisedMs } });
    expect(
      zoneSettingTexts([raised('x', { one: 300, two: 1500 }), placed(outage(false)), raised('y', { one: 40 })]),
    ).toEqual(['Timeouts that are raised to fit the distances: x: one=300ms, two=1.5s; y: one=40ms.']);
    expect(zoneSettingTexts([placed(outage(true)), placed()])).toEqual([
      'A lock whose release was lost can add its --ttl of 2s to an outage.',
    ]);
  });
});

describe('the table of zones', () => {
  const measured = { freeKey: freeKey(), freeLockUs: 1300 };

  it('has the free lock, the jobs and the verdict of a calm run', () => {
    expect(zonesTable([placed({ ...measured, keys: 4 })])).toEqual({
      kind: 'table',
      label: 'strategy',
      rows: [{ label: 'a' }],
      columns: [
        { title: 'free lock', head: ['free', 'lock'], cells: [{ text: '1.30ms', value: 1300 }] },
        { title: 'jobs/s on 4 keys', head: ['jobs/s', '4 keys'], rank: 1, cells: [{ text: '3,120', value: 3120.4 }] },
        { title: 'held twice', head: ['held', 'twice'], cells: [{ text: 'never', isGood: false }] },
      ],
      remarks: [],
    });
  });

  it('adds the waits at a given rate', () => {
    const load = { shape: 'rate', targetHz: 3120, achievedHz: 3120 };
    expect(linesOf(zonesTable([placed({ ...measured, load })]))[0]).toBe(
      'strategy | free lock | wait mean | wait p99 | jobs/s on one key | held twice',
    );
  });

  it('counts the jobs before the first fault, if a point has ended by then', () => {
    const faults = [kill({ startedMs: 1500 }), kill()];
    const runs = [faults, [kill({ startedMs: 499 })], []].map((some) =>
      placed({ ...measured, faults: some, series: series([10, 30, 90]) }),
    );
    expect(zonesTable(runs).columns[1]).toEqual({
      title: 'jobs/s before',
      head: ['jobs/s', 'before'],
      rank: 1,
      cells: [{ text: '40.0', value: 40 }, { text: '-' }, { text: '3,120', value: 3120.4 }],
    });
  });

  it('names the zone of the leader beside a time after the fault', () => {
    expect(zonesTable([after('one'), after(null), after('two', null)].map(placed)).columns[0]).toEqual({
      title: 'free lock after',
      head: ['free lock', 'after'],
      cells: [{ text: '700us', value: 700, remark: 'led from zone 1' }, { text: '700us', value: 700 }, { text: '-' }],
    });
  });
});

describe('the map of zones', () => {
  const designOf = (changes: RunChanges) => zoneMapOf([placed(changes)]).designs[0];

  it('has the distances between the zones, and no run without a lock', () => {
    expect(zoneMapOf([placed(), { ...control(1), zones }])).toMatchObject({
      roundTripsMs: [1, 30],
      betweenMs: [
        [0, 30],
        [30, 0],
      ],
      lostZone: null,
      designs: [{ label: 'a', servers: zones.servers, course: null }],
    });
  });

  it.each<[string, RunChanges]>([
    ['one (leader),two,three', { ...etcd, ...after('one') }],
    ['one,two,three', { topology: { ...etcd.topology, nodes: 1 } }],
    ['one,two,three', { topology: { kind: 'quorum', nodes: 3, replicas: 0 } }],
    ['one,two,three', { ...sentinel, ...after('one') }],
    ['one,two,three (took over)', { ...sentinel, ...after('three') }],
  ])('marks the servers %s (case %#)', (names, changes) => expect(designOf(changes).servers.join()).toBe(names));

  it('spans all faults, if one of them had an effect', () => {
    const missed = kill({ startedMs: 2000, healedMs: 6000, effective: false });
    const points = series([1, 2]);
    expect(designOf({ faults: [missed] }).course).toBeNull();
    expect(designOf({ faults: [missed, kill()], series: points }).course).toEqual({
      series: points,
      faultMs: [1000, 6000],
      outageMs: null,
      text: 'no outage',
    });
  });
});
