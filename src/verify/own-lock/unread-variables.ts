/**
 * Finds the variables of a sweep that the user's code does not read, such as a misspelt one. All runs would then measure
 * the same settings. One acquire cannot show what the code reads later, so its source counts as evidence too.
 */
import { LockbenchError, type StrategyPlan } from '../../contract/index.js';
import { sourceTexts } from '../../user-code/code-hash.js';
import { nearest } from '../../user-code/plugins.js';
import { lookAtLock, type FirstLook } from './first-look.js';

/** No code asks for this variable by name, so only code that copies the whole environment reads it. */
export const canary = 'LOCKBENCH_UNUSED_VARIABLE';

/** Matches a use of `process.env` that does not name its variable, such as `process.env[name]` or `parse(process.env)`. */
const unnamedUse =
  /\bprocess\.env\b(?!\??\.\w|\[['"]\w+['"]\])|['"](node:)?process['"]|\bprocess\[|=\s*process\b(?!\.)/;
const destructuring = /\{[^{}.[]*\}\s*=\s*process\.env\b/g;

export interface Evidence {
  /** The texts of the user's files, without those of installed packages. */
  readonly sources: readonly string[];
  /** Null for an application test, which has no first look. */
  readonly look: Pick<FirstLook, 'variables' | 'setVariables' | 'namedInScripts' | 'unseen'> | null;
}

export function useOf(name: string, { sources, look }: Evidence): 'read' | 'never read' | 'unknown' {
  const word = new RegExp(`\\b${name}\\b`);
  if (sources.some((text) => word.test(text))) return 'read';
  if (look === null || look.namedInScripts === null) return 'unknown';
  if (look.namedInScripts.includes(name)) return 'read';
  if (look.variables.includes(canary)) return 'unknown';
  if (look.variables.includes(name)) return 'read';
  const canReadAny = sources.some((text) => unnamedUse.test(text.replace(destructuring, '')));
  return canReadAny || look.unseen !== null ? 'unknown' : 'never read';
}

export async function evidenceOf(strategy: StrategyPlan): Promise<Evidence> {
  const watched = { ...strategy, envValues: { ...strategy.envValues, [canary]: '' } };
  return {
    sources: sourceTexts([strategy]),
    look: strategy.calls === undefined ? await lookAtLock(watched, true) : null,
  };
}

/** Throws if none of the user's files can read a variable. Returns a warning for each one that they may not read. */
export async function checkVariablesAreRead(
  names: readonly string[],
  strategies: readonly StrategyPlan[],
): Promise<readonly string[]> {
  if (names.length === 0) return [];
  const own = strategies.filter(({ file }) => file !== null);
  const evidence = await Promise.all(own.map(evidenceOf));
  return names.flatMap((name) => {
    const uses = evidence.map((one) => useOf(name, one));
    if (uses.includes('read')) return [];
    const mentioned = evidence.flatMap(({ sources }) => sources.join('\n').match(/\b[A-Z][A-Z\d]*_\w+/g) ?? []);
    const [similar] = nearest(name, [...new Set(mentioned)]);
    const advice = similar === undefined ? 'Check its spelling' : `Did you mean ${similar}?`;
    if (uses.includes('unknown'))
      return `lockbench found no place where your code reads ${name}. If there is none, the values of this variable differ only by noise. ${advice}`;
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `${name} is never read by ${own.map(({ label }) => label).join(' or ')}, so all its values would measure the same settings`,
      similar === undefined ? `${advice}, or read it in your code as process.env.${name}.` : advice,
    );
  });
}
