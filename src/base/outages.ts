import type { Outage } from '../contract/index.js';

export function longestFirst(outages: readonly Outage[]): Outage[] {
  return outages.toSorted((a, b) => b.untilMs - b.fromMs - (a.untilMs - a.fromMs));
}
