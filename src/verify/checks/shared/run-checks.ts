import { isBugName, bugRules } from '../../../contract/finding-names.js';
import { tooFarServers } from '../../../rules/zones.js';
import { needsAllReplicas, optionsWithWait } from '../../../rules/failover-runs.js';
import { longestJobMs } from '../../../rules/hold.js';
import { standstillEvidence } from '../assumptions.js';
import type {
  Check,
  CheckContext,
  Evidence,
  FaultRecord,
  Harm,
  History,
  CheckResult,
  ReasonEvidence,
  RunResult,
  TestedLock,
  Verdict,
} from '../../../contract/index.js';
import { countHarm } from './resource-operations.js';
import { because, undecided } from './verdict.js';
import type { RoundPlan } from '../../../rules/round-plan.js';
import { sum } from '../../../base/sum.js';
import { longestSleepMs } from '../../../rules/retry-name.js';

export function contextOf(
  plan: RoundPlan,
  strategy: TestedLock,
  harm: Harm | null,
  nodeNames: readonly string[],
): CheckContext {
  const { topology, handOverMs = 0 } = strategy;
  const options = optionsWithWait(strategy.options, strategy.replicaWait);
  return {
    claims: strategy.claims,
    holder: plan.holder,
    fencing: strategy.fencing,
    holdMs: longestJobMs(plan),
    ttlMs: plan.ttlMs,
    waitMs: plan.waitMs,
    retryMaxMs: longestSleepMs(strategy) + handOverMs,
    isTtlDoubtful: strategy.env !== undefined && plan.ttlMs % 1000 !== 0,
    harm,
    nodeNames,
    needsAllReplicas: needsAllReplicas({ options, topology }),
    hasElections: ['cluster', 'sentinel'].includes(topology.kind),
    tooFar: tooFarServers({ ...plan, latencyMs: plan.latencyMs ?? [] }, topology, options).flatMap(({ servers }) =>
      servers.map((at) => nodeNames[at]),
    ),
    contenderNames: (contender) => `w${Math.floor(contender / plan.contenders)}.${contender % plan.contenders}`,
    workerOf: (contender) => Math.floor(contender / plan.contenders),
  };
}

/**
 * Runs all checks on the recorded data of a run. Reads the data only once, because it can be very large.
 * @param onRows Progress callback. Receives the number of lock grants read so far.
 */
export function evaluateHistory(
  checks: readonly Check[],
  history: History,
  context: CheckContext,
  onRows: (rows: number) => void = () => {},
): Verdict[] {
  const judgings = checks.flatMap((check) => check.open(history, context) ?? []);
  const readers = judgings.filter(({ rows }) => rows !== undefined);
  let evaluated = 0;
  for (const block of history.rows.blocks()) {
    for (const reader of readers) reader.rows!(block);
    onRows((evaluated += block.count));
  }
  const results = judgings.flatMap((evaluating) => evaluating.close() ?? []);
  return requireEffectiveFaults(ignoreViolations(markHarmless(results, history, context), history), history);
}

/**
 * Marks failed checks as harmless if a unique key in the storage prevented all duplicate work. Two kinds of failure can
 * be harmless:
 * - A previous holder accessed the storage too late.
 * - Two clients worked at the same time, and the lock does not guarantee mutual exclusion.
 */
function markHarmless(
  results: readonly CheckResult[],
  { resource }: History,
  { claims, fencing }: CheckContext,
): readonly CheckResult[] {
  if (fencing !== 'unique' || countHarm(resource) > 0) return results;
  const isHarmless = (one: CheckResult): boolean =>
    one.check === 'contiguity' || (!claims.exclusion && (isExclusion(one) || one.check === 'overstay'));
  return results.map((one) => (one.verdict === 'fail' && isHarmless(one) ? { ...one, isHarmless: true } : one));
}

/**
 * Changes failed checks to 'undecided' if the failure may have an external cause. For example, the machine was
 * suspended, or someone else used the servers. The run then counts as invalid.
 */
function ignoreViolations(results: readonly CheckResult[], { disturbances, doubts, standstillMs }: History): Verdict[] {
  const [incident] = [...disturbances, ...[standstillEvidence(standstillMs) ?? []].flat(), ...doubts];
  const common = typeof incident === 'string' ? ({ kind: 'text', text: incident } as const) : incident;
  const isBroken = results.some((one) => isExclusion(one) && one.verdict === 'fail');
  const reasons: Evidence[] = [];
  const verdicts = results.map(({ excuse, ...verdict }): Verdict => {
    const reason = common ?? (isBroken ? null : (excuse ?? null));
    if (reason === null || !isViolation(verdict)) return verdict;
    reasons.push(reason);
    return undecided(verdict.check, verdict.claimed, reason, verdict.evidence.slice(0, 1));
  });
  const [reason] = reasons;
  if (reason === undefined) return verdicts;
  return verdicts.map((verdict) =>
    verdict.check === 'assumptions' && verdict.verdict === 'pass'
      ? { ...verdict, verdict: 'fail', violations: 1, evidence: [reason] }
      : verdict,
  );
}

/** If an injected fault did not test the lock, checks that passed become undecided, because they prove nothing. */
function requireEffectiveFaults(verdicts: Verdict[], { faults }: History): Verdict[] {
  const [reason] = missedFaults(faults);
  if (reason === undefined) return verdicts;
  return verdicts.map((verdict) =>
    verdict.verdict === 'pass' && safety.has(verdict.check)
      ? undecided(verdict.check, verdict.claimed, reason)
      : verdict,
  );
}

/**
 * Merges the results of several measurement intervals into one result per check. The worst result wins: 'fail', then
 * 'undecided', then 'pass'. An interval that was merely too short does not outweigh a pass. The violations are summed.
 */
export function combineVerdicts(rounds: readonly (readonly Verdict[])[]): Verdict[] {
  const byCheck = Map.groupBy(rounds.flat(), ({ check }) => check);
  return [...byCheck.values()].map((all) => {
    const verdicts = all.some(({ verdict }) => verdict === 'pass') ? all.filter((one) => !wasTooShort(one)) : all;
    const worst = (['fail', 'undecided'] as const).flatMap((kind) =>
      verdicts.filter(({ verdict }) => verdict === kind),
    );
    // If all checks passed, prefers a result with details for the report, such as a write that the storage refused.
    const shown =
      worst.find(isViolation) ?? worst[0] ?? verdicts.find(({ evidence }) => evidence.length > 0) ?? verdicts[0];
    return {
      ...shown,
      violations: sum(verdicts, (one) => one.violations),
      samples: sum(verdicts, (one) => one.samples ?? 0),
    };
  });
}

/** A further entry of `evidence` would be an observation. */
function wasTooShort({ verdict, evidence }: Verdict): boolean {
  return verdict === 'undecided' && evidence.every((one) => one.kind === 'count' && one.what === 'run-ms');
}

/** Checks of the measurement itself. If one of them does not pass, the results of the run cannot be trusted. */
const validity = new Set(['assumptions', 'accounting', 'check-ran']);
/** Every lock must pass these checks. The other checks apply only to locks that guarantee the checked property. */
const alwaysChecked = new Set([
  'mutual-exclusion',
  'mutual-exclusion-recheck',
  'overstay',
  'granted-in-time',
  'lost-updates',
  'contiguity',
  'deadlock-freedom',
]);
/** Checks that report 'undecided' instead of 'pass' if an injected fault had no effect. */
const safety = new Set([...alwaysChecked, 'fencing-order', 'validity-honoured']);

/**
 * Returns whether a result comes from one of the two mutual exclusion checks. Do not add up their violations, because
 * both count the same events.
 */
export function isExclusion({ check }: Pick<Verdict, 'check'>): boolean {
  return check === 'mutual-exclusion' || check === 'mutual-exclusion-recheck';
}

/** Returns whether two clients worked at the same time in the test of a user's own lock. */
export function letsJobsOverlap({ evidence }: Verdict): boolean {
  return evidence.some((one) => {
    if (one.kind !== 'lock-finding') return false;
    const { name, story } = one.finding;
    const rule = isBugName(name) ? bugRules[name] : story?.mistake;
    return rule === 'overlap' || rule === 'renewal-stops' || rule === 'renewal-too-rare';
  });
}

/** Returns a reason for each fault that did not test the lock. */
export function missedFaults(faults: readonly FaultRecord[]): ReasonEvidence[] {
  return faults.flatMap(({ name, effective, whyNoEffect, whyUntested }) => {
    if (!effective) return { ...because('fault-without-effect', [name]), text: whyNoEffect ?? '' };
    return whyUntested === undefined ? [] : { ...because('fault-untested', [name]), text: whyUntested };
  });
}

export function isViolation(verdict: Verdict): boolean {
  return (
    verdict.verdict === 'fail' &&
    verdict.isHarmless !== true &&
    !validity.has(verdict.check) &&
    (verdict.claimed || alwaysChecked.has(verdict.check))
  );
}

/** Returns whether clients worked at the same time, but a unique key prevented all damage. */
export function hasHarmlessOverlaps({ verdicts }: Pick<RunResult, 'verdicts'>): boolean {
  return verdicts.some((one) => isExclusion(one) && one.isHarmless === true) && !verdicts.some(isViolation);
}

export function isInvalid(verdict: Verdict): boolean {
  return validity.has(verdict.check) && verdict.verdict !== 'pass';
}

/**
 * Returns the highest number of violations that a single check found. Does not add up the numbers, because several
 * checks can count the same event.
 */
export function violationsOf({ verdicts }: Pick<RunResult, 'verdicts'>): number {
  return Math.max(0, ...verdicts.filter(isViolation).map((verdict) => verdict.violations));
}
