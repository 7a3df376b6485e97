/** Builds and checks the plan of a load test if `--strategy` names a file with the calls of an app, not a lock. */
import { existsSync } from 'node:fs';
import { basename, dirname, resolve, sep } from 'node:path';
import { backendOfVariables } from '../../backends/registry.js';
import { commandLine } from '../../base/command-line.js';
import { shellQuoted } from '../../base/shell-text.js';
import { defaultRetry, LockbenchError, type Addresses, type Plan, type StrategyPlan } from '../../contract/index.js';
import type { Catalogue } from '../../plan/catalogue.js';
import type { RawOptions } from '../../plan/options.js';
import type { Problems } from '../../plan/problems.js';
import { defaultValues, type GivenOptions } from '../../plan/read-options.js';
import type { ChosenFault } from '../../plan/resolve-faults.js';
import { acceptedIn } from './accepted-calls.js';
import { callFindingNames } from '../../contract/finding-names.js';

/** Options that are refused for a file of calls, because the app's own code decides these settings. */
const onlyForLocks = [
  'ttl',
  'wait',
  'retry',
  'retries',
  'extend-every',
  'auto-extend',
  'workload',
  'fencing',
  'holder',
  'client',
  'topology',
  'machines',
] as const;

/** The faults that a load test of calls supports. The others need a lock that lockbench holds, or several servers. */
const faultsOfLoad = ['kill', 'freeze', 'cut', 'cut-replies', 'blackhole', 'reset', 'delay', 'script-flush'];

/** Options that set the length of a run, or that need one long round. */
const setLength = ['duration', 'repeat', 'trials', 'operations', 'rate', 'fault', 'threshold'] as const;
/** The default length of a comparison. A confidence interval needs three rounds. */
const rankedRounds = { repeat: 3, duration: 3000 };

export const labelOfCalls = (path: string): string => basename(path).replace(/(\.calls)?\.[cm]?[jt]s$/, '');

/**
 * Assigns each environment variable to Redis or PostgreSQL by its name. If the name does not show the server,
 * `--backend` decides, or else the previous variable.
 */
export function variablesOf(
  names: readonly string[],
  backend: unknown,
  hasSql: boolean,
): NonNullable<StrategyPlan['calls']> {
  const variables: Record<string, string[]> = { redis: [], postgres: [] };
  let last: unknown = null;
  // Without --env, overrides the two usual variables, so that the app cannot read a real database's address from them.
  for (const name of names.length > 0 ? names : ['DATABASE_URL', 'REDIS_URL']) {
    last = backendOfVariables([name]) ?? (/(^|_)DB(_|$)/i.test(name) ? 'postgres' : (backend ?? last));
    if (!/^[A-Za-z_]\w*$/.test(name))
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `--env takes variable names, but got ${JSON.stringify(name)}`,
        'Example: --env DATABASE_URL,REDIS_URL',
      );
    if (last !== 'redis' && last !== 'postgres')
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `--env: cannot tell whether ${name} is for Redis or PostgreSQL`,
        'Add --backend redis or --backend postgres. Application tests support only these two backends.',
      );
    variables[last]!.push(name);
  }
  if (hasSql && variables['postgres']!.length === 0)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      '--sql needs PostgreSQL, but --env lists no PostgreSQL variable',
      'Add one, such as --env DATABASE_URL.',
    );
  return variables as Record<'redis' | 'postgres', string[]>;
}

export function ownServersError(): LockbenchError {
  return new LockbenchError(
    'BAD_ARGUMENT',
    'an application test wipes and reseeds its databases, so it runs only on servers that lockbench starts',
    "Remove --redis and --postgres. lockbench passes its own servers' addresses in the variables listed in --env.",
  );
}

/**
 * Returns the default options for a file of calls. With `--rate` there are many clients, because a real app server
 * accepts every request, even while earlier ones still run. Idle clients cost nothing.
 */
export function callsDefaults(given: GivenOptions, { callsFiles }: Catalogue): GivenOptions {
  const isRanked = callsFiles.size > 1 && setLength.every((name) => given[name] === undefined);
  return { keys: 100, hold: 0, contenders: given.rate === undefined ? 8 : 250, ...(isRanked && rankedRounds) };
}

/** Returns the settings in which a comparison of application tests differs from the load test of a single one. */
export function comparisonSettings(
  strategies: readonly StrategyPlan[],
  { persistence }: GivenOptions,
): Pick<Plan, 'comparesApps' | 'postgresPersistence'> {
  if (strategies.length < 2 || strategies[0].calls === undefined) return {};
  // Without fsync, a commit is nearly free, which would favour the designs that commit while they hold a lock.
  return { comparesApps: true, ...(persistence === undefined && { postgresPersistence: 'always' }) };
}

/** Names a file. If another one has the same name, adds as many folders as it takes to tell the two apart. */
function uniqueLabel(file: string, files: readonly string[]): string {
  const namesakes = files.filter((other) => other !== file && labelOfCalls(other) === labelOfCalls(file));
  if (namesakes.length === 0) return labelOfCalls(file);
  if (namesakes.some((other) => dirname(other) === dirname(file))) return basename(file);
  const foldersOf = (path: string, count: number): string => dirname(path).split(sep).slice(-count).join('/');
  let count = 1;
  while (namesakes.some((other) => foldersOf(other, count) === foldersOf(file, count))) count += 1;
  return `${foldersOf(file, count)}/${labelOfCalls(file)}`;
}

export function callsStrategy(path: string, given: GivenOptions, { callsFiles }: Catalogue): StrategyPlan {
  const { env = [], envValues, dotenv, backend, sql, accept } = given;
  const file = resolve(path);
  const files = [...callsFiles].map((one) => resolve(one));
  if (!existsSync(file))
    throw new LockbenchError('BAD_ARGUMENT', `there is no file ${file}`, `Paths are relative to ${process.cwd()}.`);
  const calls = variablesOf(env, backend, sql !== undefined);
  const isOnPostgres = calls.redis.length === 0 || (backend === 'postgres' && calls.postgres.length > 0);
  return {
    label: uniqueLabel(file, files),
    name: labelOfCalls(file),
    file,
    calls,
    ...(envValues !== undefined && { envValues }),
    ...(dotenv !== undefined && { dotenv: resolve(dotenv) }),
    ...(sql !== undefined && { sql: resolve(sql) }),
    ...(accept !== undefined && files.length > 1 && { accepted: acceptedIn(accept.join(' '), callFindingNames) }),
    options: {},
    backend: isOnPostgres ? 'postgres' : 'redis',
    library: null,
    client: null,
    topology: { kind: 'single', nodes: 1, replicas: 0 },
    retry: defaultRetry,
    fencing: 'off',
    claims: {
      exclusion: false,
      expires: true,
      ownerRelease: false,
      toleratesDown: 0,
      toleratesLoss: 0,
      honoursWaitTime: false,
    },
    leastTtlMs: 0,
    redisKeys: {},
  };
}

export function checkCalls(
  strategies: readonly StrategyPlan[],
  given: GivenOptions,
  raw: RawOptions,
  faults: readonly ChosenFault[],
  external: Addresses,
  problems: Problems,
): void {
  const app = strategies.find(({ calls }) => calls !== undefined);
  if (app === undefined) return;
  if (Object.keys(external).length > 0 || given.servers === 'external') throw ownServersError();
  const lock = strategies.find(({ calls }) => calls === undefined);
  if (lock !== undefined)
    problems.refuse(
      '--strategy',
      app.label,
      `an application test can be compared only with other application tests, but ${lock.label} is a lock`,
    );
  const isSet = (name: keyof typeof defaultValues): boolean => ![undefined, defaultValues[name]].includes(given[name]);
  for (const name of [...onlyForLocks.filter(isSet), ...((given.hold ?? 0) > 0 ? ['hold' as const] : [])])
    problems.refuse(
      `--${name}`,
      String(raw[name]),
      `this option applies only to locks, but ${app.label} is an application test`,
    );
  for (const { plan } of faults.filter(({ fault }) => !faultsOfLoad.includes(fault.name)))
    problems.refuse(
      '--fault',
      plan.text,
      `an application load test supports only the faults ${faultsOfLoad.join(', ')}. To interrupt a call at each injection point, use ${commandLine(`simulate ${shellQuoted(app.file!)}`)}`,
    );
}
