/**
 * Tests one lock with one fault in simulated time. The result is the same on every machine, because the timing of each
 * fault is exact.
 */
import { isBreak, LockbenchError, type FaultOutcome, type StoryMistake, type StrategyPlan } from '../contract/index.js';
import { decidesSafety, kindsOf, troublesOf } from '../judge/virtual-time/faults.js';
import { checkSimulation, simulate } from '../judge/virtual-time/simulate.js';

const stories = 110;

export interface SimulatedCell {
  readonly outcome: FaultOutcome | 'not decided';
  /** Explains why the simulation had no clear result. Otherwise empty. */
  readonly why: string;
  readonly rule?: string;
  readonly story?: readonly string[];
  readonly refusedOperations: number;
  readonly stories: number;
}

/** Returns whether this lock can be tested with this fault in simulated time. */
export function isSimulated(strategy: StrategyPlan, fault: string): boolean {
  // Only locks that use a Node.js Redis client can be simulated.
  if (!decidesSafety(fault) || strategy.client === null) return false;
  try {
    checkSimulation(strategy, troublesOf(kindsOf([fault])));
    return true;
  } catch (error) {
    if (error instanceof LockbenchError) return false;
    throw error;
  }
}

/** Simulates the fault for one lock. Returns null if the test must run in real time instead. */
export async function simulateCell(
  strategy: StrategyPlan,
  fault: string,
  signal: AbortSignal,
): Promise<SimulatedCell | null> {
  if (!isSimulated(strategy, fault)) return null;
  const troubles = troublesOf(kindsOf([fault]));
  try {
    const { simulation } = await simulate({ strategy, troubles, asked: troubles, signal, stories, isUnread: true });
    if (simulation.whyNoEffect !== undefined)
      return { outcome: 'not decided', why: simulation.whyNoEffect, refusedOperations: 0, stories: simulation.stories };
    if (!simulation.isDecided) return null;
    const told = simulation.found ?? simulation.refusal;
    const { refusedWrites = 0 } = simulation;
    return {
      outcome: outcomeOf(simulation.found?.mistake ?? null, refusedWrites),
      why: '',
      ...(simulation.found?.mistake && { rule: simulation.found.mistake }),
      ...(told === undefined
        ? {}
        : { story: told.events.map(({ atMs, text }) => `${(atMs / 1000).toFixed(3)} s  ${text}`) }),
      refusedOperations: refusedWrites,
      stories: simulation.stories,
    };
  } catch (error) {
    if (error instanceof LockbenchError) return null;
    throw error;
  }
}

function outcomeOf(mistake: StoryMistake | null, refusedWrites: number): FaultOutcome {
  if (mistake === 'late-write') return 'late write';
  // Crashed or stuck clients do not count as `BROKEN`, because they do not violate mutual exclusion.
  if (isBreak({ mistake })) return 'BROKEN';
  return refusedWrites > 0 ? 'refused' : 'held';
}
