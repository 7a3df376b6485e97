import { describe, expect, it } from 'vitest';
import { defaultRetry } from '../contract/plan.js';
import { replayedArrivals } from './arrivals.js';
import { replayLines, replayName } from './replay-text.js';
import {
  busiestPart,
  chooseReplay,
  mostContendedPart,
  mostReplayedCommands,
  replayAt,
  requestAt,
  requestsOf,
} from './replay.js';
import type { TrafficFile } from './replay.js';

function fileOf(atMs: number[], keys: string, jobsMs?: number[]): TrafficFile {
  const traffic = {
    atMs: Float64Array.from(atMs),
    keys: keys.split(''),
    jobsMs: jobsMs ? Float64Array.from(jobsMs) : null,
    timeTexts: atMs.map((ms) => `t${ms}`),
    waitsMs: null,
    gaveUp: null,
    source: { columns: ['time', 'key'], isSpread: false },
  };
  return { file: '/logs/requests.csv', sha256: 'x', traffic };
}

const long = fileOf([0, 100_000, 100_000, 130_000, 159_999, 160_000], 'zabbcz', [1, 70, 10, 10, 30, 1]);

describe('the part', () => {
  it('is the earliest of the busiest periods, without its end', () => {
    expect(busiestPart([0, 10, 11, 20, 30, 31], 10)).toEqual({ first: 1, count: 2 });
  });

  it('is a short file as a whole, until the end of its last second', () => {
    const { replay, keys, hold } = chooseReplay(fileOf([0, 1, 2, 3, 4, 5, 6, 2000], 'abcdefff'));
    expect(replay).toMatchObject({ requests: 8, lengthMs: 3000, recordedHz: 2.667, busiestKeyShare: 3 / 8 });
    expect([replay.keyNames.join(''), replay.hasDurations, keys, hold]).toEqual(['fabcd', false, 6, null]);
    expect(replayName(replay)).toBe('requests.csv');
    expect(replayLines({ ...replay, isSpread: true })).toEqual([
      'replay of all of requests.csv: 8 requests in 3s (columns requested=time,key=key)',
      expect.stringContaining("the file's times are taken as those of the requests"),
      expect.stringContaining('whole seconds'),
    ]);
  });

  it('says how many lines of a log were skipped, and why', () => {
    const { replay } = chooseReplay(fileOf([0, 1], 'ab'));
    const where = { conditions: ['msg=lock request', 'user=ann@example.com'], leftOut: 7, unmatched: ['msg=x'] };
    const skippedMessages = [{ message: 'db query', lines: 2 }];
    expect(replayLines({ ...replay, where, skippedLines: 3, skippedMessages, isCutOff: true }).slice(2)).toEqual([
      "--where 'msg=lock request', 'user=?' left out 7 rows",
      'no row has msg=x',
      'skipped 3 lines without the key. With a key: "db query" (2)',
      'skipped the last line, because it is cut off',
    ]);
    const recorded = { waitMs: { mean: 1, p50: 1, p90: 1, p99: 1, max: 1 }, gaveUp: 0 };
    expect(replayLines({ ...replay, skippedLines: 2, hasDurations: true, recorded })).toContain(
      'skipped 2 lines without the key or a wait',
    );
    expect(replayLines({ ...replay, skippedLines: 1 })).toContain('skipped 1 line without the key');
    expect(replayLines({ ...replay, skippedLines: 1200, hasDurations: true })).toContain(
      'skipped 1,200 lines without the key or a duration',
    );
  });

  it('masks the names of its keys, but keeps them apart', () => {
    const file = fileOf([0, 1], 'ab');
    const keys = ['password=one', `redis://me:${'x'.repeat(300)}@db`, 'password=two'];
    const chosen = chooseReplay({ ...file, traffic: { ...file.traffic, keys, atMs: Float64Array.of(0, 1, 2) } });
    expect([chosen.keys, chosen.replay.keyNames]).toEqual([3, ['<1>***', 'redis://me:<2>', '<1>***']]);
  });

  it('keeps the plain words of its keys, and no address, phone number or session', () => {
    const file = fileOf([0, 1], 'ab');
    const keys = ['evt_1001', 'u:ann@example.com', 'u:bob@example.com', '+491701234567', 'sess_9f8a7b6c5d'];
    const { replay } = chooseReplay({ ...file, traffic: { ...file.traffic, keys, atMs: new Float64Array(5) } });
    expect(replay.keyNames).toEqual(['evt_1001', 'u:<1>', 'u:<2>', '<3>', 'sess_<4>']);
  });

  it('masks all keys of a column whose name suggests a secret', () => {
    const file = fileOf([0, 1], 'ab');
    const source = { columns: ['time', 'api_key'], isSpread: false };
    expect(chooseReplay({ ...file, traffic: { ...file.traffic, source } }).replay.keyNames).toEqual(['***', '***']);
  });

  it('has the recorded waits of its own requests', () => {
    const waits = { waitsMs: Float64Array.of(900, 40, 10, 30, 20, 900), gaveUp: Uint8Array.of(1, 1, 0, 0, 1, 1) };
    const { replay } = chooseReplay({ ...long, traffic: { ...long.traffic, ...waits } });
    const waitMs = { mean: 25, p50: 20, p90: 40, p99: 40, max: 40 };
    expect(replay.recorded).toEqual({ waitMs, curveMs: [], gaveUp: 2 });
    expect(replayLines({ ...replay, moment: 'released' }).slice(1)).toEqual([
      'each request starts at the time of its release, minus its duration and its wait',
      expect.stringMatching(/^2 requests gave up in the recording/),
    ]);
  });

  it('is the busiest minute of a long file, which alone decides the keys and the jobs', () => {
    const { replay, keys, hold } = chooseReplay(long);
    expect(replay).toMatchObject({ firstRequest: 1, requests: 4, keyNames: ['b', 'a', 'c'], hasDurations: true });
    expect([keys, replay.busiestKeyShare, hold?.holdMs]).toEqual([3, 0.583333, 30]);
    expect(hold?.holdSpread?.map(([, ms]) => ms)).toEqual([10, 10, 70, 70]);
    expect(replayName({ ...replay, speed: 2.304 })).toBe('busiest minute of requests.csv × 2.3');
    expect(replayLines({ ...replay, speed: 2, lengthMs: 5000, columns: [] })).toEqual([
      'replay of the busiest 5s of requests.csv, from t100000: 4 of 6 requests, at 2 times the recorded rate',
      expect.stringContaining('those of the requests'),
    ]);
  });

  it('counts requests if all jobs take no time', () => {
    const { replay, hold } = chooseReplay(fileOf([0, 1], 'ab', [0, 0]));
    expect([replay.busiestKeyShare, hold]).toEqual([0.5, { holdMs: 0 }]);
  });

  it('of the run without a lock begins where the most jobs overlap', () => {
    const file = fileOf([0, 1, 2, 3, 4, 500, 900, 950, 990, 1050, 1100], 'aabcdafffgh');
    const { replay } = chooseReplay(file);
    const requests = requestsOf(file.traffic, replay);
    expect(mostContendedPart(replay, requests, 60, 200)).toMatchObject({ firstRequest: 6, requests: 4 });
    expect(mostContendedPart(replay, requests, 0.5, 200)).toMatchObject({ firstRequest: 0, requests: 5 });
  });
});

describe('the schedule', () => {
  const recorded = chooseReplay(long).replay;

  it('scales the arrivals, but not the jobs', () => {
    const { replay, durationMs } = replayAt(recorded, 2 * recorded.recordedHz);
    const { atMs, keys, jobsMs } = requestsOf(long.traffic, replay);
    expect([durationMs, ...atMs]).toEqual([30_000, 0.0001, 0.0002, 15_000, 29_999.5]);
    expect([[...keys], [...jobsMs!]]).toEqual([
      [1, 0, 0, 2],
      [70, 10, 10, 30],
    ]);
    expect(replayAt(recorded, 1000).durationMs).toBe(1000);
  });

  it('gives each request to one worker, and identifies it by its time on a clock that has run for a year', () => {
    const { atMs } = requestsOf(long.traffic, recorded);
    const openMs = 3.1e10 + 0.123;
    const requestsOfWorker = (workerIndex: number): number[] => {
      const spec = { rateHz: 1, thinkMs: 0, workers: 3, workerIndex, startMs: 0, openMs, random: () => 0 };
      const arrivals = replayedArrivals({ ...spec, recorded: { atMs, endMs: 60_000 } });
      const due = arrivals.missed(openMs + 60_000);
      const slots = [arrivals.nextMs(0), arrivals.nextMs(0)];
      expect(slots.map((ms) => Math.round(ms - openMs))).toEqual([60_001, 60_101]);
      return [...due, slots[0]].map((ms) => requestAt(atMs, ms - openMs));
    };
    expect([0, 1, 2].map(requestsOfWorker)).toEqual([
      [0, 3, -1],
      [1, -1],
      [2, -1],
    ]);
    expect(requestAt(atMs, 5)).toBe(-1);
  });
});

it('allows a replay more commands only if lockbench polls for the lock', () => {
  expect([null, 3, 0].map((limit) => mostReplayedCommands({ ...defaultRetry, limit }))).toEqual([2.5e6, 2.5e6, 2e5]);
});
