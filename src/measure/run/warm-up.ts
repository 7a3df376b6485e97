/** Warms up new workers, until V8 has optimised their code and their speed is steady. */
import { nowMs } from '../../base/clock.js';
import closed from '../worker/load/closed.js';
import { showRate } from './by-turns.js';
import type { RoundSpec } from './round-spec.js';
import { summariseRound } from './round-summary.js';
import { runRound } from './run-round.js';
import { isSteady, sampleEveryMs } from './steady-state.js';
import { isUnwatched, startsWatching, watchedPrefix } from './watching.js';
import { roundBasisOf, type WorkerSet } from './worker-set.js';
import { warmupPlanOf } from '../../rules/round-plan.js';
import { hasHungCalls } from '../worker/protocol.js';

export interface Warmup {
  readonly label: string;
  readonly ms: number;
  /** True if the warm-up reached its time limit while the speed was still rising. */
  readonly isUnsteady: boolean;
}

/** With `--rate`, a worker can have thousands of clients. Only this many warm up, so that they overload no server. */
const openWarmupContenders = 16;

/** Returns a short round in which each client acquires its own key at full speed. */
export function warmupRound(set: WorkerSet, at: number, durationMs = sampleEveryMs): RoundSpec {
  const { plan, shape } = set;
  const { strategy, keyPrefix } = set.locks[at];
  return {
    ...roundBasisOf(set, at),
    plan: {
      ...warmupPlanOf(plan, strategy, durationMs),
      keyPrefix: `${plan.keyPrefix}${keyPrefix}${watchedPrefix(set)}`,
    },
    shape: closed,
    ...(shape.open && { mostContenders: openWarmupContenders }),
    phase: 'free',
    round: 0,
    secondsFolder: null,
    historyFolder: null,
    doubleGrantLimit: Infinity,
  };
}

/**
 * Warms up one lock in many short rounds. V8 discards some optimised code the first few times that a round ends, and
 * this should happen before the measurement. Returns null if the run has switched to watched rounds.
 */
async function warmUpLock(set: WorkerSet, at: number, limitMs: number): Promise<Warmup | null> {
  const { plan, observer, clock, signal } = set;
  const startMs = nowMs();
  const spec: RoundSpec = { ...warmupRound(set, at), ...(isUnwatched(set, set.phases[0]) && { watching: 'off' }) };
  const warming = clock.observe(observer, 'warmup');
  const samples = [{ atMs: 0, locks: 0 }];
  while (!isSteady(samples) && nowMs() < startMs + limitMs && !signal.aborted) {
    const round = await runRound(spec);
    const hangs = round.measured.reports.some(hasHungCalls);
    // The first calls of a lock can fail while it connects.
    if ((samples.length > 1 || hangs) && (await startsWatching(set, round))) return null;
    if (hangs) break;
    const { locks, windowMs } = summariseRound(round).result;
    const last = samples[samples.length - 1];
    samples.push({ atMs: last.atMs + windowMs, locks: last.locks + locks / plan.workers });
    showRate(warming, round);
  }
  clock.finished('warmup');
  return { label: spec.strategy.label, ms: nowMs() - startMs, isUnsteady: !isSteady(samples) && !signal.aborted };
}

/** Warms up the workers, one lock at a time. Does nothing if the user has set a fixed `--warmup`. */
export async function warmUp(set: WorkerSet): Promise<readonly Warmup[]> {
  const { steadyLimitMs } = set.plan;
  const warmups: Warmup[] = [];
  for (const [at, { strategy }] of set.locks.entries()) {
    if (steadyLimitMs === undefined || set.signal.aborted) break;
    // Skip locks that are not released after the job, such as those for cron jobs. A warm-up would leave their keys
    // taken.
    if (strategy.isKeptAfterJob === true) continue;
    const warmup = await warmUpLock(set, at, steadyLimitMs);
    if (warmup === null) return warmUp(set);
    warmups.push(warmup);
  }
  return warmups;
}
