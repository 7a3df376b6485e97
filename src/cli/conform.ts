/**
 * `bench conform`: tests the behaviour of a lock on real servers. For example, a lock must be free again when its lease
 * ends.
 */
import { countOf } from '../base/words.js';
import { LockbenchError, type ClientName, type LockStrategy, type StrategyPlan } from '../contract/index.js';
import { isCallsFile } from '../user-code/calls-file.js';
import { commandLine } from '../base/command-line.js';
import { installedPackage, packageVersion } from '../base/packages.js';
import { listPlugins, unknownName } from '../user-code/plugins.js';
import { shellQuoted } from '../base/shell-text.js';
import { formatMs } from '../base/units.js';
import { conform, type ConformPlan } from '../verify/conform/conform.js';
import { lockFileCases, realJobs } from '../verify/conform/lock-file.js';
import { listCases, type LockUnderTest } from '../verify/conform/types.js';
import type { ServerChoice } from '../verify/conform/case-servers.js';
import type { ConformDocument } from '../verify/conform/results.js';
import { openCatalogue } from '../plan/catalogue.js';
import { ownLockOptions, type RawOptions } from '../plan/options.js';
import { defaultValues } from '../plan/read-options.js';
import { allClients, clientsOf } from '../plan/resolve-client.js';
import { resolvePlan } from '../plan/resolve.js';
import { parseStrategies } from '../plan/strategy-text.js';
import { textOption, type Args } from './args.js';
import { givenOptions } from './make-plan.js';
import type { Progress } from './progress.js';
import { lockTestSentences } from '../reports/shared/lock-findings.js';
import { conformancePage } from '../reports/conformance/page.js';
import { chooseReports, saveAndPublish } from './write-reports.js';
import type { PrepareCommand } from './step.js';

/** Placeholder TTL, used only to validate the options. Each test case sets its own TTL. */
const planTtl = '10s';

export const prepareConformance: PrepareCommand = async (args) => {
  const reports = await chooseReports(args, false);
  const [file, ...others] = [args['strategy'] ?? []].flat().map(String);
  if (file !== undefined && others.length === 0 && isCallsFile(file))
    return (await import('./simulate.js')).prepareCalls(file, args, reports);
  const given = conformanceOptions(args);
  const wantedCases = args['case'] === undefined ? null : listOf(args['case']);
  const names = wantedCases === null ? null : await caseNames(wantedCases);
  const cases = (await listCases()).filter(({ name }) => names?.includes(name) ?? true);
  const contestants = await chosenLocks(given);
  const facts = await factsOf(given, wantedCases, contestants);
  return {
    plan: { contestants, cases: names ?? cases.map(({ name }) => name) },
    locks: contestants as readonly StrategyPlan[],
    async run(progress, interruption) {
      const found = await conform({
        contestants,
        cases: () => cases,
        lockFiles: {
          isWanted: (name) => names?.includes(name) ?? true,
          sentencesOf: lockTestSentences,
          onPhase: (text) => progress.phase(text),
        },
        servers: textOption(given, 'servers') as ServerChoice,
        image: textOption(given, 'image'),
        signal: interruption.signal,
        ...progressOf(progress),
      });
      progress.end();
      const document = { ...found, ...facts, exitCode: found.partial ? interruption.exitCode() : found.exitCode };
      return saveAndPublish(reports, conformancePage(document), document.exitCode, (text) => progress.note(text));
    },
  };
};

function conformanceOptions(args: Args): RawOptions {
  const { client } = args;
  const given = givenOptions(client === undefined ? args : { ...args, client: listOf(client) });
  if (given['servers'] === 'external')
    throw new LockbenchError(
      'BAD_ARGUMENT',
      'lockbench conform cannot use your own servers, because it stops servers and deletes all their data',
    );
  return given;
}

/** Joins the values of a repeated option with commas. */
function listOf(value: RawOptions[string]): string {
  return [value].flat().join(',');
}

/** Parses the list in `--case`. Throws if a name is unknown. */
async function caseNames(wanted: string): Promise<readonly string[]> {
  const known = [...new Set([...(await listCases()), ...lockFileCases, realJobs].map(({ name }) => name))];
  return wanted.split(',').map((name) => {
    if (known.includes(name)) return name;
    throw unknownName('test case', name, known);
  });
}

async function chosenLocks(given: RawOptions): Promise<readonly LockUnderTest[]> {
  const strategy = await expandNames([given['strategy'] ?? defaultValues.strategy].flat().map(String));
  const clients = given['client'] === undefined ? undefined : textOption(given, 'client').split(',');
  for (const one of clients ?? [])
    if (!allClients.includes(one as ClientName)) throw unknownName('client', one, allClients);
  const { nodes, replicas, servers } = given;
  const client = clients?.length === 1 ? clients[0] : undefined;
  const raw: RawOptions = { ...ownLockOptions(given), strategy, ttl: planTtl, nodes, replicas, servers, client };
  const texts = parseStrategies(strategy);
  const catalogue = await openCatalogue(raw);
  return resolvePlan(raw, catalogue, 0).strategies.flatMap((plan, i) => {
    if (plan.topology.kind === 'redis-cluster')
      throw new LockbenchError(
        'BAD_ARGUMENT',
        'lockbench conform cannot test a lock on a Redis Cluster, because it cannot inject network faults into cluster connections',
        'Test the same lock on one server, without topology=redis-cluster.',
      );
    const design =
      catalogue.files.get(texts[i].name)?.strategy ?? catalogue.strategies.find((one) => one.name === plan.name)!;
    const own = texts[i].settings.some(([key]) => key === 'client');
    const able = clientsOf(design).filter((one) => clients === undefined || clients.includes(one));
    return plan.client === null || own ? [plan] : able.map((one) => ({ ...plan, client: one }));
  });
}

/**
 * Expands two shortcuts in `--strategy`. `peers` means all installed lock libraries. `all` also includes the built-in
 * locks.
 */
async function expandNames(texts: readonly string[]): Promise<readonly string[]> {
  const known = await listPlugins<LockStrategy>('strategy');
  const ours = known.filter(({ library }) => library === undefined).map(({ name }) => name);
  const peers = known
    .filter(({ library }) => library !== undefined && installedPackage(library) !== null)
    .flatMap(({ name, options }) => ('profile' in options ? [name, `${name}@profile=default`] : [name]));
  if (texts.includes('peers') && peers.length === 0)
    throw new LockbenchError(
      'NO_LIBRARY',
      'there is nothing to test with --strategy peers, because no lock library is installed',
      'They are optional dependencies of lockbench. Install them with npm install --include=optional.',
    );
  return texts.flatMap((text) => (text === 'all' ? [...ours, ...peers] : text === 'peers' ? peers : [text]));
}

const progressMessages = 10;

function progressOf(progress: Pick<Progress, 'phase'>): Pick<ConformPlan, 'onStart' | 'onResult'> {
  let done = 0;
  let total = 0;
  return {
    onStart(count, seconds) {
      total = count;
      progress.phase(`running ${countOf(count, 'test case')} (about ${formatMs(seconds * 1000)})`);
    },
    onResult() {
      done += 1;
      if (done % Math.ceil(total / progressMessages) === 0 || done === total)
        progress.phase(`${done} of ${total} test cases finished`);
    },
  };
}

/** The npm package of each Redis client. Null if the client is part of lockbench. */
const packageOf = { ioredis: 'ioredis', 'node-redis': 'redis', pipelined: null } as const;

async function factsOf(
  given: RawOptions,
  cases: string | null,
  locksUnderTest: readonly LockUnderTest[],
): Promise<Pick<ConformDocument, 'command' | 'versions'>> {
  const { report: _, ...relevant } = given;
  const options = Object.entries({ ...relevant, ...(cases === null ? {} : { case: cases }) });
  const known = await listPlugins<LockStrategy>('strategy');
  const libraries = locksUnderTest.flatMap(({ name }) => known.find((one) => one.name === name)?.library ?? []);
  const clients = locksUnderTest.flatMap(({ client }) => client ?? []);
  const versions: Record<string, string> = { lockbench: packageVersion(), node: process.version.slice(1) };
  for (const client of clients) {
    const { [client]: name } = packageOf;
    if (name !== null) versions[client] = installedPackage(name)?.version ?? 'unknown';
  }
  for (const library of libraries) versions[library] = installedPackage(library)?.version ?? 'unknown';
  return {
    command: [
      commandLine('conform'),
      ...options.map(([name, value]) => `--${name} ${shellQuoted(String(value))}`),
    ].join(' '),
    versions,
  };
}
