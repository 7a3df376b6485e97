/**
 * Turns the load of a run back into its options. `--plan` and a stored baseline use this table to repeat the load, and
 * a comparison of two runs uses it to list their differences.
 */
import { formatSettingMs } from '../base/units.js';
import type { OptionValue, Plan, RunResult } from '../contract/index.js';
import { holdOption, longestGivenJobMs } from './hold.js';
import { columnsOption } from './replay.js';

/** Undefined if the option was not set. */
type Value = OptionValue | readonly OptionValue[] | undefined;

export interface LoadOption {
  /** Reads the value from a stored plan. The file is not validated yet, so it can lack any field. */
  readonly ofPlan: (plan: Plan) => Value;
  /**
   * A function that reads the option's value from a stored result, for use if the result's plan is missing. An option
   * without this function falls back to its default.
   */
  readonly ofResult: ((run: RunResult) => Value) | null;
  /**
   * A function that formats the option's value, for the list of settings that differ between two results. An option
   * without this function never appears in that list.
   */
  readonly shown: ((run: RunResult) => string | number | undefined) | null;
  /** The option under which `shown` is printed. Default: this option */
  readonly shownAs?: string;
  /** A run that is compared with a stored baseline copies the baseline's options. False exempts this option. */
  readonly isReused?: false;
}

/** A default run spends this share of its duration in the contended phase. */
const contendedShare = 0.7;

// Returns true if the plan has the default phases. Setting `--keys` or `--key-choice` replaces them with a single
// phase.
const hasDefaultPhases = ({ measurements }: Plan): boolean => measurements.some(({ name }) => name === 'hot');
const hadDefaultPhases = ({ freeKey, keys, zones }: RunResult): boolean =>
  freeKey != null && keys === 1 && zones === undefined;

const rateOption = (fromHz: number | null, toHz: number | undefined): Value =>
  toHz === undefined ? (fromHz ?? undefined) : `${fromHz}..${toHz}`;

/** Describes an option that a plan and a result store in the same field. */
function nameIn(field: 'workload' | 'holder'): LoadOption {
  return { ofPlan: (plan) => plan[field], ofResult: (run) => run[field], shown: (run) => run[field] };
}

function timeIn(field: 'thinkMs' | 'waitMs'): LoadOption {
  return { ofPlan: (plan) => plan[field], ofResult: (run) => run[field], shown: (run) => formatSettingMs(run[field]) };
}

const onlyInPlan = (ofPlan: LoadOption['ofPlan']): LoadOption => ({ ofPlan, ofResult: null, shown: null });

export const loadOptions: Readonly<Record<string, LoadOption>> = {
  workers: {
    ofPlan: ({ workers, machines }) => (workers === undefined ? undefined : workers / (machines ?? 1)),
    ofResult: ({ workers, machines }) => workers / (machines?.length ?? 1),
    shown: ({ workers }) => workers,
  },
  contenders: {
    ofPlan: ({ contenders }) => contenders,
    ofResult: ({ contenders, workers }) => contenders / workers,
    shown: ({ contenders }) => contenders,
    shownAs: 'clients',
  },
  isolate: { ofPlan: ({ isolate }) => isolate, ofResult: null, shown: ({ isolate }) => isolate, isReused: false },
  keys: {
    ofPlan: (plan) => (hasDefaultPhases(plan) || plan.replay ? undefined : plan.keys),
    ofResult: (run) => (hadDefaultPhases(run) || run.replay ? undefined : run.keys),
    shown: ({ keys }) => keys,
  },
  'key-choice': {
    ofPlan: (plan) => (hasDefaultPhases(plan) || plan.replay ? undefined : plan.keyChoice),
    ofResult: (run) => (hadDefaultPhases(run) || run.replay ? undefined : run.keyChoice),
    shown: ({ keyChoice }) => keyChoice,
  },
  load: {
    ofPlan: ({ load, replay }) => replay?.file ?? load,
    ofResult: ({ load, replay }) => replay?.file ?? load.shape,
    shown: ({ load, replay }) => (replay ? `a file with the SHA-256 ${replay.sha256.slice(0, 12)}` : load.shape),
  },
  columns: {
    ofPlan: ({ replay }) => replay && columnsOption(replay),
    ofResult: ({ replay }) => replay && columnsOption(replay),
    shown: ({ replay }) => replay && columnsOption(replay),
  },
  where: {
    ofPlan: ({ replay }) => replay?.where?.conditions,
    ofResult: ({ replay }) => replay?.where?.conditions,
    shown: ({ replay }) => replay?.where?.conditions.toSorted().join(', '),
  },
  rate: {
    ofPlan: ({ rateHz, rampToHz }) => rateOption(rateHz, rampToHz),
    ofResult: ({ load }) => rateOption(load.targetHz, load.rampToHz),
    shown: ({ load }) => [load.targetHz ?? [], load.rampToHz ?? []].flat().join('..'),
  },
  workload: nameIn('workload'),
  resource: onlyInPlan(({ resource }) => (resource === 'none' ? undefined : resource)),
  holder: {
    ...nameIn('holder'),
    // If the jobs fit their lease, `guarded` is the same load as the default.
    shown: (run) => (run.holder === 'guarded' && longestGivenJobMs(run) < run.ttlMs ? 'auto' : run.holder),
  },
  fencing: { ofPlan: ({ fencing }) => fencing, ofResult: null, shown: ({ fencing }) => fencing },
  duration: {
    ofPlan: ({ durationMs, replay }) => replay?.lengthMs ?? durationMs,
    ofResult: (run) =>
      run.operations === null
        ? `${run.replay?.lengthMs ?? Math.round(run.durationMs / (hadDefaultPhases(run) ? contendedShare : 1))}ms`
        : undefined,
    shown: null,
  },
  warmup: { ...onlyInPlan(({ warmupMs }) => warmupMs), isReused: false },
  operations: {
    ofPlan: ({ operations }) => operations ?? undefined,
    ofResult: ({ operations }) => operations ?? undefined,
    shown: null,
  },
  repeat: onlyInPlan(({ trials, repeat }) => (trials ? undefined : repeat)),
  trials: onlyInPlan(({ trials, repeat }) => (trials ? repeat : undefined)),
  ttl: {
    ofPlan: ({ ttlMs }) => ttlMs,
    ofResult: ({ givenTtlMs, ttlMs }) => givenTtlMs ?? ttlMs,
    shown: ({ givenTtlMs, ttlMs }) => formatSettingMs(givenTtlMs ?? ttlMs),
  },
  hold: {
    ofPlan: (plan) => {
      if (plan.replay?.hasDurations) return undefined;
      return plan.holdSpread === undefined ? plan.holdMs : holdOption(plan);
    },
    ofResult: (run) => (run.replay?.hasDurations ? undefined : holdOption(run)),
    shown: holdOption,
  },
  think: timeIn('thinkMs'),
  wait: timeIn('waitMs'),
  'extend-every': onlyInPlan(({ extendEveryMs }) => extendEveryMs ?? undefined),
  'max-extensions': onlyInPlan(({ extendEveryMs, maxExtensions }) =>
    extendEveryMs == null ? undefined : maxExtensions,
  ),
  latency: {
    ofPlan: ({ latencyMs }) => latencyMs?.join(),
    ofResult: ({ latencyMs }) => latencyMs.join(),
    shown: ({ latencyMs }) => latencyMs.map(formatSettingMs).join(),
  },
  zones: {
    ofPlan: ({ zonesMs }) => zonesMs?.map((ms) => `${ms}ms`).join(),
    ofResult: ({ zones }) => zones?.roundTripsMs.join(),
    shown: ({ zones }) => zones?.roundTripsMs.map(formatSettingMs).join(),
  },
  fault: {
    ofPlan: ({ faults }) => faults?.map(({ text }) => text),
    ofResult: null,
    shown: ({ faults }) => [...new Set(faults.map(({ name }) => name))].join(),
  },
};

type Options = Readonly<Record<string, Value>>;

const valuesOf = (read: (option: LoadOption) => Value): Options =>
  Object.fromEntries(Object.entries(loadOptions).map(([name, option]) => [name, read(option)]));

export const loadOfPlan = (plan: Plan): Options => valuesOf(({ ofPlan }) => ofPlan(plan));
export const loadOfResult = (run: RunResult): Options => valuesOf(({ ofResult }) => ofResult?.(run));

/** Takes the options of a stored baseline, and returns the ones that the new run copies. */
export function reusedLoad(load: Options): Options {
  const isReused = ([name, value]: [string, Value]): boolean =>
    loadOptions[name].isReused !== false && String(value ?? '') !== '';
  return Object.fromEntries(Object.entries(load).filter(isReused));
}

/** Returns the load options of a stored result as they are printed, such as `{ '--ttl': '2s' }`. */
export function shownLoad(run: RunResult): Readonly<Record<string, string | number | undefined>> {
  const entries = Object.entries(loadOptions).flatMap(([name, { shown, shownAs = name }]) =>
    shown === null ? [] : [[`--${shownAs}`, shown(run)] as const],
  );
  return Object.fromEntries(entries);
}
