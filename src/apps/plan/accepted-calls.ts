/** Parses the names in `--accept` and `--fault` for an application test. */
import { unescape } from 'node:querystring';
import { callCostKinds } from '../../contract/costs.js';
import { LockbenchError } from '../../contract/index.js';
import { parseLimit, splitSize } from '../../rules/limits.js';
import { nearest } from '../../user-code/plugins.js';
import { callsOf } from '../simulation/test-case.js';

export const wordsOf = (value: unknown): readonly string[] =>
  [value ?? []]
    .flat()
    .flatMap((text) => String(text as string).split(/[\s,`]+/))
    .filter((word) => !/^(and)?$/.test(word));

export function checked<Name extends string>(option: string, name: string, known: readonly Name[]): Name {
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
export function acceptedIn(value: string, known: readonly string[]): readonly string[] {
  const beforeFinding = new RegExp(`[\\s,]+(?:and\\s+)?(?=\\[?(?:${known.join('|')})\\b)`, 'i');
  const parts = value.replaceAll('`', ' ').split(beforeFinding);
  return parts
    .flatMap((part) => (part.includes(':') ? part.replace(/^\s+|[\s,]+$/g, '') : wordsOf(part)))
    .map(splitSize)
    .map(({ name: text, size }) => {
      const [, name = '', names, ids = ''] = /^\[?([^:]*?)(?::(.*?)(@one-id|@two-ids)?)?\]?\.?$/s.exec(text) ?? [];
      const calls = names?.split('+').map((one) => ({ name: unescape(one) }));
      return `${checked('--accept', name, known)}${calls === undefined ? '' : `:${callsOf({ calls })}${ids}`}${sizeSuffix(name, size)}`;
    });
}
