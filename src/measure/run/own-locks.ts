/** Runs a correctness test on each lock from a user's file before the lock is benchmarked. */
import { withoutPassword } from '../../backends/addresses.js';
import { serverUrl } from '../../backends/registry.js';
import { withHeartbeat } from '../../base/heartbeat.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import {
  costKinds,
  type Claims,
  type Evidence,
  type LockTest,
  type Plan,
  type RunResult,
  type StrategyPlan,
  type TestedLock,
  type Verdict,
} from '../../contract/index.js';
import type { Observer } from '../../base/observer.js';
import { realNames } from '../../base/outside-data.js';
import { startupWords } from '../../user-code/permission.js';
import { serverUseText } from '../../user-code/server-use.js';
import { testLock, withOwnServers } from '../../verify/own-lock/lock-test.js';
import { growthKinds } from '../../contract/growth.js';
import { lockLabelOf } from '../../rules/failover-runs.js';
import { hasOnlyOwnRetries } from '../../rules/retry-name.js';
import type { LockUnderTest } from './servers-in-use.js';

/** Results of the correctness tests, by lock name. A lock has no entry if its file exports a full `LockStrategy`. */
export type LockTests = ReadonlyMap<string, LockTest>;

/** 'later' and 'never' run only the base cases, and only 'never' lets the result stand without a search. */
export type Searches = boolean | 'later' | 'never';

const skipHint = ' (--stories 0 skips the faults)';

export async function testOwnLocks(
  plan: Plan,
  locksUnderTest: readonly LockUnderTest[],
  known: LockTests,
  observer: Observer,
  signal: AbortSignal,
  { countsCosts = false, searches = true }: { readonly countsCosts?: boolean; readonly searches?: Searches } = {},
): Promise<LockTests> {
  const own = locksUnderTest.filter(({ strategy }) => strategy.env !== undefined && !known.has(lockLabelOf(strategy)));
  if (own.length === 0) return known;
  // Only `compare` counts costs, and it always searches.
  const hint = searches === true && !countsCosts ? skipHint : '';
  const tested = await Promise.all(
    own.map(async ({ strategy, servers, keyPrefix }) => {
      const label = lockLabelOf(strategy);
      const found = await testLock({
        strategy: { ...strategy, label },
        endpoints: servers.endpoints,
        keyPrefix: `${plan.keyPrefix}${keyPrefix}`,
        signal,
        isExternal: plan.external[strategy.backend] !== undefined,
        hasCosts: countsCosts || plan.thresholds.some(({ metric }) => metric in costKinds || metric in growthKinds),
        hasGrowth: searches !== 'later' && countsGrowth(plan, strategy, searches === true),
        isUnsearched: searches !== true,
        onPhase: (text) => observer.phase(`${label}: ${text}${hint}`),
        onNote: (text) => observer.note(`${label}: ${text}`),
      });
      const test: LockTest = searches === 'never' ? { ...found, isSearchSkipped: true } : found;
      for (const text of test.findings.map(serverUseText)) if (text !== null) observer.note(`${label}: ${text}`);
      const isOnOwnPostgres = strategy.backend === 'postgres' && plan.external.postgres !== undefined;
      return [label, isOnOwnPostgres ? withOwnServer(test, servers.endpoints[0]) : test] as const;
    }),
  );
  return new Map([...known, ...tested]);
}

/** The tests of lockbench set `BENCH_SKIPS_GROWTH`, because counting takes longer than the rest of a short run. */
function countsGrowth({ thresholds }: Plan, { failover }: TestedLock, searches: boolean): boolean {
  if (thresholds.some(({ metric }) => metric in growthKinds)) return true;
  return searches && failover === undefined && process.env['BENCH_SKIPS_GROWTH'] !== '1';
}

/** Adds the user's server to the replay commands, because a finding can need it, as with a pooler. */
function withOwnServer(test: LockTest, endpoint: NodeEndpoint): LockTest {
  const words = ['--postgres', serverUrl(withoutPassword(endpoint), 'postgres'), ...startupWords()];
  return {
    ...test,
    findings: test.findings.map((one) => (one.lockWords ? { ...one, lockWords: [...one.lockWords, ...words] } : one)),
  };
}

/** Returns the correctness test results from earlier runs, so that the same locks are not tested again. */
export function lockTestsOf(runs: readonly Pick<RunResult, 'strategy' | 'lockTest' | 'failover'>[]): LockTests {
  return new Map(
    runs.flatMap(({ strategy, lockTest, failover }) =>
      lockTest === undefined ? [] : [[failover?.lock ?? strategy, lockTest]],
    ),
  );
}

/**
 * Adds the behaviour that the correctness test observed, such as automatic lease renewal, to the settings of a lock.
 */
export function withTest(strategy: StrategyPlan, tests: LockTests): TestedLock {
  const test = tests.get(lockLabelOf(strategy));
  if (test === undefined) return strategy;
  const { renews, database, findings, replicaWait, leases } = test;
  const keyParts = test.keyParts && realNames(test.keyParts);
  const standingSuffixes = realNames(test.standingSuffixes ?? []);
  const handOverMs = test.handOverMs ?? 0;
  const isKeptAfterJob = findings.some(({ name }) => name === 'kept-after-job' || name === 'release-without-effect');
  const tested = { ...strategy, handOverMs, isKeptAfterJob, redisKeys: { ...strategy.redisKeys, standingSuffixes } };
  return {
    ...tested,
    claims: claimsOf(strategy, test),
    keyParts,
    ...(test.isUnsearched !== true && verdictOf(test).verdict === 'pass' && { hasPassedSearch: true }),
    ...(database && { database }),
    ...(replicaWait && { replicaWait }),
    ...(leases && { leases }),
    ...((renews || leases?.at(0)?.longestMs !== undefined) && { leaseKey: keyParts }),
    ...(hasOnlyOwnRetries({ retry: strategy.retry, lockTest: test }) && { hasOnlyOwnRetries: true }),
  };
}

export function claimsOf({ claims, backend }: StrategyPlan, { renews, endsWithConnection }: LockTest): Claims {
  if (endsWithConnection === true) return { ...claims, lease: 'session', volatile: true };
  return {
    ...claims,
    ...(renews ? { lease: 'renewed' } : {}),
    ...(backend === 'postgres' ? { needsNoSession: true } : {}),
  };
}

/** Converts the result of a lock's correctness test to a verdict, so that it counts like any other check of the run. */
export function verdictOf({ findings, untested }: LockTest): Verdict {
  const bugs = findings.filter(({ isMistake }) => isMistake);
  const evidence: Evidence[] = bugs.map((finding) => ({ kind: 'lock-finding', finding }));
  if (untested.length > 0) evidence.push({ kind: 'untested', parts: untested });
  const verdict = bugs.length > 0 ? 'fail' : untested.length > 0 ? 'undecided' : 'pass';
  return { check: 'real-jobs', verdict, claimed: true, violations: bugs.length, samples: 1, evidence };
}

/** Searches the one lock of a plan for bugs, on servers that it starts for that. */
export function searchLock(plan: Plan, observer: Observer, signal: AbortSignal): Promise<LockTest> {
  const [strategy] = plan.strategies;
  return withHeartbeat(observer, ({ phase }) =>
    withOwnServers(strategy, plan, (setup) =>
      testLock({ ...setup, signal, onPhase: (text) => phase(`${strategy.label}: ${text}${skipHint}`) }),
    ),
  );
}
