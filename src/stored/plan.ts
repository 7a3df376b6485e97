/** Parses a `plan.json`. `src/plan/stored-plan.ts` then validates its settings. */
import { LockbenchError, planSchemaVersion, type Plan, type StrategyPlan } from '../contract/index.js';
import { defaultTtlRules } from '../contract/strategy.js';
import { omit } from '../base/omit.js';
import { parseJson } from '../plan/parse-json.js';
import { planFileHint } from '../plan/stored-plan.js';
import { backendOf, currentAddresses, currentClaims, type Engine, type StoredAddresses } from './version-1-names.js';

export type StoredStrategy = StrategyPlan & { readonly engine?: Engine };

interface StoredPlan extends Omit<Plan, 'schemaVersion' | 'external' | 'strategies'>, StoredAddresses {
  readonly schemaVersion: 1 | 2;
  readonly strategies: readonly StoredStrategy[];
}

const readableVersions: readonly unknown[] = [1, planSchemaVersion];

export function parseStoredPlan(text: string): Plan {
  const plan = parseJson(text, 'the plan', planFileHint) as StoredPlan | null;
  if (plan === null || !readableVersions.includes(plan.schemaVersion)) {
    const version = JSON.stringify(plan?.schemaVersion ?? null);
    throw new LockbenchError(
      'BAD_PLAN',
      `the plan has the schema version ${version}, but this lockbench can read only the versions ${readableVersions.join(' and ')}`,
      planFileHint,
    );
  }
  const { strategies } = plan;
  if (!Array.isArray(strategies) || strategies.length === 0 || strategies.some((one) => typeof one?.name !== 'string'))
    throw new LockbenchError('BAD_PLAN', 'the plan contains no strategies', planFileHint);
  return currentPlan(plan.schemaVersion === 1 ? fromFirstVersion(plan) : plan);
}

function currentPlan(stored: StoredPlan): Plan {
  return {
    ...omit(stored, 'addresses'),
    schemaVersion: planSchemaVersion,
    external: currentAddresses({ ...stored, external: stored.external ?? {} }),
    strategies: stored.strategies.map(currentStrategy),
    measurements: stored.measurements ?? [],
  };
}

/** Describes how version 1 ran every plan: one set of workers measured one phase, in a single round. */
function fromFirstVersion(plan: StoredPlan): StoredPlan {
  const { durationMs, fencing, strategies } = plan;
  return {
    ...plan,
    strategies: strategies.map((strategy) => fromFirstStrategy(strategy, fencing)),
    measurements: [{ name: 'chosen', windowMs: durationMs, windows: 1, generations: 1, settings: {} }],
    generations: 1,
    lateEvery: null,
  };
}

/** @param fencing Version 1 had one setting for all locks. */
export function fromFirstStrategy<T extends StoredStrategy>(strategy: T, fencing: StrategyPlan['fencing']): T {
  return {
    ...strategy,
    backend: backendOf(strategy.engine),
    fencing,
    library: null,
    leastTtlMs: defaultTtlRules.minMs,
    redisKeys: {},
  };
}

export function currentStrategy<T extends StoredStrategy>(strategy: T): Omit<T, 'engine'> {
  return { ...omit(strategy, 'engine'), ...(strategy.claims && { claims: currentClaims(strategy.claims) }) };
}
