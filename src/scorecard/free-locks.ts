/** Measures how long a free lock takes. For a user's own lock, this also runs the search for bugs. */
import { isGuardStop, LockbenchError, type RunResult } from '../contract/index.js';
import { runBenchmark } from '../measure/run/benchmark.js';
import { reasonOf } from './cell.js';
import type { FinishedTests } from './finished-tests.js';
import { setUpOf, type RunOptions, type Resolve } from './set-up.js';

type FreeLock = Pick<RunResult, 'strategy' | 'freeLockUs' | 'lockTest'>;

interface Options {
  readonly strategies: readonly string[];
  readonly resolve: Resolve;
  readonly out: string;
  readonly signal: AbortSignal;
}

/** The servers and workers of so many locks run at once. */
const mostInterleaved = 8;
/** Limit in ms for the warm-up of a built-in Redis lock. Users' code and the JVM of ZooKeeper can need longer. */
const quickWarmupMs = 750;

async function measureTogether(
  { strategies, resolve, out, signal }: Options,
  setUp: RunOptions,
): Promise<readonly FreeLock[]> {
  // Eight clients warm up one worker much sooner than a single client would.
  const plan = resolve({ ...setUp, strategy: strategies, duration: '3s', workers: 1, contenders: 8 });
  const isQuick = plan.strategies.every(({ file, backend }) => file === null && backend === 'redis');
  // This window only shows how long one cycle takes. The value comes from the single client that follows it.
  const windowMs = isQuick ? 150 : 600;
  const measurements = plan.measurements
    .filter(({ name }) => name === 'free')
    .map((one) => ({ ...one, windows: 1, windowMs }));
  const folderName = plan.persistence === 'always' ? 'uncontended-fsync' : 'uncontended';
  const { runs } = await runBenchmark(
    { ...plan, measurements, ...(isQuick && { steadyLimitMs: quickWarmupMs }) },
    { out, signal, control: false, folderName },
  );
  return plan.strategies.map(({ label }) => {
    const { freeLockUs = null, lockTest } = runs.find((run) => run.strategy === label) ?? {};
    return { strategy: label, freeLockUs, ...(lockTest && { lockTest }) };
  });
}

/** Returns the figures of each lock, and the reason for each lock that cannot run. */
export async function measureFreeLocks(
  options: Options,
  finished: FinishedTests,
  changes: RunOptions = {},
): Promise<{ measured: Map<string, FreeLock>; missing: Map<string, string> }> {
  const { strategies, resolve, signal } = options;
  const setUpFor = (strategy: string): RunOptions => ({ ...setUpOf(resolve({ strategy }).strategies[0]), ...changes });
  const setUpText = (strategy: string): string => Object.entries(setUpFor(strategy)).join(' ');
  const keyOf = (strategy: string): string => `free lock of ${strategy} ${setUpText(strategy)}`.trimEnd();
  const measured = new Map<string, FreeLock>();
  const missing = new Map<string, string>();
  const measure = async (group: readonly string[]): Promise<void> => {
    if (signal.aborted) return;
    try {
      const locks = await measureTogether({ ...options, strategies: group }, setUpFor(group[0]));
      for (const [index, free] of locks.entries()) {
        measured.set(group[index], free);
        if (!signal.aborted) finished.keep(keyOf(group[index]), free);
      }
    } catch (error) {
      // Without the user's own lock, there is nothing to compare.
      if (
        error instanceof LockbenchError &&
        (['BAD_PLUGIN', 'OLD_SERVER'].includes(error.code) || isGuardStop(error.code))
      )
        throw error;
      // An error of one lock, such as a missing server program, must not stop the others.
      if (group.length === 1) missing.set(group[0], reasonOf(error));
      else for (const strategy of group) await measure([strategy]);
    }
  };
  for (const strategy of strategies) {
    // A user's lock is simulated again, because its code may have changed.
    if (resolve({ strategy }).strategies[0].file !== null) continue;
    const stored = finished.find<FreeLock>(keyOf(strategy));
    if (stored !== undefined) measured.set(strategy, stored);
  }
  const open = strategies.filter((strategy) => !measured.has(strategy));
  for (const text of new Set(open.map(setUpText))) {
    const alike = open.filter((strategy) => setUpText(strategy) === text);
    while (alike.length > 0) await measure(alike.splice(0, mostInterleaved));
  }
  return { measured, missing };
}
