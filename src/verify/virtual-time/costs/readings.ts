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

/** Blames the most frequent command among `sent`. Returns undefined if there is none. */
export function usualCause(how: GrowthCause['how'], sent: readonly (Sent | undefined)[]): GrowthCause | undefined {
  const groups = new Map<string, Sent[]>();
  for (const one of sent) {
    const command = one?.words?.[0]?.toUpperCase();
    if (command !== undefined) (groups.get(command) ?? groups.set(command, []).get(command)!).push(one!);
  }
  const [command, all] = [...groups].sort(([, a], [, b]) => b.length - a.length)[0] ?? [];
  return all && { how, command, origin: usualOrigin(all.flatMap(({ origin }) => origin ?? []).slice(0, 200)) };
}
