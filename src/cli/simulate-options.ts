/** Validates the options of `lockbench simulate` and of the API function `simulate()`. */
import { LockbenchError, type Simulation, type StrategyPlan } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { silent, type Observer } from '../base/observer.js';
import { freshSeed } from '../base/random.js';
import type { PlanLoad } from '../measure/run/contention.js';
import { shellQuoted } from '../base/shell-text.js';
import { lockWords } from '../verify/virtual-time/refusal.js';
import { catalogueFor } from '../plan/catalogue.js';
import { ownLockOptions, type RawOptions } from '../plan/options.js';
import { defaultValues } from '../plan/read-options.js';
import { resolvePlan } from '../plan/resolve.js';
import { withLibraryDefaults } from '../plan/library-defaults.js';
import { parseStrategies, strategyText } from '../plan/strategy-text.js';
import { kindsOf, troublesOf } from '../verify/virtual-time/faults.js';
import { checkSimulation, simulate, type SimulationRequest } from '../verify/virtual-time/simulate.js';
import { faultKinds } from '../verify/test-cases/faults.js';
import { troublesOfNumber } from '../verify/findings/lock-test.js';
import { parseTestCase } from '../verify/test-cases/test-case.js';
import { currentTestCase } from '../stored/test-case.js';
import { consentWords } from '../user-code/permission.js';
import { parsedOption, testCaseCountOf } from './args.js';

export type SimulationPlan = Omit<SimulationRequest, 'signal' | 'onPhase'> & { readonly isRealTime?: true };

export async function runSimulation(
  request: SimulationPlan & SimulationRequest,
  observer: Pick<Observer, 'phase'> = silent,
): Promise<Simulation> {
  if (request.isRealTime !== true) return (await simulate(request)).simulation;
  const [{ simulateInRealTime }, { contentionTest, withContention }] = await Promise.all([
    import('../verify/own-lock/real-simulation.js'),
    import('../measure/run/contention.js'),
  ]);
  const contend = contentionTest(planLoad, defaultValues, request.signal, observer);
  return withContention(await simulateInRealTime(request, defaultValues), request, contend);
}

export const planLoad: PlanLoad = async (options) => resolvePlan(options, await catalogueFor(options), freshSeed());

/**
 * Validates the options of a simulation, and returns its settings.
 * @param lock The path of a lock file, or the name of a built-in lock
 */
export async function planSimulation(lock: string, options: RawOptions): Promise<SimulationPlan> {
  const stories = testCaseCountOf(options);
  const forMs = parsedOption(options, 'for') as number | null;
  const pairs = parsedOption(options, 'pairs');
  const seed = Number(parsedOption(options, 'seed') ?? 0);
  const texts = parseStrategies([lock]);
  if (texts.length > 1)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `simulate tests one lock, but got several: ${lock}`,
      'Run it once for each lock.',
    );
  const { client, nodes, topology, replicas, fault = [], story } = options;
  const text = story === undefined ? null : String(story).trim();
  const printed =
    text === null || /^\d+$/.test(text) ? null : parseTestCase(currentTestCase(text), Object.keys(faultKinds));
  const raw: RawOptions = { ...ownLockOptions(options), strategy: lock, client, nodes, topology, replicas };
  const kinds = kindsOf([fault].flat().map(String));
  const catalogue = await catalogueFor({ ...raw, fault: kinds });
  // A replay names its lock in full.
  const named = withLibraryDefaults(texts[0], text === null ? kinds : [], catalogue);
  const strategy = resolvePlan({ ...raw, strategy: strategyText(named) }, catalogue, 0).strategies[0]!;
  const faults = troublesOf(kinds);
  const asked = faults.length === 0 ? null : faults;
  const wanted = [...kinds, ...(printed?.faults.map(({ kind }) => kind) ?? [])];
  const isRealTime =
    parsedOption(options, 'real-time') === true || (strategy.env !== undefined && strategy.backend !== 'redis');
  const onlyVirtual = [
    ...(strategy.env === undefined ? [`the lock ${strategy.label}`] : []),
    ...['for', 'pairs', 'seed'].flatMap((name) => (options[name] === undefined ? [] : `--${name}`)),
  ];
  if (!isRealTime) checkSimulation(strategy, troublesOf(wanted));
  else if (onlyVirtual.length > 0)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `wall-clock tests do not support ${onlyVirtual.join(' and ')}`,
      'They test your own lock, with each fault at the first injection point of each kind. Use --stories to run more test cases.',
    );
  const troubles = text === null || printed !== null ? asked : troublesOfNumber(Number(text), asked);
  return {
    strategy,
    ...(isRealTime ? { isRealTime } : {}),
    seed,
    asked,
    ...(asked === null ? {} : { kinds }),
    ...(troubles === null ? {} : { troubles }),
    ...(printed === null ? {} : { story: printed }),
    ...(stories === null || text !== null ? {} : { stories }),
    ...(forMs === null || text !== null ? {} : { forMs }),
    ...(pairs === null ? {} : { pairs: pairs === 'all' ? 'all' : Number(pairs) }),
  };
}

/** Returns the `lockbench simulate` command line for this lock, its servers and the selected faults. */
export function simulateCommand(lock: string, given: RawOptions): string {
  const { env, dotenv, backend, sql, client, nodes, topology, replicas, fault } = given;
  const time = parsedOption(given, 'real-time') === true ? ['--real-time'] : [];
  const options = Object.entries({ env, dotenv, backend, sql, client, nodes, topology, replicas, fault }).flatMap(
    ([name, value]) => [value ?? []].flat().map((one) => `--${name} ${shellQuoted(String(one))}`),
  );
  return commandLine(['simulate', shellQuoted(lock), ...options, ...time, ...consentWords()].join(' '));
}

/** Returns the command that tests a user's lock in all events. Null if the lock is built in. */
export function scorecardCommand(strategy: StrategyPlan): string | null {
  return strategy.env === undefined ? null : commandLine(`scorecard ${lockWords(strategy).map(shellQuoted).join(' ')}`);
}
