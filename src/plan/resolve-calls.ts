/** Builds and checks the plan of a load test if `--strategy` names a file with the calls of an app, not a lock. */
import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { backendOfVariables } from '../backends/registry.js';
import { commandLine } from '../base/command-line.js';
import { shellQuoted } from '../base/shell-text.js';
import { defaultRetry, LockbenchError, type Addresses, type StrategyPlan } from '../contract/index.js';
import type { Catalogue } from './catalogue.js';
import type { RawOptions } from './options.js';
import type { Problems } from './problems.js';
import { defaultValues, type GivenOptions } from './read-options.js';
import type { ChosenFault } from './resolve-faults.js';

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
        `--env takes variable names, but got ${JSON.stringify(name.replace(/=.*/, '=…'))}`,
        'lockbench sets their values. Example: --env DATABASE_URL,REDIS_URL',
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
export function callsDefaults({ rate }: GivenOptions, { callsFiles }: Catalogue): GivenOptions {
  return callsFiles.size === 0 ? {} : { keys: 100, hold: 0, contenders: rate === undefined ? 8 : 250 };
}

export function callsStrategy(file: string, { env = [], backend, sql }: GivenOptions): StrategyPlan {
  if (!existsSync(file))
    throw new LockbenchError('BAD_ARGUMENT', `there is no file ${file}`, `Paths are relative to ${process.cwd()}.`);
  const calls = variablesOf(env, backend, sql !== undefined);
  const isOnPostgres = calls.redis.length === 0 || (backend === 'postgres' && calls.postgres.length > 0);
  return {
    label: labelOfCalls(file),
    name: labelOfCalls(file),
    file,
    calls,
    ...(sql !== undefined && { sql: resolve(sql) }),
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
  if (strategies.length > 1)
    problems.refuse('--strategy', app.label, 'an application test cannot be combined with other strategies');
  const isSet = (name: keyof GivenOptions): boolean => ![undefined, defaultValues[name]].includes(given[name]);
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
