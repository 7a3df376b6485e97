/** Measures one long round of all locks at the same time. Each lock has its own servers and workers. */
import type { Observer, Tick } from '../../base/observer.js';
import { sum } from '../../base/sum.js';
import { rangeText, sumOfRanges } from '../../base/time-range.js';
import { measureInTurns, roundSpecOf, type RoundOfLock } from './by-turns.js';
import { CpuWatch } from './cpu-watch.js';
import { type MeasuredRound } from './measure.js';
import type { Phase } from './round-spec.js';
import { type Sharing } from './run-options.js';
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

/**
 * Yields the rounds that have finished. If one fails, the others end early, and its error is thrown after them. If the
 * CPU gets busy, all of them are abandoned, and each lock repeats the round alone.
 */
export async function* measureTogether(
  set: WorkerSet,
  phase: Phase,
  { inLongRound = (measure) => measure(), cpuWatch = new CpuWatch() }: Sharing = {},
): AsyncGenerator<RoundOfLock> {
  const { locks, clock } = set;
  const failure = new AbortController();
  const signal = AbortSignal.any([set.signal, failure.signal, cpuWatch.signal]);
  cpuWatch.timesAlone.push(...locks.map(() => clock.timeOf(phase.name)));
  const rounds = await inLongRound(() => {
    set.signal.throwIfAborted();
    const observers = sharedObservers(clock.observe(set.observer, phase.name), locks.length);
    const roundOf = (at: number): Promise<MeasuredRound | null> =>
      runRound({ ...roundSpecOf(set, phase, at, 0), observer: observers[at], signal, cpuWatch }).catch(
        (error: unknown) => {
          failure.abort(error);
          return null;
        },
      );
    return Promise.all([...locks.keys()].map(roundOf));
  });
  clock.finished(phase.name);
  const sharing = cpuWatch.signal.aborted ? 'abandoned' : 'together';
  for (const [at, round] of rounds.entries())
    if (round !== null) yield { lock: locks[at], round: { ...round, sharing } };
  failure.signal.throwIfAborted();
  if (sharing === 'together') return;

  set.signal.throwIfAborted();
  const why = `the CPU was ${Math.round(100 * cpuWatch.signal.reason)} % busy, so the locks would slow each other`;
  const time = rangeText(sumOfRanges(cpuWatch.timesAlone));
  set.observer.note(`${why}. Measuring them again one after another, which takes ${time}`);
  clock.add(phase.name, locks.length);
  yield* measureInTurns({ ...set, isRetry: true }, phase);
}
