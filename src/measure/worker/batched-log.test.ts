import { expect, it } from 'vitest';
import type { AcquireOutcome } from '../../contract/index.js';
import { BatchedLog } from './batched-log.js';
import { ContenderLog } from './contender-log.js';
import { atMs, clientId, granted, key, leaseUntil, openRecords, timeout } from './contender.testing.js';
import type { ReleaseKind } from './tally.js';

type Steps = (log: ContenderLog) => void;

const lease = leaseUntil(900);
const ordinary = { ...granted(lease), decidedMs: 200 };
const begin = (log: ContenderLog, ms: number): void => atMs(ms, () => log.begins(key, ms * 1e6));

function acquire(log: ContenderLog, ms: number, outcome: AcquireOutcome = ordinary): void {
  begin(log, ms);
  atMs(ms + 0.25, () => {
    log.answered(outcome);
    if (outcome.kind === 'granted') log.leaves(outcome.grant, Infinity);
  });
}

function request(log: ContenderLog, ms: number, outcome?: AcquireOutcome, kind: ReleaseKind = 'released'): void {
  acquire(log, ms, outcome);
  atMs(ms + 0.75, () => log.releaseEnded(kind));
}

function requests(log: ContenderLog, fromMs: number, count: number, everyMs = 1): void {
  for (let at = 0; at < count; at += 1) request(log, fromMs + at * everyMs);
}

async function recordsOf(isBatched: boolean, steps: Steps) {
  const { context, rows, counts, latencySums, outcomes, live } = await openRecords();
  const log = isBatched ? new BatchedLog(context, clientId, true) : new ContenderLog(context, clientId, false, true);
  steps(log);
  const { openNs, freeNs, measured, isAcquiring } = log;
  const state = { openNs, freeNs, measured, isAcquiring };
  return { rows, counts: counts(), latencies: latencySums(), outcomes: outcomes(), live: live(), state };
}

it.each<[string, Steps]>([
  ['more requests than fit in a batch', (log) => requests(log, 210, 70)],
  ['a retry', (log) => request(log, 210, { ...ordinary, tries: 3 })],
  ['a queue', (log) => request(log, 210, { ...ordinary, queued: true })],
  ['a local handoff', (log) => request(log, 210, { ...ordinary, isLocalHandoff: true })],
  ['an unknown time of the attempt', (log) => request(log, 210, { ...ordinary, roundMs: null })],
  ['an expired grant', (log) => request(log, 210, { ...granted(leaseUntil(210.1)), decidedMs: 210.2 })],
  ['a lost lock', (log) => request(log, 210, ordinary, 'lost')],
  ['a refusal', (log) => acquire(log, 210, { kind: 'refused', why: 'busy', tries: 1 })],
  ['a timeout', (log) => acquire(log, 210, { kind: 'unknown', failure: timeout, tries: 1 })],
  ['an error', (log) => [begin(log, 210), atMs(211, () => log.threw(new Error('broken')))]],
  ['an acquire that hangs', (log) => [begin(log, 210), atMs(800, () => log.abandon())]],
  ['a release that hangs', (log) => [acquire(log, 210), atMs(800, () => log.abandon())]],
])('records what the usual log records, after %s', async (_, last) => {
  const steps: Steps = (log) => {
    // These requests begin in the warm-up, and end in the measurement.
    requests(log, 95, 10);
    last(log);
    log.catchUp();
  };
  const usual = await recordsOf(false, steps);
  expect(usual.rows.length).toBeGreaterThanOrEqual(10);
  expect(await recordsOf(true, steps)).toEqual(usual);
});

it('counts nothing until a batch is full or old, and keeps the history open until then', async () => {
  const rowsAfter = async (count: number, everyMs: number) => {
    const { rows, state } = await recordsOf(true, (log) => requests(log, 200, count, everyMs));
    return [rows.length, state.openNs];
  };
  expect(await rowsAfter(31, 1)).toEqual([0, 200.25e6]);
  expect(await rowsAfter(32, 1)).toEqual([32, Infinity]);
  expect(await rowsAfter(2, 60)).toEqual([2, Infinity]);
});

it('shows a running call at once, so that the round waits for it', async () => {
  const acquiring = await recordsOf(true, (log) => begin(log, 200));
  expect([acquiring.live, acquiring.state]).toEqual([
    { pending: 1 },
    expect.objectContaining({ isAcquiring: true, measured: true }),
  ]);
  expect((await recordsOf(true, (log) => acquire(log, 200))).live).toEqual({ releasing: 1 });
});
