/** From the records of two or three clients to the warnings about fairness. */
import { expect, it } from 'vitest';
import type { RawOptions } from '../../plan/options.js';
import { fault } from '../../reports/benchmark/testing.js';
import { assessResult } from '../metrics/status.js';
import { warningsOf } from '../../reports/benchmark/warnings.js';
import { resultOfRecords, type WrittenRequest, type WrittenRound } from './records.testing.js';
import { planOf } from './testing.js';

const job = (worker: number, at: number, wait = 1, key = 0): WrittenRequest => ({ worker, at, wait, key, hold: 100 });
const twice = [job(0, 100), job(0, 300)];
const unserved = (at: number, key = 0): WrittenRequest => ({ worker: 1, at, key, wait: 3000, refusal: 'cancelled' });

async function resultOf(rounds: readonly (readonly WrittenRequest[])[], options: RawOptions = {}) {
  const plan = await planOf({ strategy: 'single', workers: 3, contenders: 1, keys: 2, duration: '12s', ...options });
  const written = rounds.map((requests) => ({ ms: 2000, requests }));
  return resultOfRecords(plan, written);
}

it.each<[string, WrittenRequest[], number | null]>([
  ['waits while another acquires twice', [...twice, unserved(0)], null],
  ['is served only after the end', [...twice, job(1, 0, 2500)], null],
  ['gives up at once', [...twice, { worker: 1, at: 320, wait: 1, refusal: 'busy' }], null],
  ['waits for its turn in a queue', [job(0, 100), job(2, 110, 200), unserved(0)], 0],
  ['asks between the two acquires of another', [...twice, unserved(200)], 0],
  ['asks late, and is served after the end', [...twice, job(1, 1990, 50)], 0],
  ['waits for another key', [...twice, unserved(0, 1)], 0],
  ['is overtaken only after the end', [job(0, 100), job(0, 2100), unserved(0)], 0],
  ['is overtaken, and then acquires the lock', [...twice, job(1, 0, 600)], 0],
  ['never asks', twice, 0],
])(
  'in a short run, starvation is unknown (null) or ruled out (0) for a client that %s',
  async (_, requests, starved) => {
    expect((await resultOf([requests])).runs[0].fairness.starved).toBe(starved);
  },
);

it('starvation is unknown only if a client acquires the lock in no round of its workers', async () => {
  const [lost, won] = [[...twice, unserved(0)], [job(1, 100)]];
  const starvedIn = async (...rounds: WrittenRequest[][]): Promise<number | null> =>
    (await resultOf(rounds, { strategy: 'single,single-fenced' })).runs[0].fairness.starved;
  expect(await starvedIn(lost, lost, won)).toBe(0);
  expect(await starvedIn(lost, twice, twice)).toBeNull();
  // Each set of workers runs three rounds.
  expect(await starvedIn(won, won, won, lost, lost, lost)).toBeNull();
});

/** Clients 0 and 2 take turns, with one acquire every 20 ms. */
const turns = (ms: number): WrittenRequest[] =>
  Array.from({ length: ms / 20 }, (_, at) => ({ worker: 2 * (at % 2), at: 20 * at, wait: 1, hold: 10 }));
const timeouts = (fromMs: number, count: number, everyMs = 2000): WrittenRequest[] =>
  Array.from({ length: count }, (_, at) => ({ worker: 1, at: fromMs + everyMs * at, wait: 1990, refusal: 'busy' }));
const served = (at: number, wait = 1): WrittenRequest => ({ worker: 1, at, wait, hold: 1 });

async function runOf(rounds: readonly WrittenRound[], options: RawOptions = {}) {
  const load = { strategy: 'single', workers: 3, contenders: 1, keys: 2, duration: '12s', ...options };
  return resultOfRecords(await planOf(load), rounds);
}

it.each<[string, WrittenRequest[], number, number]>([
  ['is locked out after its first acquire', [served(14), ...timeouts(2000, 5)], 1, 9990],
  ['is locked out from the warm-up until it acquires', [...timeouts(-500, 5), served(9494)], 1, 9495],
  ['acquires between its timeouts', [...timeouts(0, 3), served(5994), ...timeouts(6000, 3)], 0, 5995],
  ['is idle between its timeouts', [served(14), ...timeouts(100, 4, 3000)], 0, 1990],
  [
    'waits for a key that nobody acquires',
    [served(14), ...timeouts(2000, 5).map((one) => ({ ...one, key: 1 }))],
    0,
    9990,
  ],
  ['is served only after the end', [served(14), served(3000, 9500)], 1, 9000],
  ['always waits briefly', [served(14), served(100, 314), served(500, 114)], 0, 314],
])('in a long run, a client that %s', async (_, requests, starved, longestStreakMs) => {
  const { runs } = await runOf([{ ms: 12_000, requests: [...turns(12_000), ...requests] }]);
  expect(runs[0].fairness).toMatchObject({ starved, longestStreakMs });
});

it('joins the rounds without an acquire into one streak', async () => {
  const lost = { ms: 3000, requests: [...turns(3000), unserved(0)] };
  const won = { ms: 3000, requests: [...turns(3000), served(0, 2994)] };
  const starvedIn = async (...rounds: WrittenRound[]): Promise<number | null> =>
    (await runOf(rounds, { strategy: 'single,single-fenced' })).runs[0].fairness.starved;
  expect(await starvedIn(lost, lost, lost)).toBe(1);
  expect(await starvedIn(lost, won, lost)).toBe(0);
});

it('counts no starvation after a fault has begun', async () => {
  const requests = [...turns(12_000), served(14), ...timeouts(2000, 5)];
  const starvedWith = async (startedMs: number | null): Promise<number | null> => {
    const faults = [{ record: fault({ startedMs }), preparationStartMs: startedMs }] as never;
    return (await runOf([{ ms: 12_000, requests, measured: { faults } }])).runs[0].fairness.starved;
  };
  expect([await starvedWith(2000), await starvedWith(11_000), await starvedWith(null)]).toEqual([0, 1, 1]);
});

it('does not pass a threshold on starvation if the run is too short to tell', async () => {
  const { runs } = await resultOf([[...twice, unserved(0)]], { threshold: 'starved==0' });
  expect(runs[0].thresholds).toMatchObject([{ ok: false, why: expect.stringContaining('too short') }]);
});

it('warns of unequal shares only if a client was overtaken, and no long streak explains them', async () => {
  const isWarned = async (request: WrittenRequest): Promise<boolean> => {
    const result = await runOf([{ ms: 4000, requests: [...turns(4000), request] }]);
    return warningsOf(result).some(({ text }) => text.includes('shared unevenly'));
  };
  // Jain's index is 0.67, so a streak of 16 % of the time explains it.
  expect(await isWarned(served(14))).toBe(false);
  expect(await isWarned(served(0, 614))).toBe(true);
  expect(await isWarned(served(0, 714))).toBe(false);
});

it('stores the share of the handoffs that the lock made without a server', async () => {
  const jobs = [0, 1, 2, 0, 1].map((worker, at) => job(worker, 200 * at));
  expect((await resultOf([jobs])).runs[0]).not.toHaveProperty('localHandoffShare');
  const result = await resultOf([jobs.with(2, { ...jobs[2], isLocalHandoff: true })]);
  expect(result.runs[0].localHandoffShare).toBe(0.25);
  const { warnings } = assessResult(result);
  expect(warnings).toContainEqual(expect.objectContaining({ code: 'local-handoffs', affectsStatus: false }));
});
