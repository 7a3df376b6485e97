import { isBreak, type Simulation, type StrategyPlan } from '../contract/index.js';
import { shellQuoted } from '../base/shell-text.js';
import { catalogueFor } from '../plan/catalogue.js';
import { allOptions } from '../plan/command-options.js';
import type { RawOptions } from '../plan/options.js';
import { resolvePlan } from '../plan/resolve.js';
import { simulationText } from '../reports/simulation/page.js';
import { troublesOf } from '../simulation/faults.js';
import { simulate, StorySupply } from '../simulation/simulate.js';

interface ServerOptions {
  /** Environment variables that get the address of the server, such as `REDIS_URL`. Default: none */
  readonly env?: string | readonly string[];
  /** Redis client, for the locks that come with lockbench. */
  readonly client?: string;
  /** Number of Redis servers. Default: 1, or 5 for Redlock */
  readonly nodes?: number;
  /** `single`, `quorum` or `replicated`. Default: depends on the lock */
  readonly topology?: string;
  readonly replicas?: number;
}

export interface SimulateOptions extends ServerOptions {
  /** Names of faults that no lock on one server can survive, such as `clock-jump`. Default: none */
  readonly fault?: string | readonly string[];
  /** How many stories are played if the lock does not break. Default: 330 */
  readonly stories?: number;
  /** Plays only the story with this number. */
  readonly story?: number;
  /** Each seed has stories of its own. Default: 0 */
  readonly seed?: number;
}

export interface SimulatedLock extends Simulation {
  readonly isBroken: boolean;
  /** What happened, as text for the message of a test. */
  readonly message: string;
}

const storiesPerSeed = 1_000_000;

export function firstStoryOf(seed: number): number {
  return 1 + seed * storiesPerSeed;
}

export const defaultStories = Number(allOptions['stories']!.default);

/** `lock`: the path of a file, or the name of a lock of lockbench. */
export async function planOfLock(
  lock: string,
  { env, client, nodes, topology, replicas }: ServerOptions,
): Promise<StrategyPlan> {
  const raw: RawOptions = { strategy: lock, env, client, nodes, topology, replicas };
  const [strategy] = resolvePlan(raw, await catalogueFor(raw), 0).strategies;
  return strategy!;
}

/** Returns the arguments of `bench simulate` that play the same stories. */
export function simulateWords(
  lock: string,
  { env, client, nodes, topology, replicas, fault }: SimulateOptions,
): string {
  const options = Object.entries({ env, client, nodes, topology, replicas, fault }).flatMap(([name, value]) =>
    [value ?? []].flat().map((one) => `--${name} ${shellQuoted(String(one))}`),
  );
  return [shellQuoted(lock), ...options].join(' ');
}

/**
 * Plays short stories with a lock in virtual time, until the lock breaks. The stories run in processes of their own, so
 * the clock of the caller does not change. For tests of a project that has a lock of its own.
 */
export async function simulateLock(lock: string, options: SimulateOptions = {}): Promise<SimulatedLock> {
  const { story, stories = defaultStories, seed = 0 } = options;
  const simulation = await simulate({
    strategy: await planOfLock(lock, options),
    supply: new StorySupply(story ?? firstStoryOf(seed), story === undefined ? stories : 1),
    troubles: troublesOf([options.fault ?? []].flat()),
    signal: new AbortController().signal,
    onProgress: () => {},
  });
  return {
    ...simulation,
    isBroken: isBreak(simulation.found),
    message: simulationText(simulation, simulateWords(lock, options)),
  };
}
