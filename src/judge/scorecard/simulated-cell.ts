/**
 * Results of the scorecard that come from stories in virtual time. They are the same on every machine, because no fault can
 * miss its moment.
 */
import {
  isBreak,
  LockbenchError,
  type FaultOutcome,
  type StoryMistake,
  type StrategyPlan,
} from '../../contract/index.js';
import { decidesSafety, troublesOf } from '../virtual-time/faults.js';
import { checkSimulation, simulate } from '../virtual-time/simulate.js';

const stories = 110;

export interface SimulatedCell {
  readonly outcome: FaultOutcome | 'not decided';
  /** The reason why the stories say nothing. Otherwise empty. */
  readonly why: string;
  readonly story?: readonly string[];
  readonly refusedOperations: number;
  readonly stories: number;
}

/** Returns whether a result of the scorecard comes from stories in virtual time. */
export function isSimulated(strategy: StrategyPlan, fault: string): boolean {
  // A lock without a Redis client of Node.js is a program in another language.
  if (!decidesSafety(fault) || strategy.client === null) return false;
  try {
    checkSimulation(strategy, troublesOf([fault]));
    return true;
  } catch (error) {
    if (error instanceof LockbenchError) return false;
    throw error;
  }
}

/** Returns null if the lock or the fault needs real time. */
export async function simulateCell(
  strategy: StrategyPlan,
  fault: string,
  signal: AbortSignal,
): Promise<SimulatedCell | null> {
  if (!isSimulated(strategy, fault)) return null;
  const troubles = troublesOf([fault]);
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
  // Clients that end or wait for ever let no two clients work at the same time.
  if (isBreak({ mistake })) return 'BROKEN';
  return refusedWrites > 0 ? 'refused' : 'held';
}
