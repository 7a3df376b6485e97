/** Validates the options of `lockbench simulate` and of `simulate()` for a file of calls. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { unescape } from 'node:querystring';
import { nearest } from '../user-code/plugins.js';
import { callFindingNames } from '../contract/finding-names.js';
import { LockbenchError } from '../contract/index.js';
import type { CallsRequest } from '../verify/calls/simulate-calls.js';
import { callFaults, callsOf, parseAppTestCase, type CallFault } from '../verify/calls/test-case.js';
import type { RawOptions } from '../plan/options.js';
import { labelOfCalls, ownServersError, variablesOf } from '../plan/resolve-calls.js';
import { parsedOption } from './args.js';
import { parseLimit, splitSize } from '../rules/limits.js';
import { callCostKinds } from '../contract/costs.js';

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
  const found = known.find((one) => one.toLowerCase() === name.toLowerCase());
  if (found !== undefined) return found;
  const [near] = nearest(name, known);
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `${option}: ${JSON.stringify(name)} is not a valid value for an application test`,
    `${near === undefined ? '' : `Did you mean ${near}? `}Valid values: ${known.join(', ')}.`,
  );
}

/** Returns a text such as `=24ms`. Throws if the size does not fit the unit of the cost. */
function sizeSuffix(name: string, size: string | null): string {
  const kind = Object.entries(callCostKinds).find(([cost]) => cost === name)?.[1];
  if (size === null) return '';
  const limit = kind === undefined ? { expected: 'no limit value' } : parseLimit(size, kind.unit);
  if ('value' in limit) return `=${size}`;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `--accept ${name} takes ${limit.expected}, but got "${size}"`,
    'Example: --accept cost.hold:pay=24ms',
  );
}

/** Parses a value of `--accept`. The name of a call may have spaces and commas, or be encoded as in a URL. */
function acceptedIn(value: string, known: readonly string[]): readonly string[] {
  const beforeFinding = new RegExp(`[\\s,]+(?:and\\s+)?(?=\\[?(?:${known.join('|')})\\b)`, 'i');
  const parts = value.replaceAll('`', ' ').split(beforeFinding);
  return parts
    .flatMap((part) => (part.includes(':') ? part.replace(/^\s+|[\s,]+$/g, '') : wordsOf(part)))
    .map(splitSize)
    .map(({ name: text, size }) => {
      const [, name, names, ids = ''] = /^\[?([^:]*?)(?::(.*?)(@one-id|@two-ids)?)?\]?\.?$/s.exec(text)!;
      const calls = names?.split('+').map((one) => ({ name: unescape(one) }));
      return `${checked('--accept', name!, known)}${calls === undefined ? '' : `:${callsOf({ calls })}${ids}`}${sizeSuffix(name, size)}`;
    });
}

/** @param costs Further names that `--accept` takes. */
export function planCalls(path: string, options: RawOptions, costs: readonly string[] = []): CallsSettings {
  if (['redis', 'postgres'].some((name) => options[name] !== undefined) || options['servers'] === 'external')
    throw ownServersError();
  const other = onlyForLocks.find((name) => options[name] !== undefined);
  if (other !== undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--${other} applies only to locks, but ${path} is an application test`,
      `Remove --${other}.`,
    );
  const sql = options['sql'] === undefined ? null : String(options['sql']);
  const missing = [path, ...(sql === null ? [] : [sql])].find((one) => !existsSync(one));
  if (missing !== undefined)
    throw new LockbenchError('BAD_ARGUMENT', `there is no file ${missing}`, `Paths are relative to ${process.cwd()}.`);
  const variables = variablesOf(wordsOf(options['env']), parsedOption(options, 'backend'), sql !== null);
  const story = options['story'] === undefined ? undefined : parseAppTestCase(String(options['story']));
  const [stories, forMs] = [parsedOption(options, 'stories'), parsedOption(options, 'for')] as (number | null)[];
  const faults = wordsOf(options['fault']).map((name): CallFault => checked('--fault', name, callFaults));
  return {
    file: resolve(path),
    label: labelOfCalls(path),
    variables,
    sql: sql === null ? null : resolve(sql),
    faults,
    accepted: [options['accept'] ?? []]
      .flat()
      .flatMap((text) => acceptedIn(String(text), [...callFindingNames, ...costs])),
    seed: Number(parsedOption(options, 'seed') ?? 0),
    ...(story !== undefined && { story }),
    ...(stories != null && { stories }),
    ...(forMs != null && { forMs }),
  };
}
