/**
 * Measures one phase. The locks take turns in short rounds, so that a machine that is slow for a while affects all of
 * them equally.
 */
import type { Observer } from '../../base/observer.js';
import { shuffled } from '../../base/random.js';
import { sampleCount } from '../record/histogram.js';
import { withAfterFault } from './after-fault.js';
import { needsRound } from './enough-samples.js';
import { withFailover } from './failover/failover-watch.js';
import type { MeasuredRound } from './measure.js';
import { freeLoadOf, type Phase, type RoundSpec } from './round-spec.js';
import { summariseRound } from './round-summary.js';
import { runRound } from './run-round.js';
import type { LockUnderTest } from './servers-in-use.js';
import { warmupMs } from './steady-state.js';
import { isUnwatched, watchedPrefix } from './watching.js';
import { roundBasisOf, type WorkerSet } from './worker-set.js';
import { hasPhase, roundPlanOf } from '../../rules/round-plan.js';

export interface RoundOfLock {
  readonly lock: LockUnderTest;
  readonly round: MeasuredRound;
}

/** Shows the throughput of a finished round. A short round ends before the progress line would show it. */
export function showRate(observer: Observer, round: MeasuredRound): void {
  const { locks, windowMs } = summariseRound(round).result;
  if (windowMs <= 0) return;
  const figures = { grants: locks, rateHz: (1000 * locks) / windowMs, p50Us: null, p99Us: null, violations: null };
  observer.tick({ label: round.spec.strategy.label, elapsedMs: windowMs, totalMs: null, ...figures });
}

/**
 * @param at The index of the lock in `set.locks`.
 * @param turn How many rounds of this phase the lock has had with this set of workers.
 */
export function roundSpecOf(
  set: WorkerSet,
  phase: Phase,
  at: number,
  turn: number,
  watching: RoundSpec['watching'] = isUnwatched(set, phase) ? 'off' : undefined,
): RoundSpec {
  const { plan, repeat, index, store, clock, observer, isRetry } = set;
  const { strategy, keyPrefix } = set.locks[at];
  const earlierSets = phase.generations * (repeat - 1) + index - (plan.generations - phase.generations);
  const round = earlierSets * phase.windows + turn + 1;
  // A retry and the late-release phase use other keys, because earlier clients may still wait for the old ones.
  const ofRetry = `${isRetry ? 'alone:' : ''}${watchedPrefix(set)}`;
  const parts = [keyPrefix, strategy.name, phase.name, round, ofRetry, watching === 'counting' ? watching : ''];
  const folderName = parts.join(':').split(':').filter(Boolean).join('-');
  return {
    ...roundBasisOf(set, at),
    ...(phase.name === 'free' && freeLoadOf(plan)),
    observer: clock.observe(observer, phase.name),
    plan: {
      ...roundPlanOf(plan, phase.name, strategy),
      keyPrefix: `${plan.keyPrefix}${keyPrefix}${phase.name === 'late' ? 'late:' : ''}${ofRetry}`,
      warmupMs: warmupMs(plan, set.phases, phase, turn),
    },
    phase: phase.name,
    round,
    watching,
    secondsFolder: store.where,
    historyFolder: phase.name === 'free' ? null : store.historyFolder(folderName),
  };
}

/**
 * Yields each round of a phase as soon as it is finished. After Ctrl-C, throws instead of starting another round.
 * @param isEnough Is asked whenever all locks have had the same number of rounds. If it returns true, the phase ends.
 */
export async function* measureInTurns(
  set: WorkerSet,
  phase: Phase,
  isEnough = (): boolean => false,
): AsyncGenerator<RoundOfLock> {
  const { plan, locks, signal, clock, random } = set;
  const samples = locks.map(() => 0);
  for (let turn = 0; needsRound(phase, plan.repeat, turn, samples) && !isEnough(); turn += 1)
    for (const at of shuffled([...locks.keys()], random)) {
      signal.throwIfAborted();
      if (!hasPhase(phase, locks[at].strategy)) continue;
      const spec = roundSpecOf(set, phase, at, turn);
      const round = await runRound(withFailover(withAfterFault(spec, plan)));
      if (phase.name === 'free' && set.isComparison !== true) showRate(spec.observer, round);
      clock.finished(phase.name);
      yield { lock: locks[at], round };
      if (phase.leastSamples !== undefined) samples[at] += sampleCount(summariseRound(round).histograms.service);
    }
}
