/**
 * Tests one lock with one fault in simulated time. The result is the same on every machine, because the timing of each
 * fault is exact.
 */
import { LockbenchError, type Simulation, type StrategyPlan } from '../contract/index.js';
import { decidesSafety, kindsOf, troublesOf } from '../verify/virtual-time/faults.js';
import { checkSimulation, simulate } from '../verify/virtual-time/simulate.js';

const usualTestCases = 110;

/** The search cannot evaluate a lock without a lease in these faults, but a benchmark shows what happens. */
const shownWithoutLease = ['clock-jump', 'pause-before-write'];

/** Returns whether this lock can be tested with this fault in simulated time. */
export function isSimulated(strategy: StrategyPlan, fault: string): boolean {
  // Only locks that use a Node.js Redis client can be simulated.
  if (!decidesSafety(fault) || strategy.client === null) return false;
  if (!strategy.claims.expires && shownWithoutLease.includes(fault)) return false;
  try {
    checkSimulation(strategy, troublesOf(kindsOf([fault])));
    return true;
  } catch (error) {
    if (error instanceof LockbenchError) return false;
    throw error;
  }
}

/** Simulates the fault for one lock. Returns null if the test must run in real time instead. */
export async function searchFault(
  strategy: StrategyPlan,
  fault: string,
  signal: AbortSignal,
  stories = usualTestCases,
): Promise<Simulation | null> {
  if (!isSimulated(strategy, fault)) return null;
  const troubles = troublesOf(kindsOf([fault]));
  try {
    const { simulation } = await simulate({ strategy, troubles, asked: troubles, signal, stories, isUnread: true });
    return simulation.isDecided || simulation.whyNoEffect !== undefined ? simulation : null;
  } catch (error) {
    if (error instanceof LockbenchError) return null;
    throw error;
  }
}
