/**
 * Searches for bugs in a lock by running test cases in virtual time. The real Redis servers follow the same virtual
 * clock, so a test case always gives the same result.
 */
import { availableParallelism } from 'node:os';
import { clockShimAvailable } from '../../servers/preload/clock.js';
import { nowMs } from '../../base/clock.js';
import { commandLine } from '../../base/command-line.js';
import {
  LockbenchError,
  type Costs,
  type Leak,
  type LockFinding,
  type LockTest,
  type Simulation,
  type StrategyPlan,
  type Trouble,
} from '../../contract/index.js';
import { faultKinds } from '../test-cases/faults.js';
import type { StrictRules } from '../test-cases/evaluate.js';
import { lockTestOf } from '../findings/lock-test.js';
import { progressShower } from '../findings/search-progress.js';
import { emptySearchResult, Search, type SearchOptions, type SearchResult } from '../findings/search.js';
import type { TestCase } from '../test-cases/test-case.js';
import { lockWords, realTimeHint, withWayOut } from './refusal.js';
import { wantsPreloadedClock } from './server-time/server-time.js';
import { VirtualRunner, type VirtualSetup } from './virtual-runner.js';
import type { Growth } from '../../contract/growth.js';

export interface SimulationRequest extends Pick<
  SearchOptions,
  'troubles' | 'kinds' | 'stories' | 'pairs' | 'seed' | 'isUnread' | 'isCompared'
> {
  readonly strategy: StrategyPlan;
  /** The fault categories from `--fault`. If set, failures with other causes are not reported. Default: null */
  readonly asked?: readonly Trouble[] | null;
  /** Whether to also measure the lock's round trips, commands and waiting times. Default: false */
  readonly hasCosts?: boolean;
  /** Whether to count the uncontended costs, and how costs grow. With a bug and without `hasCosts`, only waiters count. Default: false */
  readonly hasGrowth?: boolean;
  /** A single test case to run instead of a search. */
  readonly story?: TestCase;
  /**
   * Duration of the search in ms. If set, the search uses all CPU cores. The time for loading the lock is not counted.
   */
  readonly forMs?: number;
  readonly signal: AbortSignal;
  /** Receives a line about the progress, every few seconds. */
  readonly onPhase?: ((text: string) => void) | undefined;
}

export interface Simulated {
  readonly simulation: Simulation;
  /** The detailed test result. Null if the search was interrupted before it had detected how the lock behaves. */
  readonly test: LockTest | null;
}

/** Measurements that are taken without injected faults: the lock's overhead and its resource leaks. */
interface Extras {
  costs: Costs | null;
  leaks: readonly Leak[];
  growth?: Growth;
}

function noteOf(leak: Leak): LockFinding {
  return { name: 'leak', isMistake: false, leak };
}

/** The conditions of `costs/growth.ts` that count the commands of waiters. */
const waiterConditions = ['waiters', 'localWaiters'];
/** Default budget for the bug search, measured roughly in Redis commands. */
const usualWork = 150_000;
/** Number of processes of the default search. It is the same on every machine, so that the results are too. */
const usualCores = 2;

export async function simulate(request: SimulationRequest): Promise<Simulated> {
  checkSimulation(request.strategy, request.troubles ?? []);
  try {
    return await simulateOn(request, false).catch((error: unknown) => {
      if (wantsPreloadedClock(error) && clockShimAvailable().available) return simulateOn(request, true);
      throw error;
    });
  } catch (error) {
    throw withWayOut(error, request.strategy);
  }
}

/** Calls `use` with a runner for the lock, and closes it afterwards. */
export async function withRunner<T>(setup: VirtualSetup, use: (runner: VirtualRunner) => Promise<T>): Promise<T> {
  const runner = await VirtualRunner.open(setup).catch((error: unknown) => {
    if (!wantsPreloadedClock(error)) throw error;
    return VirtualRunner.open({ ...setup, hasPreloadedClock: true });
  });
  return use(runner).finally(() => runner.close());
}

/** Returns the optional rules that the chosen faults, or the faults of the chosen test case, ask for. */
export function strictRulesOf({ troubles = [], story }: Pick<SimulationRequest, 'troubles' | 'story'>): StrictRules {
  const has = (name: Trouble): boolean =>
    troubles.includes(name) || story?.faults.some(({ kind }) => kind === name) === true;
  return { lateGrants: has('pause-acquire'), lateWrites: has('pause-before-write') };
}

async function simulateOn(request: SimulationRequest, hasPreloadedClock: boolean): Promise<Simulated> {
  const { strategy, signal, forMs, pairs } = request;
  const strict = strictRulesOf(request);
  // A short search does not pay for a second process, least of all if it ends at its first bug.
  // In a comparison, the other version has the second core.
  const mostForOne = request.isUnread === true ? 200 : 100;
  const isShort =
    request.story !== undefined || (request.stories ?? Infinity) < mostForOne || request.isCompared === true;
  const cores = forMs !== undefined || pairs === 'all' ? availableParallelism() : isShort ? 1 : usualCores;
  let runner: VirtualRunner | null = null;
  let search: Search | null = null;
  const extras: Extras = { costs: null, leaks: [] };
  try {
    runner = await VirtualRunner.open({ strategy, signal, strict, cores, hasPreloadedClock });
    if (request.hasCosts === true) {
      request.onPhase?.('counting costs');
      extras.costs = await runner.costs();
    }
    search = new Search(runner, optionsOf(request));
    await (request.story === undefined ? search.run() : search.runOne(request.story));
    await countAfterSearch(request, runner, search.result(), extras);
  } catch (error) {
    // Ignores the error if the search was aborted, so that the results so far are still returned.
    if (!signal.aborted) throw error;
  } finally {
    await runner?.close();
  }
  return simulatedOf(request, runner, search?.result() ?? emptySearchResult, extras);
}

/** Adds the costs, the leaks and the growth to `extras`. After a bug, most of that is left out, because jobs often never finish. */
async function countAfterSearch(
  request: SimulationRequest,
  runner: VirtualRunner,
  { findings }: SearchResult,
  extras: Extras,
): Promise<void> {
  const { strategy } = request;
  const isSound = !findings.some(({ name, isMistake }) => isMistake && !strategy.accepted?.includes(name));
  const isWhole = strategy.env !== undefined && request.story === undefined && request.troubles === undefined;
  if (isWhole && isSound) extras.leaks = extras.costs?.leaks ?? (await runner.leaks());
  if (request.hasGrowth !== true) return;
  request.onPhase?.('counting how the costs scale');
  // A benchmark stores these costs, so that a later run can be compared with them.
  if (isWhole && isSound) extras.costs ??= { ...(await runner.costs('uncontended')), leaks: extras.leaks };
  extras.growth = await runner.growth(isSound || request.hasCosts === true ? undefined : waiterConditions);
}

function optionsOf(request: SimulationRequest): SearchOptions {
  const { forMs, stories, pairs } = request;
  const untilMs = nowMs() + (forMs ?? Infinity);
  return {
    ...request,
    isOnlyFaults: request.asked != null,
    accepted: request.strategy.accepted ?? [],
    ...(forMs === undefined ? {} : { stories: Infinity }),
    ...((forMs ?? stories ?? pairs) === undefined
      ? { work: usualWork, isBriefAfterBug: request.isCompared !== true }
      : {}),
    isOver: () => nowMs() > untilMs,
    onProgress: progressShower(request.onPhase, untilMs),
  };
}

function simulatedOf(
  request: SimulationRequest,
  runner: VirtualRunner | null,
  result: SearchResult,
  { costs, leaks, growth }: Extras,
): Simulated {
  const { strategy, asked = null } = request;
  const test =
    runner &&
    lockTestOf({
      strategy,
      result,
      learned: { ...runner.known, notes: [...leaks.map(noteOf), ...runner.known.notes] },
      usedServers: runner.known.usedServers,
      lockWords: lockWords(strategy),
      asked,
    });
  const simulation = {
    ...simulationOf(request, test, result, runner?.versions ?? {}),
    ...(runner === null ? {} : { runsCronJobsTwice: runner.facts.keptMs === 0 }),
  };
  return { simulation, test: test && { ...test, ...(costs && { costs }), ...(growth && { growth }) } };
}

/** Checks that the faults chosen with `--fault` had an effect. Returns the reason if they had none, otherwise null. */
function whyNoEffectIn(
  { strategy, asked, story, kinds: names }: SimulationRequest,
  { findings, coverage, stories }: SearchResult,
  test: LockTest | null,
): string | null {
  if (findings.some(({ isMistake }) => isMistake) || stories === 0) return null;
  if (story !== undefined)
    return coverage.undecided > 0 ? 'the test case reached its limit before it had a result' : null;
  if (asked == null) return null;
  const kinds = Object.entries(faultKinds).filter(
    ([name, { trouble }]) => names?.includes(name) ?? asked.includes(trouble),
  );
  if (
    (!strategy.claims.expires || test?.endsWithConnection === true) &&
    kinds.every(([, { needsLease }]) => needsLease)
  )
    return 'the fault tests what happens when a lease ends, and this lock never expires';
  if (kinds.some(([name]) => coverage.played[name] !== undefined)) return null;
  const [name, { needs, requires }] = kinds[0]!;
  if (coverage.time === 'real' && (needs === 'servers' || needs === 'replicas'))
    return `${name} changes the server itself, which wall-clock test cases share. A benchmark can do that: see ${commandLine('list faults')}`;
  return requires === undefined ? 'the fault was not injected in any test case' : `${name} needs ${requires}`;
}

export function simulationOf(
  request: SimulationRequest,
  test: LockTest | null,
  result: SearchResult,
  versions: Simulation['versions'],
): Simulation {
  const { refusedWrites, refusal, stories } = result;
  const findings = test?.findings ?? [];
  const whyNoEffect = whyNoEffectIn(request, result, test);
  const found = findings.find(({ story, isAccepted }) => story?.mistake != null && isAccepted !== true)?.story;
  return {
    schemaVersion: 1,
    strategy: request.strategy.label,
    testedOn: { backend: request.strategy.backend, topology: request.strategy.topology },
    stories,
    found: (found ?? null) as Simulation['found'],
    findings,
    coverage: test?.coverage ?? result.coverage,
    isDecided: stories > 0 && !result.crashesEarly && result.isConclusive && whyNoEffect === null,
    ...(whyNoEffect === null ? {} : { whyNoEffect }),
    staysAfterFailedJob: findings.some(({ name }) => name === 'kept-after-failure'),
    ...(refusedWrites === 0 ? {} : { refusedWrites }),
    ...(refusal === null ? {} : { refusal }),
    ...(result.played && { played: result.played }),
    versions: { node: process.version.slice(1), ...versions },
  };
}

export function canSimulate({ backend, topology }: StrategyPlan): boolean {
  return backend === 'redis' && ['single', 'quorum', 'replicated'].includes(topology.kind);
}

/**
 * Throws if the lock cannot run on a simulated clock. Also throws if a failover is requested for a lock without replicas.
 */
export function checkSimulation(strategy: StrategyPlan, asked: readonly Trouble[]): void {
  const { label } = strategy;
  const { kind } = strategy.topology;
  const isPossible = canSimulate(strategy);
  const promotion = asked.find((trouble) => trouble.startsWith('promote-'));
  if (isPossible && promotion !== undefined && kind !== 'replicated')
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `${promotion} needs a primary with replicas, but ${label} has none`,
      'Add --topology replicated, or use another lock, such as failover.',
    );
  if (isPossible) return;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `${label} cannot run on a simulated clock, which works only for locks on Redis servers without Sentinel or Cluster`,
    realTimeHint(strategy),
  );
}
