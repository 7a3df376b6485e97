/**
 * Counts the costs of a lock at a small and a large value of each condition, as Google Benchmark does for complexity.
 * To add a condition, add a script to `conditions`, and its figures to `contract/growth.ts`.
 */
import {
  growthKinds,
  growthNames,
  isGrowth,
  largeSizes,
  type Growth,
  type GrowthFigure,
  type GrowthName,
} from '../../../contract/growth.js';
import { abandoned, longJob, released } from './background.js';
import { CostStage, withKeptConnections, type CostSetup } from './cost-stage.js';
import { lockNames, otherKeys, slowServer } from './growing-data.js';
import { mostHeapEvents } from './growing-heap.js';
import { lateWaiter, quitters, waiters } from './growing-queues.js';
import type { Readings } from './readings.js';

interface Condition {
  readonly small: number;
  readonly large: number;
  /** Default: `usualEvents` */
  readonly mostEvents?: number;
  run(stage: CostStage, size: number): Promise<Readings>;
}

/** Each key is the middle part of the names of its figures. */
const conditions: Readonly<Record<string, Condition>> = {
  keys: { small: 0, large: largeSizes.keys, run: otherKeys },
  names: { small: 20, large: largeSizes.names, mostEvents: 2 * mostHeapEvents, run: lockNames },
  waiters: { small: 2, large: largeSizes.waiters, run: waiters('waiters') },
  localWaiters: { small: 2, large: largeSizes.waiters, run: waiters('localWaiters') },
  lateWaiter: { small: 0, large: largeSizes.lateMs, run: lateWaiter },
  slowServer: { small: 1, large: largeSizes.slowMs, run: slowServer },
  quitters: { small: 0, large: largeSizes.quitters, run: quitters },
  longJob: { small: 0, large: largeSizes.jobMs, run: longJob },
  released: { small: 0, large: largeSizes.releases, run: released },
  abandoned: { small: 0, large: largeSizes.quitters, run: abandoned },
};

const usualEvents = 300_000;

/** @param only The keys of the conditions to run. Default: all */
export async function measureGrowth(given: CostSetup, only?: readonly string[]): Promise<Growth> {
  const setup = await withKeptConnections(given);
  const figures: GrowthFigure[] = [];
  const missing: Partial<Record<GrowthName, string>> = {};
  for (const [key, condition] of Object.entries(conditions)) {
    if (only?.includes(key) === false) continue;
    const found = await figuresOf(setup, condition);
    if (typeof found !== 'string') figures.push(...found);
    else for (const name of growthNames) if (name.split('.')[1] === key) missing[name] = found;
  }
  return { figures, missing };
}

/** Returns the reason if the figures cannot be counted. */
async function figuresOf(setup: CostSetup, condition: Condition): Promise<readonly GrowthFigure[] | string> {
  const run = async (size: number): Promise<Readings | string> => {
    const readings = await CostStage.run(
      setup,
      { seed: 1, mostEvents: condition.mostEvents ?? usualEvents },
      (stage) => {
        stage.isTraced = size === condition.large;
        return condition.run(stage, size);
      },
    );
    // A script can end while calls are still open.
    setup.forget(false);
    return readings;
  };
  const small = await run(condition.small);
  if (typeof small === 'string') return small;
  const large = await run(condition.large);
  if (typeof large === 'string') return large;
  const first = compared(small, large);
  if (!first.some(needsSecondRun)) return first;
  const again = await run(condition.large);
  if (typeof again === 'string') return again;
  const second = compared(small, again);
  return first.map((one) => (needsSecondRun(one) ? (second.find(({ name }) => name === one.name) ?? one) : one));
}

function needsSecondRun({ name, grows, followedUpTo }: GrowthFigure): boolean {
  return grows && growthKinds[name].isMeasured === true && followedUpTo === undefined;
}

function compared(small: Readings, large: Readings): readonly GrowthFigure[] {
  return growthNames.flatMap((name): GrowthFigure[] => {
    const [low, high] = [small[name], large[name]];
    if (low === undefined || high === undefined) return [];
    const [from, to] = [low, high].map(({ value }) => Number(value.toFixed(1)));
    const grows = high.isBounded !== true && isGrowth(name, from, to);
    const { isAtLeast, followedUpTo, cause } = high;
    return [
      {
        name,
        small: from,
        large: to,
        grows,
        ...(isAtLeast && { isAtLeast }),
        ...(followedUpTo !== undefined && { followedUpTo }),
        ...(grows && cause && { cause }),
      },
    ];
  });
}
