import { expect, it } from 'vitest';
import { markOf } from '../../base/placeholders.js';
import type { TrafficEvent } from '../worker/traffic-log.js';
import { collect } from './collect.js';
import { JobOverlaps } from './job-overlaps.js';
import { measuredRoundOf } from './records.testing.js';
import { trafficOfRound, trafficOfRun } from './seen-traffic.js';
import { planOf } from './testing.js';

it('cuts the excerpt of a round from its longest outage', async () => {
  const plan = await planOf({ strategy: 'single', workers: '1', contenders: '2', duration: '4s' });
  const events: TrafficEvent[] = [
    {
      kind: 'command',
      client: null,
      key: 0,
      startNs: 3e9,
      endNs: 3e9,
      text: 'GET KEY',
      server: 1,
      reply: 'nil',
      repeats: 0,
    },
  ];
  const measured = await measuredRoundOf(
    { ...plan, resource: 'none' },
    {
      ms: 4000,
      requests: [{ worker: 0, at: 10, wait: 1 }],
      reports: [{ activity: { acquiredAgoMs: null, clients: [], events } }],
    },
  );
  const { round } = collect(measured, {
    keysLeft: [],
    hasWaiters: false,
    unreachable: [],
    disturbances: [],
    doubts: [],
  });
  const spans = [
    { fromMs: 100, untilMs: 500 },
    { fromMs: 1000, untilMs: 3000 },
    { fromMs: 3200, untilMs: 3800 },
  ];
  const outages = spans.map((span) => ({ ...span, silentServers: [] })) as unknown as typeof round.outages;
  expect(
    trafficOfRound({ ...round, outages, nodeNames: ['master 1', 'master 2'] }, measured, new JobOverlaps(1)).excerpts,
  ).toMatchObject([
    { kind: 'outage', fromMs: 1000, untilMs: 3000, lines: [{ atMs: 2000, text: 'GET KEY → nil, on master 2' }] },
  ]);
});

it('adds up a hidden common key only where it is equal, and keeps no mark of it', () => {
  const profileOf = (value: string) => {
    const commonKey = { key: `k:${markOf(value)}`, count: 5 };
    return {
      profile: { jobs: 5, kinds: [{ command: 'GET', count: 5, refused: 0, failed: 0, replyUs: 1, commonKey }] },
    };
  };
  const { jobs, kinds } = trafficOfRun(['a', 'a', 'b'].map(profileOf)).profile!;
  expect([jobs, kinds[0].commonKey]).toEqual([15, { key: 'k:?', count: 10 }]);
});
