/** The rounds of one lock after their records have been checked. */
import type { Verdict } from '../../contract/index.js';
import type { LoggedTally } from '../calls/figures.js';
import type { KeyRequests } from '../record/key-log.js';
import type { Histograms, MachineRound, Round } from '../record/round.js';

export interface EvaluatedRound {
  readonly round: Round;
  readonly histograms: Histograms;
  readonly machines: readonly MachineRound[];
  /** The requests of each worker by key. Empty for an even load. */
  readonly keyLogs: readonly (readonly KeyRequests[])[];
  readonly verdicts: readonly Verdict[];
  /** Missing for a lock. */
  readonly calls?: { readonly tallies: readonly LoggedTally[]; readonly whyUnlearned: string | null };
  readonly harm: number;
  readonly refusedOperations: number;
}

/** The checked rounds of one lock. */
export interface LockRounds {
  /** The rounds under the run's load. Every statistic of speed comes from these. */
  readonly timed: readonly EvaluatedRound[];
  /** The rounds in which holders release too late on purpose. They test safety, and say nothing about speed. */
  readonly lateRelease: readonly EvaluatedRound[];
}

export const noRounds: LockRounds = { timed: [], lateRelease: [] };

export function withRound(rounds: LockRounds, added: EvaluatedRound): LockRounds {
  return added.round.measurement === 'late'
    ? { ...rounds, lateRelease: [...rounds.lateRelease, added] }
    : { ...rounds, timed: [...rounds.timed, added] };
}

/** Returns the rounds of both kinds, for the checks and the stored files. */
export const allRoundsOf = ({ timed, lateRelease }: LockRounds): readonly EvaluatedRound[] => [
  ...timed,
  ...lateRelease,
];
