import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { silent } from '../../base/observer.js';
import type { LockTest, Plan, Result, StrategyPlan } from '../../contract/index.js';
import { openCatalogue } from '../../plan/catalogue.js';
import { resolvePlan } from '../../plan/resolve.js';
import type { runBenchmark } from '../run/benchmark.js';
import { searchLock, type LockTests } from '../run/own-locks.js';
import { allRuns, runSweep, sweepFile, type Sweep } from './sweep.js';

const catalogue = await openCatalogue();

function planOf(nodes: string, ttl: string, isAdapter: boolean): Plan {
  const plan = resolvePlan({ strategy: 'redlock', nodes, ttl }, catalogue, 1);
  const retry = { ...plan.strategies[0].retry, onlyIfSingleAttempt: true } as const;
  return {
    ...plan,
    strategies: [
      { ...plan.strategies[0], file: '/lock.mjs', env: [], retry, ...(isAdapter && { explicitTtlMs: plan.ttlMs }) },
    ],
  };
}

/** Runs a sweep without servers. Returns the node count of each simulation, and study.json as it was during each run. */
async function sweepOver(nodeCounts: readonly string[], unfinished: Sweep | null = null, isAdapter = false) {
  const out = mkdtempSync(join(tmpdir(), 'sweep-'));
  onTestFinished(() => rmSync(out, { recursive: true }));
  const simulated: number[] = [];
  const stored: Sweep[] = [];
  const measured: StrategyPlan[] = [];
  const benchmark: typeof runBenchmark = async ({ strategies: [lock] }, options) => {
    if (measured.length > 0) stored.push(JSON.parse(readFileSync(join(options.out, sweepFile), 'utf8')) as Sweep);
    measured.push(lock);
    if (options.lockTests?.has(lock.label) !== true) simulated.push(-1);
    return {
      exitCode: 0,
      runs: [{ strategy: lock.label, lockTest: options.lockTests?.get(lock.label) }],
    } as unknown as Result;
  };
  /** The lock waits by itself only on five servers. */
  const testAdapters = async ({ strategies: [lock] }: Plan): Promise<LockTests> => {
    simulated.push(lock.topology.nodes);
    return new Map([[lock.label, { ...(lock.topology.nodes === 5 && { waitsByItself: true }) } as LockTest]]);
  };
  const runs = nodeCounts.flatMap((nodes) =>
    ['1s', '2s'].map((ttl) => ({ settings: { nodes, ttl }, plan: planOf(nodes, ttl, isAdapter) })),
  );
  const ended = await runSweep(
    allRuns({ id: 'a', seed: 1, options: [] }, runs),
    unfinished,
    {
      out,
      observer: silent,
      signal: new AbortController().signal,
      external: {},
      warnings: [],
      machines: null,
      interruptedExitCode: () => 130,
      startedAt: new Date(),
    },
    { benchmark, testAdapters, search: searchLock },
  );
  return { simulated, stored, ended, measured };
}

it('simulates once for each number of servers', async () => {
  expect((await sweepOver(['1', '3'])).simulated.toSorted((a, b) => a - b)).toEqual([1, 3]);
});

it('simulates once for each TTL of the user, because that decides whether a long wait is a bug', async () => {
  expect((await sweepOver(['3'], null, true)).simulated).toEqual([3, 3]);
});

it('does not store a pass before its last run has finished', async () => {
  const { stored, ended } = await sweepOver(['3']);
  expect([...stored, ended].map(({ partial, exitCode }) => [partial, exitCode])).toEqual([
    [true, 6],
    [false, 0],
  ]);
});

it('simulates again when it resumes', async () => {
  const { stored } = await sweepOver(['3']);
  expect((await sweepOver(['3'], stored[0])).simulated).toEqual([3]);
});

it('adds retries to no setting if one of them waits by itself, also if that one ran before an interruption', async () => {
  const leftToLock = ({ measured }: { measured: StrategyPlan[] }) => measured.map(({ retry }) => retry.isLeftToLock);
  expect(leftToLock(await sweepOver(['1', '3']))).toEqual([undefined, undefined, undefined, undefined]);
  expect(leftToLock(await sweepOver(['1', '5']))).toEqual([true, true, true, true]);
  const { ended } = await sweepOver(['5']);
  expect(leftToLock(await sweepOver(['1', '5'], ended))).toEqual([true, true]);
});
