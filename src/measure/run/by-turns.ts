/**
 * Measures several locks alternately, for a short time each. If the machine becomes slower for a while, all locks are
 * affected equally.
 */
import type { StrategyPlan } from '../../contract/index.js';
import { nowMs } from '../../base/clock.js';
import type { Observer } from '../../base/observer.js';
import { seededRandom, shuffled } from '../../base/random.js';
import { freeLoadOf, planFor, type BenchmarkContext, type RoundSpec } from './round-spec.js';
import type { RunningServers } from '../../backends/open-servers.js';
import type { ServerLinks } from '../../faults/shared/server-links.js';
import { killWorkers, endWorkers, startWorkers, type StartedWorker } from '../worker/start-workers.js';
import type { RunClock } from './run-clock.js';
import type { MeasuredRound } from './measure.js';
import { runRound } from './run-round.js';
import { isSteady, sampleEveryMs, warmupMs } from './steady-state.js';
import closed from '../worker/load/closed.js';
import { freeKeySettings } from '../../rules/keys.js';
import { omit } from '../../base/omit.js';
import { windowOf } from './window.js';
import { withAfterFault } from './after-fault.js';
import { lightTurns, measureLightLoad } from './light-load.js';
import { withFailover } from './failover/failover-watch.js';
import { needsWindow } from './enough-samples.js';
import { sampleCount } from '../record/histogram.js';

export interface LockUnderTest {
  readonly strategy: StrategyPlan;
  readonly servers: RunningServers;
  readonly serverLinks: ServerLinks;
  /** All lock names of this strategy begin with this prefix. Example: `2:` */
  readonly keyPrefix: string;
}

export interface Turns extends BenchmarkContext, Pick<RoundSpec, 'isComparison'> {
  readonly locksUnderTest: readonly LockUnderTest[];
  /** Workers that are already running, one array for each strategy. If null, new workers are started. */
  readonly startedWorkers: readonly (readonly StartedWorker[])[] | null;
  readonly repeat: number;
  /** The workers are restarted several times during a benchmark. This is the index of the current start, from 0. */
  readonly generation: number;
  readonly clock: RunClock;
  /**
   * Returns the number of mutual exclusion violations at which `--abort-on-fail` ends a measurement early. Returns
   * Infinity without that option.
   */
  doubleGrantLimit(strategy: StrategyPlan): number;
  onRound(lockUnderTest: LockUnderTest, round: MeasuredRound): void;
  /** Gets a histogram of the times to get a free lock under a light load. Default: they are not measured */
  onLightLoad?(lockUnderTest: LockUnderTest, histogram: Float64Array): void;
  /** Returns true to skip the remaining windows. */
  isOver?(): boolean;
  onWarmup?(lockUnderTest: LockUnderTest, ms: number, isSteady: boolean): void;
}

/** An open loop can have many clients that are mostly idle. At full speed, they would overload the servers. */
const openWarmupContenders = 16;

/** Reports a finished window, which may have been too short for a tick of its own. */
function showRate(observer: Observer, round: MeasuredRound): void {
  const { locks, windowMs } = windowOf(round).result;
  if (windowMs <= 0) return;
  const figures = { grants: locks, rateHz: (1000 * locks) / windowMs, p50Us: null, p99Us: null, violations: null };
  observer.tick({ label: round.spec.strategy.label, elapsedMs: windowMs, totalMs: null, ...figures });
}

/**
 * Lets new workers take free locks at full speed, until that speed is steady. As in JMH, this happens in short rounds like
 * those of the measurement, because V8 discards optimised code when a worker ends its first rounds.
 */
async function warmUp(
  turns: Turns,
  lockUnderTest: LockUnderTest,
  startedWorkers: readonly StartedWorker[],
): Promise<void> {
  const { plan, observer, clock, store } = turns;
  const { strategy, keyPrefix } = lockUnderTest;
  // A lock that is kept after its job would still be taken when the measurement begins.
  if (plan.steadyLimitMs === undefined || turns.signal.aborted || strategy.isKeptAfterJob === true) return;
  const startMs = nowMs();
  const spec: RoundSpec = {
    ...turns,
    ...lockUnderTest,
    plan: {
      ...omit(planFor(plan, plan.measurements[0].name, strategy), 'holdSpread', 'rampToHz'),
      ...freeKeySettings(plan),
      keyPrefix: `${plan.keyPrefix}${keyPrefix}`,
      load: closed.name,
      rateHz: null,
      operations: null,
      warmupMs: 0,
      durationMs: sampleEveryMs,
    },
    shape: closed,
    ...(turns.shape.open && { mostContenders: openWarmupContenders }),
    measurement: 'free',
    round: 0,
    startedWorkers,
    logFile: store.logFile,
    secondsFolder: null,
    historyFolder: null,
    doubleGrantLimit: Infinity,
  };
  const warming = clock.observe(observer, 'warmup');
  const samples = [{ atMs: 0, locks: 0 }];
  while (!isSteady(samples) && nowMs() < startMs + plan.steadyLimitMs && !turns.signal.aborted) {
    const round = await runRound(spec);
    const { locks, windowMs } = windowOf(round).result;
    const last = samples.at(-1)!;
    samples.push({ atMs: last.atMs + windowMs, locks: last.locks + locks / plan.workers });
    showRate(warming, round);
  }
  clock.finished('warmup');
  turns.onWarmup?.(lockUnderTest, nowMs() - startMs, isSteady(samples));
}

/** @param rounds The last round of the measurement `free`, for each lock. */
async function addLightLoads(turns: Turns, rounds: ReadonlyMap<LockUnderTest, MeasuredRound>): Promise<void> {
  if (turns.onLightLoad === undefined) return;
  const random = seededRandom(turns.plan.seed, 'light load');
  const times = new Map<LockUnderTest, Float64Array | null>();
  const { warmup, measured } = lightTurns(turns.plan, rounds.size);
  for (let left = warmup + measured; left > 0; left -= 1) {
    if (left === measured) times.clear();
    for (const [lockUnderTest, round] of shuffled([...rounds], random))
      times.set(lockUnderTest, await measureLightLoad(round, times.get(lockUnderTest) ?? null, left === 1));
  }
  turns.clock.finished('light');
  for (const [lockUnderTest, histogram] of times) if (histogram !== null) turns.onLightLoad(lockUnderTest, histogram);
}

export async function runGeneration(turns: Turns): Promise<void> {
  const { plan, locksUnderTest, repeat, generation, signal, store, observer, clock, machines } = turns;
  const random = seededRandom(plan.seed, `order of generation ${generation} in round ${repeat}`);
  const due = plan.measurements.filter((one) => generation >= plan.generations - one.generations);
  const startedWorkers =
    turns.startedWorkers ??
    locksUnderTest.map(({ strategy }) => startWorkers(planFor(plan, due[0].name, strategy), strategy, machines));
  try {
    for (const [at, lockUnderTest] of locksUnderTest.entries()) await warmUp(turns, lockUnderTest, startedWorkers[at]);
    for (const measurement of due) {
      const lastRounds = new Map<LockUnderTest, MeasuredRound>();
      const before = measurement.generations * (repeat - 1) + generation - (plan.generations - measurement.generations);
      const samples = locksUnderTest.map(() => 0);
      for (
        let window = 0;
        needsWindow(measurement, plan.repeat, window, samples) && turns.isOver?.() !== true;
        window += 1
      ) {
        const round = before * measurement.windows + window + 1;
        for (const at of shuffled([...locksUnderTest.keys()], random)) {
          if (signal.aborted) return;
          const lockUnderTest = locksUnderTest[at];
          const { strategy, servers, serverLinks, keyPrefix } = lockUnderTest;
          const own = planFor(plan, measurement.name, strategy);
          const spec: RoundSpec = {
            ...turns,
            ...(measurement.name === 'free' && freeLoadOf(plan)),
            observer: clock.observe(observer, measurement.name),
            plan: {
              ...own,
              // The measurement `late` gets its own key prefix. Clients of the previous measurement may still be
              // waiting for locks with the normal prefix.
              keyPrefix: `${plan.keyPrefix}${keyPrefix}${measurement.name === 'late' ? 'late:' : ''}`,
              warmupMs: warmupMs(plan, due, measurement, window),
            },
            measurement: measurement.name,
            round,
            strategy,
            servers,
            serverLinks,
            startedWorkers: startedWorkers[at],
            logFile: store.logFile,
            secondsFolder: store.where,
            historyFolder:
              measurement.name === 'free'
                ? null
                : store.historyFolder(`${keyPrefix.replace(':', '')}-${strategy.name}-${measurement.name}-${round}`),
            doubleGrantLimit: turns.doubleGrantLimit(strategy),
          };
          const measured = await runRound(withFailover(withAfterFault(spec)));
          if (measurement.name === 'free' && turns.isComparison !== true) showRate(spec.observer, measured);
          clock.finished(measurement.name);
          turns.onRound(lockUnderTest, measured);
          lastRounds.set(lockUnderTest, measured);
          if (measurement.leastSamples !== undefined) samples[at] += sampleCount(windowOf(measured).histograms.service);
        }
      }
      if (measurement.name === 'free') await addLightLoads(turns, lastRounds);
    }
    await Promise.all(startedWorkers.map(endWorkers));
  } finally {
    await Promise.all(startedWorkers.map(killWorkers));
  }
}
