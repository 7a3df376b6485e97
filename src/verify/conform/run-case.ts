import { InvalidStrategy } from '../../user-code/invalid-strategy.js';
import { hideSecrets } from '../../base/passwords.js';
import { delay, nowMs } from '../../base/clock.js';
import { StandstillWatch } from '../../base/standstill.js';
import { checkOpenFiles } from '../../base/system-errors.js';
import { shownError } from '../../base/outside-data.js';
import type { Claims } from '../../contract/index.js';
import { missingClaims, firstCase, type ConformCase, type Needs } from './types.js';
import { limits, within } from './limits.js';
import type { CaseResult, CaseVerdict } from './results.js';
import { NotApplicable, Undecided, Violation } from './verify.js';
import type { CaseWorld } from './world.js';

/**
 * A test case that failed or has no result runs again if the event loop or a healthy server stalled for at least this
 * many ms, because a slow machine may be the cause.
 */
const stallMs = 30;
const stallPollMs = 5;
const repeats = 2;

/** Time in ms to wait after each test case. During this time, the lock may still throw errors in its timers. */
const strayMs = 2;

export function wasTooBusy({ reason }: CaseResult): boolean {
  return reason === 'machine-busy';
}

export type AttemptResult = Pick<CaseResult, 'fails' | 'evidence' | 'reason'> & {
  readonly verdict: Exclude<CaseVerdict, 'not-claimed'>;
};

export interface Surroundings {
  prepare(): Promise<void>;
  readonly claims: Claims;
  readonly masters: number;
  readonly replicas: number;
  readonly control: boolean;
  reset(): Promise<void>;
  /** Returns whether the machine gives this process too little CPU time. */
  isStarved(): boolean;
  /** See `CaseServers.watchReplies`. */
  watchReplies(): () => number;
  world(): CaseWorld;
  /** Returns the lock's uncaught errors since the previous call, such as errors in timers. */
  strayErrors(): readonly string[];
}

export async function runCase(one: ConformCase, environment: Surroundings): Promise<CaseResult> {
  const startMs = nowMs();
  const missing = missingClaims(one, environment.claims);
  const unmetNeed = whyNotApplicable(one.needs ?? {}, environment);
  const found: AttemptResult =
    unmetNeed === null
      ? await decideCase(one, environment)
      : { verdict: 'not-applicable', fails: false, evidence: unmetNeed };
  const unclaimed = missing.length > 0 && (found.verdict === 'pass' || found.verdict === 'fail');
  return {
    case: one.name,
    behaviour: one.behaviour,
    source: one.source,
    ...found,
    verdict: unclaimed ? 'not-claimed' : found.verdict,
    missingClaims: missing,
    durationMs: Math.round(nowMs() - startMs),
  };
}

/** A broken promise that depends on time counts only if the process had the CPU. */
async function decideCase(one: ConformCase, environment: Surroundings): Promise<AttemptResult> {
  const isPromised = missingClaims(one, environment.claims).length === 0;
  let starvedRuns = 0;
  for (let run = 1; ; run += 1) {
    const startMs = nowMs();
    const { found, stalledMs, dependsOnTime } = await attemptCase(one, environment);
    const mayBeLate = dependsOnTime || nowMs() - startMs >= limits.leaseMs;
    const isTimedOut = found.verdict === 'error' && nowMs() - startMs >= limits.caseMs;
    await environment.reset();
    if (found.verdict === 'pass' || found.verdict === 'not-applicable') return found;
    if (isPromised && mayBeLate && environment.isStarved()) starvedRuns += 1;
    else if (stalledMs < stallMs) return found;
    if (run <= repeats && !isTimedOut) continue;
    if (starvedRuns <= run / 2) return found;
    const evidence = `the machine was too busy for this test. Run it again with less load. Last attempt: ${found.evidence}`;
    return { verdict: 'undecided', fails: false, evidence, reason: 'machine-busy' };
  }
}

function whyNotApplicable({ masters = 0, control, replicas, ttl }: Needs, environment: Surroundings): string | null {
  if (masters > environment.masters)
    return environment.masters === 0
      ? 'this test needs a server, but this strategy uses none'
      : `this test needs at least ${masters} independent servers, but this strategy uses ${environment.masters}`;
  if (control === true && !environment.control)
    return 'this test must stop servers, and that works only with --servers process';
  if (ttl === true && environment.claims.lease === 'session')
    return 'this test needs a lease that expires after its TTL, but this strategy keeps a lock until its holder disconnects';
  if (ttl === true && environment.claims.lease === 'renewed')
    return 'this test needs a lease that expires, but this strategy renews its leases automatically';
  if (replicas === true && environment.replicas === 0)
    return 'this test needs replicas, but the servers of this lock have none';
  return null;
}

async function attemptCase(
  one: ConformCase,
  environment: Surroundings,
): Promise<{ found: AttemptResult; stalledMs: number; dependsOnTime: boolean }> {
  const world = environment.world();
  environment.strayErrors();
  const standstill = new StandstillWatch(stallPollMs);
  const stopWatchingReplies = environment.watchReplies();
  let stalledMs: number;
  let found: AttemptResult = { verdict: 'pass', fails: false, evidence: '' };
  try {
    const late = (): Error => new Error(`the test did not finish within ${limits.caseMs / 1000} s`);
    await standstill.during(() => within(one.run(world), limits.caseMs, late));
  } catch (error) {
    if (error instanceof InvalidStrategy) throw error;
    found = resultOf(error);
  } finally {
    stalledMs = Math.max(standstill.look(), stopWatchingReplies());
    await world.close();
  }
  await delay(strayMs);
  const strayErrors = environment.strayErrors();
  if (strayErrors.length > 0 && !found.fails) {
    found = {
      verdict: 'fail',
      fails: true,
      reason: 'background-error',
      evidence: `the lock threw an error in the background, for example in a timer: ${shownError(strayErrors[0]!)}`,
    };
  }
  return { found, stalledMs, dependsOnTime: world.dependsOnTime() };
}

/** Returns the result for a skipped test case. If the first test case fails, all others are skipped. */
export function notTested({ name, behaviour, source }: ConformCase): CaseResult {
  const evidence = `this test did not run, because the first test (${firstCase}) failed`;
  const empty = { fails: false, missingClaims: [], durationMs: 0 };
  return { case: name, behaviour, source, verdict: 'not-applicable', evidence, ...empty };
}

/**
 * Converts an error from a test case into its result. Throws if the process has run out of file descriptors, because
 * that is not the fault of the lock.
 */
export function resultOf(error: unknown): AttemptResult {
  checkOpenFiles();
  if (error instanceof Violation) return { verdict: 'fail', fails: true, evidence: hideSecrets(error.message) };
  if (error instanceof NotApplicable) return { verdict: 'not-applicable', fails: false, evidence: error.message };
  if (error instanceof Undecided) return { verdict: 'undecided', fails: false, evidence: error.message };
  const text = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  return { verdict: 'error', fails: false, evidence: shownError(text) };
}
