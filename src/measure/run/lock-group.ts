/** Divides a run into groups of locks that are measured together, and starts the servers of a group. */
import { describeServers } from '../../backends/describe-servers.js';
import { withHeartbeat } from '../../base/heartbeat.js';
import { seededRandom, shuffled } from '../../base/random.js';
import type { CallsRun, Plan, StrategyPlan } from '../../contract/index.js';
import type { Observer } from '../../base/observer.js';
import { formatSettingMs } from '../../base/units.js';
import { lockLabelOf } from '../../rules/failover-runs.js';
import { ownLeaseText } from '../../rules/lease-text.js';
import { backendsOfApp } from '../../rules/subject.js';
import { isConcurrent } from '../../rules/waiting-load.js';
import { killWorkers, startWorkers, type StartedWorker } from '../worker/start-workers.js';
import type { AppSteps, AppTests } from './app-steps.js';
import type { Rounds } from './conclude.js';
import { allRoundsOf, noRounds } from './lock-rounds.js';
import { withGrantedLeases } from './granted-lease.js';
import { refuseOpenQuestions } from './open-questions.js';
import type { Run } from './open-run.js';
import { testOwnLocks, withTest, type LockTests } from './own-locks.js';
import { placeLocks, provisionAll, type LockUnderTest, type ServersInUse } from './servers-in-use.js';
import { roundPlanOf } from '../../rules/round-plan.js';

/** Locks whose servers run at the same time. */
export interface LockGroup {
  readonly strategies: readonly StrategyPlan[];
  /** The number of the repetition (`--repeat`) that this group belongs to, starting at 1. */
  readonly repeat: number;
}

export interface StartedGroup extends LockGroup {
  readonly servers: ServersInUse;
  readonly locks: readonly LockUnderTest[];
  /** The first set of workers, with one array for each lock. */
  readonly firstWorkers: readonly (readonly StartedWorker[])[];
  stop(): Promise<void>;
}

/** A run of at least this many ms prints the path of `seconds.csv`, so that the user can watch that file. */
const longRunMs = 30_000;

/**
 * Simulates each application test of a comparison, to find its race conditions. Returns those results together with the
 * earlier ones in `known`. Other kinds of run simulate nothing here.
 */
export async function simulateApps({ context, hosts }: Run, known: AppTests): Promise<AppTests> {
  const { plan, observer, apps } = context;
  if (apps === undefined || plan.comparesApps !== true) return known;
  // `hostFor` throws if a server is not installed. Call it first, because the simulation would swallow that error and
  // only report "not tested".
  await Promise.all(backendsOfApp(plan.strategies[0]).map((backend) => hosts.hostFor(backend)));
  return withHeartbeat(observer, (beating) => apps.simulate(known, beating));
}

/**
 * Splits the locks into groups that share their servers. Normally there is one group. With faults, each lock runs
 * alone, because a fault would hit the other locks too. Each application test runs alone, because it needs its own
 * data.
 */
export function groupsOf(
  { seed, strategies, repeat: repeats, faults, comparesApps }: Plan,
  tests: AppTests,
): readonly LockGroup[] {
  // An application test that could not be simulated may be broken. Measure it first, so that the run fails early.
  const isUntested = ({ label }: StrategyPlan): number => Number(tests.get(label)?.whyUntested != null);
  return Array.from({ length: repeats }, (_, at) => at + 1).flatMap((repeat) => {
    if (faults.length === 0 && comparesApps !== true) return [{ strategies, repeat }];
    const order = repeats > 1 ? shuffled(strategies, seededRandom(seed, `order of round ${repeat}`)) : strategies;
    const checked = repeat === 1 ? order.toSorted((a, b) => isUntested(b) - isUntested(a)) : order;
    return checked.map((strategy) => ({ strategies: [strategy], repeat }));
  });
}

/** Starts the servers of a group, and its first set of workers at the same time. Returns null after Ctrl-C. */
export async function startServers(run: Run, group: LockGroup): Promise<StartedGroup | null> {
  const { plan, faults, signal, observer, machines, apps } = run.context;
  const { strategies } = group;
  if (signal.aborted) return null;
  const firstWorkers = strategies.map((strategy) =>
    startWorkers(roundPlanOf(plan, plan.measurements[0].name, strategy), strategy, machines),
  );
  let servers: ServersInUse | null = null;
  let locks: readonly LockUnderTest[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(firstWorkers.map(killWorkers));
    await Promise.all(locks.map(({ serverLinks }) => serverLinks.close()));
    await servers?.stop();
    apps?.close();
  };
  try {
    await run.hostsReady;
    signal.throwIfAborted();
    const needed = apps ? 'starting its servers' : serversText(strategies, run.hosts);
    if (needed !== '') observer.phase(`${labelsOf(group)}: ${needed}`);
    servers = await provisionAll(run.hosts, strategies, faults, plan.zonesMs, isConcurrent(plan));
    locks = await placeLocks(plan, strategies, servers, faults);
    return { ...group, servers, locks, firstWorkers, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Returns text such as "starting 5 independent Redis servers". Empty if no servers are needed. */
function serversText(strategies: readonly StrategyPlan[], hosts: Run['hosts']): string {
  const used = strategies.filter(({ topology }) => topology.kind !== 'none');
  const listed = (verb: string, isExternal: boolean): string[] => {
    const texts = used.filter(({ backend }) => hosts.isExternal(backend) === isExternal).map(describeServers);
    return texts.length === 0 ? [] : [`${verb} ${[...new Set(texts)].join(', ')}`];
  };
  return [...listed('starting', false), ...listed('connecting to', true)].join(', ');
}

function prepareApp(
  apps: AppSteps,
  { locks: [{ strategy, servers }], servers: { second } }: StartedGroup,
): Promise<CallsRun> {
  return apps.prepare(strategy, {
    [strategy.backend]: servers.endpoints[0],
    ...(second && { [second.backend]: second.servers.endpoints[0] }),
  });
}

const labelsOf = ({ strategies }: LockGroup): string => strategies.map(({ label }) => label).join(', ');

export function testLocks({ context, options }: Run, { locks }: StartedGroup, known: LockTests): Promise<LockTests> {
  const { plan, observer, signal } = context;
  return withHeartbeat(observer, (beating) => testOwnLocks(plan, locks, known, beating, signal, options));
}

/** Prints the lease of an adapter if it is not the TTL that the first lines have announced. */
function announceLease(plan: Plan, strategy: StrategyPlan, observer: Observer): void {
  const phase = plan.measurements.findLast(({ name }) => name !== 'late') ?? plan.measurements[0];
  const { ttlMs, givenTtlMs, longestLeaseMs, durationMs } = roundPlanOf(plan, phase.name, strategy);
  if (givenTtlMs === undefined) return;
  const longer = durationMs > phase.windowMs ? `, so the measurement takes ${formatSettingMs(durationMs)}` : '';
  observer.event?.(
    `${strategy.label}: uses its ${ownLeaseText(strategy, ttlMs, longestLeaseMs)} instead of the TTL${longer}`,
  );
}

/** Searches the user's own locks for bugs, and adds what the workers must know about each lock to its settings. */
export async function prepareLocks(
  run: Run,
  group: StartedGroup,
  earlier: Pick<Rounds, 'lockTests' | 'evaluated'>,
): Promise<{ readonly locks: readonly LockUnderTest[]; readonly lockTests: LockTests }> {
  const { context, options, clock } = run;
  const { plan, observer, signal, store, apps } = context;
  signal.throwIfAborted();
  const prepared = apps && { callsRun: await prepareApp(apps, group) };
  const tests = options.searches === false ? earlier.lockTests : await testLocks(run, group, earlier.lockTests);
  const lockTests = await withGrantedLeases(run, group.locks, tests);
  const earlyEnd = plan.abortOnFail ? await import('./early-end.js') : null;
  const locks = group.locks.map((lock) => {
    const strategy = { ...withTest(lock.strategy, lockTests), ...prepared };
    const test = lockTests.get(lockLabelOf(strategy));
    if (test !== undefined) refuseOpenQuestions(plan, strategy, test);
    announceLease(plan, strategy, observer);
    const rounds = allRoundsOf(earlier.evaluated.get(strategy.label) ?? noRounds);
    return { ...lock, strategy, doubleGrantLimit: earlyEnd?.doubleGrantLimit(plan, strategy, rounds) ?? Infinity };
  });
  const isLong = plan.operations === null && plan.durationMs >= longRunMs;
  if (isLong) observer.event?.(`writing per-second metrics to ${store.where}/seconds.csv`);
  clock.finished('setup');
  observer.phase(`${labelsOf(group)}: measuring`);
  return { locks, lockTests };
}

/** Prints and returns the reason if `--abort-on-fail` ends the run after this group. Otherwise returns null. */
export async function whyToEndEarly(
  { context }: Run,
  group: LockGroup,
  remaining: readonly LockGroup[],
  records: Rounds & { readonly reachedLimit: boolean },
): Promise<string | null> {
  const { plan, signal, observer } = context;
  // In a ramp, a missed threshold stops only the lock that missed it.
  if (!plan.abortOnFail || signal.aborted || plan.rampToHz !== undefined) return null;
  if (remaining.length === 0 && !records.reachedLimit) return null;
  const [{ resultOf }, { whyHopeless }] = await Promise.all([import('./conclude.js'), import('./early-end.js')]);
  const skipped = remaining.flatMap(({ strategies, repeat }) => strategies.map(({ label }) => ({ label, repeat })));
  for (const strategy of group.strategies)
    for (const resultSoFar of resultOf(context, records, strategy, null)) {
      const why = whyHopeless(plan, strategy, resultSoFar, skipped);
      if (why === null) continue;
      observer.note(why);
      return why;
    }
  return null;
}
