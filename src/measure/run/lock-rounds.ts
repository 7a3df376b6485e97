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
  /** The rounds that count commands, and unwatched ones that watched ones have replaced. Default: none */
  readonly untimed?: readonly EvaluatedRound[];
}

export const noRounds: LockRounds = { timed: [], lateRelease: [] };

type Purpose = Pick<Round, 'sharing' | 'watching'>;

/** Returns false for a round that was cut short, or only counts commands. */
export const isTimed = ({ sharing, watching }: Purpose): boolean =>
  sharing !== 'abandoned' && watching !== 'failed' && watching !== 'counting';

/** Returns the verdicts of a round that count for the run. Of a round that is not timed, only the violations do. */
export const countedVerdicts = (round: Purpose, all: readonly Verdict[]): readonly Verdict[] =>
  isTimed(round) ? all : all.filter(isViolation);

export function withRound(rounds: LockRounds, added: EvaluatedRound): LockRounds {
  const verdicts = countedVerdicts(added.round, added.verdicts);
  if (added.round.sharing === 'abandoned') {
    const { abandoned = [] } = rounds;
    return verdicts.length === 0 ? rounds : { ...rounds, abandoned: [...abandoned, { ...added, verdicts }] };
  }
  if (!isTimed(added.round)) return { ...rounds, untimed: [...(rounds.untimed ?? []), { ...added, verdicts }] };
  return added.round.measurement === 'late'
    ? { ...rounds, lateRelease: [...rounds.lateRelease, added] }
    : { ...rounds, timed: [...rounds.timed, added] };
}

/** Takes the unwatched rounds out of the statistics of speed. Their checks still count. */
export function withoutUnwatched({ timed, untimed = [], ...others }: LockRounds): LockRounds {
  const { off = [], on = [] } = Object.groupBy(timed, ({ round }) => (round.watching === 'off' ? 'off' : 'on'));
  return { ...others, timed: on, untimed: [...untimed, ...off] };
}

/** Returns the rounds of all kinds, for the checks and the stored files. */
export const allRoundsOf = ({
  timed,
  lateRelease,
  abandoned = [],
  untimed = [],
}: LockRounds): readonly EvaluatedRound[] => [...timed, ...lateRelease, ...abandoned, ...untimed];
