/** The test cases of the events that need an exact moment. */
import { lateMs } from '../verify/test-cases/faults.js';
import { copiesOf, type LockProfile } from '../verify/test-cases/history.js';
import type { ClientPlan, TestCaseFault, TestCase } from '../verify/test-cases/test-case.js';
import type { SimulatedEvent } from './event-names.js';

/** The times are irregular, so that no interval of polling meets all releases at the same phase. */
const waitsMs = [60, 239, 571];
const waiter = { process: 2, atMs: 200, jobMs: 50 };
/** The answer outlasts the usual timeouts of clients, and the lease outlasts the answer. */
const lateAnswer = { forMs: 12_000, ttlMs: 30_000 };

function testCaseOf(
  { ttlMs }: LockProfile,
  holder: Partial<ClientPlan>,
  ...faults: readonly TestCaseFault[]
): TestCase {
  return { ttlMs, seed: 0, clients: [{ process: 1, atMs: 0, jobMs: 50, ...holder }, waiter], rivals: [], faults };
}

/** Shows at which step the first job begins. */
export const trialTestCase = (facts: LockProfile): TestCase => testCaseOf(facts, {});

/** Delays the answer of each server to the last request before the job. */
function lateAnswerTestCase(facts: LockProfile, jobStep: number): TestCase {
  const { followsTtl, endsWithConnection, leaseMs } = facts;
  const copies = copiesOf(facts);
  const isFixed = !followsTtl && endsWithConnection !== true;
  const forMs = Math.min(lateAnswer.forMs, isFixed ? Math.round(0.75 * leaseMs) : Infinity);
  const first = Math.max(1, jobStep - copies);
  const faults = Array.from({ length: copies }, (_, at) => ({
    kind: 'slow-answer',
    process: 1,
    step: first + at,
    forMs,
  }));
  return {
    ...testCaseOf(facts, { once: true }, ...faults),
    ttlMs: Math.max(facts.ttlMs, isFixed ? 0 : lateAnswer.ttlMs),
  };
}

export function testCasesOf(event: SimulatedEvent, facts: LockProfile, jobStep: number): readonly TestCase[] {
  const inJob = (kind: string, forMs: number): TestCaseFault => ({ kind, process: 1, step: jobStep, forMs });
  const leaseMs = Math.round(facts.leaseMs);
  switch (event) {
    case 'waiter':
      return waitsMs.map((ms) => testCaseOf(facts, { jobMs: waiter.atMs + ms }));
    case 'lock lost': {
      const holder = { jobMs: 3 * leaseMs + 5000, ...(facts.canExtend && { extends: 'early' as const }) };
      return [testCaseOf(facts, holder, inJob('outage', leaseMs + lateMs))];
    }
    case 'acquire times out':
      return [lateAnswerTestCase(facts, jobStep)];
    case 'one copy lost':
      return [testCaseOf(facts, { jobMs: 800 }, inJob('restart-empty', 20))];
    case 'one clock jumps':
      return [testCaseOf(facts, { jobMs: 800 }, inJob('clock-jump', 0))];
  }
}
