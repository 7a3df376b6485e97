/** The checks of a run against a stored one. */
import type { CostChange, CountChange, StoredBaseline } from '../../../contract/baseline.js';
import { exitCodes, type Result } from '../../../contract/index.js';
import { assess } from '../../metrics/assessment.js';
import { costStateOf } from '../cost-changes.js';
import {
  decide,
  isCompared,
  isRequiredAndOpen,
  newBugRule,
  ofKind,
  regressionRule,
  sameIf,
  stateOf,
} from './checks.js';
import type { CheckOf, Comparison, Part, Rule, State } from './checks.js';
import { withWaitingWeighed } from './waiting.js';

/** `whole` is inconclusive if the runs have no cost in common, or if the candidate was ten times slower. */
export type StoredCheck =
  | CheckOf<'run'>
  | CheckOf<'count', { baseline: StoredBaseline; change: CountChange }>
  | CheckOf<'cost', { baseline: StoredBaseline; change: CostChange }>
  | CheckOf<'whole', { baseline: StoredBaseline }>;

const countIds: Readonly<Record<CountChange['name'], string>> = {
  acquireRoundTrips: 'round trips to lock',
  releaseRoundTrips: 'round trips to unlock',
  roundTripsPerGrant: 'round trips to lock and unlock',
  commandsPerGrant: 'commands to lock and unlock',
};

function checksOf(baseline: StoredBaseline): readonly StoredCheck[] {
  const { counts, costs, tenfold } = baseline;
  const hasComparedNothing = costs === undefined && counts.every(({ verdict }) => verdict === 'unknown');
  const whole = { kind: 'whole', id: 'comparison', state: 'inconclusive', isRequired: true, baseline } as const;
  return [
    ...counts.map((change): StoredCheck => ({
      kind: 'count',
      id: countIds[change.name],
      state: stateOf(change),
      baseline,
      change,
    })),
    ...(costs ?? []).map((change): StoredCheck => ({
      kind: 'cost',
      id: change.name,
      state: costStateOf(change),
      baseline,
      change,
    })),
    ...(hasComparedNothing || tenfold !== undefined ? [whole] : []),
  ];
}

/** Returns what the candidate's own run says. The comparison can cause exit codes 4 and 6 too, so they prove nothing. */
function runState({ exitCode, partial, runs }: Result): State {
  if (exitCode === exitCodes.violation) return 'newBug';
  if (exitCode === exitCodes.invalid && (partial || runs.some((run) => assess(run).outcome === 'invalid')))
    return 'inconclusive';
  return runs.some(({ thresholds }) => thresholds.some(({ ok }) => !ok)) ? 'notMet' : 'same';
}

function partsOf(checks: readonly StoredCheck[], baselines: readonly StoredBaseline[], run: State): readonly Part[] {
  const isSimulated = baselines.every((one) => one.costs !== undefined);
  const isKnown = (wanted: CountChange['name']): boolean =>
    baselines.every((one) => one.counts.some(({ name, verdict }) => name === wanted && verdict !== 'unknown'));
  const hasOnlySum = isKnown('roundTripsPerGrant') && !isKnown('acquireRoundTrips');
  return [
    ['round trips', sameIf(isKnown('roundTripsPerGrant') || isSimulated)],
    ...(hasOnlySum ? [['the round trips of the acquire alone', 'unknown'] as const] : []),
    ['commands', sameIf(isKnown('commandsPerGrant') || isSimulated)],
    ...ofKind(checks, 'cost').flatMap((one): Part[] => [
      ['costs in virtual time', 'same'],
      ...(isCompared(one) ? [] : [[one.id, one.state] as const]),
    ]),
    ...(run === 'inconclusive' ? [['safety', run] as const] : []),
    ['times', baselines.some(({ tenfold }) => tenfold !== undefined) ? 'inconclusive' : 'unknown'],
    ...baselines
      .flatMap(({ unmatched = [] }) => unmatched)
      .map((name): Part => [`${name} (only in one run)`, 'unknown']),
  ];
}

export function storedComparison(
  result: Result,
  baselines: readonly StoredBaseline[],
  inconclusiveFails: boolean,
): Comparison<StoredCheck> {
  const run = runState(result);
  const checks: readonly StoredCheck[] = [
    { kind: 'run', id: 'run', state: run },
    ...baselines.flatMap((baseline) => withWaitingWeighed(checksOf(baseline), baseline)),
  ];
  const rules: readonly Rule<StoredCheck>[] = [
    newBugRule,
    [exitCodes.invalid, ({ kind, state }) => kind === 'run' && state === 'inconclusive'],
    regressionRule,
    [inconclusiveFails ? exitCodes.threshold : exitCodes.invalid, isRequiredAndOpen],
  ];
  return decide(checks, rules, partsOf(checks, baselines, run), result.partial);
}
