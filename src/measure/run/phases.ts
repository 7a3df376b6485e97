/** Measures the phases of a benchmark with one set of workers. */
import { seededRandom, shuffled } from '../../base/random.js';
import { lightTurns, measureLightLoad } from './light-load.js';
import type { MeasuredRound } from './measure.js';
import { type Sharing } from './run-options.js';
import { measurePhase } from './timed-phase.js';
import { measureTogether } from './together.js';
import type { WorkerSet } from './worker-set.js';
import { isTimed } from './lock-rounds.js';

interface FinishedRound {
  readonly kind: 'round';
  readonly round: MeasuredRound;
}

/** The acquire times of a single client that has the lock and its servers to itself. */
interface LightLoad {
  readonly kind: 'light-load';
  readonly label: string;
  readonly histogram: Float64Array;
}

export type PhaseResult = FinishedRound | LightLoad;

/** @param lastRounds The last round of the uncontended phase, by the label of its lock. */
async function measureLightLoads(
  { plan, clock }: WorkerSet,
  lastRounds: ReadonlyMap<string, MeasuredRound>,
): Promise<readonly LightLoad[]> {
  const random = seededRandom(plan.seed, 'light load');
  const times = new Map<string, Float64Array | null>();
  const { warmup, measured } = lightTurns(plan, lastRounds.size);
  for (let left = warmup + measured; left > 0; left -= 1) {
    if (left === measured) times.clear();
    for (const [label, round] of shuffled([...lastRounds], random))
      times.set(label, await measureLightLoad(round, times.get(label) ?? null, left === 1));
  }
  clock.finished('light');
  return [...times].flatMap(([label, histogram]) =>
    histogram === null ? [] : { kind: 'light-load', label, histogram },
  );
}

/** Yields each result as soon as it is measured, so that the caller keeps it if a later round fails. */
export async function* measurePhases(set: WorkerSet, sharing: Sharing = {}): AsyncGenerator<PhaseResult> {
  for (const phase of set.phases) {
    const lastRounds = new Map<string, MeasuredRound>();
    const isShared =
      phase.isConcurrent === true || (phase.queueWarmupMs !== undefined && sharing.inLongRound !== undefined);
    const rounds = isShared ? measureTogether(set, phase, sharing) : measurePhase(set, phase);
    for await (const { lock, round } of rounds) {
      if (isTimed(round.spec)) lastRounds.set(lock.strategy.label, round);
      yield { kind: 'round', round };
    }
    if (phase.name === 'free') yield* await measureLightLoads(set, lastRounds);
  }
}
