/** Measures one long round of all locks at the same time. Each lock has its own servers and workers. */
import type { Observer, Tick } from '../../base/observer.js';
import { sum } from '../../base/sum.js';
import { roundSpecOf, type RoundOfLock } from './by-turns.js';
import { type MeasuredRound } from './measure.js';
import type { Phase } from './round-spec.js';
import { type InLongRound } from './run-options.js';
import { runRound } from './run-round.js';
import type { WorkerSet } from './worker-set.js';

/** Returns an observer for each lock. Together, they show one line of progress, with the totals of all locks. */
export function sharedObservers(observer: Observer, count: number, noun = 'locks'): readonly Observer[] {
  const latest = new Map<number, Tick>();
  const show = (at: number, tick: Tick): void => {
    latest.set(at, tick);
    if (at !== 0) return;
    const all = [...latest.values()];
    observer.tick({
      label: `all ${count} ${noun}`,
      ...(tick.doneShare !== undefined && { doneShare: tick.doneShare }),
      elapsedMs: tick.elapsedMs,
      totalMs: tick.totalMs,
      grants: sum(all, ({ grants }) => grants),
      rateHz: sum(all, ({ rateHz }) => rateHz),
      p99Us: null,
      violations: tick.violations === null ? null : sum(all, ({ violations }) => violations ?? 0),
    });
  };
  return Array.from({ length: count }, (_, at) => ({ ...observer, tick: (tick) => show(at, tick) }));
}

/** Yields the rounds that have finished. If one fails, the others end early, and its error is thrown after them. */
export async function* measureTogether(
  set: WorkerSet,
  phase: Phase,
  inLongRound: InLongRound = (measure) => measure(),
): AsyncGenerator<RoundOfLock> {
  const { locks, clock } = set;
  const failure = new AbortController();
  const signal = AbortSignal.any([set.signal, failure.signal]);
  const rounds = await inLongRound(() => {
    signal.throwIfAborted();
    const observers = sharedObservers(clock.observe(set.observer, phase.name), locks.length);
    const roundOf = (at: number): Promise<MeasuredRound | null> =>
      runRound({ ...roundSpecOf(set, phase, at, 0), observer: observers[at], signal }).catch((error: unknown) => {
        failure.abort(error);
        return null;
      });
    return Promise.all([...locks.keys()].map(roundOf));
  });
  clock.finished(phase.name);
  for (const [at, round] of rounds.entries()) if (round !== null) yield { lock: locks[at], round };
  failure.signal.throwIfAborted();
}
