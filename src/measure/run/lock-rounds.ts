/** The rounds of one lock after their records have been checked. */
import type { Verdict } from '../../contract/index.js';
import { isViolation } from '../../verify/checks/shared/run-checks.js';
import type { LoggedRequests } from '../record/request-log.js';
import type { KeyRequests } from '../record/key-log.js';
import type { Histograms, MachineRound, Round } from '../record/round.js';

/** What one worker has counted about the calls of an app. Only `src/apps/` knows its other fields. */
export interface WorkerCalls {
  readonly requests: readonly LoggedRequests[];
}

export interface EvaluatedRound {
  readonly round: Round;
  readonly histograms: Histograms;
  readonly machines: readonly MachineRound[];
  /** The requests of each worker by key. Empty for an even load. */
  readonly keyLogs: readonly (readonly KeyRequests[])[];
  readonly verdicts: readonly Verdict[];
  /** Missing for a lock. */
  readonly calls?: { readonly tallies: readonly WorkerCalls[]; readonly whyUnlearned: string | null };
  readonly harm: number;
  readonly refusedOperations: number;
}

/** The checked rounds of one lock. */
export interface LockRounds {
  /** The rounds under the run's load. Every statistic of speed comes from these. */
  readonly timed: readonly EvaluatedRound[];
  /** The rounds in which holders release too late on purpose. They test safety, and say nothing about speed. */
  readonly lateRelease: readonly EvaluatedRound[];
  /** The abandoned rounds that had a violation. Default: none */
  readonly abandoned?: readonly EvaluatedRound[];
}

export const noRounds: LockRounds = { timed: [], lateRelease: [] };

/** Returns the verdicts of a round that count for the run. Of an abandoned round, only the violations do. */
export const countedVerdicts = ({ sharing }: Pick<Round, 'sharing'>, all: readonly Verdict[]): readonly Verdict[] =>
  sharing === 'abandoned' ? all.filter(isViolation) : all;

export function withRound(rounds: LockRounds, added: EvaluatedRound): LockRounds {
  if (added.round.sharing === 'abandoned') {
    const verdicts = countedVerdicts(added.round, added.verdicts);
    const { abandoned = [] } = rounds;
    return verdicts.length === 0 ? rounds : { ...rounds, abandoned: [...abandoned, { ...added, verdicts }] };
  }
  return added.round.measurement === 'late'
    ? { ...rounds, lateRelease: [...rounds.lateRelease, added] }
    : { ...rounds, timed: [...rounds.timed, added] };
}

/** Returns the rounds of all kinds, for the checks and the stored files. */
export const allRoundsOf = ({ timed, lateRelease, abandoned = [] }: LockRounds): readonly EvaluatedRound[] => [
  ...timed,
  ...lateRelease,
  ...abandoned,
];
