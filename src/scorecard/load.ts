/** Tests locks under the workload that the user describes, and chooses a TTL and a retry delay. */
import { basename } from 'node:path';
import { availableParallelism } from 'node:os';
import { commandLine } from '../base/command-line.js';
import { holdOption, longestJobMs } from '../rules/hold.js';
import { omit } from '../base/omit.js';
import { shellQuoted } from '../base/shell-text.js';
import { formatSettingMs } from '../base/units.js';
import { highestCarried, overloadOf, toleratedLoss } from '../measure/metrics/capacity.js';
import { failedShare } from '../measure/metrics/failed.js';
import { overloadOfRun, rateReached } from '../measure/metrics/run-validity.js';
import {
  LockbenchError,
  type Load,
  type LoadFigures,
  type LoadTrial,
  type LockSettings,
  type RunResult,
  type StrategyPlan,
} from '../contract/index.js';
import { checkSimulation } from '../verify/virtual-time/simulate.js';
import { VirtualRunner } from '../verify/virtual-time/virtual-runner.js';
import { runBenchmark } from '../measure/run/benchmark.js';
import { ceilingHz, retryDelaysFor, roundUp, ttlFor } from './load-limits.js';
import type { LockTests } from '../measure/run/own-locks.js';
import { reasonOf } from './cell.js';
import type { Resolve } from './set-up.js';
import { assess } from '../measure/metrics/assessment.js';

/** The result of testing one lock under the user's workload. */
export interface LoadResult {
  readonly time: 'virtual' | 'real';
  /** True if the lock sustains the requested rate. Null if unknown, for example because this machine is too slow. */
  readonly carries: boolean | null;
  /** The highest rate that is sustained, in jobs per second. See `capacity.ts`. Null if it was not measured. */
  readonly mostHz: number | null;
  /** True if `mostHz` was limited by this machine rather than by the lock. */
  readonly isLowerBound: boolean;
  readonly waitUs: Readonly<Record<'p50' | 'p99', number | null>>;
  /** The share of the jobs that did not get their lock in time. Missing unless the lock sustains the load. */
  readonly failedShare?: number | null;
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
  readonly inRealTime: Confirmation;
}

/** The last step before a lock is recommended: a real run with the chosen settings. */
export interface Confirmation extends LoadResult {
  /** The command that writes the code that has run. Missing if the lock has no such code, and has run itself. */
  readonly code?: string;
  /** Number of jobs, and of those that did not get their lock. Missing if nothing was measured. */
  readonly jobs?: readonly [all: number, failed: number];
}

/** The code that `init --like` writes for a lock, in a file that can run. */
export interface WrittenCode {
  readonly command: string;
  readonly file: string;
  readonly options: Readonly<Record<string, string>>;
  readonly resolve: Resolve;
}

export interface LoadOptions {
  /** Resolves with null if `init --like` has no code for this lock. */
  writeCode(strategy: string, settings: Partial<LockSettings>): Promise<WrittenCode | null>;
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
/** After a long job, some jobs still wait at the end of a run. It has kept up if this share has run. */
const keptUpShare = 0.9;
/** A real job keeps its key about this much longer than a simulated one, because timers are late and code takes time. */
const realJobExtraMs = 1;
export const usualWaitMs = 5000;
/** Limits for the length of the last run in ms. The lower one gives a job the time to give up. */
const [leastLastRunMs, mostLastRunMs] = [8000, 30_000];

/** Returns the TTL and the retry delay with which all locks are compared. */
export function usualSettings(load: Load): LockSettings {
  return { ttlMs: ttlFor(load), retryMs: retryDelaysFor(load)[1]! };
}

function retryText(retryMs: number): string {
  return `uniform:${formatSettingMs(retryMs / 2)}-${formatSettingMs(1.5 * retryMs)}`;
}

function runOptionsOf(
  { backend }: StrategyPlan,
  load: Load,
  { ttlMs, retryMs, waitMs }: LockSettings,
): Record<string, string> {
  const workers = [4, 3, 2, 1].find((count) => count <= availableParallelism() && load.clients % count === 0)!;
  return {
    workers: String(workers),
    contenders: String(load.clients / workers),
    keys: String(load.keys),
    ...((load.keyChoice ?? 'uniform') !== 'uniform' && { 'key-choice': load.keyChoice }),
    hold: holdOption(load),
    ...(load.latencyMs.length === 0 ? {} : { latency: load.latencyMs.map(formatSettingMs).join() }),
    ttl: formatSettingMs(ttlMs),
    retry: retryText(retryMs),
    ...(waitMs !== undefined && waitMs !== usualWaitMs && { wait: formatSettingMs(waitMs) }),
    ...(backend === 'redis' ? {} : { persistence: 'always' }),
  };
}

function paceOf({ rateHz, shape, burstMs }: Load): Record<string, string> {
  return {
    rate: String(rateHz),
    ...(shape && { load: shape }),
    ...(burstMs !== undefined && { think: formatSettingMs(burstMs) }),
  };
}

function commandOf(strategy: string, options: Readonly<Record<string, string>>): string {
  const words = Object.entries(options).map(([name, value]) => `--${name} ${value}`);
  return commandLine(`--strategy ${shellQuoted(strategy)} ${words.join(' ')}`);
}

function emptyResult(strategy: string, { load, resolve }: LoadOptions, settings: LockSettings): LoadResult {
  const command = commandOf(strategy, {
    ...paceOf(load),
    ...runOptionsOf(resolve({ strategy }).strategies[0], load, settings),
  });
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
  use: (run: (trial: Omit<LoadTrial, 'load'> & Partial<LoadTrial>) => Promise<LoadFigures | string>) => Promise<T>,
): Promise<T | null> {
  const [design] = resolve({ strategy }).strategies;
  let runner: VirtualRunner | null = null;
  try {
    checkSimulation(design, []);
    runner = await VirtualRunner.open({ strategy: design, signal });
    return await use((trial) => runner!.load({ load, ...trial }));
  } catch (error) {
    if (error instanceof LockbenchError || signal.aborted) return null;
    throw error;
  } finally {
    await runner?.close();
  }
}

const isSmall = ({ resources }: RunResult): boolean => ['generator', 'machine'].includes(resources.limitedBy);

function jobsFor({ clients }: Load): number {
  return Math.max(usualJobs, 5 * clients);
}

/**
 * Returns the highest rate that a lock carries. With even jobs, this is the rate of clients that never pause. An uneven
 * load has long queues well below that rate, so lower rates are tried.
 * @param busy The rate and the lost share of clients that never pause.
 * @param isCarried Whether the user's own rate was carried.
 */
async function capacityOf(
  load: Load,
  busy: { readonly hz: number; readonly lost: number },
  isCarried: boolean,
  carries: (hz: number) => Promise<boolean>,
): Promise<number | null> {
  const boundHz = Math.min(busy.hz, ceilingHz(load));
  const isEven = [load.shape, load.keyChoice, load.holdSpread].every((one) => one === undefined);
  if (isEven && busy.lost <= toleratedLoss && (isCarried || boundHz < load.rateHz))
    return Math.max(boundHz, isCarried ? load.rateHz : 0);
  return highestCarried(
    boundHz,
    isCarried ? load.rateHz : null,
    async (hz) => (isCarried || hz < load.rateHz) && carries(hz),
  );
}

export async function tryLoad(strategy: string, options: LoadOptions): Promise<LoadResult> {
  const { load } = options;
  const settings = usualSettings(load);
  const trial = {
    ...settings,
    jobs: jobsFor(load),
    waitMs: Math.max(usualWaitMs, 2 * longestJobMs(load), 20 * load.holdMs),
  };
  const virtual = await inVirtualTime(strategy, options, async (run): Promise<LoadResult | null> => {
    const busy = { ...load, holdMs: load.holdMs + realJobExtraMs };
    const most = await run({ ...trial, load: busy, jobs: Math.max(usualJobs / 4, 5 * load.clients), thinkMs: 0 });
    if (typeof most === 'string') return null;
    const isCarried = (hz: number, figures: LoadFigures | string | null): figures is LoadFigures =>
      figures instanceof Object && overloadOf(hz, ceilingHz(load), hz <= most.reachedHz, figures.lateShare!) === null;
    const usual = most.reachedHz < load.rateHz ? null : await run(trial);
    if (typeof usual === 'string') return null;
    const carries = isCarried(load.rateHz, usual);
    const mostHz = await capacityOf(load, { hz: most.reachedHz, lost: most.lateShare! }, carries, async (rateHz) =>
      isCarried(rateHz, await run({ ...trial, load: { ...load, rateHz } })),
    );
    const waits = carries && { waitUs: { p50: usual.waitUs.p50, p99: usual.waitUs.p99 }, failedShare: usual.lateShare };
    return { ...emptyResult(strategy, options, settings), time: 'virtual', carries, mostHz, ...waits };
  });
  return virtual ?? inRealTime(strategy, options, settings);
}

async function inRealTime(strategy: string, options: LoadOptions, settings: LockSettings): Promise<LoadResult> {
  const { load, resolve, out, signal, lockTests } = options;
  const empty = emptyResult(strategy, options, settings);
  if (load.holdMs > longestRealJobMs) return { ...empty, why: 'jobs of this length need a longer benchmark' };
  const usual = { strategy, warmup: '500ms', ...runOptionsOf(resolve({ strategy }).strategies[0], load, settings) };
  const run = async (more: Record<string, string>): Promise<RunResult | undefined> =>
    signal.aborted
      ? undefined
      : (
          await runBenchmark(resolve({ ...usual, ...more }), {
            out,
            signal,
            lockTests,
            control: false,
            folderName: `${basename(strategy)}-load${'fault' in more ? '-with-fault' : ''}`,
          })
        ).runs[0];
  try {
    // A 99th percentile needs about 1,000 jobs. Run long enough for that, but between 3 and 10 seconds.
    const seconds = Math.ceil(Math.min(10, Math.max(3, 1_100 / load.rateHz, load.holdMs / 50)));
    const paced = await run({ ...paceOf(load), duration: `${seconds}s` });
    const most = await run({ think: '0', duration: `${Math.ceil(Math.max(2, load.holdMs / 50))}s` });
    if (paced === undefined || most === undefined || signal.aborted) return { ...empty, why: 'nothing was measured' };
    const carries = overloadOfRun(paced) === null;
    // Clients that never pause are limited by the hottest key long before they are by the machine.
    const isLowerBound = isSmall(most) && (most.throughputHz ?? 0) < ceilingHz(load) / 2;
    if (!carries && (isSmall(paced) || isLowerBound))
      return { ...empty, why: 'this machine is too small or too busy for the load' };
    const { asked, gaveUp } = most.requests;
    const mostHz = await capacityOf(load, { hz: most.throughputHz ?? 0, lost: gaveUp / asked }, carries, async (hz) => {
      const tried = await run({ ...paceOf({ ...load, rateHz: Number(hz.toPrecision(3)) }), duration: `${seconds}s` });
      return tried !== undefined && overloadOfRun(tried) === null;
    });
    const waits = carries && {
      waitUs: { p50: paced.waitUs.p50, p99: paced.waitUs.p99 },
      failedShare: failedShare(paced),
    };
    return { ...empty, carries, mostHz, isLowerBound, ...waits };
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
  const tuned = await inVirtualTime(strategy, options, async (run) => {
    const delays: Tuning['delays'][number][] = [];
    for (const retryMs of retryDelaysFor(load)) {
      const figures = await run({ ttlMs, retryMs, jobs });
      if (typeof figures !== 'string') delays.push({ ...figures, retryMs });
    }
    const bestUs = Math.min(...delays.map(({ waitUs }) => waitUs.p99));
    const retryMs = delays.findLast(({ waitUs }) => waitUs.p99 <= equalFactor * bestUs)?.retryMs;
    if (retryMs === undefined) return null;
    const crashJobs = Math.ceil((2 * ttlMs * load.rateHz) / 1000) + load.keys;
    const crashed =
      crashJobs > mostJobs ? '' : await run({ ttlMs, retryMs, jobs: Math.max(crashJobs, 100), hasCrash: true });
    const longestWaitMs = delays.find((one) => one.retryMs === retryMs)!.waitUs.max / 1000;
    const waitMs = Math.max(usualWaitMs, roundUp(2 * longestWaitMs));
    return { strategy, ttlMs, retryMs, waitMs, delays, afterCrash: typeof crashed === 'string' ? null : crashed };
  });
  return tuned && { ...tuned, inRealTime: await confirm(strategy, options, tuned) };
}

/** Runs the load with the code that the user would get. A single job that gives up is a failure, and so is a violation. */
export async function confirm(strategy: string, options: LoadOptions, settings: LockSettings): Promise<Confirmation> {
  const { load, out, signal, lockTests } = options;
  let known: Confirmation = emptyResult(strategy, options, settings);
  const neededMs = Math.max(leastLastRunMs, 3 * longestJobMs(load), 2 * (load.burstMs ?? 0), 20_000 / load.rateHz);
  if (neededMs > mostLastRunMs)
    return { ...known, why: `this load needs a run of more than ${mostLastRunMs / 1000} s` };
  try {
    const code = await options.writeCode(strategy, settings);
    const usual = runOptionsOf(options.resolve({ strategy }).strategies[0], load, settings);
    const duration = `${Math.ceil(Math.max(neededMs / 1000, Math.min(12, 1100 / load.rateHz)))}s`;
    // The code has its own retry delay.
    const all = { ...code?.options, ...paceOf(load), ...(code === null ? usual : omit(usual, 'retry')), duration };
    if (code !== null) known = { ...known, code: code.command, command: commandOf(code.file, all) };
    const plan = (code ?? options).resolve({ ...all, strategy: code?.file ?? strategy, warmup: '500ms' });
    const [run] = (
      await runBenchmark(plan, {
        out,
        signal,
        lockTests,
        control: false,
        searches: false,
        folderName: `${basename(strategy)}-final-load`,
      })
    ).runs;
    if (run === undefined || signal.aborted) return { ...known, why: 'nothing was measured' };
    return { ...known, ...evaluateLastRun(run) };
  } catch (error) {
    return { ...known, why: reasonOf(error) };
  }
}

export function evaluateLastRun(run: RunResult): Partial<Confirmation> {
  // Jobs that still wait at the end of the run have not failed.
  const failed = run.attempts - run.grants - run.cancelled;
  const measured = {
    jobs: [run.attempts, failed] as const,
    waitUs: { p50: run.waitUs.p50, p99: run.waitUs.p99 },
  };
  const violation = assess(run).failures.at(0);
  if (violation !== undefined) return { ...measured, carries: false, why: `the check ${violation.check} failed` };
  const finished = run.grants - (run.requests.overdue ?? 0);
  const hasKeptUp = rateReached(run) || finished >= keptUpShare * run.attempts;
  if (assess(run).whyUntested === 'disturbed') return { ...measured, why: 'the run was disturbed' };
  if (failed === 0 && hasKeptUp) return { ...measured, carries: true };
  if (isSmall(run)) return { ...measured, why: 'this machine is too small or too busy for the load' };
  return {
    ...measured,
    carries: false,
    why:
      failed > 0
        ? `${failed} of ${run.attempts} jobs did not get their lock`
        : `only ${finished} of ${run.attempts} jobs had run at its end`,
  };
}
