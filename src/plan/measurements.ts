/**
 * Decides what a benchmark measures, and for how long. By default, it measures three cases:
 * - no contention
 * - all clients compete for one lock
 * - clients release the lock after it has expired
 * Options such as --keys or --fault replace these cases with a single measurement.
 */
import { freeKeySettings } from '../rules/keys.js';
import type { Measurement, Plan } from '../contract/index.js';
import { longRoundMs, longRoundOf, mostlyWaits } from '../rules/waiting-load.js';
import { thresholdTimeMs, withUncontendedSamples } from './threshold-time.js';
import type { GivenOptions } from './read-options.js';
import { zonesThinkMs } from '../rules/zones.js';
import { subjectOf } from '../rules/subject.js';
import { mayTakeTurns, sweepTurns, takesTurns } from '../rules/sweep-turns.js';

export type Settings = Omit<Plan, 'measurements' | 'generations'>;
type Measured = Pick<Plan, 'measurements' | 'generations'>;

/** A comparison starts new workers after this time in ms for each lock, because each start costs a warm-up. */
const generationMs = 10_000;
const mostGenerations = 6;
/** Number of turns under contention for each set of workers. Each turn ends with a wait for its last requests. */
const contendedTurns = 3;
/**
 * Share of `--duration` for each measurement:
 * - free: no contention
 * - hot: all clients compete for one lock. With `--threshold`, it gets the whole duration
 * - late: clients release the lock after it has expired
 */
const shares = { free: 0.2, hot: 0.7, late: 0.1 };
/** A shorter run, in ms, tests no late releases. */
const leastForLateMs = 5000;
/**
 * Length in ms of one lock's turn in the measurement without contention. The compared locks take short turns, so that a
 * slowdown of the machine affects all of them equally.
 */
const freeWindowMs = 200;
/** Minimum length in ms of a measurement with contention. Start-up and shutdown would distort a shorter one. */
const minHotWindowMs = 500;
/** A measurement with contention lasts at least this many times the hold time (`--hold`). */
const minHoldersPerWindow = 5;
/**
 * Minimum time in ms to measure clients that release their lock too late. A shorter measurement would contain too few
 * late releases.
 */
const minLateMs = 1000;
/** TTL in ms for the test in which clients release too late. A short TTL allows more late releases per second. */
const shortLateTtlMs = 200;
/** TTL in ms for testing late releases with a user's own lock. Such locks often support only whole seconds. */
const wholeLateTtlMs = 1000;
/** Minimum length of the test of late releases, in TTLs. One late release takes about 1.5 TTLs. */
const minLateTtls = 3;
const lateHoldMs = 50;

/** Default warm-up in ms if a run has several measurements. It is short, because each measurement repeats it. */
const shortWarmupMs = 300;
const longestWarmupMs = 10_000;

/** Adds the measurements and their warm-up. Extends the default duration for long jobs, or if a threshold needs more samples. */
export function withMeasurements(plan: Settings, given: GivenOptions): Plan {
  const whole = withPhases(plan, given);
  return given.duration === undefined ? withUncontendedSamples(whole) : whole;
}

function withPhases(plan: Settings, given: GivenOptions): Plan {
  // Only under a constant load can locks take turns.
  const isSteady = plan.faults.length === 0 && plan.rateHz === null && plan.operations === null;
  const isDefault = isSteady && !plan.trials && given.keys === undefined && given['key-choice'] === undefined;
  const isDurationFixed = given.duration !== undefined || plan.operations !== null;
  // The first jobs begin in the warm-up, so a closed loop sends its first measured request only after them.
  const jobsMs = isSteady && !isDefault ? 2 * plan.holdMs : 0;
  const durationMs = isDurationFixed ? plan.durationMs : Math.max(plan.durationMs, thresholdTimeMs(plan), jobsMs);
  const measured = isDefault
    ? defaultMeasurements(plan, plan.thresholds.length > 0 ? durationMs : null, isDurationFixed)
    : chosenMeasurement({ ...plan, durationMs }, isSteady);
  const inTurns = { ...plan, ...measured, durationMs };
  const whole = mostlyWaits(plan) ? withLongRound(inTurns, given) : inTurns;
  if (plan.zonesMs !== undefined) {
    const zoned = inZones(whole, Math.max(...plan.zonesMs));
    // The light load with zones would leave the clients cold, and also the JVM of ZooKeeper.
    return given.warmup === undefined ? { ...zoned, steadyLimitMs: steadyLimitOf(durationMs) } : zoned;
  }
  return given.warmup === undefined ? withUsualWarmup(whole, isDefault) : whole;
}

/** Divides the contended phase of a sweep's point into turns, if it is long enough. Other phases follow the last turn. */
export function inSweepTurns(plan: Plan): Plan {
  const main = plan.measurements.find(({ name }) => name === 'hot' || name === 'chosen');
  if (main === undefined || !mayTakeTurns(plan) || takesTurns(plan)) return plan;
  const windowMs = (main.windowMs * main.windows * main.generations) / sweepTurns;
  if (windowMs < hotWindowMs(plan)) return plan;
  const inTurns = { ...main, windows: 1, generations: sweepTurns, windowMs };
  const isWarmAlready = plan.steadyLimitMs !== undefined && plan.zonesMs === undefined;
  return {
    ...plan,
    generations: sweepTurns,
    measurements: plan.measurements.map((one) => (one === main ? inTurns : one)),
    ...(isWarmAlready && { warmupMs: shortWarmupMs }),
  };
}

/** Replaces the turns under contention with one long round. The other phases keep their length. */
function withLongRound(plan: Plan, given: GivenOptions): Plan {
  const measurements = plan.measurements.map((one): Measurement => {
    const { name, settings, windowMs, windows, generations } = one;
    if (name !== 'hot' && name !== 'chosen') return one;
    const totalMs = Math.round(windowMs * windows * generations);
    const round = longRoundOf(plan, given.duration === undefined ? Math.max(totalMs, longRoundMs(plan)) : totalMs);
    return { name, ...round, ...(given.warmup !== undefined && { queueWarmupMs: given.warmup }), settings };
  });
  const [first] = measurements;
  return { ...plan, measurements, ...(first.name === 'chosen' && { generations: 1, durationMs: first.windowMs }) };
}

/** The shortest measurement of a free lock with zones, in ms and in round trips. A median needs 20 locks. */
const [freeInZonesMs, freeInZonesTrips] = [1500, 30];

/** With zones, every run begins with a free lock. The short TTL of late releases does not fit the distances. */
function inZones(plan: Plan, farthestMs: number): Plan {
  const windowMs = Math.max(freeInZonesMs, freeInZonesTrips * farthestMs);
  const { generations } = plan;
  const free: Measurement = {
    name: 'free',
    windows: 1,
    generations,
    windowMs,
    settings: { ...freeKeySettings(plan), thinkMs: zonesThinkMs },
  };
  const usual = plan.measurements.find(({ name }) => name === 'free');
  const others = plan.measurements.filter(({ name }) => name === 'hot' || name === 'chosen');
  // Compared locks need three windows for an interval.
  const first = usual ? { ...free, windows: Math.min(usual.windows, contendedTurns) } : free;
  return { ...plan, measurements: [first, ...others] };
}

const steadyLimitOf = (durationMs: number): number => Math.min(longestWarmupMs, 2 * durationMs);

function withUsualWarmup(plan: Plan, isDefault: boolean): Plan {
  const { external, faults, strategies, measurements, durationMs, replay } = plan;
  // The automatic warm-up runs at full speed. It must not surprise the user's servers, or change the data of an app.
  const mayRunFree = (isDefault || Object.keys(external).length === 0) && !subjectOf(strategies[0]).keepsData;
  return {
    ...plan,
    ...((isDefault || measurements[0].windows > 1 || replay !== undefined) && { warmupMs: shortWarmupMs }),
    ...(mayRunFree && faults.length === 0 && { steadyLimitMs: steadyLimitOf(durationMs) }),
  };
}

function hotWindowMs({ holdMs }: Pick<Plan, 'holdMs'>): number {
  return Math.max(minHotWindowMs, minHoldersPerWindow * holdMs);
}

/** Returns a single measurement with the user's options, instead of the three default measurements. */
function chosenMeasurement(plan: Settings, isSteady: boolean): Measured {
  const turns = turnsOf(plan, plan.durationMs, isSteady && plan.strategies.length > 1 && !plan.comparesApps);
  return { generations: turns.generations, measurements: [{ name: 'chosen', ...turns, settings: {} }] };
}

/** Divides the time of a measurement under contention. */
function turnsOf(plan: Settings, totalMs: number, isCompared: boolean): Omit<Measurement, 'name' | 'settings'> {
  const fitting = isCompared ? Math.floor(totalMs / hotWindowMs(plan) / contendedTurns) : 0;
  if (fitting === 0) return { windows: 1, generations: 1, windowMs: totalMs };
  const generations = Math.min(fitting, mostGenerations, Math.floor(plan.durationMs / generationMs) || 1);
  return { windows: contendedTurns, generations, windowMs: totalMs / generations / contendedTurns };
}

/**
 * Returns the default measurements: without contention and with contention. Longer runs also test late releases.
 * @param thresholdMs Duration of the measurement with contention if `--threshold` is set. Otherwise null
 */
function defaultMeasurements(plan: Settings, thresholdMs: number | null, isDurationFixed: boolean): Measured {
  const { durationMs, strategies, workers, contenders } = plan;
  // Makes the measurement long enough for several lock holders, unless the user has set --duration.
  const hotMs = thresholdMs ?? Math.max(Math.round(durationMs * shares.hot), isDurationFixed ? 0 : hotWindowMs(plan));
  const turns = turnsOf(plan, hotMs, strategies.length > 1);
  const { generations } = turns;
  const freeMs = (durationMs * shares.free) / generations;
  const windows = strategies.length > 1 ? Math.max(turns.windows, Math.round(freeMs / freeWindowMs)) : 1;
  const lateTtlMs = strategies.some(({ env }) => env !== undefined) ? wholeLateTtlMs : shortLateTtlMs;
  const lateMs = Math.max(minLateMs, minLateTtls * lateTtlMs, durationMs * shares.late);
  const isLongEnough = durationMs >= leastForLateMs;
  const common = { workload: 'hold', resource: 'none', extendEveryMs: null } as const;
  const measurements: Measurement[] = [
    {
      name: 'free',
      windows,
      generations,
      windowMs: freeMs / windows,
      settings: freeKeySettings({ workers, contenders }),
    },
    { name: 'hot', ...turns, settings: {} },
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
