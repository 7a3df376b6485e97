/**
 * Compares a lock with its version at a git revision. First, a simulation finds bugs and counts costs such as round
 * trips. Then probes and a benchmark on real servers look for slowdowns that the simulation cannot show.
 */
import { hostKindOf } from '../../backends/open-servers.js';
import { wallClock } from '../../base/clock.js';
import type { Observer } from '../../base/observer.js';
import { countedOrReason } from '../metrics/metrics.js';
import { evaluateFigure } from '../metrics/thresholds.js';
import {
  LockbenchError,
  exitCodes,
  type LockFinding,
  type LockTest,
  type Plan,
  type StrategyPlan,
  type ThresholdPlan,
} from '../../contract/index.js';
import { testLock, withOwnServers } from '../../verify/own-lock/lock-test.js';
import { countAtRealServer } from './real-costs/real-costs.js';
import { contentionTest, type PlanLoad, type SearchedLock as Tested } from '../run/contention.js';
import { exactWithRaces, withTimedRaces } from './races.js';
import { RunStore } from '../record/run-folder.js';
import { withoutVariants } from '../../verify/virtual-time/old-bugs.js';
import {
  againstFile,
  wakesSooner,
  type AgainstDocument,
  type ExactPart,
  type RealTimePart,
  type Version,
} from './against-document.js';
import { costChanges } from './cost-changes.js';
import { bugsIn, isSearchDecided, newLateGrant, newWarnings, requireSimulation, sharedBugs } from './new-bugs.js';
import { newGrowths } from './growth-changes.js';
import { runExperiment, type ExperimentOptions } from './experiment.js';
import { isProtectionUnknown, lostProtection } from './lost-protection.js';
import { mixedVerdict, mixVersions } from './probes/mixed-versions.js';
import { costsWithReplay } from './replay.js';
import { overlapBugs } from './replay-overlaps.js';
import { identicalPart } from './identical.js';
import type { ComparePlan } from './plan.js';
import { allowanceOf } from './allowance.js';
import { runProbes, type Probed } from './probes/probes.js';
import { lockComparison, type Evaluated } from './checks/of-lock.js';
import { withHeartbeat } from '../../base/heartbeat.js';

export interface RealTimePlan extends Pick<ExperimentOptions, 'benchmark' | 'external' | 'budgetShares'> {
  readonly keys: RealTimePart['keys'];
  readonly plan: ComparePlan;
}

type Facts = 'strategy' | 'revision' | 'workTree' | 'whyNoBaseline' | 'packages' | 'accepted' | 'inconclusiveFails';

export interface AgainstPlan extends Pick<AgainstDocument, Facts | 'traffic'> {
  readonly isIdentical: boolean;
  readonly baseline: StrategyPlan | null;
  readonly candidate: StrategyPlan;
  readonly servers: Pick<Plan, 'servers' | 'image'>;
  readonly thresholds: readonly ThresholdPlan[];
  /** The benchmark of `--load FILE`, which is replayed on the simulated clock instead. */
  readonly benchmark?: Plan;
  readonly realTime: readonly RealTimePlan[];
}

export interface AgainstOptions {
  readonly out: string;
  readonly observer: Observer;
  readonly signal: AbortSignal;
  interruptedExitCode(): number;

  /** Adds the cause and a hint to an error of the older version. */
  explain(error: LockbenchError): LockbenchError;
}

/** The benchmark reports only changes above 25 %, so that noise does not fail a CI build. */
const leastChange = 0.25;

interface LockOptions extends AgainstOptions {
  readonly planLoad: PlanLoad;
  changedLines(files: readonly string[]): Promise<NonNullable<AgainstDocument['changedLines']>>;
}

interface Searched extends Pick<AgainstDocument, 'exact' | 'whyNoBaseline'> {
  readonly before?: Tested | null;
}

export async function compareAgainst(plan: AgainstPlan, options: LockOptions): Promise<AgainstDocument> {
  const { observer, signal } = options;
  const { strategy, revision, workTree, packages, accepted, inconclusiveFails, isIdentical } = plan;
  const { backend, topology } = plan.candidate;
  if (!isIdentical) await requireSimulation(plan.candidate, plan.servers);
  const isInContainer = !isIdentical && (await hostKindOf(backend, plan.servers.servers)) === 'container';
  const startedAt = wallClock();
  const {
    exact,
    whyNoBaseline,
    before = null,
  } = await withHeartbeat<Searched>(observer, (beating) =>
    (isIdentical ? identicalPart : exactPart)(plan, { ...options, observer: beating }),
  );
  const store = RunStore.named(options.out, `against-${plan.candidate.name}`, startedAt, (text) => observer.note(text));
  const realTime: RealTimePart[] = [];
  const counted = { isIdentical, exact, realTime, accepted, inconclusiveFails };
  const passes = (some: Evaluated): boolean => lockComparison(some).exitCode === exitCodes.ok;
  const isCompared = passes(counted) && !isIdentical && exact.baseline !== null;
  const evaluated = { ...counted, ...(isCompared && (await probedPart(plan, exact, options))) };
  const allowance = allowanceOf(exact, accepted, evaluated.probes);
  const isOpen = isCompared && passes(evaluated);
  // Under contention, an accepted cost can cause a slowdown of any size.
  const parts = plan.realTime.filter(({ keys }) =>
    keys === 'free' ? allowance !== Infinity : allowance === null && !wakesSooner(evaluated),
  );
  const limits = { inconclusiveFails, leastChange: (1 + leastChange) * (allowance ?? 1) - 1 };
  for (const part of isOpen ? parts : [])
    if (!signal.aborted && !lockComparison(evaluated).checks.some(({ state }) => state === 'worse'))
      realTime.push(await realTimePart(part, limits, { ...options, out: store.where }));
  const contend = contentionTest(options.planLoad, plan.servers, signal, observer);
  evaluated.exact = await withTimedRaces(exact, realTime, before, contend);
  const { answer, exitCode } = lockComparison({ ...evaluated, partial: signal.aborted });
  const document: AgainstDocument = {
    answer,
    schemaVersion: 1,
    kind: 'against',
    strategy,
    startedAt: startedAt.toISOString(),
    folder: store.where,
    partial: signal.aborted,
    exitCode: signal.aborted ? options.interruptedExitCode() : exitCode,
    revision,
    workTree,
    whyNoBaseline,
    testedOn: { backend, topology, ...(isInContainer && { isInContainer }) },
    packages,
    ...(plan.traffic && { traffic: plan.traffic }),
    ...evaluated,
    changedLines: await options.changedLines(filesIn(evaluated)),
  };
  store.writeJson(againstFile, document);
  return document;
}

/** Returns the source files that the findings name. */
function filesIn(value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null) return [];
  const own = 'file' in value && typeof value.file === 'string' ? [value.file] : [];
  return [...new Set([...own, ...Object.values(value).flatMap(filesIn)])];
}

async function probedPart(plan: AgainstPlan, exact: ExactPart, { observer, signal }: AgainstOptions): Promise<Probed> {
  const { baseline, candidate, servers, accepted } = plan;
  if (baseline === null) return {};
  const onPhase = (text: string): void => observer.phase(text);
  const comparesTime = plan.realTime.length > 0;
  return runProbes({ versions: [baseline, candidate], servers, exact, accepted, comparesTime, signal, onPhase });
}

async function exactPart(plan: AgainstPlan, options: LockOptions): Promise<Searched> {
  const { baseline, candidate, revision } = plan;
  const { observer, signal } = options;
  observer.phase(
    `${plan.strategy}: counting costs and looking for bugs${baseline === null ? '' : `, in this change and on ${revision.name}`}`,
  );
  const [old, current, mixing] = await Promise.allSettled([
    baseline && test(baseline, plan, options),
    test(candidate, plan, options),
    baseline && mixVersions([baseline, candidate], plan.servers, signal),
  ]);
  signal.throwIfAborted();
  if (current.status === 'rejected') throw current.reason;
  // If the old version cannot run, the report still shows the costs and bugs of the new one.
  const failure =
    old.status === 'fulfilled' ? null : old.reason instanceof LockbenchError ? options.explain(old.reason) : null;
  if (old.status === 'rejected' && failure?.code !== 'BAD_PLUGIN') throw failure ?? old.reason;
  const tested = old.status === 'fulfilled' ? old.value : null;
  if (mixing.status === 'rejected') throw mixing.reason;
  const locks = [
    { ...current.value, strategy: candidate },
    ...(tested && baseline ? [{ ...tested, strategy: baseline }] : []),
  ];
  const [now, before = null] = await withAllCosts(locks, plan, options);
  const compared = await comparedVersions(before, now, mixing.value, plan, signal);
  const contend = contentionTest(options.planLoad, plan.servers, signal, observer);
  const exact = {
    ...(await exactWithRaces(compared, before, now, contend)),
    ...(failure && { baselineFailure: { hint: failure.hint } }),
  };
  return { whyNoBaseline: failure?.message ?? plan.whyNoBaseline, exact, before };
}

/** Adds the costs at a real server unless all versions were simulated, and those of the replay. */
async function withAllCosts(locks: readonly Tested[], plan: AgainstPlan, options: AgainstOptions): Promise<Tested[]> {
  const { observer, signal } = options;
  const counted = [...locks];
  // Both versions are counted in the same way, even if one of them can run in virtual time.
  if (locks.some(({ costs }) => costs === undefined))
    for (const [at, lock] of locks.entries()) {
      observer.phase(`${lock.strategy.label}: counting costs on a real server`);
      counted[at] = { ...lock, costs: await countAtRealServer(lock.strategy, plan.servers, signal) };
    }
  if (plan.benchmark === undefined) return counted;
  observer.phase(`${plan.strategy}: replaying your traffic on a simulated clock`);
  const costs = await costsWithReplay(plan.benchmark, counted, signal);
  return counted.map((lock, at) => ({ ...lock, costs: costs[at] }));
}

export async function comparedVersions(
  before: Tested | null,
  now: Tested,
  overlaps: Awaited<ReturnType<typeof mixVersions>> | null,
  { accepted, thresholds }: AgainstPlan,
  signal: AbortSignal,
): Promise<ExactPart> {
  const oldBugs = before === null ? [] : await sharedBugs(before, now, signal);
  const warnings = await newWarnings(before, now, signal);
  const lost = before === null ? [] : lostProtection(before, now, warnings, accepted);
  const isUnprobed = before !== null && lost.length === 0 && isProtectionUnknown(before, now);
  const mixed = before && overlaps !== null ? mixedVerdict(overlaps, [before, now]) : null;
  return {
    baseline: before && versionOf(before, oldBugs),
    candidate: { ...versionOf(now, []), ...(isUnprobed && { isDecided: false, isProtectionUnknown: true }) },
    costs: costChanges(before?.costs ?? null, now.costs ?? null, accepted),
    ...(before?.growth && now.growth && { newGrowths: newGrowths(before.growth, now.growth, accepted) }),
    newMistakes: [
      ...withoutVariants(bugsIn(now).filter((one) => !oldBugs.includes(one))),
      ...lost,
      ...newLateGrant(before, now, accepted),
      ...overlapBugs(before?.costs, now.costs, accepted),
      ...(mixed?.bugs ?? []),
    ],
    oldMistakes: withoutVariants(oldBugs),
    newNotes: warnings.filter(({ name }) => lost.every((one) => one.name !== name)),
    thresholds: thresholds.map((one) => evaluateFigure(one, countedOrReason(one.metric, now))),
    ...(mixed && { mixedVersions: { whyUntested: mixed.whyUntested } }),
  };
}

function versionOf(tested: LockTest, more: readonly LockFinding[]): Version {
  const { costs, growth, findings, coverage, waitsByItself } = tested;
  const mistakes = [...new Set([...findings, ...more].filter(({ isMistake }) => isMistake).map(({ name }) => name))];
  const isDecided = mistakes.length > 0 || isSearchDecided(tested);
  const facts = { ...(growth && { growth }), ...(waitsByItself && { waitsByItself }) };
  return { costs: costs ?? null, ...facts, mistakes, coverage, isDecided };
}

function test(
  strategy: StrategyPlan,
  { servers }: AgainstPlan,
  { observer, signal }: AgainstOptions,
): Promise<LockTest> {
  const onPhase = (text: string): void => observer.phase(`${strategy.label}: ${text}`);
  return withOwnServers(strategy, servers, (setup) =>
    testLock({ ...setup, signal, hasCosts: true, hasGrowth: true, isCompared: true, onPhase }),
  );
}

async function realTimePart(
  { keys, plan, ...rest }: RealTimePlan,
  limits: Pick<ExperimentOptions, 'inconclusiveFails' | 'leastChange'>,
  options: AgainstOptions,
): Promise<RealTimePart> {
  options.observer.phase(`timing both versions ${keys === 'free' ? 'without' : 'under'} contention`);
  try {
    const { verdict, invalid, metrics, confirmation, earlyEnd, exact, folder } = await runExperiment(plan, {
      ...options,
      ...rest,
      observer: { ...options.observer, phase() {}, note() {} },
      kind: 'compare',
      calibrations: [],
      ...limits,
    });
    const violations = { baseline: exact.baseline.violations, candidate: exact.candidate.violations };
    const why = invalid.join('; ');
    return {
      keys,
      verdict,
      why,
      metrics: confirmation?.metrics ?? metrics,
      ...(earlyEnd && { earlyEnd }),
      violations,
      folder,
    };
  } catch (error) {
    if (!(error instanceof LockbenchError) || !(error.code === 'BAD_PLAN' || options.signal.aborted)) throw error;
    const violations = { baseline: 0, candidate: 0 };
    return { keys, verdict: 'invalid', why: error.message, metrics: [], violations, folder: null };
  }
}
