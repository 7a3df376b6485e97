/** Replays a model of a lock that loses its renewal after a long wait, and that gives up after a fixed time. */
import { describe, expect, it } from 'vitest';
import { faultKinds } from '../test-cases/faults.js';
import type { LockProfile, TestCaseHistory } from '../test-cases/history.js';
import { outcomeOf } from '../test-cases/outcome.js';
import { parseTestCase, testCaseText, type TestCase } from '../test-cases/test-case.js';
import { Written } from '../test-cases/written.testing.js';
import { Findings, type TestCaseTracer } from './findings.js';
import { tracedRunOf } from './traced-run.js';

interface Lock {
  readonly givesUpMs: number;
  /** Default: if the wait was longer than the TTL */
  readonly fails?: (waitMs: number, testCase: TestCase) => boolean;
  readonly followsTtl?: boolean;
}

const planOf = (text: string): TestCase => parseTestCase(`ttl=1000,${text}`, Object.keys(faultKinds));
const waiting = planOf('p1@0+1500,p2@100+2500');
const factsOf = ({ followsTtl = true }: Lock) => ({
  followsTtl,
  renewal: { everyMs: 500, requests: ['PEXPIRE'], lastsMs: 65_000 },
});

/** A holds the lock first. B waits for it, and calls again whenever its call has given up. */
function historyOf(lock: Lock, testCase: TestCase, facts: Partial<LockProfile> = factsOf(lock)): TestCaseHistory {
  const { givesUpMs, fails = (waitMs, { ttlMs }) => waitMs > ttlMs } = lock;
  const [holder, ...waiters] = testCase.clients;
  // The model runs only the waiter that arrives first.
  const [waiter = { atMs: 0 }] = waiters.toSorted((a, b) => a.atMs - b.atMs);
  const enteredMs = Math.max(holder.jobMs, waiter.atMs) + 2;
  const written = new Written(facts, enteredMs + 100);
  written
    .takes('A', 0, holder.jobMs + 10)
    .works('A', 1, holder.jobMs, { calledMs: 0 })
    .deletes('A', holder.jobMs + 1);
  const refused = { client: 'B', process: 2, lock: 0, isLast: false, hasJob: false, error: null };
  let calledMs = waiter.atMs;
  for (; enteredMs - calledMs > givesUpMs; calledMs += givesUpMs)
    written.history.calls.push({ ...refused, calledMs, returnedMs: calledMs + givesUpMs });
  const isAborted = fails(enteredMs - calledMs, testCase);
  written.holds('B', enteredMs - 1, enteredMs + 2, { calledMs, isAborted }).deletes('B', enteredMs + 3);
  return { ...written.history, ttlMs: testCase.ttlMs };
}

function traced(
  lock: Lock,
  userTtlMs?: number,
  testCase = waiting,
  replays: [TestCase, LockProfile | undefined][] = [],
) {
  const runTestCase = (one: TestCase, facts?: LockProfile): Promise<TestCaseHistory> => {
    replays.push([one, facts]);
    return Promise.resolve(historyOf(lock, one, facts));
  };
  return tracedRunOf(testCase, historyOf(lock, testCase), { strict: {}, lockFile: null, userTtlMs, runTestCase });
}

const findingOf = async (lock: Lock, userTtlMs?: number) => (await traced(lock, userTtlMs)).findings[0].finding;

describe('a bug that needs a wait longer than the TTL', () => {
  it('names the wait and the TTL of the simulation as its trigger', async () => {
    expect((await findingOf({ givesUpMs: 2000 })).explanation?.trigger).toBe(
      "An acquire that waits for longer than the TTL: here 1.40s, with the simulation's TTL of 1s. No fault was injected",
    );
  });

  it("is a warning with its condition if the lock gives up before the user's TTL", async () => {
    expect(await findingOf({ givesUpMs: 2000 }, 5000)).toMatchObject({
      name: 'renewal-missing-after-wait',
      isMistake: false,
      story: { mistake: null },
      explanation: { note: expect.stringMatching(/^It did not happen with --ttl 5s, .* more than 2\.00s\./) },
    });
  });

  it('is a warning too if another client has the long wait once the first one arrives later', async () => {
    const { findings } = await traced({ givesUpMs: 2000 }, 5000, planOf('p1@0+1500,p2@100+2500,p2@200+2500'));
    expect(findings[0].finding.isMistake).toBe(false);
  });

  it.each<[string, Lock, number | undefined]>([
    ['the user gave no TTL', { givesUpMs: 2000 }, undefined],
    ["the user's TTL is no longer than that of the simulation", { givesUpMs: 2000, fails: (ms) => ms > 1400 }, 1000],
    ['the lock ignores the TTL', { givesUpMs: 2000, followsTtl: false }, 5000],
    ["the lock waits for far longer than the user's TTL", { givesUpMs: 30_000 }, 5000],
    ["the lock gives up at about the user's TTL", { givesUpMs: 4750 }, 5000],
    ['a shorter wait fails too', { givesUpMs: 2000, fails: (ms, { ttlMs }) => ttlMs === 1000 && ms > 500 }, 5000],
    ['a wait of most of the TTL is enough', { givesUpMs: 4500, fails: (ms, one) => ms > 0.8 * one.ttlMs }, 5000],
    ['it depends on the wait alone', { givesUpMs: 2000, fails: (ms) => ms > 1400 && ms < 1404 }, 8001],
  ])('stays a bug if %s', async (_, lock, userTtlMs) => {
    expect(await findingOf(lock, userTtlMs)).toMatchObject({ isMistake: true, story: { mistake: 'renewal-stops' } });
  });

  it("says that the lock can wait for the user's TTL", async () => {
    expect((await findingOf({ givesUpMs: 6000 }, 5000)).explanation?.note).toBe(
      'With --ttl 5s, an acquire can also wait that long: one waited 6.00s',
    );
  });

  it('is replayed with all times in proportion to the TTL', async () => {
    const replays: [TestCase, LockProfile | undefined][] = [];
    await traced({ givesUpMs: 2000 }, 5000, planOf('p1@0+1500,p2@100+2500,slow-answer@p1.1+20'), replays);
    const scaled = replays.filter(([{ ttlMs }]) => ttlMs === 5000);
    expect(scaled.slice(0, 2).map(([one]) => testCaseText(one))).toEqual([
      'ttl=5000,p1@0+7500,p2@500+12500,slow-answer@p1.1+100',
      'ttl=5000,seed=1,p1@0+7500,p2@1201+12500,slow-answer@p1.1+100',
    ]);
    expect(testCaseText(scaled.at(-1)![0])).toBe('ttl=5000,p1@0+1500,p2@100+12500,slow-answer@p1.1+20');
    expect(scaled[0][1]).toMatchObject({ ttlMs: 5000, leaseMs: 5000, renewal: { everyMs: 2500, lastsMs: 325_000 } });
  });
});

describe('the search', () => {
  async function search(lock: Lock, ...testCases: TestCase[]): Promise<Findings> {
    const outcome = (one: TestCase) => outcomeOf(one, historyOf(lock, one), {}, 1);
    const tracer: TestCaseTracer = {
      time: 'virtual',
      facts: new Written(factsOf(lock)).history.facts,
      runTestCases: (all) => Promise.resolve(all.map(outcome)),
      trace: (one) => traced(lock, 5000, one),
    };
    const findings = new Findings(tracer, { isUnread: true });
    for (const testCase of testCases)
      await findings.follow([{ suspect: outcome(testCase).suspects[0], testCase, baseCase: 'one', isBaseCase: true }]);
    return findings;
  }

  it('goes on after such a warning', async () => {
    const findings = await search({ givesUpMs: 2000 }, waiting);
    expect([findings.hasBug, findings.all.map(({ isMistake }) => isMistake)]).toEqual([false, [false]]);
  });

  it('does not let the warning hide a bug of the same name that needs no long wait', async () => {
    const lock: Lock = { givesUpMs: 2000, fails: (ms, { ttlMs, clients }) => ms > ttlMs || clients[1].jobMs === 77 };
    const findings = await search(lock, waiting, planOf('p1@0+500,p2@100+77'));
    expect([findings.hasBug, findings.all.map(({ isMistake }) => isMistake)]).toEqual([true, [true]]);
  });
});
