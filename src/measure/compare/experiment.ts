import { errorCodes, exitCodes, LockbenchError, type Environment, type Plan } from '../../contract/index.js';
import { every, wallClock } from '../../base/clock.js';
import { keysOfRun, type RunKeys } from '../../base/run-keys.js';
import { formatPercent } from '../../base/units.js';
import { RunStore } from '../record/run-folder.js';
import { ClockWatch } from '../run/clock-watch.js';
import { environment } from '../run/environment.js';
import { silent, type Observer } from '../../base/observer.js';
import { commonTopology, provisionAll, type ServersInUse } from '../run/servers-in-use.js';
import type { RunOptions } from '../run/benchmark.js';
import { ServerHosts, type Disturbances } from '../../backends/open-servers.js';
import { calibrationOf, floorOf, readCalibration, writeCalibration } from './calibration.js';
import { conclude } from './conclude.js';
import { ComparisonRun, designOf } from './comparison-run.js';
import { floorFor } from './contended-floor.js';
import { twoLocksComparison } from './checks/of-two-locks.js';
import { compareSchemaVersion, type CompareDocument } from './document.js';
import { checkBugs, hasBugCheck, requireSimulation, searchOnOwnServers } from './new-bugs.js';
import { withHeartbeat } from '../../base/heartbeat.js';
import { contentionTest, type PlanLoad } from '../run/contention.js';
import { sides, type ComparePlan } from './plan.js';
import { describeServers } from '../../backends/describe-servers.js';

export interface ExperimentOptions extends RunOptions {
  /** Benchmark settings that baseline and candidate share. The comparison sets its own durations. */
  readonly benchmark: Plan;
  readonly kind: CompareDocument['kind'];
  /** Folders that may contain a calibration file. The first valid file is used. */
  readonly calibrations: readonly string[];
  /**
   * Smallest relative change to report, such as 0.25 for 25 %. If set, the measurement can end early. Default: the limit
   * from the calibration file
   */
  readonly leastChange?: number;
  /** The number of comparisons between which `--budget` was divided. Default: 1 */
  readonly budgetShares?: number;
  readonly inconclusiveFails: boolean;
  /** If set, the candidate is searched for bugs after the measurement. Plans the real contention of that search. */
  readonly bugSearchLoad?: PlanLoad | undefined;
}

/**
 * Compares two locks. Returns a result even if the comparison was interrupted. Throws a LockbenchError if nothing could
 * be measured.
 */
export async function runExperiment(plan: ComparePlan, options: ExperimentOptions): Promise<CompareDocument> {
  const { budgetShares = 1 } = options;
  designOf(plan, 0, options.leastChange !== undefined, budgetShares);
  const observer = options.observer ?? silent;
  const signal = options.signal ?? new AbortController().signal;
  const calibrating = options.kind === 'calibrate';
  const startedAt = wallClock();
  const warnings: string[] = [];
  const warn = (text: string): void => {
    warnings.push(text);
    observer.note(text);
  };
  const store = RunStore.named(options.out, folderNameOf(plan, options), startedAt, warn);
  const floor = floorFor(plan, limitsOf(options, startedAt));
  const keys = keysOfRun([plan.baseline, plan.candidate], plan.keyPrefix);
  const comparisonRun = new ComparisonRun(plan, {
    benchmark: { ...options.benchmark, keyPrefix: keys.keyPrefix },
    floors: floor,
    calibrating,
    budgetShares,
    inconclusiveFails: options.inconclusiveFails,
    store,
    observer: { ...observer, note: warn },
    signal,
  });
  let ended: Ended;
  try {
    ended = await onServers(plan, keys, options, comparisonRun, observer, warn);
  } catch (error) {
    store.discard();
    throw error;
  }
  const { failure, servers, disturbances } = ended;
  const { generations, confirming, design, earlyEnd, reachedLimitMs, clientOptions } = comparisonRun;
  const conclusion = conclude({
    plan,
    design,
    floors: floor,
    generations,
    confirming,
    interrupted: signal.aborted,
    earlyEnd,
    reachedLimitMs,
    failure: failure?.message ?? null,
    disturbances,
  });
  const candidateViolations = conclusion.exact.candidate.violations;
  const { bugSearchLoad } = options;
  const searches = bugSearchLoad !== undefined && !signal.aborted && candidateViolations === 0;
  const bugs = searches
    ? await withHeartbeat(observer, (beating) =>
        checkBugs(
          plan,
          searchOnOwnServers(plan, beating, signal),
          signal,
          contentionTest(bugSearchLoad, plan, signal, beating),
        ),
      )
    : null;
  const interrupted = signal.aborted;
  const found = { ...conclusion, ...(bugs && { bugs }) };
  const decided = twoLocksComparison({ ...options, ...found, partial: interrupted });
  const exitCode = interrupted ? (options.interruptedExitCode?.() ?? exitCodes.interrupted) : decided.exitCode;
  const document: CompareDocument = {
    schemaVersion: compareSchemaVersion,
    kind: options.kind,
    seed: plan.seed,
    startedAt: startedAt.toISOString(),
    folder: store.where,
    partial: interrupted || failure !== null,
    exitCode: failure === null || exitCode === exitCodes.violation ? exitCode : errorCodes[failure.code],
    inconclusiveFails: options.inconclusiveFails,
    ...found,
    plan,
    design,
    ...(earlyEnd && { earlyEnd }),
    sharedServers: servers.all.length < 2,
    floor,
    warnings,
    clientOptions,
    environment: environment(
      servers.all.flatMap((one) => one.servers),
      clientVersions(clientOptions),
    ),
    generations,
    confirming,
  };
  store.writeJson('compare.json', document);
  const calibration = calibrating ? calibrationOf(document) : null;
  if (calibration !== null) writeCalibration(options.out, calibration);
  return { ...document, folder: store.where };
}

const clockPollMs = 200;

interface Ended {
  readonly servers: ServersInUse;
  readonly failure: LockbenchError | null;
  readonly disturbances: Disturbances;
}

async function onServers(
  plan: ComparePlan,
  keys: RunKeys,
  options: ExperimentOptions,
  comparisonRun: ComparisonRun,
  observer: Observer,
  warn: (text: string) => void,
): Promise<Ended> {
  const isExternal = (options.external ?? plan.external)[plan.candidate.backend] !== undefined;
  if (options.bugSearchLoad !== undefined && hasBugCheck(plan) && !isExternal)
    await requireSimulation(plan.candidate, plan);
  const { servers: kind, image, persistence } = plan;
  await using hosts = new ServerHosts({
    kind,
    image,
    persistence,
    ...keys,
    note: warn,
    clients: { workers: 1, contenders: plan.contenders, strategies: sides.map((side) => plan[side]) },
    external: options.external ?? plan.external,
  });
  const designs = sides.map((side) => plan[side]);
  const found = await hosts.all(designs);
  const external = found.length > 0 && found.every(({ kind: how }) => how === 'external');
  observer.phase(external ? 'connecting to the servers' : 'starting the servers');
  const servers = await provisionAll(hosts, designs);
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => servers.stop());
  const clock = new ClockWatch();
  const stopClock = every(clockPollMs, () => clock.look());
  let failure: LockbenchError | null = null;
  try {
    await comparisonRun.run(servers);
  } catch (error) {
    if (!options.signal?.aborted) {
      if (comparisonRun.generations.length === 0 || !(error instanceof LockbenchError)) throw error;
      warn(`the comparison ended early: ${error.message}`);
      failure = error;
    }
  } finally {
    stopClock();
  }
  const disturbed = await Promise.all(servers.all.map((one) => one.disturbances()));
  const changes = [...clock.disturbances, ...disturbed.flatMap((one) => [...one.changes, ...(one.failovers ?? [])])];
  return { servers, failure, disturbances: { changes, doubts: disturbed.flatMap(({ doubts }) => doubts) } };
}

/**
 * Throws if the baseline and the candidate need different server topologies. With `--redis`, both locks must use the
 * same servers.
 */
export function refuseDifferentTopologies({
  baseline,
  candidate,
  external,
}: Pick<ComparePlan, 'baseline' | 'candidate' | 'external'>): void {
  if (external[baseline.backend] === undefined) return;
  const topologies = [baseline.topology, candidate.topology] as const;
  if (baseline.backend !== candidate.backend || topologies.some(({ kind }) => kind === 'none')) return;
  if (commonTopology(...topologies) !== null) return;
  const [a, b] = [baseline, candidate].map(describeServers);
  throw new LockbenchError(
    'BAD_PLAN',
    `the baseline and the candidate cannot use the same external servers: the baseline needs ${a}, but the candidate needs ${b}`,
    'Omit --redis, so that lockbench starts the right servers for each of them. Or compare two locks that need the same servers.',
  );
}

function clientVersions(options: CompareDocument['clientOptions']): Environment['clients'] {
  return Object.fromEntries(
    sides.flatMap((side) => {
      const { library, version } = options[side];
      return typeof library === 'string' && typeof version === 'string' ? [[library, version]] : [];
    }),
  );
}

function folderNameOf({ baseline, candidate, seed }: ComparePlan, { kind }: ExperimentOptions): string {
  return `${kind}-${kind === 'calibrate' ? baseline.name : `${baseline.name}-${candidate.name}`}-${seed}`;
}

/** Returns the smallest changes that count: those of `--against`, or else those of this machine's calibration. */
function limitsOf({ leastChange, calibrations }: ExperimentOptions, startedAt: Date) {
  if (leastChange === undefined) return floorOf(readCalibration(calibrations), environment([], {}), startedAt);
  const source = `${formatPercent(leastChange)}, the limit of --against`;
  return { throughput: leastChange, p50: leastChange, isStrict: true as const, source };
}
