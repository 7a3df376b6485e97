/** Finds the bugs and warnings that the candidate of a comparison has, and the baseline has not. */
import { hostKindOf } from '../../backends/open-servers.js';
import type { Observer } from '../../base/observer.js';
import {
  isGuardStop,
  LockbenchError,
  type LockFinding,
  type LockTest,
  type Plan,
  type StrategyPlan,
} from '../../contract/index.js';
import { suitsSimulatedClock, testCasesPerTest, testLock, withOwnServers } from '../../verify/own-lock/lock-test.js';
import { oldBugsOf, oldWarningsOf, withoutVariants } from '../../verify/virtual-time/old-bugs.js';
import { canSimulate, simulate } from '../../verify/virtual-time/simulate.js';
import type { Contend, SearchedLock } from '../run/contention.js';
import { withRaces } from './races.js';
import type { BugCheck } from './document.js';
import type { ComparePlan } from './plan.js';
import { faultKinds } from '../../verify/test-cases/faults.js';
import { parseTestCase } from '../../verify/test-cases/test-case.js';
import { sum } from '../../base/sum.js';

export interface TestedLock extends Pick<LockTest, 'findings' | 'coverage'> {
  readonly strategy: StrategyPlan;
}

export const bugsIn = ({ findings }: Pick<LockTest, 'findings'>): readonly LockFinding[] =>
  findings.filter(({ isMistake }) => isMistake);

/** Returns whether a search has found a bug, or has tested enough to say that it found none. */
export function isSearchDecided(test: Pick<LockTest, 'findings' | 'untested' | 'usedServers'>): boolean {
  return bugsIn(test).length > 0 || (test.untested.length === 0 && test.usedServers?.length !== 0);
}

function canReplay(before: TestedLock, now: TestedLock): boolean {
  const [servers, otherServers] = [before, now].map(({ strategy }) => JSON.stringify(strategy.topology));
  return servers === otherServers && [before, now].every(({ coverage }) => coverage?.time === 'virtual');
}

/** Returns the bugs of `now` that `before` has too. */
export async function sharedBugs(
  before: TestedLock,
  now: TestedLock,
  signal: AbortSignal,
): Promise<readonly LockFinding[]> {
  if (canReplay(before, now)) return oldBugsOf(before, now, signal);
  // A test case cannot be repeated exactly on the wall clock or on other servers, so the kind of command decides alone.
  return bugsIn(now).filter(({ kind }) => before.findings.some((one) => one.kind === kind));
}

/** Most locks can grant late, so that is a new bug only if the old version was tested, and did not. */
export function newLateGrant(
  before: Pick<LockTest, 'lateGrant'> | null,
  { lateGrant }: Pick<LockTest, 'lateGrant'>,
  accepted: readonly string[] = [],
): readonly LockFinding[] {
  return lateGrant && before?.lateGrant === null && !accepted.includes(lateGrant.name) ? [lateGrant] : [];
}

/** Returns how long the faults of a finding's test case last. */
function faultMsOf({ story }: LockFinding): number {
  const faults = story?.text === undefined ? [] : parseTestCase(story.text, Object.keys(faultKinds)).faults;
  return sum(faults, ({ forMs }) => Math.max(1, forMs));
}

/** Returns the warnings of `now` that `before` does not have. */
export async function newWarnings(
  before: TestedLock | null,
  now: TestedLock,
  signal: AbortSignal,
  replay = oldWarningsOf,
): Promise<readonly LockFinding[]> {
  const warnings = now.findings.filter(({ isMistake, isAccepted }) => !isMistake && isAccepted !== true);
  if (before === null) return warnings;
  // A warning that needed a fault does not cover the same warning without one, or with a much shorter one.
  const isKnown = (warning: LockFinding): boolean =>
    before.findings.some((one) => one.name === warning.name && faultMsOf(one) <= 2 * faultMsOf(warning));
  const open = warnings.filter((one) => !isKnown(one) || one.name === 'no-stories');
  const old = canReplay(before, now) ? await replay(before.strategy, open, signal) : [];
  return open.filter((one) => !old.includes(one));
}

/** Searches a lock for bugs. Returns the reason instead if the lock cannot be tested. */
export type BugSearch = (strategy: StrategyPlan) => Promise<LockTest | string>;

const isAdapter = ({ env }: StrategyPlan): boolean => env !== undefined;

/** A built-in lock is only unsafe by its design or its options, which a short search shows. */
const builtInTestCases = 90;

/** Returns a search that starts servers of its own, so that no fault reaches those of the user. */
export function searchOnOwnServers(
  servers: Pick<Plan, 'servers' | 'image'>,
  observer: Observer,
  signal: AbortSignal,
): BugSearch {
  return async (strategy) => {
    const onPhase = (text: string): void => observer.phase(`${strategy.label}: ${text}`);
    const request = { strategy, signal, isCompared: true, onPhase };
    try {
      if (isAdapter(strategy))
        return await withOwnServers(strategy, servers, (setup) => testLock({ ...setup, ...request }));
      onPhase('injecting faults on a simulated clock');
      const stories = testCasesPerTest() ?? (strategy.file === null ? builtInTestCases : null);
      const { test } = await simulate({ ...request, ...(stories !== null && { stories }) });
      signal.throwIfAborted();
      return test ?? 'the simulation was interrupted';
    } catch (error) {
      if (signal.aborted) return 'the comparison was interrupted';
      if (!(error instanceof LockbenchError) || error.code === 'INTERNAL' || isGuardStop(error.code)) throw error;
      return error.message.split('\n')[0];
    }
  };
}

/** Only an adapter can be tested on the wall clock. */
const isSearchable = (strategy: StrategyPlan): boolean => isAdapter(strategy) || canSimulate(strategy);

/**
 * Rejects at once if the lock belongs on the simulated clock, but Redis is not installed. In containers, the search would
 * take minutes and find less, so an adapter is tested there only with `--servers container`.
 */
export async function requireSimulation(strategy: StrategyPlan, { servers }: Pick<Plan, 'servers'>): Promise<void> {
  if (isAdapter(strategy) && servers === 'container') return;
  if (suitsSimulatedClock(strategy)) await hostKindOf('redis', 'process');
}

type Sides = Pick<ComparePlan, 'baseline' | 'candidate'>;

/** Returns whether the candidate is searched for bugs. A lock that is compared with itself cannot have a new one. */
export function hasBugCheck({ baseline, candidate }: Sides): boolean {
  return JSON.stringify(baseline) !== JSON.stringify(candidate) && isSearchable(candidate);
}

/** Returns null if the bug check is skipped. The baseline is searched only if the candidate has a bug, or grants late. */
export async function checkBugs(
  { baseline, candidate }: Sides,
  search: BugSearch,
  signal: AbortSignal,
  contend: Contend,
): Promise<BugCheck | null> {
  if (!hasBugCheck({ baseline, candidate })) return null;
  const undecided = (whyUndecided: string): BugCheck => ({ newMistakes: [], oldMistakes: [], whyUndecided });
  const now = await search(candidate);
  if (typeof now === 'string') return undecided(now);
  if (!isSearchDecided(now)) return undecided('parts of the candidate could not be tested');
  const bugs = bugsIn(now);
  const searchBaseline = async (): Promise<SearchedLock | null> => {
    const test = isSearchable(baseline) ? await search(baseline) : null;
    return test === null || typeof test === 'string' ? null : { ...test, strategy: baseline };
  };
  // Only two adapters can be two versions of one lock.
  const comparesLateGrants = now.lateGrant != null && isAdapter(baseline) && isAdapter(candidate);
  const before = bugs.length > 0 || comparesLateGrants ? await searchBaseline() : null;
  const late = comparesLateGrants ? newLateGrant(before, now, candidate.accepted) : [];
  let old: readonly LockFinding[] = [];
  try {
    if (before !== null) old = await sharedBugs(before, { ...now, strategy: candidate }, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  const found = {
    newMistakes: [...withoutVariants(bugs.filter((one) => !old.includes(one))), ...late],
    oldMistakes: withoutVariants(old),
  };
  const [all] = await withRaces(
    found,
    { ...now, strategy: candidate },
    async () => before ?? searchBaseline(),
    contend,
  );
  return all;
}
