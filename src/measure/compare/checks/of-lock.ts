/** The checks of a lock against a git revision. */
import { growthKinds } from '../../../contract/growth.js';
import { exitCodes, isReplayCost, isStallCost } from '../../../contract/index.js';
import type { CpuChange, HeldCpuChange, JobsAtOnce, ProbeChange } from '../../../contract/probes.js';
import { realTimeName, type AgainstDocument, type ExactPart, type RealTimePart } from '../against-document.js';
import { costStateOf, type CostChange } from '../cost-changes.js';
import { decidingMetrics, type Metric } from '../evaluate.js';
import { growthStates, type GrowthChange } from '../growth-changes.js';
import { looksTenfoldSlower } from '../tenfold.js';
import { bugChecks, decide, identicalParts, isCompared, isRequiredAndOpen, newBugRule, ofKind } from './checks.js';
import { regressionRule, sameIf, searchId, stateOf, thresholdChecks } from './checks.js';
import type { BugFound, CheckOf, Comparison, Part, Rule, State, ThresholdCheck } from './checks.js';
import { withWaitingWeighed } from './waiting.js';

export type LockCheck =
  | CheckOf<'search'>
  | CheckOf<'baseline'>
  | BugFound
  | ThresholdCheck
  | CheckOf<'cost', { change: CostChange }>
  | CheckOf<'growth', { change: GrowthChange }>
  | CheckOf<'lost growth', { why: string }>
  | CheckOf<'probe', { change: ProbeChange }>
  | CheckOf<'parallel keys', { change: JobsAtOnce }>
  | CheckOf<'cpu', { change: CpuChange | HeldCpuChange }>
  | CheckOf<'timed load', { part: RealTimePart }>
  | CheckOf<'timed metric', { part: RealTimePart; metric: Metric | undefined }>
  | CheckOf<'two holders', { part: RealTimePart }>;

type Measured = 'exact' | 'probes' | 'jobsAtOnce' | 'cpu' | 'heldCpu' | 'realTime';
export type Evaluated = Pick<AgainstDocument, Measured | 'accepted' | 'inconclusiveFails' | 'isIdentical'> &
  Partial<Pick<AgainstDocument, 'partial'>>;

function costCheck(change: CostChange): LockCheck {
  const { name, baseline, candidate, isAccepted } = change;
  if (isReplayCost(name))
    return { kind: 'cost', id: name, state: costStateOf(change), isRequired: change.verdict === 'unknown', change };
  const isOptional = (baseline === null && candidate === null) || (change.verdict === 'unknown' && isStallCost(name));
  const state = isOptional ? 'unknown' : costStateOf(change);
  return { kind: 'cost', id: name, state, isRequired: candidate === null && !isAccepted, change };
}

/** Nothing is compared, but a replay that was asked for must still have run. */
function withoutBaseline(check: LockCheck): LockCheck {
  const isMissing = check.kind === 'cost' && isReplayCost(check.id) && check.change.candidate === null;
  return isMissing ? check : { ...check, state: 'unknown' };
}

function growthChecks({ exact, accepted }: Evaluated): readonly LockCheck[] {
  const { baseline, candidate } = exact;
  const lost = (baseline?.growth?.figures ?? []).flatMap(({ name }): LockCheck[] => {
    const why = candidate.growth?.missing[name];
    if (why === undefined || [name, ...growthKinds[name].costs].some((one) => accepted.includes(one))) return [];
    return [{ kind: 'lost growth', id: name, state: 'inconclusive', isRequired: true, why }];
  });
  const counted = growthStates(exact).map(([change, state]): LockCheck => ({
    kind: 'growth',
    id: change.candidate.name,
    state,
    change,
  }));
  return [...counted, ...lost];
}

function probeChecks({ probes = [], jobsAtOnce, cpu, heldCpu }: Evaluated): readonly LockCheck[] {
  const checks = probes.map((change): LockCheck => ({
    kind: 'probe',
    id: change.name,
    state: stateOf(change),
    change,
  }));
  if (jobsAtOnce)
    checks.push({ kind: 'parallel keys', id: 'jobs at once', state: stateOf(jobsAtOnce), change: jobsAtOnce });
  if (cpu) checks.push({ kind: 'cpu', id: 'CPU time', state: stateOf(cpu), change: cpu });
  if (heldCpu) checks.push({ kind: 'cpu', id: 'CPU time with held locks', state: stateOf(heldCpu), change: heldCpu });
  return checks;
}

function loadState({ verdict, metrics }: RealTimePart, isAccepted: boolean): State {
  if (verdict === 'regression') return isAccepted ? 'accepted' : 'worse';
  // One improved metric says nothing about the others.
  if (verdict === 'improvement')
    return decidingMetrics(metrics).some((one) => one.verdict === 'inconclusive') ? 'inconclusive' : 'better';
  return sameIf(verdict === 'equivalent');
}

function metricState({ verdict, metrics }: RealTimePart, load: State, metric: Metric | undefined): State {
  if (verdict === 'invalid' || metric === undefined) return sameIf(verdict === 'equivalent');
  if (!metric.gated) return 'same';
  if (metric.verdict === 'regression') return verdict === 'regression' ? load : 'inconclusive';
  // The first line names an inconclusive benchmark by its throughput.
  if (verdict === 'inconclusive' && metric.name === 'throughput') return 'inconclusive';
  if (metric.verdict === 'improvement' && verdict === 'improvement') return 'better';
  return sameIf(metric.verdict !== 'inconclusive' || !decidingMetrics(metrics).includes(metric));
}

/** Returns the checks of a load: as a whole, its throughput, and each other metric that has changed. */
function timedChecks(part: RealTimePart, { accepted }: Evaluated): readonly LockCheck[] {
  const isAccepted = accepted.includes(realTimeName);
  const state = loadState(part, isAccepted);
  const checkOf = (metric: Metric | undefined): LockCheck => {
    const id = `${part.keys} keys: ${metric?.name ?? 'throughput'}`;
    return { kind: 'timed metric', id, state: metricState(part, state, metric), part, metric };
  };
  const throughput = part.metrics.find(({ name }) => name === 'throughput');
  const others = part.metrics.filter((one) => one !== throughput && one.gated && one.change !== null).map(checkOf);
  const isRequired = !isAccepted && looksTenfoldSlower(part.metrics);
  return [
    { kind: 'timed load', id: `${part.keys} keys`, state, isRequired, part },
    checkOf(throughput),
    ...others.filter((one) => one.state !== 'same'),
  ];
}

function twoHoldersChecks(part: RealTimePart, { oldMistakes }: ExactPart): readonly LockCheck[] {
  const { baseline, candidate } = part.violations;
  // A bug that both versions have may explain the violation.
  const ifNew = oldMistakes.length === 0 ? 'newBug' : 'warning';
  if (baseline + candidate === 0) return [];
  return [{ kind: 'two holders', id: 'mutual exclusion', state: baseline === 0 ? ifNew : 'existing', part }];
}

function checksOf(evaluated: Evaluated): readonly LockCheck[] {
  const { exact, realTime, isIdentical } = evaluated;
  const costs = exact.costs.map(costCheck);
  const checks: readonly LockCheck[] = [
    { kind: 'search', id: searchId, state: isIdentical ? 'unknown' : sameIf(exact.candidate.isDecided) },
    ...(exact.baselineFailure ? [{ kind: 'baseline', id: 'baseline', state: 'inconclusive' } as const] : []),
    ...bugChecks('newBug', exact.newMistakes),
    ...bugChecks('existing', exact.oldMistakes),
    ...(exact.baseline === null ? costs.map(withoutBaseline) : costs),
    ...growthChecks(evaluated),
    ...probeChecks(evaluated),
    ...thresholdChecks(exact.thresholds),
    ...realTime.flatMap((part) => timedChecks(part, evaluated)),
    ...realTime.flatMap((part) => twoHoldersChecks(part, exact)),
  ];
  return withWaitingWeighed(checks, { waitsByItself: exact.baseline?.waitsByItself, costs: exact.costs });
}

function costParts(checks: readonly LockCheck[], { baseline, candidate, newGrowths }: ExactPart): readonly Part[] {
  const costs = ofKind(checks, 'cost').filter(({ id }) => !isReplayCost(id));
  if (costs.every(({ change }) => change.verdict === 'unknown')) return [['counted costs', 'inconclusive']];
  const isSimulatedOnly = (state: State): boolean => state === 'unknown' && candidate.costs?.isAtRealServer === true;
  const lost = ofKind(checks, 'lost growth').map(({ id }) => id);
  const missing = Object.keys({ ...baseline?.growth?.missing, ...candidate.growth?.missing });
  return [
    ['counted costs', 'same'],
    ...costs
      .filter((one) => !isCompared(one))
      .map(({ id, state }): Part => [isSimulatedOnly(state) ? 'costs in virtual time' : id, state]),
    ...(newGrowths === undefined ? [['growth', 'unknown'] as const] : []),
    ...missing.map((name): Part => [name, lost.includes(name) ? 'inconclusive' : 'unknown']),
  ];
}

function measuredParts(checks: readonly LockCheck[], isInterrupted: boolean): readonly Part[] {
  const missing = isInterrupted ? 'inconclusive' : 'unknown';
  const stateOfId = (wanted: string): State => checks.find(({ id }) => id === wanted)?.state ?? missing;
  const probes = ofKind(checks, 'probe', 'parallel keys');
  const open = probes.filter((one) => !isCompared(one)).map(({ id, state }): Part => [id, state]);
  const isMixed = open.length > 0 && open.length < probes.length;
  const loads = ['free', 'contended'].map((keys): Part => {
    const state = stateOfId(`${keys} keys`);
    return [`real time with ${keys} keys`, isCompared({ state }) ? 'same' : state];
  });
  const [[, free], [, contended]] = loads;
  return [
    ...(isMixed ? [['other probes', 'same'] as const, ...open] : [['probes', probes.at(0)?.state ?? missing] as const]),
    ['CPU time', stateOfId('CPU time')],
    ...ofKind(checks, 'cpu').map(({ id, state }): Part => [id, state]),
    ...(free === contended ? [['real time', free] as const] : loads),
  ];
}

function partsOf(checks: readonly LockCheck[], { exact, isIdentical, partial = false }: Evaluated): readonly Part[] {
  if (isIdentical) return identicalParts;
  if (exact.baseline === null) return ['mistakes', 'speed'].map((name) => [name, 'inconclusive']);
  const mixed = exact.mixedVersions?.whyUntested === null ? 'same' : 'unknown';
  return [
    ['mistakes', sameIf(exact.candidate.isDecided)],
    ...(exact.mixedVersions ? [['mixed versions', mixed] as const] : []),
    ...costParts(checks, exact),
    ...checks.flatMap(({ id, state }): Part[] => (isReplayCost(id) ? [['replay', state]] : [])),
    ...measuredParts(checks, partial),
  ];
}

export function lockComparison(evaluated: Evaluated): Comparison<LockCheck> {
  const isOpen = (check: LockCheck, ...kinds: LockCheck['kind'][]): boolean =>
    check.state === 'inconclusive' && kinds.includes(check.kind);
  const rules: readonly Rule<LockCheck>[] = [
    newBugRule,
    [exitCodes.invalid, (check) => isOpen(check, 'search', 'baseline')],
    regressionRule,
    [exitCodes.invalid, (check) => isRequiredAndOpen(check) && check.kind !== 'timed load'],
    [exitCodes.threshold, (check) => evaluated.inconclusiveFails && isOpen(check, 'timed load')],
    [exitCodes.invalid, isRequiredAndOpen],
  ];
  const checks = checksOf(evaluated);
  return decide(checks, rules, partsOf(checks, evaluated), evaluated.partial ?? false);
}
