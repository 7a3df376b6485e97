/** Decides which measurements are soak tests, and how much growth is worth a warning. */
import type { Measurement, Plan, Soak } from '../contract/index.js';

export const leastSoakMs = 10_000;
/** Far above what healthy runs show, also beside other load. */
export const notableGrowth = { cpuFactor: 2, heapBytes: 50e6 };

type Load = Pick<Plan, 'faults' | 'rampToHz' | 'replay' | 'operations'>;

/** Returns true for a long round at a constant load. A ramp, a fault or a replay changes the costs by itself. */
export function isSoak(load: Load, phase: Measurement['name'], roundMs: number): boolean {
  const { faults, rampToHz, replay, operations } = load;
  const isConstant = faults.length === 0 && rampToHz === undefined && replay === undefined && operations === null;
  return isConstant && (phase === 'hot' || phase === 'chosen') && roundMs >= leastSoakMs;
}

export const cpuFactorOf = ({ cpu }: Soak): number => (typeof cpu === 'string' ? 0 : cpu.factor);

export const heapGrowthOf = ({ heap }: Soak): number => Math.max(0, heap.toBytes - heap.fromBytes);
