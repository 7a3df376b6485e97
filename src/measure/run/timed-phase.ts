/** Measures one phase in turns, unwatched if it can, and counts the commands of such rounds in a round of their own. */
import { measureInTurns, roundSpecOf, type RoundOfLock } from './by-turns.js';
import type { Phase } from './round-spec.js';
import { runRound } from './run-round.js';
import { warmUp } from './warm-up.js';
import { countingMs, isUnwatched, startsWatching, whyWatched } from './watching.js';
import type { WorkerSet } from './worker-set.js';

/** These rounds also warm up the code that watches a later phase. */
async function* countCommands(set: WorkerSet, phase: Phase): AsyncGenerator<RoundOfLock> {
  for (const [at, lock] of set.locks.entries()) {
    if (set.signal.aborted) return;
    const spec = roundSpecOf(set, phase, at, 0, 'counting');
    const round = await runRound({
      ...spec,
      plan: { ...spec.plan, operations: null, warmupMs: 0, durationMs: countingMs },
      secondsFolder: null,
      observer: { ...spec.observer, tick: () => {} },
    });
    set.clock.finished('counting');
    yield { lock, round };
  }
}

/** Takes the arguments of `measureInTurns`. After a failure in an unwatched round, the phase begins again. */
export async function* measurePhase(
  set: WorkerSet,
  phase: Phase,
  isEnough?: () => boolean,
): AsyncGenerator<RoundOfLock> {
  let measured = 0;
  for await (const { lock, round } of measureInTurns(set, phase, isEnough)) {
    measured += 1;
    if (!(await startsWatching(set, round))) {
      yield { lock, round };
      continue;
    }
    const incidents = [...round.incidents, whyWatched];
    yield { lock, round: { ...round, incidents, spec: { ...round.spec, watching: 'failed' } } };
    set.clock.add(phase.name, measured);
    await warmUp(set);
    return yield* measureInTurns(set, phase, isEnough);
  }
  // A comparison has many sets of workers, and the counts are the same in each.
  if (isUnwatched(set, phase) && (set.isComparison !== true || set.index === 0)) yield* countCommands(set, phase);
}
