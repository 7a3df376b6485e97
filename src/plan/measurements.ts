/**
 * Decides what a run measures, and for how long. By default, it measures three cases: locks without contention, one
 * lock that all clients want, and clients that release their lock too late. With options such as --keys or --fault, it
 * measures only one case, which these options describe.
 */
import type { Measurement, Plan } from '../contract/index.js';
import { thresholdTimeMs } from './threshold-time.js';

type Given = Omit<Plan, 'measurements' | 'generations'>;
type Measured = Pick<Plan, 'measurements' | 'generations'>;

/**
 * Number of times that a run starts new workers to compare locks. Five are not enough: of two equally fast locks, the
 * same one would win all five comparisons in 1 of 16 runs.
 */
const neededGenerations = 6;
/**
 * Share of the total time for each measurement: locks without contention, one lock that all clients want, and late
 * releases. With thresholds, which are about the second one, that measurement takes the whole `--duration`.
 */
const shares = { free: 0.3, hot: 0.5, late: 0.2 };
/**
 * Share of `--duration` in which each lock is measured if several locks take turns. The rest passes while workers start
 * and while clients finish, so that the run takes about `--duration` for each lock.
 */
const shareByTurns = 0.5;
/**
 * Time in ms for which one lock is measured before the next lock has its turn. With short turns, a slowdown of the
 * machine affects all locks equally.
 */
const freeWindowMs = 125;
/**
 * Minimum time in ms to measure one lock with contention. In a shorter time, the start and the end would influence the
 * result too much.
 */
const minHotWindowMs = 500;
/** Minimum number of holders, one after the other, in one measurement with contention. */
const minHoldersPerWindow = 5;
/**
 * Minimum time in ms to measure clients that release their lock too late. A shorter measurement would contain too few
 * late releases.
 */
const minLateMs = 1000;
/** TTL in ms while clients release their lock too late. With a short TTL, this happens more often. */
const shortLateTtlMs = 200;
/** Like `shortLateTtlMs`, for runs with a user's lock. Many locks need whole seconds, as `EX` in Redis does. */
const wholeLateTtlMs = 1000;
/** A late release comes after 1.5 TTLs. The measurement lasts at least this many TTLs, so that it contains some. */
const minLateTtls = 3;
const lateHoldMs = 50;

export interface MeasurementChoice {
  readonly hasDefaultMeasurements: boolean;
  /** True if the load is constant. The measurement can then be split into short parts, in which the locks take turns. */
  readonly isSteady: boolean;
  /** True if the user has set `--duration`. */
  readonly isDurationFixed: boolean;
}

/** Returns the measurements of a run. They take longer than `plan.durationMs` if a threshold needs more time. */
export function chooseMeasurements(
  plan: Given,
  { hasDefaultMeasurements, isSteady, isDurationFixed }: MeasurementChoice,
): Measured & Pick<Plan, 'durationMs'> {
  const durationMs = isDurationFixed ? plan.durationMs : Math.max(plan.durationMs, thresholdTimeMs(plan));
  const measured = hasDefaultMeasurements
    ? defaultMeasurements(plan, plan.thresholds.length > 0 ? durationMs : null, isDurationFixed)
    : chosenMeasurement({ ...plan, durationMs }, isSteady);
  return { ...measured, durationMs };
}

function hotWindowMs({ holdMs }: Pick<Plan, 'holdMs'>): number {
  return Math.max(minHotWindowMs, minHoldersPerWindow * holdMs);
}

/** Returns a single measurement with the user's options. */
function chosenMeasurement(plan: Given, isSteady: boolean): Measured {
  const byTurns = isSteady && plan.strategies.length > 1 && plan.durationMs >= neededGenerations * hotWindowMs(plan);
  const generations = byTurns ? neededGenerations : 1;
  return {
    generations,
    measurements: [{ name: 'chosen', windows: 1, generations, windowMs: plan.durationMs / generations, settings: {} }],
  };
}

/**
 * `thresholdMs`: total time in ms to measure one lock that all clients want, if there are thresholds for it. Otherwise
 * null.
 */
function defaultMeasurements(
  { durationMs, strategies, workers, contenders, holdMs }: Given,
  thresholdMs: number | null,
  isDurationFixed: boolean,
): Measured {
  const maxGenerations = strategies.length > 1 ? neededGenerations : 1;
  const leastHotWindowMs = hotWindowMs({ holdMs });
  const maxWindows = Math.floor((thresholdMs ?? durationMs * shares.hot) / leastHotWindowMs);
  const generations = Math.max(1, Math.min(maxGenerations, maxWindows));
  const measuredMs = generations === neededGenerations ? durationMs * shareByTurns : durationMs;
  // Without --duration, clients that hold the lock for a long time still take turns.
  const leastHotMs = maxWindows === 0 && isDurationFixed ? 0 : generations * leastHotWindowMs;
  const hotMs = thresholdMs ?? Math.max(measuredMs * shares.hot, leastHotMs);
  const freeMs = (measuredMs * shares.free) / generations;
  const windows = strategies.length > 1 ? Math.max(1, Math.round(freeMs / freeWindowMs)) : 1;
  const lateTtlMs = strategies.some(({ env }) => env !== undefined) ? wholeLateTtlMs : shortLateTtlMs;
  const lateMs = Math.max(minLateMs, minLateTtls * lateTtlMs, measuredMs * shares.late);
  const isLongEnough = durationMs * shares.late >= minLateMs;
  const common = { workload: 'hold', resource: 'none', extendEveryMs: null } as const;
  const measurements: Measurement[] = [
    {
      name: 'free',
      windows,
      generations,
      windowMs: freeMs / windows,
      settings: { ...common, keys: workers * contenders, keyChoice: 'own', holdMs: 0, thinkMs: 0 },
    },
    {
      name: 'hot',
      windows: 1,
      generations,
      windowMs: hotMs / generations,
      settings: {},
    },
    {
      name: 'late',
      windows: 1,
      generations: 1,
      windowMs: lateMs,
      settings: { ...common, ttlMs: lateTtlMs, waitMs: 2 * lateTtlMs, holdMs: lateHoldMs, thinkMs: 0, lateEvery: 4 },
    },
  ];
  return { generations, measurements: measurements.filter(({ name }) => name !== 'late' || isLongEnough) };
}
