import type { LockStrategy } from '../contract/index.js';
import { InvalidStrategy } from '../user-code/invalid-strategy.js';
import { parseField, showDefault } from './read-options.js';
import { backendNames } from '../backends/registry.js';

const topologyKinds: readonly string[] = [
  'none',
  'single',
  'quorum',
  'replicated',
  'sentinel',
  'redis-cluster',
  'cluster',
];

/**
 * Throws if a user's file does not export a complete and valid `LockStrategy`.
 * @param path The path of the file as the user typed it, for the error message
 */
export function checkStrategy(path: string, strategy: LockStrategy): LockStrategy {
  const wrong = [
    typeof strategy.guarantees === 'function' ? '' : 'guarantees must be a function',
    typeof strategy.open === 'function' ? '' : 'open must be a function',
    topologyKinds.includes(strategy.topology) ? '' : `topology must be one of ${topologyKinds.join(', ')}`,
    backendNames.includes(strategy.backend) ? '' : `backend must be one of ${backendNames.join(', ')}`,
    typeof strategy.options === 'object' && strategy.options !== null ? '' : 'options must be an object',
  ].filter((text) => text !== '');
  for (const [key, field] of Object.entries(strategy.options ?? {})) {
    if (!['integer', 'number', 'duration', 'boolean', 'choice'].includes(field?.kind))
      wrong.push(`the option ${key} has the unknown kind ${JSON.stringify(field?.kind)}`);
    else if (!('value' in parseField(field, showDefault(field))))
      wrong.push(`the default of the option ${key} is not an allowed value`);
  }
  if (wrong.length === 0) return strategy;
  throw new InvalidStrategy(path, wrong.join('; '));
}
