/** Checks the options of the command `simulate` and of the export `simulate()`. */
import { LockbenchError, type StrategyPlan, type Trouble } from '../contract/index.js';
import { shellQuoted } from '../base/shell-text.js';
import { catalogueFor } from '../plan/catalogue.js';
import { allOptions } from '../plan/command-options.js';
import type { RawOptions } from '../plan/options.js';
import { resolvePlan } from '../plan/resolve.js';
import { parseStrategies } from '../plan/strategy-text.js';
import { troublesOf } from '../simulation/faults.js';
import { checkSimulation } from '../simulation/simulate.js';
import { parsedOption } from './args.js';

export interface SimulationPlan {
  readonly strategy: StrategyPlan;
  readonly firstStory: number;
  readonly stories: number;
  readonly troubles: readonly Trouble[];
}

const storiesPerSeed = 1_000_000;

/** `lock`: the path of a file, or the name of a lock of lockbench. */
export async function planSimulation(lock: string, options: RawOptions): Promise<SimulationPlan> {
  const numberOf = (name: string): number | null => parsedOption(options, name) as number | null;
  const story = numberOf('story');
  const stories = numberOf('stories') ?? Number(allOptions['stories']!.default);
  const firstStory = 1 + (numberOf('seed') ?? 0) * storiesPerSeed;
  if (parseStrategies([lock]).length > 1)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `simulate tests one lock, but got several: ${lock}`,
      'Run it once for each lock.',
    );
  const { env, client, nodes, topology, replicas, fault = [] } = options;
  const raw: RawOptions = { strategy: lock, env, client, nodes, topology, replicas };
  const [strategy] = resolvePlan(raw, await catalogueFor(raw), 0).strategies;
  const troubles = troublesOf([fault].flat().map(String));
  checkSimulation(strategy!, troubles);
  return { strategy: strategy!, firstStory: story ?? firstStory, stories: story === null ? stories : 1, troubles };
}

/** Returns the arguments of the command `simulate` that play the same stories. */
export function simulateWords(lock: string, { env, client, nodes, topology, replicas, fault }: RawOptions): string {
  const options = Object.entries({ env, client, nodes, topology, replicas, fault }).flatMap(([name, value]) =>
    [value ?? []].flat().map((one) => `--${name} ${shellQuoted(String(one))}`),
  );
  return [shellQuoted(lock), ...options].join(' ');
}
