import { LockbenchError } from '../contract/index.js';

/** Limit for the nesting of JSON, which protects recursive functions. The files of lockbench have under 10 levels. */
const maxLevels = 100;

/**
 * Parses a user's JSON file. Throws if it is invalid or nested too deeply.
 * @param name Names the file in error messages, such as "the plan"
 */
export function parseJson(text: string, name: string, hint = ''): unknown {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    throw new LockbenchError('BAD_PLAN', `${name} is not valid JSON: ${(cause as Error).message}`, hint, { cause });
  }
  let level = [value];
  for (let depth = 0; level.length > 0; depth += 1) {
    if (depth > maxLevels)
      throw new LockbenchError(
        'BAD_PLAN',
        `${name} has objects or lists that are nested more than ${maxLevels} levels deep`,
        hint,
      );
    level = level.flatMap((one) => (typeof one === 'object' && one !== null ? (Object.values(one) as unknown[]) : []));
  }
  return value;
}
