import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  LockbenchError,
  type Addresses,
  type Fault,
  type LoadShape,
  type AdapterStrategy,
  type Plan,
  type StrategyPlan,
  type Workload,
} from '../contract/index.js';
import { choosePlugins, listPlugins, type Named, type PluginKind } from '../user-code/plugins.js';
import { parseFault, type ChosenFault } from './resolve-faults.js';
import { Problems } from './problems.js';
import { defaultValues, readOptions, type GivenOptions } from './read-options.js';
import type { RawOptions } from './options.js';
import { inspectFile, type OwnFile } from './inspect-file.js';
import { fileKey, isCommand, isPath, parseStrategies } from './strategy-text.js';
import { loadAppPart } from '../user-code/app-parts.js';
import { isCallsFile } from '../user-code/calls-file.js';
import { commandLine } from '../base/command-line.js';
import { shellQuoted } from '../base/shell-text.js';
import type { TrafficFile } from '../rules/replay.js';
import { readTrafficFile } from '../user-code/traffic/traffic-file.js';

/** The steps of planning that only application tests have. */
export interface AppPlanning {
  /** Returns the options whose defaults differ from those of a lock. */
  defaults(given: GivenOptions, catalogue: Catalogue): GivenOptions;
  strategy(path: string, given: GivenOptions, catalogue: Catalogue): StrategyPlan;
  /** Refuses the options that only locks support. */
  check(
    strategies: readonly StrategyPlan[],
    given: GivenOptions,
    raw: RawOptions,
    faults: readonly ChosenFault[],
    external: Addresses,
    problems: Problems,
  ): void;
  /** Returns the settings that a comparison of several application tests adds. */
  comparisonSettings(
    strategies: readonly StrategyPlan[],
    given: GivenOptions,
  ): Pick<Plan, 'comparesApps' | 'postgresPersistence'>;
}

export interface Catalogue {
  readonly strategies: readonly AdapterStrategy[];
  /** The user's own locks, by file path and optional git revision, such as `./lock.mjs@git=main`. */
  readonly files: ReadonlyMap<string, OwnFile>;
  /** The files with the calls of an app, by their path as the user has typed it. */
  readonly callsFiles: ReadonlySet<string>;
  /** Missing if `callsFiles` is empty. */
  readonly apps?: AppPlanning;
  readonly workloads: readonly Workload[];
  readonly shapes: readonly LoadShape[];
  readonly faults: readonly Fault[];
  /** Only set for `--load FILE`. */
  readonly trafficFile?: TrafficFile;
}

/** @param takesCalls True if `--strategy` may name a file with the calls of an app */
export async function openCatalogue(raw: RawOptions = {}, takesCalls = false): Promise<Catalogue> {
  return loadCatalogue(parseOptions(raw), takesCalls, listPlugins);
}

/**
 * Loads only the plug-ins and files that appear in the options. For an unknown name, it loads all plug-ins of that
 * kind, so that the error message can suggest a similar name.
 */
export async function catalogueFor(raw: RawOptions, takesCalls = false): Promise<Catalogue> {
  const own = parseOptions(raw);
  const options = { ...defaultValues, ...own };
  const strategies = parseStrategies(options.strategy).map(({ name }) => name);
  const names: Partial<Record<PluginKind, readonly string[]>> = {
    strategy: strategies.filter((name) => !isPath(name)),
    workload: [options.workload],
    fault: options.fault.map(parseFault).flatMap((fault) => ('name' in fault ? [fault.name] : [])),
  };
  return loadCatalogue(own, takesCalls, (kind) => {
    const named = names[kind];
    return named === undefined ? listPlugins(kind) : choosePlugins(kind, named);
  });
}

/** Returns the parsed options. Errors are ignored here, because `resolvePlan` reports them later. */
function parseOptions(raw: RawOptions): GivenOptions {
  return readOptions(raw, new Problems());
}

async function loadCatalogue(
  options: GivenOptions,
  takesCalls: boolean,
  plugins: <T extends Named>(kind: PluginKind) => Promise<T[]>,
): Promise<Catalogue> {
  const files = new Map<string, OwnFile>();
  const paths = parseStrategies(options.strategy ?? []).filter(({ name }) => isPath(name));
  const callsFiles = new Set(
    paths.map(({ name }) => name).filter((path) => !isCommand(path) && isCallsFile(resolve(path))),
  );
  if (!takesCalls) refuseCalls([...callsFiles]);
  const texts = paths.filter(({ name }) => !callsFiles.has(name));
  for (const key of new Set(texts.map(fileKey))) {
    const same = texts.filter((text) => fileKey(text) === key);
    files.set(key, await inspectFile(same, options));
  }
  const [strategies, workloads, shapes, faults] = await Promise.all([
    plugins<AdapterStrategy>('strategy'),
    plugins<Workload>('workload'),
    plugins<LoadShape>('load shape'),
    plugins<Fault>('fault'),
  ]);
  const { load = '', columns, where } = options;
  const isFile = !shapes.some(({ name }) => name === load) && (/[./\\]/.test(load) || existsSync(load));
  const traffic = isFile && {
    trafficFile: readTrafficFile(load, { columns, where, hasHold: options.hold !== undefined }),
  };
  const apps = callsFiles.size > 0 && { apps: await loadAppPart<AppPlanning>('plan') };
  return { strategies, files, callsFiles, ...apps, workloads, shapes, faults, ...traffic };
}

/** Throws if a command that needs locks has got application tests. */
export function refuseCalls(paths: readonly string[]): void {
  if (paths.length === 0) return;
  const [path] = paths;
  const loadTest = commandLine(`--strategy ${shellQuoted(paths.join())}`);
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `${path} is an application test, but this command needs a lock`,
    paths.length > 1
      ? `To compare application tests: ${loadTest}`
      : `Run it with ${commandLine(`simulate ${shellQuoted(path)}`)}, or load-test it with ${loadTest}`,
  );
}
