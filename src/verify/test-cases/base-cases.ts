/**
 * Defines the base cases. Each is a simple test case, such as one holder and one waiting client. The search runs
 * each base case unchanged, and then again with faults injected.
 */
import type { Random } from '../../base/random.js';
import { faultKinds, lastMomentMs, lateMs, longMs } from './faults.js';
import { copiesOf, type LockProfile } from './history.js';
import type { ClientPlan, TestCaseFault, TestCase } from './test-case.js';

export interface BaseCase {
  readonly name: string;
  readonly testCase: TestCase;
  /** The processes into which the search injects faults. Empty if the search adds no faults to this test case. */
  readonly targets: readonly number[];
}

/** A TTL in ms that is longer than any client timeout. */
export const longTtlMs = 600_000;
const jobMs = 400;

/** The most jobs that one process queues in a base case. */
const mostLocalJobs = 12;

/** Returns the test case in which a minority of the servers is down for good. Its TTL outlasts every client timeout. */
export function deadMinorityTestCase(facts: LockProfile): TestCase {
  return {
    ttlMs: facts.followsTtl ? Math.max(longTtlMs, facts.ttlMs) : facts.ttlMs,
    seed: 0,
    clients: [{ process: 1, atMs: 0, jobMs }],
    rivals: [2],
    faults: [{ kind: 'minority-down', process: 1, step: 0, forMs: 10 * longMs(facts) }],
  };
}

/**
 * Returns jobs of one process that together outlast the lease, for a lock that passes its lease to a local waiter.
 * Each job ends before its first renewal is due.
 */
function shortLocalJobs({ leaseMs, renewal }: LockProfile): readonly ClientPlan[] {
  const ms = Math.round(
    Math.max(leaseMs / (mostLocalJobs - 2), Math.min(0.6 * leaseMs, 0.9 * (renewal?.everyMs ?? Infinity))),
  );
  const length = Math.min(mostLocalJobs, Math.ceil(leaseMs / ms) + 2);
  return Array.from({ length }, (_, at) => ({ process: 1, atMs: 5 * at, jobMs: ms }));
}

/** Returns the base cases that apply to a lock, the simplest ones first. */
export function baseCasesFor(facts: LockProfile): readonly BaseCase[] {
  const { leaseMs, canExtend, servers } = facts;
  const keepsLease = facts.renewal !== null || canExtend;
  const baseCase = (
    name: string,
    targets: readonly number[],
    clients: readonly ClientPlan[],
    rivals = [3, 4],
    more: Partial<TestCase> = {},
  ): BaseCase => ({
    name,
    targets,
    testCase: { ttlMs: facts.ttlMs, seed: 0, clients, rivals, faults: [], ...more },
  });
  const client = (process: number, atMs: number, ms = jobMs, more: Partial<ClientPlan> = {}): ClientPlan => ({
    process,
    atMs: Math.round(atMs),
    jobMs: Math.round(ms),
    ...more,
  });
  const extended = canExtend ? ({ extends: 'early' } as const) : {};
  const long = (process: number, atMs: number, ms: number, more: Partial<ClientPlan> = {}): ClientPlan =>
    client(process, atMs, ms, { ...extended, ...more });
  const fault = (kind: string, step: number, forMs: number): Pick<TestCase, 'faults'> => ({
    faults: [{ kind, process: 1, step, forMs }],
  });
  const late = client(1, 0, leaseMs + lateMs);
  const holder = client(2, 0);
  const waiter = client(1, 100, jobMs / 2);
  const longTtl = facts.followsTtl ? { ttlMs: Math.max(longTtlMs, facts.ttlMs) } : {};
  const onlyIf = (condition: boolean, ...some: readonly BaseCase[]): readonly BaseCase[] => (condition ? some : []);
  const queue = (length: number, ttlMs: number): BaseCase => {
    const ms = 0.9 * (facts.followsTtl ? ttlMs : leaseMs);
    return baseCase(
      'queue',
      [],
      Array.from({ length }, (_, at) => client(1 + (at % 4), 50 * at, ms)),
      [],
      { ttlMs },
    );
  };
  const baseCases = [
    baseCase('one-job', [1], [client(1, 0)], [2, 3]),
    // Force the lock's connection pool to use a second connection, by blocking the first one with a slow reply.
    ...onlyIf(
      facts.endsWithConnection === true,
      baseCase(
        'two-names-at-once',
        [],
        [client(1, 0, jobMs / 2, { lock: 1 }), client(1, 80, 2 * jobMs)],
        [2],
        fault('slow-answer', 1, 300),
      ),
    ),
    baseCase('waiter', [1, 2], [holder, waiter]),
    ...onlyIf(
      copiesOf(facts) > 2,
      baseCase('bare-majority', [1], [client(1, 0, 2 * jobMs)], [2, 3], fault('bare-majority', 0, 3 * leaseMs)),
    ),
    ...onlyIf(
      facts.renewal === null,
      baseCase('late-job', [1], [late], [2, 3]),
      baseCase('late-job-in-one-process', [1], [late], [1, 2]),
    ),
    ...onlyIf(
      keepsLease,
      baseCase('long-job', [1], [long(1, 0, 3 * leaseMs + (facts.renewal === null ? 0 : 16_000))], [2, 3]),
    ),
    ...onlyIf(
      facts.renewal === null,
      baseCase(
        'last-moment',
        [1],
        [canExtend ? client(1, 0, 1.5 * leaseMs, { extends: 'late' }) : client(1, 0, leaseMs - lastMomentMs)],
        [2, 3],
      ),
    ),
    // If a fault pauses the holder, the other client gets the lock and releases it again before the holder resumes.
    ...onlyIf(canExtend, baseCase('short-job-in-between', [1], [long(1, 0, 0.6 * leaseMs), client(2, 100, 50)], [])),
    baseCase('dead-holder', [1], [client(2, 0, 50, { end: 'dies' }), waiter]),
    baseCase('waiter-in-one-process', [1], [client(1, 0), waiter], [2, 3]),
    ...onlyIf(facts.runsJobs, baseCase('failed-job', [1], [client(1, 0, jobMs, { end: 'fails' }), client(2, 100)])),
    ...Array.from({ length: servers > 1 ? 6 : 2 }, (_, seed) =>
      baseCase(
        'same-moment',
        seed === 0 ? [1] : [],
        [1, 2, 1, 3].slice(0, 2 + seed).map((process) => client(process, 0, 50)),
        [4],
        { seed },
      ),
    ),
    baseCase(
      'two-names',
      [1],
      [
        keepsLease ? long(1, 0, 3 * leaseMs) : client(1, 0, 0.9 * facts.ttlMs),
        client(1, 100, 200, { lock: 1 }),
        long(1, 500, keepsLease ? 2 * leaseMs : 200, { lock: 1 }),
      ],
      [2, 3],
    ),
    // The holder releases the lock between the first and the second command of the waiting client.
    baseCase('just-released', [1], [client(2, 0, 200), waiter], [3, 4], fault('slow-answer', 1, 200)),
    ...onlyIf(
      keepsLease,
      baseCase('long-job-in-one-process', [1], [long(1, 0, 3 * leaseMs)], [1, 2]),
      baseCase('long-job-after-waiting', [], [long(2, 0, 1.5 * leaseMs), long(1, 100, 2.5 * leaseMs)]),
      baseCase('long-job-beside-waiter', [], [long(1, 0, 2.5 * leaseMs), client(1, 100)], [2, 3]),
      baseCase('dead-after-long-job', [], [long(1, 0, 1.5 * leaseMs, { end: 'dies' })], [2, 3]),
    ),
    // The first job loses its lease. That must leave nothing behind in the process that harms the second one.
    ...onlyIf(
      facts.renewal !== null,
      baseCase(
        'long-job-after-lost-lease',
        [],
        [long(1, 0, 2.5 * leaseMs), long(1, 4 * leaseMs, 2.5 * leaseMs)],
        [2, 3],
        fault('pause-holder', facts.firstJobStep ?? copiesOf(facts) + 1, leaseMs + lateMs),
      ),
    ),
    baseCase('short-jobs-in-one-process', [], shortLocalJobs(facts), [2]),
    baseCase('dead-after-other-job', [], [client(1, 0, 50), client(2, 200, 50, { end: 'dies' }), client(3, 400)], [4]),
    baseCase(
      'second-job',
      [],
      [client(1, 0, 50), client(1, 0.5 * leaseMs, 0.9 * facts.ttlMs), client(2, 0.5 * leaseMs + 100)],
    ),
    baseCase(
      'unusual-name',
      [],
      [client(1, 0, jobMs, { lock: 2, once: true }), client(2, 100, 50, { lock: 2, once: true })],
      [],
    ),
    ...onlyIf(facts.mayBeDown > 0, {
      name: 'minority-down-for-good',
      targets: [],
      testCase: deadMinorityTestCase(facts),
    }),
    baseCase(
      'long-idle-time',
      [],
      [client(1, 0, 50), client(1, Math.max(longMs(facts), facts.longestKeyMs + leaseMs))],
      [2, 3],
    ),
    baseCase(
      'very-long-job',
      [],
      [keepsLease ? long(1, 0, longMs(facts), { end: 'dies' }) : client(1, 0, longMs(facts))],
      [2, 3],
    ),
    baseCase(
      'long-outage',
      [],
      [client(1, 0, 50), client(1, 200)],
      [2, 3],
      fault('outage', copiesOf(facts) + 1, longMs(facts)),
    ),
    baseCase(
      'long-wait',
      [],
      [
        keepsLease ? long(2, 0, longMs(facts)) : client(2, 0, facts.followsTtl ? longTtlMs / 2 : 0.9 * facts.ttlMs),
        waiter,
      ],
      [3],
      keepsLease ? {} : longTtl,
    ),
    // The waiters arrive out of step with their turns, so that one of them has always just asked.
    ...onlyIf(
      facts.followsTtl && facts.showsLease && copiesOf(facts) === 1,
      baseCase(
        'busy-waiters',
        [],
        [client(1, 0, 11_000), ...Array.from({ length: 12 }, (_, at) => client(2 + at, 100 + 700 * at, 50))],
        [],
        { ...longTtl, ...fault('busy-processes', 0, 90_000) },
      ),
    ),
    // Without renewal, only several holders in a row let a client wait for longer than the TTL, until it gives up.
    ...onlyIf(
      !keepsLease && facts.endsWithConnection !== true,
      queue(12, facts.ttlMs),
      ...onlyIf(facts.followsTtl, queue(3, Math.max(80_000, facts.ttlMs))),
    ),
  ];
  return baseCases.filter(({ name }) => facts.isProgram !== true || !/in-one-process|two-names|queue/.test(name));
}

/**
 * Returns a test case with random clients, timings and faults.
 * @param kinds Names of the faults to choose from.
 */
export function randomTestCase(facts: LockProfile, kinds: readonly string[], random: Random): TestCase {
  const { leaseMs } = facts;
  const below = (count: number): number => Math.floor(random() * count);
  /** Returns a random time from 10 to `ms`, on a logarithmic scale so that short times are common too. */
  const upTo = (ms: number): number => Math.round(10 * (ms / 10) ** random());
  const clients = Array.from({ length: 2 + below(3) }, (): ClientPlan => {
    const end = ([facts.runsJobs ? 'fails' : undefined, 'dies'] as const)[below(10)];
    return {
      process: 1 + below(3),
      atMs: below(3) === 0 ? 0 : upTo(2 * leaseMs),
      jobMs: 20 + (below(2) === 0 ? upTo(leaseMs) : below(2 * leaseMs)),
      ...(below(8) === 0 ? { lock: 1 } : {}),
      ...(end === undefined ? {} : { end }),
      ...(facts.canExtend && below(2) === 0 ? { extends: below(3) === 0 ? 'late' : 'early' } : {}),
    };
  });
  const faults = Array.from({ length: kinds.length === 0 ? 0 : 1 + below(3) }, (): TestCaseFault => {
    const kind = kinds[below(kinds.length)]!;
    const { at, isForGood } = faultKinds[kind]!;
    const usualMs = faultKinds[kind]!.lasts?.({ beforeMs: leaseMs, afterMs: leaseMs }, facts) ?? 0;
    // Server faults keep their standard duration, because a different one would change what they test.
    const isFixed =
      usualMs === 0 || isForGood === true || ['servers', 'replicas'].includes(faultKinds[kind]!.needs ?? '');
    const forMs = Math.round(
      isFixed ? usualMs : below(2) === 0 ? upTo(usualMs) : 2 * random() * Math.min(usualMs, 2 * leaseMs),
    );
    return {
      kind,
      process: clients[below(clients.length)]!.process,
      step: at.includes('load') ? 0 : 1 + below(6 * copiesOf(facts)),
      forMs,
    };
  });
  return { ttlMs: facts.ttlMs, seed: 1 + below(1e6), clients, rivals: [1 + below(4), 4], faults };
}
