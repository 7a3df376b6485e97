/** The first step of a benchmark, and what happens if a later step fails. */
import { ServerHosts } from '../../backends/open-servers.js';
import { wallClock, yieldTurn } from '../../base/clock.js';
import { silent } from '../../base/observer.js';
import { keysOfRun } from '../../base/run-keys.js';
import { explainSystemError } from '../../base/system-errors.js';
import { isTempFolderInMemory } from '../../base/temp-folder.js';
import { LockbenchError, type LoadShape, type Plan, type Workload } from '../../contract/index.js';
import { faultsOf, refuseForeignServers } from '../../faults/shared/fault-needs.js';
import { runsOfPlan } from '../../rules/failover-runs.js';
import { appSubject, subjectOf, type Subject } from '../../rules/subject.js';
import { loadAppPart } from '../../user-code/app-parts.js';
import { loadPlugin } from '../../user-code/plugins.js';
import { RunStore } from '../record/run-folder.js';
import type { BenchmarkContext } from './round-spec.js';
import { RunClock } from './run-clock.js';
import type { BenchmarkOptions } from './run-options.js';
import type { OpenAppSteps } from './app-steps.js';

/** Everything that the steps of one benchmark share. */
export interface Run {
  /**
   * The plan as it is stored. The workers use `context.plan` instead, which also has a key prefix, and lists each
   * variant of a failover test as a separate strategy.
   */
  readonly storedPlan: Plan;
  readonly options: BenchmarkOptions;
  readonly context: BenchmarkContext;
  readonly hosts: ServerHosts;
  /**
   * Resolves when servers can be started. Rejects if a server program is not installed, or if a fault would hit the
   * user's own server.
   */
  readonly hostsReady: Promise<void>;
  readonly subject: Subject;
  readonly clock: RunClock;
  readonly startedAt: Date;
  readonly warnings: readonly string[];
  /** Prints a warning, and adds it to `warnings`. */
  readonly warn: (text: string) => void;
}

/** Creates the folder of a run, and loads its plug-ins. The caller must close `hosts`. */
export async function openRun(given: Plan, options: BenchmarkOptions): Promise<Run> {
  const observer = options.observer ?? silent;
  const startedAt = wallClock();
  const warnings = [...(options.warnings ?? [])];
  const warn = (text: string): void => {
    warnings.push(text);
    observer.note(text);
  };
  const { out, folderName } = options;
  const store =
    folderName === undefined ? RunStore.create(out, given, startedAt, warn) : RunStore.inside(out, folderName, warn);
  store.writeJson('plan.json', given);
  const keys = keysOfRun(given.strategies, given.keyPrefix);
  const plan = { ...given, strategies: runsOfPlan(given), keyPrefix: keys.keyPrefix };
  const signal = options.signal ?? new AbortController().signal;
  const subject = subjectOf(plan.strategies[0]);
  const openApps = subject === appSubject && (await loadAppPart<OpenAppSteps>('run'));
  const context: BenchmarkContext = {
    plan,
    store,
    observer,
    signal,
    workload: await loadPlugin<Workload>('workload', given.workload),
    shape: await loadPlugin<LoadShape>('load shape', given.load),
    faults: await faultsOf(given),
    watch: { isNeeded: false },
    machines: options.machines ?? null,
    ...(openApps && { apps: openApps(plan, observer, signal) }),
  };
  const { servers, image, persistence, postgresPersistence } = given;
  const needsProcesses = 'zonesMs' in given || context.faults.some(({ needs }) => needs.ownServers === true);
  const kind = servers === 'auto' && needsProcesses ? 'process' : servers;
  const external = options.external ?? given.external;
  const settings = { kind, image, persistence, postgresPersistence, ...keys, note: warn, external, clients: given };
  const hosts = new ServerHosts(settings);
  if (postgresPersistence !== undefined && isTempFolderInMemory())
    warn('the temporary folder is in memory, so fsync costs PostgreSQL nothing. Set TMPDIR to a folder on a disk');
  const clock = new RunClock(plan);
  const { faults } = context;
  const hostsReady = hosts.all(plan.strategies).then((all) => refuseForeignServers(all, faults, 'zonesMs' in plan));
  // The promise can reject before a later step awaits it, which Node.js would report as an unhandled rejection.
  hostsReady.catch(() => {});
  return { storedPlan: given, options, context, hosts, hostsReady, subject, clock, startedAt, warnings, warn };
}

/**
 * Returns the error that ended a run, so that the partial result can report it. Returns null after Ctrl-C. Throws the
 * error if nothing was measured, or if it is a bug in lockbench.
 */
export async function failureOf(
  { context, warn }: Run,
  cause: unknown,
  isEmpty: boolean,
): Promise<LockbenchError | null> {
  // Ctrl-C also kills the child processes, and their errors can arrive before the signal. Wait for the signal handler.
  await yieldTurn();
  if (context.signal.aborted) return null;
  const error = explainSystemError(cause);
  if (isEmpty) context.store.discard();
  if (isEmpty || !(error instanceof LockbenchError)) throw error;
  warn(`the run ended early: ${error.message}`);
  return error;
}
