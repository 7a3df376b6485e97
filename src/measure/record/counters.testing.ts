import type { Counters } from '../../contract/index.js';
import { sumCounters } from './counters.js';

export function noCounts(): Counters {
  return sumCounters([]);
}
