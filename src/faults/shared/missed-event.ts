/** Explains why a fault found no client to hit. It claims only what lockbench has seen. */
import type { FaultEvent } from '../../contract/index.js';

const actions: Readonly<Record<FaultEvent, string>> = {
  'acquire-sent': 'requested the lock',
  granted: 'acquired the lock',
  checked: 'checked its lease before a write',
  'extend-sent': 'tried to renew its lease',
};

class EventTimeout extends Error {
  constructor(
    private readonly event: FaultEvent,
    private readonly limitMs: number,
    private readonly nth: number,
  ) {
    super(`timeout at the event "${event}"`);
  }

  explain(workersInTurn: number): string {
    const { event, nth } = this;
    const within = `within ${Math.round(this.limitMs)} ms`;
    const missed = nth === 1 ? `no client ${actions[event]}` : `the event "${event}" happened fewer than ${nth} times`;
    if (workersInTurn === 1) return `${missed} ${within}`;
    return `it watches only one of the ${workersInTurn} workers at a time, and in that worker ${missed} ${within}`;
  }
}

/** Creates the error for a fault whose trigger event did not happen `nth` times within the time limit. */
export function eventTimeout(event: FaultEvent, limitMs: number, nth = 1): Error {
  return new EventTimeout(event, limitMs, nth);
}

/**
 * Creates the error for a fault that needs a particular holder, and has found none within the time limit.
 * @param rejected The number of holders that the fault has let go.
 * @param wanted What the holder had to be, such as "was in worker 0".
 */
export function noSuitableHolder(rejected: number, limitMs: number, wanted: string): Error {
  if (rejected === 0) return eventTimeout('granted', limitMs);
  return new Error(`it found no holder within ${Math.round(limitMs)} ms that ${wanted} (${rejected} checked)`);
}

/**
 * Returns the reason for an error of `eventTimeout`, or null for any other error.
 * @param workersInTurn The number of workers that had to take turns at being watched. 1 if all were watched all the time.
 */
export function whyMissed(error: unknown, workersInTurn: number): string | null {
  return error instanceof EventTimeout ? error.explain(workersInTurn) : null;
}
