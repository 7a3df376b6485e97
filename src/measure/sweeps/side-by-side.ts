/**
 * Runs several benchmarks of a sweep so that their long rounds happen at the same time, on the same machine. Their
 * other steps need the CPU, so those wait for their turn, and never overlap a long round. Benchmarks without a long
 * round only take turns.
 */
import { availableParallelism } from 'node:os';
import { sum } from '../../base/sum.js';
import type { Plan } from '../../contract/index.js';
import { leavesCpuIdle } from '../../rules/waiting-load.js';
import { mostLocksAtOnce, takesTurns } from '../../rules/sweep-turns.js';
import type { InLongRound } from '../run/run-options.js';

function mayShareMachine({ measurements, strategies, repeat, abortOnFail }: Plan): boolean {
  const round = measurements.find(({ queueWarmupMs }) => queueWarmupMs !== undefined);
  const isOneRound = round !== undefined && repeat === 1 && (strategies.length === 1 || round.isConcurrent === true);
  return isOneRound && !abortOnFail;
}

/** Returns how many of the first plans can run side by side, or take turns. That is at least 1. */
export function batchSize(plans: readonly Plan[]): number {
  const fits = (some: readonly Plan[]): boolean =>
    sum(some, ({ strategies }) => strategies.length) <= mostLocksAtOnce &&
    (some.every(takesTurns) || (some.every(mayShareMachine) && leavesCpuIdle(some)));
  let size = 1;
  while (size < plans.length && fits(plans.slice(0, size + 1))) size += 1;
  return size;
}

/** Leaves out the long rounds that take no time of their own, for an estimate. */
export function withoutSharedRounds(plans: readonly Plan[]): readonly Plan[] {
  if (plans.length === 0) return [];
  const size = batchSize(plans);
  const followers = plans.slice(1, size).map((plan) => ({
    ...plan,
    measurements: plan.measurements.map((one) => (one.queueWarmupMs === undefined ? one : { ...one, generations: 0 })),
  }));
  return [plans[0], ...followers, ...withoutSharedRounds(plans.slice(size))];
}

/** Returns how many benchmarks may prepare or conclude at once. Only one may if they measure something meanwhile. */
export const turnsFor = (plans: readonly Plan[]): number =>
  plans.some((plan) => plan.measurements.length > 1 || takesTurns(plan)) ? 1 : availableParallelism();

/** Opens when every member has arrived. */
class Barrier {
  readonly #missing: Set<number>;
  readonly #opened = Promise.withResolvers<void>();

  constructor(members: Iterable<number>) {
    this.#missing = new Set(members);
  }

  arrive(member: number): Promise<void> {
    this.#missing.delete(member);
    if (this.#missing.size === 0) this.#opened.resolve();
    return this.#opened.promise;
  }
}

/** A semaphore that serves its callers in order. */
class Turns {
  readonly #waiting: (() => void)[] = [];

  constructor(private free: number) {}

  async take(): Promise<void> {
    if (this.free > 0) this.free -= 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  giveBack(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.free += 1;
    else next();
  }
}

/**
 * Runs all benchmarks to their end, even if one of them throws.
 * @param benchmarks Each calls `inLongRound` at most once. One that ends without that keeps nobody waiting.
 * @param wasAbandoned Is asked after the long round. If it returns true, the benchmarks go on one at a time.
 */
export async function runSideBySide<T>(
  benchmarks: readonly ((inLongRound: InLongRound, nextTurn: () => Promise<void>) => Promise<T>)[],
  atOnce: number,
  wasAbandoned = (): boolean => false,
): Promise<readonly T[]> {
  const [usualTurns, singleTurn] = [new Turns(atOnce), new Turns(1)];
  const [ready, measured] = [new Barrier(benchmarks.keys()), new Barrier(benchmarks.keys())];
  const runs = benchmarks.map(async (benchmark, at) => {
    let turns = usualTurns;
    const inLongRound: InLongRound = async (measure) => {
      turns.giveBack();
      await ready.arrive(at);
      try {
        return await measure();
      } finally {
        await measured.arrive(at);
        if (wasAbandoned()) turns = singleTurn;
        await turns.take();
      }
    };
    await turns.take();
    try {
      return await benchmark(inLongRound, () => {
        turns.giveBack();
        return turns.take();
      });
    } finally {
      turns.giveBack();
      void ready.arrive(at);
      void measured.arrive(at);
    }
  });
  await Promise.allSettled(runs);
  return Promise.all(runs);
}
