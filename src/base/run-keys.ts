/** Every run of lockbench has its own key prefix, so that two runs on one server never use the same locks. */
import { randomBytes } from 'node:crypto';
import type { RedisKeys, StrategyPlan } from '../contract/index.js';

export interface RunKeys {
  readonly keyPrefix: string;
  /** Some lock libraries add their own prefix, such as "mutex:". Each item is such a prefix plus `keyPrefix`. */
  readonly otherKeyPrefixes: readonly string[];
  /** Key prefixes that all lockbench runs have in common. Used to detect other runs on the same servers. */
  readonly sharedKeyPrefixes: readonly string[];
}

const idBytes = 4;
const runId = new RegExp(`^([0-9a-f]{${2 * idBytes}}):`);
const lastRunId = new RegExp(`.*([0-9a-f]{${2 * idBytes}}):`);

export function keysOfRun(strategies: readonly Pick<StrategyPlan, 'redisKeys'>[], sharedKeyPrefix: string): RunKeys {
  const keyPrefix = `${sharedKeyPrefix}${randomBytes(idBytes).toString('hex')}:`;
  const libraryPrefixes = [...new Set(strategies.flatMap(({ redisKeys }) => redisKeys.prefix ?? []))];
  return {
    keyPrefix,
    otherKeyPrefixes: libraryPrefixes.map((libraryPrefix) => libraryPrefix + keyPrefix),
    sharedKeyPrefixes: ['', ...libraryPrefixes].map((libraryPrefix) => libraryPrefix + sharedKeyPrefix),
  };
}

/** Returns the key prefix of the run that wrote `key`. Null if no lockbench run wrote it. */
export function prefixOfRun(key: string, sharedKeyPrefix: string): string | null {
  const id = key.startsWith(sharedKeyPrefix) ? runId.exec(key.slice(sharedKeyPrefix.length)) : null;
  return id === null ? null : sharedKeyPrefix + id[0];
}

/** Returns the random ID of the run in the prefix of one of its keys. Null if there is none. */
export const runIdIn = (keyPrefix: string): string | null => lastRunId.exec(keyPrefix)?.[1] ?? null;

/** Suffix of a marker key. lockbench writes this key to external servers to detect changes by other programs. */
export const witnessSuffix = ':witness';

/**
 * Returns the keys that should have been deleted. Leaves out keys that the lock design keeps on purpose, such as a
 * counter for fencing tokens.
 */
export function leftoverKeys(keys: readonly string[], { standingSuffixes = [] }: RedisKeys): readonly string[] {
  return keys.filter((key) => ![witnessSuffix, ...standingSuffixes].some((suffix) => key.endsWith(suffix)));
}
