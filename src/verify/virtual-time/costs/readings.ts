import type { Origin, RepeatedCommand } from '../../../contract/costs.js';
import type { GrowthCause, GrowthName } from '../../../contract/growth.js';
import { usualOrigin, type Sent } from './cost-stage.js';

/** One figure at one value of its condition. */
export interface Reading {
  readonly value: number;
  readonly isAtLeast?: boolean;
  /** True if the figure is no growth at any height, such as a cache with a limit or an ordinary renewal. */
  readonly isBounded?: boolean;
  /** See `GrowthFigure`. Such a figure needs no second run. */
  readonly followedUpTo?: number;
  readonly cause?: GrowthCause | undefined;
}

export type Readings = Partial<Record<GrowthName, Reading>>;

export const commandsIn = (sent: readonly Sent[]): readonly Sent[] => sent.filter(({ words }) => words !== null);

const mostCommands = 3;
/** A command is named only if it is sent at least this share as often as the most frequent one. */
const leastShare = 0.25;

/** Returns the most frequent commands among `sent`, each with its usual line. */
export function frequentCommands(sent: readonly (Sent | undefined)[]): readonly RepeatedCommand[] {
  const groups = new Map<string, (Origin | null)[]>();
  for (const one of sent) {
    const name = one?.words?.[0]?.toUpperCase();
    if (one !== undefined && name !== undefined) groups.getOrInsert(name, []).push(one.origin);
  }
  const sorted = [...groups].sort(([, a], [, b]) => b.length - a.length).slice(0, mostCommands);
  return sorted
    .filter(([, origins]) => origins.length >= leastShare * sorted[0][1].length)
    .map(([name, origins]) => ({ name, origin: usualOrigin(origins.filter((one) => one !== null).slice(0, 200)) }));
}

/** Blames the most frequent command among `sent`. Returns undefined if there is none. */
export function usualCause(how: GrowthCause['how'], sent: readonly (Sent | undefined)[]): GrowthCause | undefined {
  const all = frequentCommands(sent);
  if (all.length === 0) return undefined;
  const [{ name: command, origin }, ...others] = all;
  return { how, command, origin, ...(how === 'sends' && others.length > 0 && { others }) };
}
