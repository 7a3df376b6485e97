/**
 * Decides whether locks survive a restart of the servers. If the servers have different settings, the least safe
 * setting counts.
 */
import type { Claims, Environment, RunResult } from '../../contract/index.js';

export type Durability = Pick<RunResult, 'persistence' | 'durability'>;

const words = { none: 'none', unknown: 'unknown', everysec: 'fsync every second', always: 'fsync' } as const;
const weakestFirst = ['none', 'unknown', 'everysec', 'always'] as const;

export function durabilityOf(servers: Environment['servers'], { volatile }: Claims): Durability {
  const each = servers.map(persistenceOf);
  const persistence = weakestFirst.find((candidate) => each.includes(candidate)) ?? 'none';
  const described = servers.find((_, i) => each[i] === persistence)?.settings['durability'];
  return { persistence, durability: volatile === true ? 'none' : (described ?? words[persistence]) };
}

/**
 * Returns how safely a server stores its data. Redis has several settings for this. All other servers have only the
 * setting `durability`.
 */
function persistenceOf({ settings }: Environment['servers'][number]): RunResult['persistence'] {
  const { durability } = settings;
  if (durability !== undefined) {
    if (durability === 'none') return 'none';
    if (durability === words.everysec) return 'everysec';
    return durability.includes('fsync') ? 'always' : 'unknown';
  }
  if (settings['appendonly'] === 'no') return 'none';
  if (settings['appendonly'] !== 'yes') return 'unknown';
  return settings['appendfsync'] === 'always' ? 'always' : 'everysec';
}
