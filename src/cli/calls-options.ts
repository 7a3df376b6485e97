/** Validates the options of `lockbench simulate` and of `simulate()` for a file of calls. */
import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { backendOfVariables } from '../backends/registry.js';
import { nearest } from '../base/plugins.js';
import { callFindingNames } from '../contract/finding-names.js';
import { LockbenchError } from '../contract/index.js';
import type { CallsRequest } from '../judge/calls/simulate-calls.js';
import { callFaults, parseCallStory, type CallFault } from '../judge/calls/story.js';
import type { RawOptions } from '../plan/options.js';
import { parsedOption } from './args.js';

export type CallsSettings = Omit<CallsRequest, 'signal' | 'onNote' | 'onProgress'>;

const onlyForLocks = [
  'client',
  'nodes',
  'topology',
  'replicas',
  'pairs',
  'real-time',
  'case',
  'image',
  'allow-other-servers',
];

const wordsOf = (value: unknown): readonly string[] =>
  [value ?? []]
    .flat()
    .flatMap((text) => String(text as string).split(/[\s,`]+/))
    .filter((word) => !/^(and)?$/.test(word));

function checked<Name extends string>(option: string, name: string, known: readonly Name[]): Name {
  const found = known.find((one) => one === name.toLowerCase());
  if (found !== undefined) return found;
  const [near] = nearest(name, known);
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `${option}: a test of calls has no ${JSON.stringify(name)}`,
    `${near === undefined ? '' : `Did you mean ${near}? `}Possible are ${known.join(', ')}.`,
  );
}

/** Gives each variable its server. A name that says nothing, such as DB_NAME, follows `--backend` or the name before it. */
function variablesOf(names: readonly string[], backend: unknown): CallsSettings['variables'] {
  const variables: Record<string, string[]> = { redis: [], postgres: [] };
  let last: unknown = null;
  for (const name of names) {
    last = backendOfVariables([name]) ?? (/(^|_)DB(_|$)/i.test(name) ? 'postgres' : (backend ?? last));
    if (!/^[A-Za-z_]\w*$/.test(name))
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `--env takes names of variables, but got ${JSON.stringify(name.replace(/=.*/, '=…'))}`,
        'lockbench sets their values. Example: --env DATABASE_URL,REDIS_URL',
      );
    if (last !== 'redis' && last !== 'postgres')
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `--env: the name ${name} does not say whether it is for Redis or PostgreSQL`,
        'Calls can use these two servers. Add --backend redis or --backend postgres for such names.',
      );
    variables[last]!.push(name);
  }
  return variables as Record<'redis' | 'postgres', string[]>;
}

export function ownServersError(): LockbenchError {
  return new LockbenchError(
    'BAD_ARGUMENT',
    'a test of calls empties its databases, so it runs only on servers that lockbench has started',
    'Leave out --redis and --postgres. --env names the variables that get the addresses of these servers.',
  );
}

export function planCalls(path: string, options: RawOptions): CallsSettings {
  if (['redis', 'postgres'].some((name) => options[name] !== undefined) || options['servers'] === 'external')
    throw ownServersError();
  const other = onlyForLocks.find((name) => options[name] !== undefined);
  if (other !== undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--${other} is only for locks, but ${path} has calls`,
      `Leave out --${other}.`,
    );
  const sql = options['sql'] === undefined ? null : String(options['sql']);
  const missing = [path, ...(sql === null ? [] : [sql])].find((one) => !existsSync(one));
  if (missing !== undefined)
    throw new LockbenchError('BAD_ARGUMENT', `there is no file ${missing}`, `Paths start at ${process.cwd()}.`);
  const names = wordsOf(options['env']);
  // Without --env, the two usual names are set, so that an app never sees the address of a real database in them.
  const variables = variablesOf(
    names.length > 0 ? names : ['DATABASE_URL', 'REDIS_URL'],
    parsedOption(options, 'backend'),
  );
  if (sql !== null && variables.postgres.length === 0)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      '--sql needs PostgreSQL, but --env names no variable for it',
      'Add one, such as --env DATABASE_URL.',
    );
  const story = options['story'] === undefined ? undefined : parseCallStory(String(options['story']));
  const [stories, forMs] = [parsedOption(options, 'stories'), parsedOption(options, 'for')] as (number | null)[];
  const faults = wordsOf(options['fault']).map((name): CallFault => checked('--fault', name, callFaults));
  return {
    file: resolve(path),
    label: basename(path).replace(/(\.calls)?\.[cm]?[jt]s$/, ''),
    variables,
    sql: sql === null ? null : resolve(sql),
    faults,
    accepted: wordsOf(options['accept']).map((text) => {
      const [, name, calls, ids = ''] = /^\[?([^:]*?)(?::(.*?)(@one-id|@two-ids)?)?\]?\.?$/.exec(text)!;
      const pair = [...new Set(calls?.split('+'))].sort().join('+');
      return `${checked('--accept', name!, callFindingNames)}${calls === undefined ? '' : `:${pair}${ids}`}`;
    }),
    seed: Number(parsedOption(options, 'seed') ?? 0),
    ...(story !== undefined && { story }),
    ...(stories != null && { stories }),
    ...(forMs != null && { forMs }),
  };
}
