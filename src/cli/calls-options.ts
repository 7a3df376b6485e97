/** Validates the options of `lockbench simulate` and of `simulate()` for a file of calls. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { callFindingNames } from '../contract/finding-names.js';
import { LockbenchError } from '../contract/index.js';
import type { CallsRequest } from '../apps/simulation/simulate-calls.js';
import { callFaults, parseAppTestCase, type CallFault } from '../apps/simulation/test-case.js';
import type { RawOptions } from '../plan/options.js';
import { labelOfCalls, ownServersError, variablesOf } from '../apps/plan/resolve-calls.js';
import { parsedOption, testCaseCountOf } from './args.js';
import { acceptedIn, checked, wordsOf } from '../apps/plan/accepted-calls.js';
import { addressTexts, envValuesOf } from '../plan/env-option.js';

export type CallsSettings = Omit<CallsRequest, 'signal' | 'onNote' | 'onProgress'>;

const onlyForLocks = [
  'load',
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
  const variables = variablesOf(wordsOf(addressTexts(options['env'])), parsedOption(options, 'backend'), sql !== null);
  const { envValues } = envValuesOf(options['env']);
  const story = options['story'] === undefined ? undefined : parseAppTestCase(String(options['story']));
  const [stories, forMs] = [testCaseCountOf(options), parsedOption(options, 'for') as number | null];
  const faults = wordsOf(options['fault']).map((name): CallFault => checked('--fault', name, callFaults));
  return {
    file: resolve(path),
    label: labelOfCalls(path),
    variables,
    ...(envValues !== undefined && { env: envValues }),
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
