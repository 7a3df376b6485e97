import type { StrategyPlan } from '../contract/index.js';

/** Returns how a command names a lock: as the user typed it, or a published library with the profile that it has got. */
export function lockInCommand(typed: string, { library, file, label }: StrategyPlan): string {
  return library !== null && file === null ? label : typed;
}
