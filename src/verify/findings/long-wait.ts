/**
 * Evaluates a bug that needs a wait longer than the TTL. The search uses a short TTL, which almost any lock can wait
 * for. With the TTL that the user runs, the lock may always give up earlier, and the bug is then only a warning.
 */
import { formatMs, formatSettingMs } from '../../base/units.js';
import { isBugName } from '../../contract/finding-names.js';
import { evaluate } from '../test-cases/evaluate.js';
import type { Job, LockProfile, TestCaseHistory } from '../test-cases/history.js';
import { jobAfterLongWait, longestWaitMs, waitMsOf, wholeTtlShare } from '../test-cases/long-wait.js';
import type { TestCase } from '../test-cases/test-case.js';
import type { Violation } from '../test-cases/violation.js';
import { passesWithout, type Replayer } from './condition.js';

export interface LongWait {
  readonly waitMs: number;
  /** The result of the replays with the user's TTL. Missing if there were none, or if they explain nothing. */
  readonly withUserTtl?: { readonly ttlMs: number; readonly longestWaitMs: number; readonly isReachable: boolean };
}

/** A wait of this share of the TTL stays below the TTL, even if one more retry delay is added. */
const shortWaitShare = 0.6;
/** The replays try this many lengths of the wait, because a lock that gives up starts a new call. */
const waitLengths = 10;

/** Returns the index of the planned client that ran a job, or -1. */
function clientIndexOf({ clients }: TestCase, { calls, startMs }: TestCaseHistory, { call }: Job): number {
  const askedMs = (calls.find(({ client }) => client === call.client) ?? call).calledMs - startMs;
  const candidates = clients.filter(
    ({ process, lock = 0, atMs }) => process === call.process && lock === call.lock && atMs <= askedMs + 1,
  );
  return clients.indexOf(candidates.toSorted((a, b) => b.atMs - a.atMs)[0]);
}

function withArrival(testCase: TestCase, index: number, atMs: number): TestCase {
  const { clients } = testCase;
  return { ...testCase, clients: clients.with(index, { ...clients[index], atMs: Math.max(0, Math.round(atMs)) }) };
}

/** Returns the test case with another TTL, and with all its times in the same proportion to that TTL. */
function scaledTo(ttlMs: number, testCase: TestCase): TestCase {
  const scaled = (ms: number): number => Math.round((ms * ttlMs) / testCase.ttlMs);
  return {
    ...testCase,
    ttlMs,
    clients: testCase.clients.map((one) => ({ ...one, atMs: scaled(one.atMs), jobMs: scaled(one.jobMs) })),
    faults: testCase.faults.map((one) => ({ ...one, forMs: scaled(one.forMs) })),
  };
}

function factsAt(ttlMs: number, facts: LockProfile): LockProfile {
  const factor = ttlMs / facts.ttlMs;
  const { renewal } = facts;
  return {
    ...facts,
    ttlMs,
    leaseMs: facts.leaseMs * factor,
    renewal: renewal && { ...renewal, everyMs: renewal.everyMs * factor, lastsMs: renewal.lastsMs * factor },
  };
}

/**
 * Returns true if the violation disappears once no client waits for a whole TTL. A client that arrives later can
 * overtake another one, which then has the long wait, so each client may need a later arrival in turn.
 */
async function passesWithShortWaits(
  original: TestCase,
  originalHistory: TestCaseHistory,
  violation: Violation,
  { runTestCase, strict }: Replayer,
): Promise<boolean> {
  let [testCase, history] = [original, originalHistory];
  let shown: Violation | undefined = violation;
  for (let moved = 0; shown !== undefined && moved < original.clients.length; moved += 1) {
    const job = jobAfterLongWait(history, shown);
    const index = job === undefined ? -1 : clientIndexOf(testCase, history, job);
    if (job === undefined || index < 0) return false;
    testCase = withArrival(testCase, index, job.enteredMs - history.startMs - shortWaitShare * testCase.ttlMs);
    history = await runTestCase(testCase);
    if (passesWithout(violation, history, strict)) return true;
    shown = evaluate(history, strict).violations.find(({ rule }) => rule === violation.rule);
  }
  return false;
}

/** Returns undefined unless a client waited for longer than the TTL, and the test case passes with a shorter wait. */
export async function provenLongWait(
  testCase: TestCase,
  history: TestCaseHistory,
  violation: Violation,
  replayer: Replayer,
): Promise<LongWait | undefined> {
  const { strict, userTtlMs = 0 } = replayer;
  const job = isBugName(violation.name) ? jobAfterLongWait(history, violation) : undefined;
  const index = job === undefined ? -1 : clientIndexOf(testCase, history, job);
  if (job === undefined || index < 0) return undefined;
  const enteredMs = job.enteredMs - history.startMs;
  if (!(await passesWithShortWaits(testCase, history, violation, replayer))) return undefined;
  const waitMs = waitMsOf(job);
  if (userTtlMs <= testCase.ttlMs || !history.facts.followsTtl) return { waitMs };

  const factor = userTtlMs / testCase.ttlMs;
  const scaled = scaledTo(userTtlMs, testCase);
  const replays = Array.from({ length: waitLengths }, (_, at) => {
    const arrivalMs = enteredMs - waitMs * (1 - at / waitLengths);
    return withArrival({ ...scaled, seed: testCase.seed + at }, index, factor * arrivalMs);
  });
  // One more replay keeps the original wait, in case the bug depends on that time and not on the TTL.
  const longJob = { ...testCase.clients[index], jobMs: scaled.clients[index].jobMs };
  replays.push({ ...testCase, ttlMs: userTtlMs, clients: testCase.clients.with(index, longJob) });
  let longestMs = 0;
  for (const one of replays) {
    const replay = await replayer.runTestCase(one, factsAt(userTtlMs, history.facts));
    longestMs = Math.max(longestMs, longestWaitMs(replay));
    // A call that gives up after a whole TTL would have succeeded if the holder had released the lock just before.
    if (longestMs >= wholeTtlShare * userTtlMs)
      return { waitMs, withUserTtl: { ttlMs: userTtlMs, longestWaitMs: longestMs, isReachable: true } };
    if (!passesWithout(violation, replay, strict)) return { waitMs };
  }
  return { waitMs, withUserTtl: { ttlMs: userTtlMs, longestWaitMs: longestMs, isReachable: false } };
}

export function longWaitTrigger({ waitMs }: LongWait, ttlMs: number): string {
  return `an acquire that waits for longer than the TTL: here ${formatMs(waitMs)}, with the simulation's TTL of ${formatSettingMs(ttlMs)}`;
}

export function longWaitNote({ withUserTtl }: LongWait): string | undefined {
  if (withUserTtl === undefined) return undefined;
  const option = `--ttl ${formatSettingMs(withUserTtl.ttlMs)}`;
  const longest = formatMs(withUserTtl.longestWaitMs);
  if (withUserTtl.isReachable) return `with ${option}, an acquire can also wait that long: one waited ${longest}`;
  return `it did not happen with ${option}, because no acquire waited for more than ${longest}. It becomes a bug if you shorten the TTL or let the lock wait longer`;
}
