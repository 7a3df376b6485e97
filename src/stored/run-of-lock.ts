/** Brings the result of one lock or application, an item of `runs` in `summary.json`, up to date. */
import type {
  CallsLoad,
  Evidence,
  FreeKey,
  LatencySummary,
  RunResult,
  SeriesPoint,
  Verdict,
} from '../contract/index.js';
import { errorTableOf, estimatedOutagesOf, lateViolationsOf, requestsOf } from './derived.js';
import { withNulls, type Lacking } from './lacking.js';
import { currentFinding, currentLockTest } from './lock-test.js';
import {
  backendOf,
  currentClaims,
  currentFault,
  currentStepText,
  type Engine,
  type StoredFault,
} from './version-1-names.js';

interface StoredVerdict extends Omit<Lacking<Verdict, 'samples'>, 'evidence'> {
  /** 3 / `samples` if the check passed, which is the statistical "rule of three". Otherwise null. */
  readonly upperBound?: number | null;
  /** Version 1 has sentences. */
  readonly evidence: readonly (Evidence | string)[];
}

export interface StoredRun extends Omit<
  Lacking<RunResult, 'design' | 'backend' | 'thresholds' | 'requests' | 'outages' | 'errorTable' | 'wasContended'>,
  'verdicts' | 'faults' | 'fairness' | 'lateHolders'
> {
  readonly engine?: Engine;
  readonly fairness: Lacking<RunResult['fairness'], 'overtaken' | 'grantsOf' | 'waitUsOf'>;
  readonly lateHolders: Lacking<NonNullable<RunResult['lateHolders']>, 'violations' | 'ttlMs'> | null;
  readonly verdicts: readonly StoredVerdict[];
  readonly faults: readonly StoredFault[];
}

export function currentRun({ engine, ...stored }: StoredRun): RunResult {
  const named = {
    ...withNulls(stored, 'operations', 'unheld', 'refusedOperations', 'waitCheck', 'freeKey', 'freeLockUs'),
    wasContended: stored.wasContended ?? null,
    design: stored.design ?? stored.strategy.split('@', 1)[0],
    backend: stored.backend ?? backendOf(engine),
    claims: currentClaims(stored.claims),
    fairness: { overtaken: null, grantsOf: null, waitUsOf: null, ...stored.fairness },
    lateHolders: null,
    thresholds: stored.thresholds ?? [],
    verdicts: currentVerdicts(stored.verdicts),
    faults: stored.faults.map(currentFault),
  };
  const run = withCurrentParts({
    ...named,
    requests: stored.requests ?? requestsOf(named),
    outages: stored.outages ?? null,
    ...(!stored.outages && { estimatedOutages: estimatedOutagesOf(named) }),
    errorTable: stored.errorTable ?? errorTableOf(named),
    ...(!stored.lastActivity && activityAfterFailover(stored)),
  });
  const { lateHolders } = stored;
  if (!lateHolders) return run;
  const { ttlMs = null, violations = lateViolationsOf(run) } = lateHolders;
  return { ...run, lateHolders: { ...lateHolders, ttlMs, violations } };
}

/** A probe of an unused key that has taken this many ms counts as a call that did not return. */
const hangingMs = 3000;

/** Returns what the probes of a failover test saw, for a result that did not record the activity of its clients. */
function activityAfterFailover({ failover }: Pick<RunResult, 'failover'>): Pick<RunResult, 'lastActivity'> {
  if (failover === undefined || failover.stuckProcesses === 0) return {};
  const { unansweredMs: ms, lastError: message } = failover;
  if (ms >= hangingMs) return { lastActivity: { clients: [{ count: null, call: { kind: 'acquiring', ms } }] } };
  return message === null ? {} : { lastActivity: { clients: [{ count: null, call: { kind: 'error', message } }] } };
}

function withCurrentParts(run: RunResult): RunResult {
  const { latencyUs, joinedSeries, freeKey, machines, calls, lockTest } = run;
  const latencies = Object.entries(latencyUs).map(([name, latency]) => [name, currentLatency(latency)]);
  return {
    ...run,
    waitUs: currentLatency(run.waitUs),
    latencyUs: Object.fromEntries(latencies) as RunResult['latencyUs'],
    repeats: run.repeats.map(withCurrentLatencies),
    series: run.series.map(currentPoint),
    freeKey: freeKey && currentFreeKey(freeKey),
    ...(joinedSeries && { joinedSeries: joinedSeries.map(currentPoint) }),
    ...(machines && { machines: machines.map(withCurrentLatencies) }),
    ...(calls && { calls: currentCalls(calls) }),
    ...(lockTest && { lockTest: currentLockTest(lockTest) }),
  };
}

const currentLatency = (latency: LatencySummary): LatencySummary => withNulls(latency, 'p95');

function withCurrentLatencies<T extends Record<'waitUs' | 'acquireUs', LatencySummary>>(part: T): T {
  return { ...part, waitUs: currentLatency(part.waitUs), acquireUs: currentLatency(part.acquireUs) };
}

function currentPoint(point: SeriesPoint): SeriesPoint {
  return withNulls(point, 'planned', 'ended', 'failed', 'errors', 'p90Us', 'limitedBy');
}

function currentFreeKey(stored: FreeKey): FreeKey {
  const counted = withNulls(stored, 'acquireWaits', 'releaseWaits', 'acquireRoundTrips');
  const hasOnlySuccesses = stored.grants > 0 && stored.failed === 0;
  return {
    ...withNulls(counted, 'clientCpuUs', 'busiestServerCpuUs', 'isLocal'),
    failedShare: stored.failedShare ?? (hasOnlySuccesses ? 0 : null),
    acquireUs: currentLatency(stored.acquireUs),
    releaseUs: currentLatency(stored.releaseUs),
  };
}

function currentCalls(stored: CallsLoad): CallsLoad {
  return {
    ...withNulls(stored, 'servers'),
    calls: stored.calls.map((call) => ({
      ...withNulls(call, 'share', 'requests', 'throughputHz'),
      timeUs: currentLatency(call.timeUs),
      responseUs: call.responseUs ? currentLatency(call.responseUs) : null,
      series: call.series?.map(currentPoint) ?? null,
    })),
    locks: stored.locks.map((lock) => ({ ...lock, holdUs: currentLatency(lock.holdUs) })),
    hottestKeys: stored.hottestKeys.map((key) => withNulls(key, 'calls')),
  };
}

const [recheck, recheckInVersion1] = ['mutual-exclusion-recheck', 'mutual-exclusion-cell'];

function currentVerdicts(stored: readonly StoredVerdict[]): readonly Verdict[] {
  // Many files of version 2 list this check twice, once under each name.
  const hasCurrentName = stored.some(({ check }) => check === recheck);
  return stored
    .filter(({ check }) => !hasCurrentName || check !== recheckInVersion1)
    .map(({ upperBound, ...verdict }) => ({
      ...verdict,
      check: verdict.check === recheckInVersion1 ? recheck : verdict.check,
      samples: verdict.samples ?? (upperBound ? Math.round(3 / upperBound) : null),
      evidence: verdict.evidence.map(currentEvidence),
    }));
}

function currentEvidence(evidence: Evidence | string): Evidence {
  if (typeof evidence === 'string') return { kind: 'text', text: evidence };
  if ('diagram' in evidence && evidence.diagram !== null) {
    const moments = evidence.diagram.moments.map((one) => ({ ...one, text: currentStepText(one.text) }));
    return { ...evidence, diagram: { ...evidence.diagram, moments } };
  }
  return 'finding' in evidence ? { ...evidence, finding: currentFinding(evidence.finding) } : evidence;
}
