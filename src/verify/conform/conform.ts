/**
 * Runs the conformance tests. Each lock is tested in a child process, because a faulty lock can end its process or
 * block the event loop. In that case, a new process runs the remaining tests.
 */
import { exitCodes } from '../../contract/index.js';
import { RequestChild } from '../../user-code/child-process.js';
import { nowMs } from '../../base/clock.js';
import { ServerHosts } from '../../backends/open-servers.js';
import { firstCase, missingClaims, type LockUnderTest, type ConformCase } from './types.js';
import { hostsSettings, type ServerChoice } from './case-servers.js';
import { limits } from './limits.js';
import { conformSchemaVersion, type CaseResult, type ConformDocument, type LockResult } from './results.js';
import { lockFileCases, caseResult, realJobs, runLockFile, type Described, type LockFileSetup } from './lock-file.js';
import { notTested, wasTooBusy } from './run-case.js';
import { sum } from '../../base/sum.js';

export interface ConformPlan {
  readonly contestants: readonly LockUnderTest[];
  /** Returns the test cases for a lock that implements the full `LockStrategy` interface. */
  cases(lockUnderTest: LockUnderTest): readonly ConformCase[];
  /** Settings for testing lock files, which export only a simple interface such as `withLock`. */
  readonly lockFiles: Pick<LockFileSetup, 'isWanted' | 'sentencesOf' | 'onPhase'>;
  readonly servers: ServerChoice;
  readonly image: string;
  readonly signal: AbortSignal;
  /** Called before the first test, with the number of test cases and the expected duration in seconds. */
  onStart(count: number, seconds: number): void;
  onResult(lockUnderTest: LockUnderTest, result: CaseResult): void;
}

/** Maximum number of locks to test in parallel. A higher number would overload a machine with two CPU cores. */
const parallelLocks = 3;

/** Tests all given locks. Rejects with NO_REDIS, NO_SERVER or SERVER_FAILED if the servers cannot be started. */
export async function conform(plan: ConformPlan): Promise<ConformDocument> {
  // Check first that the server programs are available. If one is missing, the user then gets one error message instead
  // of one from each child process.
  {
    await using hosts = new ServerHosts(hostsSettings(plan.servers, plan.image));
    await hosts.all(plan.contestants);
  }
  announce(plan);
  const found = new Map<LockUnderTest, CaseResult[]>(plan.contestants.map((lockUnderTest) => [lockUnderTest, []]));
  const failed = new AbortController();
  const signal = AbortSignal.any([plan.signal, failed.signal]);
  const queue = [...plan.contestants];
  const work = async (): Promise<void> => {
    for (let next = queue.shift(); next !== undefined && !signal.aborted; next = queue.shift()) {
      const lockUnderTest = next;
      const { servers, image } = plan;
      const setup = { lockUnderTest, servers, image };
      const onResult = (result: CaseResult): void => {
        found.get(lockUnderTest)?.push(result);
        plan.onResult(lockUnderTest, result);
      };
      if (!isLockFile(lockUnderTest)) {
        await runSuite(setup, plan.cases(lockUnderTest), signal, onResult);
        if (plan.cases(lockUnderTest).length === 0)
          for (const one of wantedForFiles(plan)) onResult(onlyForLockFiles(one));
      } else {
        await runLockFile({ ...setup, ...plan.lockFiles, signal }, onResult);
        for (const one of casesForOthers(plan, lockUnderTest)) onResult(notForLockFiles(one));
      }
    }
  };
  const stop = (error: unknown): void => {
    // After Ctrl-C, keep the results so far, and ignore errors from the child processes that were killed.
    if (plan.signal.aborted) return;
    failed.abort();
    throw error;
  };
  await Promise.all(Array.from({ length: parallelLocks }, () => work().catch(stop)));
  const results = plan.contestants.map((lockUnderTest) => resultOf(lockUnderTest, found.get(lockUnderTest) ?? []));
  const partial = plan.signal.aborted;
  return { schemaVersion: conformSchemaVersion, partial, exitCode: exitCodeOf(results), results };
}

/** Estimated durations in seconds: of all tests for a lock file, and of a single test case. */
const lockFileSeconds = 6;
const caseSeconds = 0.5;

/** Number of CPU cores that is assumed when estimating the total duration of the tests. */
const parallelCores = 2;

function announce(plan: ConformPlan): void {
  const counts = plan.contestants.map((one) => {
    if (!isLockFile(one)) return { count: plan.cases(one).length, seconds: plan.cases(one).length * caseSeconds };
    return { count: wantedForFiles(plan).length + casesForOthers(plan, one).length, seconds: lockFileSeconds };
  });
  const seconds = counts.map((one) => one.seconds);
  plan.onStart(sum(counts.map(({ count }) => count)), Math.max(...seconds, sum(seconds) / parallelCores));
}

/** Returns the tests to run on a user's lock file. Always includes `realJobs`, because the other tests depend on it. */
function wantedForFiles({ lockFiles }: ConformPlan): readonly Described[] {
  return [realJobs, ...lockFileCases.filter(({ name }) => lockFiles.isWanted(name))];
}

/** Returns the test cases that need the full `LockStrategy` interface. */
function casesForOthers(plan: ConformPlan, lockUnderTest: LockUnderTest): readonly ConformCase[] {
  return plan.cases(lockUnderTest).filter(({ name }) => !lockFileCases.some((one) => one.name === name));
}

function onlyForLockFiles(one: Described): CaseResult {
  const evidence = 'this test is only for adapters';
  return caseResult(one, { verdict: 'not-applicable', fails: false, evidence }, 0);
}

function notForLockFiles(one: Described): CaseResult {
  const evidence = 'this test checks the return values of a full strategy, which an adapter does not provide';
  return caseResult(one, { verdict: 'not-applicable', fails: false, evidence, reason: 'needs-full-strategy' }, 0);
}

/** Returns whether the lock comes from a user's simple lock file, rather than from a full `LockStrategy`. */
function isLockFile({ env }: LockUnderTest): boolean {
  return env !== undefined;
}

function resultOf(lockUnderTest: LockUnderTest, cases: readonly CaseResult[]): LockResult {
  const { label, options, backend, client, topology, claims } = lockUnderTest;
  return { strategy: label, options, backend, client, topology, claims, cases };
}

/**
 * Returns the exit code for the results. A failed test case takes precedence over an error in the test suite itself.
 */
function exitCodeOf(results: readonly LockResult[]): number {
  const verdicts = results.flatMap(({ cases }) => cases.map(({ verdict }) => verdict));
  if (verdicts.includes('fail')) return exitCodes.violation;
  if (verdicts.includes('error')) return exitCodes.harness;
  return results.some(({ cases }) => cases.some(wasTooBusy)) ? exitCodes.invalid : exitCodes.ok;
}

export interface SuiteSetup {
  readonly lockUnderTest: LockUnderTest;
  readonly servers: ServerChoice;
  readonly image: string;
}

export type SuiteRequest =
  | { readonly kind: 'open'; readonly setup: SuiteSetup }
  | { readonly kind: 'run'; readonly case: string }
  | { readonly kind: 'close' };

export type SuiteAnswer =
  { readonly kind: 'opened' | 'closed' } | { readonly kind: 'ran'; readonly result: CaseResult };

async function runSuite(
  setup: SuiteSetup,
  cases: readonly ConformCase[],
  signal: AbortSignal,
  onResult: (result: CaseResult) => void,
): Promise<void> {
  for (let left = cases; left.length > 0 && !signal.aborted;) left = await runInProcess(setup, left, signal, onResult);
}

/** Runs the test cases in a new child process. Returns the remaining test cases if the process ends early. */
async function runInProcess(
  setup: SuiteSetup,
  cases: readonly ConformCase[],
  signal: AbortSignal,
  onResult: (result: CaseResult) => void,
): Promise<readonly ConformCase[]> {
  const main = new URL('./suite-main.js', import.meta.url);
  const child = new RequestChild<SuiteRequest, SuiteAnswer>('the tested lock', main, {
    env: process.env,
    extraEnv: setup.lockUnderTest.envValues,
    quiet: true,
  });
  const abort = (): void => void child.kill();
  signal.addEventListener('abort', abort);
  try {
    await child.ask({ kind: 'open', setup }, limits.startMs, 'opened');
    for (const [i, one] of cases.entries()) {
      const startMs = nowMs();
      const isLast = i === cases.length - 1;
      const run = async (): Promise<CaseResult> => {
        const answer = await child.ask({ kind: 'run', case: one.name }, limits.silenceMs, 'ran');
        // Stop the servers as part of the last test case, so that a crash during shutdown fails that test case.
        if (isLast) await child.ask({ kind: 'close' }, limits.startMs, 'closed');
        return answer.result;
      };
      const result = await run().catch((error: Error) => {
        if (!child.isLost) throw error;
        return lostResult(one, setup.lockUnderTest, error.message, nowMs() - startMs);
      });
      if (signal.aborted) return [];
      // The error may come from a leftover timer of an earlier test case. Retry this test case in a new process.
      if (i > 0 && result.reason === 'background-error') return cases.slice(i);
      onResult(result);
      const others = cases.slice(i + 1);
      if (one.name === firstCase && result.verdict === 'fail') {
        for (const other of others) onResult(notTested(other));
        return [];
      }
      if (child.isLost) return others;
    }
    return [];
  } catch (error) {
    if (signal.aborted) return [];
    throw error;
  } finally {
    signal.removeEventListener('abort', abort);
    await child.kill();
  }
}

function lostResult(one: ConformCase, { claims }: LockUnderTest, evidence: string, tookMs: number): CaseResult {
  const missing = missingClaims(one, claims);
  return {
    case: one.name,
    behaviour: one.behaviour,
    source: one.source,
    verdict: missing.length > 0 ? 'not-claimed' : 'fail',
    fails: true,
    evidence,
    missingClaims: missing,
    durationMs: Math.round(tookMs),
  };
}
