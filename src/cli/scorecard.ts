/**
 * `bench scorecard`: tests several locks with faults such as a server crash, shows which faults break which lock, and
 * recommends a lock.
 */
import { join } from 'node:path';
import { LockbenchError, exitCodes, type Plan, type StrategyPlan } from '../contract/index.js';
import { hostKindOf } from '../backends/open-servers.js';
import { commandLine } from '../base/command-line.js';
import { wallClock } from '../base/clock.js';
import { omit } from '../base/omit.js';
import { missingLibrary } from '../base/packages.js';
import { freshSeed } from '../base/random.js';
import { openCatalogue, type Catalogue } from '../plan/catalogue.js';
import { optionsOf } from '../plan/command-options.js';
import { ownLockOptions, type RawOptions } from '../plan/options.js';
import { resolvePlan } from '../plan/resolve.js';
import { isPath, parseStrategies, strategyText } from '../plan/strategy-text.js';
import { scorecardPage } from '../reports/scorecard/page.js';
import { environment } from '../measure/run/environment.js';
import { knownDesignFor, testKnownLock } from '../scorecard/known-lock.js';
import { isSimulated } from '../scorecard/simulated-cell.js';
import { shortagesOf } from '../scorecard/load-limits.js';
import { runScorecard, scorecardFile, type ScorecardOptions } from '../scorecard/scorecard.js';
import { readFinishedTests } from '../stored/scorecard.js';
import { exitCodeOf } from '../scorecard/exit-code.js';
import { eventTestsOf, gatingFaults, testsOf } from '../scorecard/tests.js';
import { textOption, type Args } from './args.js';
import { givenOptions } from './make-plan.js';
import { loadOfBenchmark } from '../scorecard/benchmark.js';
import { replayLines } from '../rules/replay-text.js';
import { benchmarkOptionsOf, benchmarkPlanOf, loadOf, writeCode } from './scorecard-options.js';
import { chooseReports, saveAndPublish } from './write-reports.js';
import { prepareRun } from './run.js';
import { prepareSimulation } from './simulate.js';
import type { PrepareCommand, PreparedCommand } from './step.js';
import { RunStore } from '../measure/record/run-folder.js';
import { shellQuoted } from '../base/shell-text.js';

/** The locks that are tested by default. */
const usual = [
  'single',
  'failover-sentinel',
  'redlock',
  'redlock-fenced',
  'postgres',
  'postgres-lease',
  'etcd',
  'zookeeper',
];

/** `bench scorecard --full` saves the result of each finished test in this file, in the results folder. */
const finishedTests = 'scorecard-full.json';

export const prepareScorecard: PrepareCommand = async (args, onPhase) => {
  const [, file] = args._;
  const given = givenOptions(args);
  const isFull = args['full'] === true;
  const explained = typeof args['explain'] === 'string' ? args['explain'] : null;
  if (explained === null) refuseOthers(given, file);
  const chosen = explained === null ? strategiesOf(file, given) : [lockAndFault(explained)[0]];
  const reports = await chooseReports(args, false);
  const own = ownLockOptions(given);
  const ofTraffic = { load: given['load'], columns: given['columns'], where: given['where'], hold: given['hold'] };
  const withTraffic = await openCatalogue({ ...ofTraffic, ...(chosen !== null && { ...own, strategy: chosen }) });
  // Every plan from a catalogue with a file would replay it.
  const catalogue = omit(withTraffic, 'trafficFile');
  if (explained !== null) return prepareExplanation(explained, catalogue, args, onPhase);
  const strategies = chosen ?? (isFull ? installedLocks(catalogue) : usual);
  // Check the names of the locks before any server starts. `resolvePlan` throws if a name is wrong.
  const { strategies: locks } = resolvePlan({ ...own, strategy: strategies }, catalogue, 0);
  const ofBenchmark = benchmarkOptionsOf(given, withTraffic.trafficFile !== undefined);
  const load = ofBenchmark === null ? loadOf(args, (options) => resolvePlan(options, catalogue, 0)) : null;
  const isImpossible = load !== null && shortagesOf(load).length > 0;
  const seed = freshSeed();
  const resolve = (options: RawOptions, from: Catalogue = catalogue): Plan => ({
    ...resolvePlan({ ...options, ...(isOwn(options['strategy']) ? own : {}) }, from, seed),
    // Most faults cannot hit a container, and its latency would distort the comparison of the locks.
    servers: 'process',
  });
  const benchmark =
    ofBenchmark &&
    benchmarkPlanOf({ ...ofBenchmark, strategy: strategies }, (options) => resolve(options, withTraffic));
  const out = textOption(given, 'out');
  const finished = isFull ? join(out, finishedTests) : null;
  const plan = { strategies, trials: Number(given['trials'] ?? 1), full: isFull, ...(load === null ? {} : { load }) };
  return {
    plan: { ...plan, ...(benchmark && { benchmark: loadOfBenchmark(benchmark) }) },
    locks,
    async run(progress, interruption) {
      if (!isImpossible) await requireServers(file === undefined ? locks : locks.slice(0, 1));
      if (benchmark?.replay) progress.header(replayLines(benchmark.replay));
      const startedAt = wallClock();
      const store = RunStore.named(out, 'scorecard', startedAt, (text) => progress.note(text));
      const tested = isImpossible ? [] : strategies;
      const design =
        file === undefined || given['strategy'] !== undefined || isImpossible ? null : knownDesignFor(locks[0]);
      const options: ScorecardOptions = {
        ...plan,
        strategies: tested,
        withEvents: design === null ? tested : tested.slice(0, 1),
        load,
        faults: catalogue.faults,
        benchmark,
        resolve,
        writeCode: (design, settings) => writeCode(store.where, design, settings, seed),
        out: store.where,
        finished: readFinishedTests(finished),
        startedAt,
        observer: progress,
        signal: interruption.signal,
      };
      const measured = await runScorecard(options);
      const known = design === null ? undefined : await testKnownLock(design, measured, options);
      const card = { ...measured, partial: interruption.signal.aborted, ...(known && { known }) };
      progress.end();
      if (finished !== null)
        progress.note(
          card.partial
            ? `completed tests are saved in ${finished}. To resume, run the same command again`
            : `the results are saved in ${finished}. To measure everything again, delete this file`,
        );
      const { cpu, cores, node } = environment([], {});
      const exitCode = card.partial
        ? interruption.exitCode()
        : isImpossible
          ? exitCodes.threshold
          : exitCodeOf(card, file);
      store.writeJson(scorecardFile, { ...card, exitCode });
      const page = scorecardPage({ ...card, exitCode }, exitCode, `${cores} cores, ${cpu}, Node ${node}.`, store.where);
      return saveAndPublish(reports, page, exitCode, (text) => progress.note(text));
    },
  };
};

/** Rejects with the way to install a server if none of these locks has its server on this machine. */
async function requireServers(locks: readonly StrategyPlan[]): Promise<void> {
  await Promise.any(locks.map(({ backend }) => hostKindOf(backend, 'process'))).catch(({ errors }: AggregateError) => {
    throw errors[0];
  });
}

function isOwn(strategy: RawOptions[string]): boolean {
  return parseStrategies([strategy].flat().map(String)).some(({ name }) => isPath(name));
}

/** Options that describe the servers of the user's own lock. */
const serverOptions = ['topology', 'nodes', 'replicas'];

/** Throws if the user set a benchmark option that the scorecard does not support. */
function refuseOthers(given: RawOptions, file: string | undefined): void {
  const own = optionsOf('scorecard');
  const others = Object.keys(given).filter(
    (name) => !Object.hasOwn(own, name) || (file === undefined && serverOptions.includes(name)),
  );
  if (others.length === 0) return;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `the scorecard does not support ${others.map((name) => `--${name}`).join(' and ')}`,
    others.every((name) => serverOptions.includes(name))
      ? "Put lock options after the lock's name, such as --strategy redlock@nodes=3."
      : `Each scorecard column has a fixed setup. To test your own setup, run a benchmark: ${benchmarkWith(given, file)}`,
  );
}

function benchmarkWith(given: RawOptions, file: string | undefined): string {
  const options = { ...given, strategy: [file ?? [], given['strategy'] ?? []].flat().join() || 'redlock' };
  const words = Object.entries(options).flatMap(([name, values]: [string, unknown]) =>
    [values]
      .flat()
      .map((value) =>
        typeof value === 'boolean' ? `--${value ? '' : 'no-'}${name}` : `--${name} ${shellQuoted(String(value))}`,
      ),
  );
  return commandLine(words.join(' '));
}

/** Returns the locks that the user chose, or null if the user chose none. */
function strategiesOf(file: string | undefined, given: RawOptions): readonly string[] | null {
  const { strategy: chosen } = given;
  const settings = serverOptions.flatMap((name) => (given[name] === undefined ? [] : `${name}=${String(given[name])}`));
  // --topology, --nodes and --replicas apply only to the user's lock. The other locks keep their defaults.
  const own = file === undefined || settings.length === 0 ? file : `${file}@${settings.join(',')}`;
  const others = chosen === undefined ? null : parseStrategies([chosen].flat().map(String)).map(strategyText);
  const locks = own === undefined ? others : [own, ...(others ?? ['single', 'etcd'])];
  if (!locks?.some(isOwn)) return locks;
  // The verdict is about the first row, and a user's lock is always compared with `single`.
  return [...new Set([...locks.filter(isOwn), ...locks, 'single'])];
}

/** Returns all installed locks, the common ones first. The order breaks ties when the fastest lock is recommended. */
function installedLocks({ strategies }: Catalogue): readonly string[] {
  const installed = strategies.flatMap((lock) => (lock.topology === 'none' || missingLibrary(lock) ? [] : lock.name));
  return [...usual.filter((name) => installed.includes(name)), ...installed.filter((name) => !usual.includes(name))];
}

/**
 * Prepares `bench scorecard --explain redlock:clock-jump`. This command tests one lock with one fault and prints the
 * full report.
 */
function prepareExplanation(
  text: string,
  catalogue: Catalogue,
  args: Args,
  onPhase: (text: string) => void,
): Promise<PreparedCommand> {
  const [strategy, name] = lockAndFault(text);
  // The user can name a fault, or a group of faults, such as "clock-jumps".
  const names = gatingFaults.get(name) ?? [name];
  if (!catalogue.faults.some((fault) => names.includes(fault.name)))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--explain: got ${JSON.stringify(text)}, expected a lock and a fault, such as redlock:clock-jump`,
      `The faults are ${catalogue.faults.map((one) => one.name).join(', ')}.`,
    );
  const own = ownLockOptions(args);
  const planner = {
    faults: catalogue.faults,
    trials: 1,
    resolve: (raw: RawOptions) => resolvePlan({ ...own, ...raw }, catalogue, 0),
  };
  const test =
    testsOf(strategy, [names], planner.faults, planner.resolve, 1).at(0) ??
    eventTestsOf(strategy, planner).find(({ fault }) => names.includes(fault));
  if (test === undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `the fault ${names.join(' or ')} does not apply to ${strategy}`,
      `To see which servers each fault needs: ${commandLine('list faults')}`,
    );
  const { explain: _, ...others } = args;
  const { lock, fault, plan, options } = test;
  return test.event === undefined && isSimulated(plan.strategies[0], fault)
    ? prepareSimulation({ ...others, _: ['simulate', lock], fault } as Args, onPhase)
    : prepareRun({ ...others, ...options, _: [], strategy: [lock], verbose: true } as Args, onPhase);
}

/** Splits text such as `redlock:clock-jump`. The name of a lock can be a path that contains a colon. */
function lockAndFault(text: string): readonly [strategy: string, fault: string] {
  const [, strategy, fault] = /^(.*):(.*)$/.exec(text) ?? [text, text, ''];
  return [strategy, fault];
}
