/**
 * The usual ways to restore the servers do not fit every app. If a run shows that, the whole test starts again on new
 * servers, with a slower or less exact way.
 */
import type { SnapshotOptions } from './snapshot/postgres-snapshot.js';
import { clockShimAvailable } from '../../servers/preload/clock.js';
import { wantsPreloadedClock } from '../../verify/virtual-time/server-time/server-time.js';

export interface Fallbacks extends SnapshotOptions {
  /** Starts Redis with a library that sets its clock. Commands such as XCLAIM need it. */
  readonly hasPreloadedClock?: boolean;
  /** Puts all keys back before each test case. A script needs this if it computes the names of its keys. */
  readonly loadsAllKeys?: boolean;
}

export class NeedsFallback extends Error {
  constructor(readonly fallback: keyof Fallbacks) {
    super(`the test needs the fallback ${fallback}`);
  }
}

/** Runs `use`, and runs it again with each further fallback that it turns out to need. */
export function withFallbacks<T>(use: (fallbacks: Fallbacks) => Promise<T>, known: Fallbacks = {}): Promise<T> {
  return use(known).catch((error: unknown) => {
    const needsClock = wantsPreloadedClock(error) && clockShimAvailable().available;
    const next = error instanceof NeedsFallback ? error.fallback : needsClock ? 'hasPreloadedClock' : null;
    if (next === null || known[next] === true) throw error;
    return withFallbacks(use, { ...known, [next]: true });
  });
}
