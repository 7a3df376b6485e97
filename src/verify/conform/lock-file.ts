/**
 * Runs the conformance tests for a user's lock file. All test results come from a single fault-injection search. Test
 * cases have the same names as their counterparts in `cases/`.
 */
import { nowMs } from '../../base/clock.js';
import type { LockTest, StrategyPlan } from '../../contract/index.js';
import { testLock } from '../own-lock/lock-test.js';
import { createTables } from '../own-lock/tables.js';
import { keyPrefix, startCaseServers, type ServerChoice } from './case-servers.js';
import { realJobsName, type CaseResult } from './results.js';
import type { AttemptResult } from './run-case.js';
import type { LockUnderTest } from './types.js';

export interface LockFileSetup {
  readonly lockUnderTest: LockUnderTest;
  readonly servers: ServerChoice;
  readonly image: string;
  readonly signal: AbortSignal;
  /** Returns whether a test case should be reported. */
  isWanted(name: string): boolean;
  /** Describes the test result in words, with one sentence for each problem found. */
  sentencesOf(test: LockTest): readonly string[];
  onPhase?(text: string): void;
}

export interface Described {
  readonly name: string;
  readonly behaviour: string;
  readonly source: string;
}

interface LockFileCase extends Described {
  /** Names of the test cases and faults that cover this check. At least one must have run for it to pass. */
  readonly needs: readonly string[];
  readonly needsQuorum?: true;
}

const source = 'written for lockbench';

export const realJobs: Described = {
  name: realJobsName,
  behaviour:
    'The lock stays correct with long jobs, failing jobs and jobs that had to wait, with each fault at each injection point.',
  source,
};

export const lockFileCases: readonly LockFileCase[] = (
  [
    {
      name: 'never-has-two-holders',
      behaviour: 'If clients request a lock concurrently, their jobs never overlap.',
      needs: ['same-moment'],
    },
    {
      name: 'accepts-unusual-lock-names',
      behaviour: 'A lock name can be long and can contain any character.',
      needs: ['unusual-name'],
    },
    {
      name: 'works-after-script-flush',
      behaviour:
        'Clients can still acquire and release a lock after all Lua scripts were deleted from Redis (SCRIPT FLUSH).',
      needs: ['script-flush', 'restart'],
    },
    {
      name: 'keeps-waiting-while-a-server-restarts',
      behaviour: 'A waiting client acquires the lock after a server has crashed and restarted.',
      needs: ['restart'],
    },
    {
      name: 'does-not-grant-without-enough-answers',
      behaviour: 'If the servers are unresponsive, no client acquires the lock.',
      needs: ['silent-connection'],
    },
    {
      name: 'expires-if-client-dies-while-acquiring',
      behaviour: 'If a client crashes during an acquire, the lock expires.',
      needs: ['crash-holder'],
    },
    {
      name: 'does-not-depend-on-client-clocks',
      behaviour: 'A client whose clock is wrong does not acquire a lock that another client holds.',
      needs: ['fast-clock'],
    },
    {
      name: 'works-with-some-servers-down',
      behaviour: 'A client can acquire a lock while some servers are down, as long as a majority is up.',
      needs: ['minority-down-for-good'],
      needsQuorum: true,
    },
    {
      name: 'grants-only-with-a-quorum',
      behaviour: 'A client does not acquire a lock that another client holds on a majority of the servers.',
      needs: ['partition'],
      needsQuorum: true,
    },
  ] as const
).map((one) => ({ ...one, source }));

export async function runLockFile(setup: LockFileSetup, onResult: (result: CaseResult) => void): Promise<void> {
  const { lockUnderTest, servers, image, signal } = setup;
  const startMs = nowMs();
  const lab = await startCaseServers(lockUnderTest, servers, image);
  const endpoints = lab.servers.map(({ endpoint }) => endpoint);
  const strategy = lockUnderTest as StrategyPlan;
  const onPhase = (text: string): void => setup.onPhase?.(`${lockUnderTest.label}: ${text}`);
  const test = await createTables(strategy, endpoints)
    .then(() => testLock({ strategy, endpoints, keyPrefix, signal, onPhase }))
    .finally(() => lab.close());
  const fails = test.findings.some(({ isMistake }) => isMistake);
  const verdict = fails ? 'fail' : test.untested.length > 0 ? 'undecided' : 'pass';
  const evidence = setup.sentencesOf(test).join('\n');
  onResult({ ...caseResult(realJobs, { verdict, fails, evidence }, nowMs() - startMs), lockTest: test });
  for (const one of lockFileCases.filter(({ name }) => setup.isWanted(name))) {
    const [otherVerdict, reason] = verdictOf(one, test, lockUnderTest);
    onResult(caseResult(one, { verdict: otherVerdict, fails: false, evidence: reason }, 0));
  }
}

function verdictOf(
  { needs, needsQuorum }: LockFileCase,
  { findings, coverage, untested }: LockTest,
  { topology, file, backend }: LockUnderTest,
): readonly [AttemptResult['verdict'], string] {
  if (findings.some(({ isMistake }) => isMistake))
    return [
      'not-applicable',
      `this test has no result of its own, because the first test (${realJobsName}) found a bug`,
    ];
  if (needsQuorum === true && (topology.kind !== 'quorum' || topology.nodes < 3))
    return ['not-applicable', 'this test needs a lock on at least 3 independent servers (--nodes 3)'];
  if (needs.includes('script-flush') && backend !== 'redis') return ['not-applicable', 'this test is only for Redis'];
  if (needs.includes('fast-clock') && file!.startsWith('exec:'))
    return ['not-applicable', 'lockbench cannot change the clock of an external program'];
  const hasRun = needs.some((name) => coverage?.played[name] !== undefined) && !untested.includes('faults');
  return hasRun ? ['pass', ''] : ['undecided', 'the simulation did not run this test case'];
}

export function caseResult(one: Described, found: AttemptResult, tookMs: number): CaseResult {
  return {
    case: one.name,
    behaviour: one.behaviour,
    source: one.source,
    ...found,
    missingClaims: [],
    durationMs: Math.round(tookMs),
  };
}
