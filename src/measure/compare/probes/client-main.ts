/** Entry point of a child process that does the steps of a probe with a user's lock, or counts its costs. */
import { lockServersAt } from '../../../backends/registry.js';
import { every, nowMs } from '../../../base/clock.js';
import { loadSqlParser } from '../../../base/sql/parse-sql.js';
import { LockbenchError, type ModuleLock } from '../../../contract/index.js';
import { probeSizes } from '../../../contract/probes.js';
import { nameServers } from '../../../verify/own-lock/named-servers.js';
import { countJobs, forward } from '../real-costs/count-jobs.js';
import { JobRequests } from '../real-costs/job-requests.js';
import { acquire, tryLock, type Release } from '../real-costs/take-lock.js';
import type { LockSource } from '../../../verify/real-time/protocol.js';
import { countWaits } from '../../../rules/server-waits.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import { answerRequests } from '../../../user-code/child-process.js';
import { loadLockModule } from '../../../user-code/lock-file.js';
import { errorOf } from '../../../user-code/user-code.js';

import { profileOf } from './profile.js';
import { countInside, excludes, findPair, getsHeld, keepAll, lastingTtlMs, type TwoNames } from './name-steps.js';
import { guardStartup } from '../../../backends/startup-writes.js';
import { placeOfUrl } from '../../../user-code/server-variables.js';

const ttlMs = 10_000;
const tickMs = 5;

let lock: ModuleLock;
let requests: JobRequests | undefined;
let releaseHeld: Release;
let names = 0;
let usage = process.cpuUsage();

const newName = (): string => `lockbench:probe-${process.pid}-${(names += 1)}-lock`;

async function job(name = newName(), leaseMs = ttlMs): Promise<void> {
  const release = await acquire(lock, name, leaseMs);
  await release();
}

async function repeat(call: () => Promise<unknown>, count: number, callers: number): Promise<void> {
  let left = count;
  const caller = async (): Promise<void> => {
    while (left > 0) {
      left -= 1;
      await call();
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
}

/** Runs `call`, and returns when and by how much a timer was late meanwhile. */
async function lateTimersDuring(call: () => Promise<unknown>): Promise<readonly { atMs: number; byMs: number }[]> {
  const ticks = [nowMs()];
  const stop = every(tickMs, () => ticks.push(nowMs()));
  await call().finally(stop);
  ticks.push(nowMs());
  return ticks.slice(1).map((atMs, at) => ({ atMs, byMs: Math.max(0, atMs - ticks[at] - tickMs) }));
}

function fail(error: Error): void {
  process.nextTick(() => {
    throw error;
  });
}

export interface OpenOptions {
  /** True to read each request of the lock, which costs CPU time. */
  readonly readsRequests?: boolean;
  /** True to lead the lock's connections through this process, because another program or thread opens them. */
  readonly isForwarded?: boolean;
}

const steps = {
  async open(strategy: LockSource, endpoints: readonly NodeEndpoint[], { readsRequests, isForwarded }: OpenOptions) {
    if (readsRequests && strategy.backend === 'postgres') await loadSqlParser();
    const servers = lockServersAt(
      isForwarded ? await Promise.all(endpoints.map(forward)) : endpoints,
      strategy.backend,
    );
    const addresses = servers.urls.map(placeOfUrl);
    const guard = await guardStartup({ lock: strategy, endpoints, addresses, isExternal: false, refuse: fail });
    nameServers(strategy, servers, fail, endpoints);
    if (readsRequests) requests = new JobRequests(strategy.backend, endpoints);
    const module = await loadLockModule(strategy.file ?? '');
    if (module === null) throw new Error('the file exports a full strategy');
    lock = await module(servers);
    await job();
    await guard?.afterFirstCall();
  },

  /** Returns the CPU time since the previous batch, because a job can leave work for later, such as a timer. */
  async jobs(count: number, callers: number) {
    const before = usage;
    await repeat(job, count, callers);
    usage = process.cpuUsage();
    return { user: usage.user - before.user, system: usage.system - before.system };
  },

  async jobsOn(all: readonly string[], leaseMs: number) {
    for (const name of all) await job(name, leaseMs);
  },

  countJobs: async (all: readonly string[], leaseMs: number) =>
    requests ? countJobs(lock, requests, all, leaseMs) : [],

  profile: (count: number) => profileOf(() => repeat(job, count, probeSizes.callers)),

  async manyNames() {
    requests?.take();
    const { waits } = await countWaits(() => repeat(job, probeSizes.names, probeSizes.names), { longestHoldMs: 100 });
    return { waits, sent: requests?.take() ?? [] };
  },

  countInside: (all: readonly string[], quietMs: number) => countInside(lock, all, quietMs),
  findPair: (all: readonly string[]) => findPair(lock, all),
  excludes: (pair: TwoNames) => excludes(lock, pair),

  /** Takes locks, and never releases them. */
  keep: (count: number) => repeat(() => acquire(lock, newName(), lastingTtlMs), count, probeSizes.callers),

  keepIfPossible: (count: number, quietMs: number) => keepAll(lock, Array.from({ length: count }, newName), quietMs),

  getsHeld: (name: string) => getsHeld(lock, name, job),

  async hold(name: string = newName()) {
    releaseHeld = await acquire(lock, name, ttlMs);
    return name;
  },

  async release() {
    const atMs = nowMs();
    return { atMs, late: await lateTimersDuring(releaseHeld) };
  },

  /** Asks once for a lock that is held. `atMs` is null if the lock answers "busy", by a value or by an error. */
  async wait(name: string) {
    requests?.take();
    const askedMs = nowMs();
    const asking = tryLock(lock, name, ttlMs).catch(() => null);
    const late = await lateTimersDuring(() => asking);
    const [atMs, sent, release] = [nowMs(), requests?.take() ?? [], await asking];
    await release?.();
    return { askedMs, atMs: release === null ? null : atMs, late, requests: sent.length, last: sent.at(-1) };
  },
};

export type Steps = typeof steps;

export interface StepRequest {
  readonly kind: keyof Steps;
  readonly values: readonly unknown[];
}

answerRequests(async ({ kind, values }: StepRequest) => {
  try {
    return { kind: 'done', result: (await Reflect.apply(steps[kind], steps, values)) as unknown };
  } catch (error) {
    throw new LockbenchError('BAD_PLUGIN', `the lock failed: ${errorOf(error, {}).text}`);
  }
});
