import { seededRandom, type Random } from '../../base/random.js';
import { conclude, type Evidence } from './conclude.js';
import { compareSchemaVersion, type CompareDocument } from './document.js';
import type { Metric } from './evaluate.js';
import type { WorkerSetResults } from './worker-set.js';
import type { ComparePlan, MeasurementSchedule, SidePlan } from './plan.js';
import type { RoundCounts } from '../run/round-summary.js';

export const side: SidePlan = {
  label: 'single',
  name: 'single',
  file: null,
  options: {},
  backend: 'redis',
  library: null,
  client: 'ioredis',
  topology: { kind: 'single', nodes: 1, replicas: 0 },
  retry: { kind: 'full-jitter', minMs: 5, maxMs: 500, limit: null },
  fencing: 'off',
  claims: { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 },
  leastTtlMs: 1,
  redisKeys: {},
  commit: null,
};

export const plan: ComparePlan = {
  seed: 1,
  baseline: side,
  candidate: side,
  servers: 'auto',
  image: '',
  persistence: 'none',
  external: {},
  keyPrefix: 'lockbench:',
  contenders: 4,
  keys: null,
  keyChoice: 'uniform',
  ttlMs: 2000,
  holdMs: 0,
  thinkMs: 0,
  waitMs: 5000,
  budgetMs: 75_000,
};

const design: MeasurementSchedule = { generations: 10, slices: 20, sliceMs: 200, warmupMs: 300 };

export function windowWith(locks: number, more: Partial<RoundCounts> = {}): RoundCounts {
  return {
    locks,
    windowMs: 130,
    acquireP50Us: locks === 0 ? null : 520_000 / locks,
    cycleP50Us: locks === 0 ? null : 900_000 / locks,
    grants: locks,
    refused: 0,
    errors: {},
    nodeFailures: [],
    commands: 2 * locks,
    roundTrips: 2 * locks,
    violations: 0,
    unsettled: 0,
    loopDelayMs: null,
    queuedMs: null,
    ...more,
  };
}

function normal(random: Random): number {
  return Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
}

export interface World {
  /** Logarithm of (time of the candidate / time of the baseline). 0 means no difference. */
  readonly effect: number;
  readonly generations: number;
  readonly slices: number;
  /** Standard deviation of the logarithm of a single measurement. Default: 0.06 */
  readonly noise?: number;
  speed(at: number): number;
}

export const still: World = { effect: 0, generations: 10, slices: 20, speed: () => 1 };

/**
 * Generates artificial measurements for tests. Their values vary randomly, by about 2 % between sets of workers and by
 * about 6 % between single measurements.
 */
export function generationsOf(world: World, seed: number): WorkerSetResults[] {
  const random = seededRandom(seed, 'made up');
  return Array.from({ length: world.generations }, (_, number) => {
    const bias = 0.02 * normal(random);
    const p99 = (log: number): number => 700 * Math.exp(0.3 * normal(random) + log);
    const pairs = Array.from({ length: world.slices }, (__, at) => {
      const cycles = 3000 * world.speed(number * world.slices + at);
      const drawn = (log: number): RoundCounts =>
        windowWith(Math.round(cycles * Math.exp((world.noise ?? 0.06) * normal(random) - log)));
      return { first: 'baseline' as const, baseline: drawn(0), candidate: drawn(world.effect + bias) };
    });
    const acquireP99Us = { baseline: p99(0), candidate: p99(world.effect) };
    return {
      pairs,
      acquireP99Us,
      cycleP99Us: acquireP99Us,
      totals: null,
      machine: { stealRatio: 0, pressureRatio: 0.2 },
    };
  });
}

export function evidence(generations: readonly WorkerSetResults[], more: Partial<Evidence> = {}): Evidence {
  return {
    plan,
    design,
    floors: { throughput: 0.05, p50: 0.05 },
    generations,
    confirming: [],
    interrupted: false,
    failure: null,
    disturbances: { changes: [], doubts: [] },
    ...more,
  };
}

export function documentOf(
  generations: readonly WorkerSetResults[],
  { kind = 'compare', ...more }: Partial<Evidence> & { readonly kind?: CompareDocument['kind'] } = {},
): CompareDocument {
  const given = evidence(generations, more);
  return {
    schemaVersion: compareSchemaVersion,
    kind,
    seed: given.plan.seed,
    startedAt: '2026-03-01T12:00:00.000Z',
    folder: 'results/one',
    partial: given.interrupted,
    exitCode: 0,
    inconclusiveFails: false,
    ...conclude(given),
    plan: given.plan,
    design,
    sharedServers: true,
    floor: { throughput: 0.05, p50: 0.05, source: '5.00 %' },
    warnings: [],
    clientOptions: { baseline: {}, candidate: {} },
    environment: {
      lockbench: '0',
      commit: null,
      node: 'v20',
      os: 'an os',
      cpu: 'a processor',
      cores: 2,
      memoryBytes: 1,
      servers: [],
      clients: {},
    },
    generations: given.generations,
    confirming: given.confirming,
  };
}

/** @param estimate The relative change, such as -0.5 for half the throughput. */
export function throughputChange(estimate: number): Metric {
  return { name: 'throughput', gated: true, change: { estimate, low: -0.999, high: 1 } } as Metric;
}
