/**
 * Builds and validates the settings of a benchmark run from the command line. `--scenario` adds predefined options,
 * which the user can override. `--plan` loads the settings of an earlier run.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { LockbenchError, type Addresses, type Plan } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { loadPlugin, type Named } from '../user-code/plugins.js';
import { hidePasswords } from '../base/passwords.js';
import { freshSeed } from '../base/random.js';
import { readSmallFile, whyUnreadable } from '../base/small-file.js';
import { parseEndpoints, readRedisAuth } from '../backends/redis/external-url.js';
import { addressesOf, addressOptions } from '../backends/addresses.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import { refuseBeforeContact } from '../measure/run/before-contact.js';
import { catalogueFor, openCatalogue } from '../plan/catalogue.js';
import { missingUnits } from '../plan/missing-units.js';
import { resolvePlan } from '../plan/resolve.js';
import { runOptions, type RawOptions } from '../plan/options.js';
import { useDotenv } from '../user-code/dotenv.js';
import { dotenvOf } from '../rules/env-values.js';
import { restorePlan, storedOptions } from '../plan/stored-plan.js';
import { parseStoredPlan } from '../stored/plan.js';
import { unusedOptions } from '../plan/unused-options.js';
import { textOption, type Args } from './args.js';
import { omit } from '../base/omit.js';

export interface Scenario extends Named {
  readonly help: string;
  readonly options: RawOptions;
}

export interface PlannedRun {
  readonly plan: Plan;
  /** Addresses of the user's own servers, with passwords. Kept apart from `plan`, which is written to a file. */
  readonly external: Addresses<NodeEndpoint>;
  readonly warnings: readonly string[];
  /** Warnings about options that have no effect on this run. */
  readonly unused: readonly string[];
  /** Returns the number of clients in each worker that the same options give at another rate. */
  readonly contendersAt?: (rateHz: number) => number;
}

/** @param defaults Options that apply unless the user or the scenario sets them. */
export async function createPlan(args: Args, defaults: RawOptions = {}): Promise<PlannedRun> {
  const given = givenOptions(args);
  const isStored = given['plan'] !== undefined;
  const planned = await (isStored ? chooseStored(given, textOption(given, 'plan')) : chooseNew(args, given, defaults));
  if (args['allow-other-servers'] === true && planned.plan.strategies.some(({ calls }) => calls !== undefined))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      'an application test may use only the servers that lockbench starts',
      'Remove --allow-other-servers.',
    );
  if (planned.plan.machines !== undefined && dotenvOf(planned.plan) !== undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      '--dotenv cannot be combined with --machines, because its secrets must stay on this machine',
      'Set the variables in the environment of each worker.',
    );
  await refuseBeforeContact(planned.plan);
  if (planned.plan.machines !== undefined)
    (await import('../measure/machines/coordinator.js')).coordinatorEndpoint(textOption(given, 'join'), process.env);
  return planned;
}

async function chooseNew(args: Args, given: RawOptions, defaults: RawOptions): Promise<PlannedRun> {
  const scenario =
    given['scenario'] === undefined
      ? {}
      : (await loadPlugin<Scenario>('scenario', textOption(given, 'scenario'))).options;
  const ofScenario = given['clients'] === undefined ? scenario : omit(scenario, 'workers', 'contenders');
  const raw = { ...defaults, ...ofScenario, ...given };
  const { external, warnings } = externalServers(raw);
  const catalogue = await catalogueFor(raw, true);
  const plan = resolvePlan(raw, catalogue, freshSeed(), external);
  refuseUnusedServers(plan);
  refuseUnusedVariables(plan, raw['env']);
  refuseLonelyMachines(plan, textOption(raw, 'join'));
  return {
    plan,
    external,
    warnings: [...warnings, ...missingUnits(raw)],
    // A comparison with a stored run sets all options of that run, also those that the user never typed.
    unused: args['baseline'] === undefined ? unusedOptions(args, plan) : [],
    contendersAt: (rate) => resolvePlan({ ...raw, rate }, catalogue, plan.seed, external).contenders,
  };
}

/**
 * Throws if the user gave server addresses that no lock of this run uses, such as `--etcd` for a lock on Redis. Without
 * this error, the addresses would be ignored.
 */
function refuseUnusedServers({ strategies, external }: Plan): void {
  const unused = Object.keys(external).filter((backend) => !strategies.some((one) => one.backend === backend));
  if (unused.length === 0) return;
  const labels = strategies.map(({ label }) => label).join(', ');
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `${unused.map((backend) => `--${backend}`).join(' and ')} has no effect, because no strategy of this run uses these servers (strategies: ${labels})`,
    `Remove the option, or add a strategy that uses these servers. To see all strategies: ${commandLine('list strategies')}`,
  );
}

function refuseUnusedVariables({ strategies }: Plan, given: RawOptions[string]): void {
  if (given === undefined || strategies.some(({ env, envValues, calls }) => (env ?? envValues ?? calls) !== undefined))
    return;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `--env ${String(given)} has no effect, because --strategy does not include an adapter`,
    `Example: ${commandLine('--strategy ./our-lock.mjs --env REDIS_URL')}`,
  );
}

function refuseLonelyMachines({ machines }: Plan, join: string): void {
  if ((machines === undefined) === (join === '')) return;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    machines === undefined ? '--join has no effect without --machines' : '--machines needs the option --join',
    `Example: ${commandLine('--strategy redlock --redis ... --machines 4 --join redis://coordinator:6379')}`,
  );
}

async function chooseStored(given: RawOptions, path: string): Promise<PlannedRun> {
  const conflicting = Object.keys(given).filter((name) => !runOptions[name]!.worksWithPlan);
  if (conflicting.length > 0) {
    throw new LockbenchError(
      'BAD_ARGUMENT',
      '--plan repeats a run without changes, so it cannot be combined with ' +
        `${conflicting.map((name) => `--${name}`).join(', ')}`,
      'Remove --plan, or remove the other options.',
    );
  }
  const stored = parseStoredPlan(readPlanFile(path));
  useDotenv(dotenvOf(stored), stored);
  const plan = restorePlan(stored, await openCatalogue(storedOptions(stored), true));
  refuseLonelyMachines(plan, textOption(given, 'join'));
  const { external, warnings } = externalServers(given);
  if (!isDeepStrictEqual(counts(plan.external), counts(external)))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `the stored plan needs ${inWords(plan.external)}, but you have set ${inWords(external)}`,
      'Set the addresses of your servers on the command line. lockbench does not use the addresses in a stored plan.',
    );
  return { plan, external, warnings, unused: unusedOptions(given, plan) };
}

function counts(addresses: Addresses): Readonly<Record<string, number>> {
  return Object.fromEntries(Object.entries(addresses).map(([backend, list]) => [backend, list.length]));
}

function inWords(addresses: Addresses): string {
  const words = Object.entries(counts(addresses)).map(
    ([backend, count]) => `${count} ${count === 1 ? 'address' : 'addresses'} for --${backend}`,
  );
  return words.length === 0 ? 'no server addresses' : words.join(' and ');
}

/** Returns the options that the user set. Throws if the user repeated an option that can have only one value. */
export function givenOptions(args: Args): RawOptions {
  const given = Object.entries(runOptions).filter(([name]) => args[name] !== undefined);
  for (const [name, { kind }] of given) {
    const value = args[name];
    if (kind !== 'texts' && Array.isArray(value))
      throw new LockbenchError(
        'BAD_ARGUMENT',
        // Values that contain an @ are not printed, because they may be addresses with a password.
        `--${name} is set ${value.length} times${value.join().includes('@') ? '' : `: ${value.join(', ')}`}`,
        'Set this option only once.',
      );
  }
  return Object.fromEntries(given.map(([name]) => [name, args[name]])) as RawOptions;
}

export function externalServers(raw: RawOptions): {
  readonly external: Addresses<NodeEndpoint>;
  readonly warnings: readonly string[];
} {
  const warnings = passwordWarnings(textOption(raw, 'postgres'));
  const others = addressesOf(Object.fromEntries(addressOptions.map((name) => [name, textOption(raw, name)])));
  const redis = textOption(raw, 'redis');
  if (redis === '') return { external: others, warnings };
  const { auth, warnings: ofLogin } = readRedisAuth(textOption(raw, 'redis-auth-file') || null, process.env);
  const parsed = parseEndpoints(redis, auth);
  if ('endpoints' in parsed)
    return { external: { redis: parsed.endpoints, ...others }, warnings: [...warnings, ...ofLogin] };
  throw new LockbenchError(
    'BAD_ARGUMENT',
    parsed.problems.join('\n'),
    'Example: --redis localhost:7001,localhost:7002,localhost:7003',
  );
}

function passwordWarnings(address: string): string[] {
  if (hidePasswords(address) === address) return [];
  // Hides the command line with its password from the process list, which all users of this machine can read.
  process.title = 'bench';
  return [
    '--postgres contains a password. Other users of this machine can read it, for example in the list of processes. ' +
      'Remove it from the address, and set the environment variable PGPASSWORD instead',
  ];
}

/**
 * Returns the content of a plan file. `path` is the file itself, or the folder of a run that contains the file
 * plan.json.
 */
function readPlanFile(path: string): string {
  try {
    return readSmallFile(statSync(path).isDirectory() ? join(path, 'plan.json') : path);
  } catch (cause) {
    throw new LockbenchError(
      'BAD_PLAN',
      `the plan ${path} cannot be read: ${whyUnreadable(cause)}`,
      'The value of --plan must be the folder of an earlier run, or the file plan.json in this folder.',
      { cause },
    );
  }
}
