/**
 * Runs one client with a clock that only the test moves, so that each latency has an exact answer. The event loop never
 * runs while the clock is replaced, so timers of other tests cannot see that clock. All times are in ms.
 */
import { vi } from 'vitest';
import { Lease } from '../../../strategies/shared/lease.js';
import { CancelSource, noCancel } from '../../base/cancel.js';
import { delay, nowMs } from '../../base/clock.js';
import { nextTurn } from '../../base/event-loop-turn.js';
import {
  rowFlags,
  type AcquireOutcome,
  type Failure,
  type Grant,
  type LockSession,
  type Plan,
  type StrategyPlan,
  type Workload,
} from '../../contract/index.js';
import { readConflicts } from '../record/cell.js';
import type { Row } from '../record/chunks.js';
import { at } from '../record/counters.js';
import { omit } from '../../base/omit.js';
import { exactSumNs } from '../record/histogram.js';
import { outcomeIndex } from '../record/request-log.js';
import { allocateShared, controlOf, liveIndex, windowIndex } from '../record/shared.js';
import { Contender } from './contender.js';
import type { Triggers } from './triggers.js';
import {
  openResource,
  openWorkerContext,
  type RecordedRequest,
  type WorkerContext,
  type WorkerResource,
} from './worker-context.js';

export const clientId = 1;
export const key = 2;
export const timeout: Failure = { code: 'TIMEOUT', fate: 'maybe-executed', message: 'no answer' };

const defaultPlan = {
  seed: 1,
  workers: 1,
  contenders: 4,
  keys: 3,
  keyChoice: 'uniform',
  keyPrefix: 'test:',
  workload: 'hold',
  holder: 'guarded',
  warmupMs: 70,
  durationMs: 10_000,
  ttlMs: 100,
  waitMs: 500,
  holdMs: 40,
  faults: [],
  operations: null,
  extendEveryMs: null,
  maxExtensions: 10,
  lateEvery: null,
};

export const leaseUntil = (ms: number): Lease => new Lease(`test:${key}`, 'token', ms, 0, 77n);

export function granted(grant: Grant): Extract<AcquireOutcome, { kind: 'granted' }> {
  return { kind: 'granted', grant, tries: 1, roundMs: 2, decidedMs: nowMs() };
}

/** Calls `action` while the clock shows `ms`. A spy would be too slow, because this runs for each step of a record. */
export function atMs<T>(ms: number, action: () => T): T {
  const { hrtime } = process;
  process.hrtime = Object.assign((): [number, number] => [0, ms * 1e6], { bigint: () => hrtime.bigint() });
  try {
    return action();
  } finally {
    process.hrtime = hrtime;
  }
}

function readableRow(row: Row) {
  const flags = Object.entries(rowFlags).filter(([, bit]) => (row.flags & bit) !== 0);
  return {
    key: row.key,
    contender: row.contender,
    sendDelay: row.sendDelayNs / 1e6,
    acquire: row.acquireNs / 1e6,
    enter: row.enterNs / 1e6,
    leave: row.leaveNs / 1e6,
    validUntil: row.validUntilNs / 1e6,
    release: row.releaseNs / 1e6,
    flags: flags.map(([name]) => name),
  };
}

function withoutZeros<T>(items: Readonly<Record<string, T>>, valueOf: (item: T) => number): Record<string, number> {
  const values = Object.entries(items).map(([name, item]) => [name, valueOf(item)] as const);
  return Object.fromEntries(values.filter(([, value]) => value !== 0));
}

/** Opens the records of a worker that measures from 100 to 10,100 ms. Their readers leave out values that are 0. */
export async function openRecords(settings: Partial<Plan> = {}, lock: Partial<StrategyPlan> = {}) {
  const plan = { ...defaultPlan, ...settings };
  const shared = allocateShared(plan);
  const { window } = controlOf(shared);
  window[windowIndex.openNs] = 100e6;
  window[windowIndex.closeNs] = 10_100e6;
  const task = {
    plan,
    shared,
    index: 0,
    strategy: { options: {}, claims: {}, ...lock },
    historyFile: null,
    resource: null,
  } as never;
  const parts = { resource: await openResource(task, () => {}), recorder: null, cancel: noCancel, session: {} };
  const opened = await openWorkerContext(task, parts as never, () => Infinity);
  const rows: ReturnType<typeof readableRow>[] = [];
  const writer = { ...opened.writer, add: (row: Row) => void rows.push(readableRow(row)) };
  const context: WorkerContext = { ...opened, writer };
  const { columns, tally, cells } = context;
  return {
    context,
    tally,
    rows,
    counts: () => withoutZeros(at, (index) => columns.measured[index]),
    countsWithWarmup: () => withoutZeros(at, (index) => columns.all[index]),
    live: () => withoutZeros(omit(liveIndex, 'waitingNs', 'unfinishedWaitNs'), (index) => columns.live[index]),
    latencySums: () => withoutZeros({ ...columns.histograms, cycle: columns.cycles }, (one) => exactSumNs(one) / 1e6),
    outcomes(): Record<string, number> {
      const [{ slots }] = tally.requests.list();
      return withoutZeros(outcomeIndex, (index) => slots.reduce((sum, slot) => sum + slot.outcomes[index], 0));
    },
    doubleGrants: () => readConflicts(shared).doubleGrants,
    /** Lets another client enter the lock now. Returns the clients that it finds inside with a valid lease. */
    enterAsRival(): number[] {
      cells.enter(key, clientId + 1, Infinity);
      return readConflicts(shared).conflicts.map(({ insideContender }) => insideContender);
    },
  };
}

export type Records = Awaited<ReturnType<typeof openRecords>>;

interface RunningClient extends Records {
  readonly client: Contender;
  readonly ending: CancelSource;
  readonly cancel: CancelSource;
}

/** By default, the client asks at 200, gets the lock at 210 with a lease until 300, leaves at 250 and is free at 255. */
export interface Scenario extends Partial<Pick<LockSession, 'acquire' | 'release' | 'extend'>> {
  readonly plan?: Partial<Plan>;
  readonly strategy?: Partial<StrategyPlan>;
  /** Whether the load has a fixed schedule. Default: true */
  readonly open?: boolean;
  readonly plannedMs?: readonly number[];
  readonly until?: (ms: number) => Promise<void | 'recalled'>;
  readonly section?: Workload['section'];
  readonly nextJobMs?: () => number;
  readonly recordedAt?: (ms: number) => RecordedRequest | null;
  readonly resource?: Partial<WorkerResource>;
  readonly triggers?: Pick<Triggers, 'active' | 'sent' | 'granted' | 'watch' | 'ended'>;
  readonly isTraced?: boolean;
  readonly mayHaveStalledSince?: (ms: number) => boolean;
  /** Actions of the test, by their time. */
  readonly at?: Readonly<Record<number, (running: RunningClient) => unknown>>;
}

export function answerAfter<const T>(ms: number, answer: T): () => Promise<T> {
  return () => delay(ms).then(() => answer);
}

export function throwAfter(ms: number): () => Promise<never> {
  return () => delay(ms).then(() => Promise.reject(new TypeError('broken')));
}

export async function grantSoon(): Promise<AcquireOutcome> {
  const lease = leaseUntil(nowMs() + defaultPlan.ttlMs);
  await delay(10);
  return granted(lease);
}

const holdAndUpdate: Workload['section'] = (_, guard, { holdMs }) => guard.pause(holdMs).then(() => 1);

const maxTimers = 1000;

/** Runs `action` and all its timers with a clock that starts at 0. */
export async function withFakeTimers(action: () => Promise<void>): Promise<void> {
  // Callers of `nextTurn` share a promise, which must not be waiting for a real timer.
  await nextTurn();
  vi.useFakeTimers({ toFake: ['hrtime', 'setTimeout', 'clearTimeout', 'setImmediate'] });
  try {
    let hasEnded = false;
    const result = action();
    void Promise.allSettled([result]).then(() => (hasEnded = true));
    for (let timer = 0; timer < maxTimers; timer += 1) {
      await new Promise((resolve) => process.nextTick(resolve));
      if (hasEnded && vi.getTimerCount() === 0) return await result;
      vi.advanceTimersToNextTimer();
    }
    throw new Error('the client does not end');
  } finally {
    vi.useRealTimers();
  }
}

/** Runs a client until it has no planned request left. `calls` lists what it has called, such as "200 acquire". */
export async function runClient(scenario: Scenario = {}) {
  const records = await openRecords(scenario.plan, scenario.strategy);
  const [ending, cancel] = [new CancelSource(), new CancelSource()];
  const calls: string[] = [];
  const trace: string[] = [];
  function listed<Args extends unknown[], Result>(name: string, call: (...args: Args) => Result) {
    return (...args: Args): Result => {
      calls.push(`${nowMs()} ${name}`);
      return call(...args);
    };
  }
  const recorder = { step: (ns: number, ...words: string[]) => trace.push([ns / 1e6, ...words].join(' ')) };
  const context = {
    ...records.context,
    ending,
    cancel,
    session: {
      acquire: listed('acquire', scenario.acquire ?? grantSoon),
      release: listed('release', scenario.release ?? answerAfter(5, { kind: 'released' })),
      extend: listed('extend', scenario.extend ?? answerAfter(3, { kind: 'refused' })),
    },
    workload: { section: listed('work', scenario.section ?? holdAndUpdate) },
    nextJobMs: scenario.nextJobMs ?? null,
    mayHaveStalledSince: scenario.mayHaveStalledSince ?? (() => false),
    resource: { ...records.context.resource, ...scenario.resource },
    triggers: scenario.triggers ?? { active: false },
    recorder: scenario.isTraced === true ? recorder : null,
  };
  const plannedMs = [...(scenario.plannedMs ?? [200])];
  /** The times that the client gives to its schedule, as the end of its previous request. */
  const freeMs: number[] = [];
  const nextMs = (ms: number): number => {
    freeMs.push(ms);
    return plannedMs.shift() ?? Infinity;
  };
  const until = (ms: number): Promise<void | 'recalled'> => {
    if (ms === Infinity) return Promise.resolve(ending.cancel());
    return scenario.until?.(ms) ?? delay(ms - nowMs());
  };
  const schedule = {
    open: scenario.open ?? true,
    arrivals: { nextMs, missed: () => [] },
    until,
    recordedAt: scenario.recordedAt,
  };
  await withFakeTimers(async () => {
    const client = new Contender(context as never, clientId, schedule, () => key);
    const actions = Object.entries(scenario.at ?? {}).map(async ([ms, action]) => {
      await delay(Number(ms));
      action({ ...records, client, ending, cancel });
    });
    await Promise.all([client.run(), ...actions]);
  });
  return { ...records, calls, trace, freeMs };
}
