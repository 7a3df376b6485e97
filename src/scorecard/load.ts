/** Tests locks under the workload that the user describes, and chooses a TTL and a retry delay. */
import { availableParallelism } from 'node:os';
import { commandLine } from '../base/command-line.js';
import { shellQuoted } from '../base/shell-text.js';
import { formatSettingMs } from '../base/units.js';
import { rateReached } from '../measure/metrics/run-validity.js';
import {
  LockbenchError,
  type Load,
  type LoadFigures,
  type LoadTrial,
  type LockSettings,
  type RunResult,
  type StrategyPlan,
} from '../contract/index.js';
import { checkSimulation } from '../judge/virtual-time/simulate.js';
import { VirtualRunner } from '../judge/virtual-time/virtual-runner.js';
import { runBenchmark } from '../measure/run/benchmark.js';
import { retryDelaysFor, ttlFor } from './load-limits.js';
import type { LockTests } from '../measure/run/own-locks.js';
import { reasonOf } from './cell.js';
import type { Resolve } from './tests.js';

/** The result of testing one lock under the user's workload. */
export interface LoadResult {
  readonly time: 'virtual' | 'real';
  /** True if the lock sustains the requested rate. Null if unknown, for example because this machine is too slow. */
  readonly carries: boolean | null;
  /** Maximum throughput in jobs per second, when clients do not pause. Null if it was not measured. */
  readonly mostHz: number | null;
  /** True if `mostHz` was limited by this machine rather than by the lock. */
  readonly isLowerBound: boolean;
  readonly waitUs: Readonly<Record<'p50' | 'p99', number | null>>;
  /** Explains why the test had no clear result. Otherwise empty. */
  readonly why: string;
  /** Command line that runs this workload as a benchmark in real time. */
  readonly command: string;
}

/** The recommended TTL and retry delay for one lock, with the measurements that support them. */
export interface Tuning extends LockSettings {
  readonly strategy: string;
  /** Simulation results for each retry delay that was tried, the shortest delay first. */
  readonly delays: readonly (LoadFigures & Pick<LockSettings, 'retryMs'>)[];
  /** Simulation result when a lock holder crashes. Null if that simulation failed or would need too many jobs. */
  readonly afterCrash: LoadFigures | null;
  readonly inRealTime: LoadResult;
}

export interface LoadOptions {
  readonly load: Load;
  readonly resolve: Resolve;
  readonly lockTests: LockTests;
  readonly out: string;
  readonly signal: AbortSignal;
}

/** Number of jobs to simulate. With 2,000 jobs, 20 samples lie above the 99th percentile. */
const usualJobs = 2_000;
const mostJobs = 10_000;
/**
 * Retry delays count as equally good if their p99 waiting time is within this factor of the best. The longest one wins.
 */
const equalFactor = 1.25;
/** Maximum job duration in ms for a real-time test. With longer jobs, the test would take too long. */
const longestRealJobMs = 500;

/** Returns the TTL and the retry delay with which all locks are compared. */
export function usualSettings(load: Load): LockSettings {
  return { ttlMs: ttlFor(load), retryMs: retryDelaysFor(load)[1]! };
}

export function retryText(retryMs: number): string {
  return `uniform:${formatSettingMs(retryMs / 2)}-${formatSettingMs(1.5 * retryMs)}`;
}

function runOptionsOf({ backend }: StrategyPlan, load: Load, { ttlMs, retryMs }: LockSettings): Record<string, string> {
  const workers = [4, 3, 2, 1].find((count) => count <= availableParallelism() && load.clients % count === 0)!;
  return {
    workers: String(workers),
    contenders: String(load.clients / workers),
    keys: String(load.keys),
    hold: formatSettingMs(load.holdMs),
    ...(load.latencyMs.length === 0 ? {} : { latency: load.latencyMs.map(formatSettingMs).join() }),
    ttl: formatSettingMs(ttlMs),
    retry: retryText(retryMs),
    ...(backend === 'redis' ? {} : { persistence: 'always' }),
  };
}

function emptyResult(strategy: string, { load, resolve }: LoadOptions, settings: LockSettings): LoadResult {
  const options = { rate: String(load.rateHz), ...runOptionsOf(resolve({ strategy }).strategies[0], load, settings) };
  const words = Object.entries(options).map(([name, value]) => `--${name} ${value}`);
  const command = commandLine(`--strategy ${shellQuoted(strategy)} ${words.join(' ')}`);
  return {
    time: 'real',
    carries: null,
    mostHz: null,
    isLowerBound: false,
    waitUs: { p50: null, p99: null },
    why: '',
    command,
  };
}

/** Calls `use` with a function that simulates the workload. Returns null if the lock cannot be simulated. */
async function inVirtualTime<T>(
  strategy: string,
  { load, resolve, signal }: LoadOptions,
  use: (play: (trial: Omit<LoadTrial, 'load'>) => Promise<LoadFigures | string>) => Promise<T>,
): Promise<T | null> {
  const [design] = resolve({ strategy }).strategies;
  let runner: VirtualRunner | null = null;
  try {
    checkSimulation(design, []);
    runner = await VirtualRunner.open({ strategy: design, signal });
    return await use((trial) => runner!.load({ ...trial, load }));
  } catch (error) {
    if (error instanceof LockbenchError || signal.aborted) return null;
    throw error;
  } finally {
    await runner?.close();
  }
}

function jobsFor({ clients }: Load): number {
  return Math.max(usualJobs, 5 * clients);
}

export async function tryLoad(strategy: string, options: LoadOptions): Promise<LoadResult> {
  const { load } = options;
  const settings = usualSettings(load);
  const trial = { ...settings, jobs: jobsFor(load) };
  const virtual = await inVirtualTime(strategy, options, async (play): Promise<LoadResult | null> => {
    const most = await play({ ...trial, jobs: Math.max(usualJobs / 4, 5 * load.clients), thinkMs: 0 });
    if (typeof most === 'string') return null;
    const known = { ...emptyResult(strategy, options, settings), time: 'virtual', mostHz: most.reachedHz } as const;
    if (most.reachedHz < load.rateHz) return { ...known, carries: false };
    const usual = await play(trial);
    return typeof usual === 'string'
      ? null
      : { ...known, carries: true, waitUs: { p50: usual.waitUs.p50, p99: usual.waitUs.p99 } };
  });
  return virtual ?? inRealTime(strategy, options, settings);
}

async function inRealTime(strategy: string, options: LoadOptions, settings: LockSettings): Promise<LoadResult> {
  const { load, resolve, out, signal, lockTests } = options;
  const empty = emptyResult(strategy, options, settings);
  if (load.holdMs > longestRealJobMs) return { ...empty, why: 'jobs of this length need a longer run in real time' };
  const usual = { strategy, warmup: '500ms', ...runOptionsOf(resolve({ strategy }).strategies[0], load, settings) };
  const run = async (more: Record<string, string>): Promise<RunResult | undefined> =>
    signal.aborted
      ? undefined
      : (await runBenchmark(resolve({ ...usual, ...more }), { out, signal, lockTests, control: false })).runs[0];
  const isSmall = ({ resources }: RunResult): boolean => ['generator', 'machine'].includes(resources.limitedBy);
  try {
    // A 99th percentile needs about 1,000 jobs. Run long enough for that, but between 3 and 10 seconds.
    const seconds = Math.ceil(Math.min(10, Math.max(3, 1_100 / load.rateHz, load.holdMs / 50)));
    const paced = await run({ rate: String(load.rateHz), duration: `${seconds}s` });
    const most = await run({ think: '0', duration: `${Math.ceil(Math.max(2, load.holdMs / 50))}s` });
    if (paced === undefined || most === undefined || signal.aborted) return { ...empty, why: 'nothing was measured' };
    const known = { ...empty, mostHz: most.throughputHz, isLowerBound: isSmall(most) };
    if (rateReached(paced))
      return { ...known, carries: true, waitUs: { p50: paced.waitUs.p50, p99: paced.waitUs.p99 } };
    if (isSmall(paced) || isSmall(most)) return { ...known, why: 'this machine is too small or too busy for the load' };
    return (most.throughputHz ?? 0) < load.rateHz
      ? { ...known, carries: false }
      : { ...known, why: 'the run fell behind, although the lock was fast enough in another run' };
  } catch (error) {
    return { ...empty, why: reasonOf(error) };
  }
}

/**
 * Finds the best TTL and retry delay for a lock by simulation. Returns null if the lock cannot be simulated, or fails
 * with every retry delay.
 */
export async function tune(strategy: string, options: LoadOptions): Promise<Tuning | null> {
  const { load } = options;
  const [ttlMs, jobs] = [ttlFor(load), jobsFor(load)];
  const tuned = await inVirtualTime(strategy, options, async (play) => {
    const delays: Tuning['delays'][number][] = [];
    for (const retryMs of retryDelaysFor(load)) {
      const figures = await play({ ttlMs, retryMs, jobs });
      if (typeof figures !== 'string') delays.push({ ...figures, retryMs });
    }
    const bestUs = Math.min(...delays.map(({ waitUs }) => waitUs.p99));
    const retryMs = delays.findLast(({ waitUs }) => waitUs.p99 <= equalFactor * bestUs)?.retryMs;
    if (retryMs === undefined) return null;
    const crashJobs = Math.ceil((2 * ttlMs * load.rateHz) / 1000) + load.keys;
    const crashed =
      crashJobs > mostJobs ? '' : await play({ ttlMs, retryMs, jobs: Math.max(crashJobs, 100), hasCrash: true });
    return { strategy, ttlMs, retryMs, delays, afterCrash: typeof crashed === 'string' ? null : crashed };
  });
  return tuned && { ...tuned, inRealTime: await inRealTime(strategy, options, tuned) };
}
