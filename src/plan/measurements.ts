/**
 * Decides what a benchmark measures, and for how long. By default, it measures three cases: no contention, all clients
 * on one lock, and clients that release too late. With options such as --keys or --fault, it measures only the case
 * that the options describe.
 */
import type { Measurement, Plan } from '../contract/index.js';
import { thresholdTimeMs } from './threshold-time.js';

type Given = Omit<Plan, 'measurements' | 'generations'>;
type Measured = Pick<Plan, 'measurements' | 'generations'>;

/**
 * Number of times that the workers are restarted and measured to compare locks. Five would be too few, because one of
 * two equally fast locks would win all five comparisons in 1 of 16 runs.
 */
const neededGenerations = 6;
/**
 * Share of `--duration` for each measurement: no contention (`free`), all clients on one lock (`hot`), and late
 * releases (`late`). With `--threshold`, `hot` takes the whole `--duration`.
 */
const shares = { free: 0.3, hot: 0.5, late: 0.2 };
/**
 * Share of `--duration` that is measured if several locks take turns. Starting and stopping the workers takes the rest,
 * so the run still lasts about `--duration` per lock.
 */
const shareByTurns = 0.5;
/**
 * Time in ms for which one lock is measured without contention before it is the next lock's turn. Turns are short, so
 * that a slowdown of the machine affects all locks equally.
 */
const freeWindowMs = 125;
/**
 * Minimum time in ms to measure one lock with contention. In a shorter time, the start and the end would influence the
 * result too much.
 */
const minHotWindowMs = 500;
/** A measurement with contention lasts long enough for at least this many clients to hold the lock in turn. */
const minHoldersPerWindow = 5;
/**
 * Minimum time in ms to measure clients that release their lock too late. A shorter measurement would contain too few
 * late releases.
 */
const minLateMs = 1000;
/** TTL in ms for the test in which clients release too late. A short TTL allows more late releases per second. */
const shortLateTtlMs = 200;
/** TTL in ms for the test of late releases if a user's lock takes part. Many such locks need whole seconds. */
const wholeLateTtlMs = 1000;
/** Minimum length of the test of late releases, in TTLs. One late release takes about 1.5 TTLs. */
const minLateTtls = 3;
const lateHoldMs = 50;

export interface MeasurementChoice {
  readonly hasDefaultMeasurements: boolean;
  /** True if the load is constant, so that several locks can take turns in short measurement intervals. */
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

/** Returns a single measurement with the user's options, instead of the three default measurements. */
function chosenMeasurement(plan: Given, isSteady: boolean): Measured {
  const byTurns = isSteady && plan.strategies.length > 1 && plan.durationMs >= neededGenerations * hotWindowMs(plan);
  const generations = byTurns ? neededGenerations : 1;
  return {
    generations,
    measurements: [{ name: 'chosen', windows: 1, generations, windowMs: plan.durationMs / generations, settings: {} }],
  };
}

/**
 * Returns the default measurements: no contention, all clients on one lock, and (in longer runs) late releases.
 * @param thresholdMs Total time to measure all clients on one lock for `--threshold`. Null without thresholds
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
  // Unless the user has set --duration, the measurement is extended until several clients can hold the lock in turn.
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
