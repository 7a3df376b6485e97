/** Checks the options of the command `simulate` and of the export `simulate()`. */
import { LockbenchError } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { shellQuoted } from '../base/shell-text.js';
import { catalogueFor } from '../plan/catalogue.js';
import type { RawOptions } from '../plan/options.js';
import { resolvePlan } from '../plan/resolve.js';
import { parseStrategies } from '../plan/strategy-text.js';
import { troublesOf } from '../simulation/faults.js';
import { checkSimulation, type SimulationRequest } from '../simulation/simulate.js';
import { faultKinds } from '../stories/faults.js';
import { troublesOfNumber } from '../stories/lock-test.js';
import { parseStory } from '../stories/story.js';
import { parsedOption } from './args.js';

export type SimulationPlan = Omit<SimulationRequest, 'signal' | 'onProgress'>;

/** `lock`: the path of a file, or the name of a lock of lockbench. */
export async function planSimulation(lock: string, options: RawOptions): Promise<SimulationPlan> {
  const stories = parsedOption(options, 'stories') as number | null;
  const forMs = parsedOption(options, 'for') as number | null;
  const pairs = parsedOption(options, 'pairs');
  const seed = Number(parsedOption(options, 'seed') ?? 0);
  if (parseStrategies([lock]).length > 1)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `simulate tests one lock, but got several: ${lock}`,
      'Run it once for each lock.',
    );
  const { env, client, nodes, topology, replicas, accept, fault = [], story } = options;
  const text = story === undefined ? null : String(story).trim();
  const told = text === null || /^\d+$/.test(text) ? null : parseStory(text, Object.keys(faultKinds));
  const raw: RawOptions = { strategy: lock, env, client, nodes, topology, replicas, accept };
  const strategy = resolvePlan(raw, await catalogueFor(raw), 0).strategies[0]!;
  const faults = troublesOf([fault].flat().map(String));
  const asked = faults.length === 0 ? null : faults;
  checkSimulation(strategy, [...faults, ...(told?.faults.map(({ kind }) => faultKinds[kind]!.trouble) ?? [])]);
  const troubles = text === null || told !== null ? asked : troublesOfNumber(Number(text), asked);
  return {
    strategy,
    seed,
    asked,
    ...(troubles === null ? {} : { troubles }),
    ...(told === null ? {} : { story: told }),
    ...(stories === null || text !== null ? {} : { stories }),
    ...(forMs === null || text !== null ? {} : { forMs }),
    ...(pairs === null ? {} : { pairs: pairs === 'all' ? 'all' : Number(pairs) }),
  };
}

/** Returns the command that plays the same stories. */
export function simulateCommand(lock: string, { env, client, nodes, topology, replicas, fault }: RawOptions): string {
  const options = Object.entries({ env, client, nodes, topology, replicas, fault }).flatMap(([name, value]) =>
    [value ?? []].flat().map((one) => `--${name} ${shellQuoted(String(one))}`),
  );
  return commandLine(['simulate', shellQuoted(lock), ...options].join(' '));
}
