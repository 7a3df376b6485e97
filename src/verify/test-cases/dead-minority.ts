/** Measures how long an acquire takes while a minority of the servers is down for good. */
import { formatMs } from '../../base/units.js';
import type { LockFinding } from '../../contract/index.js';
import { deadMinorityTestCase } from './base-cases.js';
import { knowsWriters, takenSpans, type LockProfile, type TestCaseHistory } from './history.js';
import type { TestCase } from './test-case.js';

/** An acquire that takes longer than this gets a warning. */
const slowMs = 2000;
/** If a shorter TTL cuts the time to less than this share, the lock's timeouts follow its TTL. */
const sameShare = 0.9;

type RunTestCase = (testCase: TestCase) => Promise<TestCaseHistory>;

/** Returns the time from the first call until the first job. Null if no job began before its lease had expired. */
function acquireMsIn(history: TestCaseHistory): number | null {
  const job = history.jobs.at(0);
  if (job === undefined) return null;
  const { call, enteredMs } = job;
  const isHeld = takenSpans(history, 0).some(({ fromMs, untilMs }) => fromMs <= enteredMs && enteredMs < untilMs);
  return isHeld || !knowsWriters(history, 0) ? enteredMs - call.calledMs : null;
}

/** Returns the warning `slow-without-minority`, or nothing. A second run shows whether a shorter TTL still works. */
export async function deadMinorityNotes(run: RunTestCase, facts: LockProfile): Promise<readonly LockFinding[]> {
  if (facts.mayBeDown === 0) return [];
  const testCase = { ...deadMinorityTestCase(facts), rivals: [] };
  const ms = acquireMsIn(await run(testCase));
  if (ms === null || ms <= slowMs) return [];
  const shorter = { ...testCase, ttlMs: Math.max(facts.ttlMs, Math.round(ms / 2)) };
  const shorterMs = shorter.ttlMs < Math.min(ms, testCase.ttlMs) ? acquireMsIn(await run(shorter)) : ms;
  if (shorterMs !== null && shorterMs < sameShare * ms) return [];
  const down = `${facts.mayBeDown} of ${facts.servers} servers ${facts.mayBeDown === 1 ? 'is' : 'are'} down`;
  const limit = shorterMs === null ? ', so a shorter TTL cannot work then' : '';
  const text = `while ${down}, an acquire takes ${formatMs(ms)}${limit}`;
  return [{ name: 'slow-without-minority', isMistake: false, ms: Math.round(ms), text }];
}
