/** Finds the settings in a project's `.env` that its lock does not get, so that it would run with its fallback values. */
import { inWords } from '../../base/words.js';
import type { StrategyPlan } from '../../contract/index.js';
import { isIgnoredVariable, parseDotenv, withDotenv } from '../../user-code/dotenv.js';
import { smallText } from '../../user-code/guard/given-addresses.js';
import { canary, evidenceOf, type Evidence } from './unread-variables.js';

/** One acquire does not show what the code reads later, or from a copy of the environment, so its source counts too. */
export function findsUnset(name: string, { sources, look }: Evidence): boolean {
  if (look?.setVariables == null || look.setVariables.includes(name)) return false;
  const before = look.variables.includes(canary) ? String.raw`\b` : String.raw`\benv(\??\.|\[['"])`;
  const use = new RegExp(String.raw`${before}${RegExp.escape(name)}\b`);
  return look.variables.includes(name) || sources.some((text) => use.test(text));
}

/** Returns a sentence for each lock that misses a variable of the file. */
export async function unsetVariableNotes(locks: readonly StrategyPlan[], file = '.env'): Promise<readonly string[]> {
  const own = locks.filter((lock) => lock.file !== null && lock.calls === undefined);
  const given = { ...withDotenv(), ...own[0]?.envValues };
  // Every client library reads DEBUG, which only turns on its log.
  const isMissing = (name: string): boolean =>
    !(name in given) && !isIgnoredVariable(name) && !own[0]?.env?.includes(name) && name !== 'DEBUG';
  const missing = Object.keys(parseDotenv(smallText(file))).filter(isMissing);
  if (missing.length === 0) return [];
  const notes = [...new Map(own.map((lock) => [lock.file, lock])).values()].map(async (lock) => {
    const evidence = await evidenceOf(lock);
    const unset = missing.filter((name) => findsUnset(name, evidence));
    if (unset.length === 0) return [];
    return `${lock.label} runs without ${inWords(unset)}, which it reads and ${file} sets. To use that file, add --dotenv ${file}`;
  });
  return (await Promise.all(notes)).flat();
}
