import { resolve } from 'node:path';
import type { Fault, LoadShape, LockStrategy, Workload } from '../contract/index.js';
import { choosePlugins, listPlugins, type Named, type PluginKind } from '../base/plugins.js';
import { parseFault } from './resolve-faults.js';
import { Problems } from './problems.js';
import { defaultValues, readOptions, type GivenOptions } from './read-options.js';
import type { RawOptions } from './options.js';
import { describeStrategyFile, type StrategyDescription } from './strategy-file.js';
import { isCommand, isPath, parseStrategies } from './strategy-text.js';

export interface Catalogue {
  readonly strategies: readonly LockStrategy[];
  /** Locks from the user's own files. The key is the path as the user typed it. */
  readonly files: ReadonlyMap<string, { readonly file: string; readonly strategy: StrategyDescription }>;
  readonly workloads: readonly Workload[];
  readonly shapes: readonly LoadShape[];
  readonly faults: readonly Fault[];
}

export async function openCatalogue(raw: RawOptions = {}): Promise<Catalogue> {
  return loadCatalogue(parseOptions(raw), listPlugins);
}

/**
 * Loads only the plug-ins and files that the options name. If a name is unknown, loads all plug-ins of that kind, so
 * that the error message can suggest a similar name.
 */
export async function catalogueFor(raw: RawOptions): Promise<Catalogue> {
  const own = parseOptions(raw);
  const options = { ...defaultValues, ...own };
  const strategies = parseStrategies(options.strategy).map(({ name }) => name);
  const names: Partial<Record<PluginKind, readonly string[]>> = {
    strategy: strategies.filter((name) => !isPath(name)),
    workload: [options.workload],
    fault: options.fault.map(parseFault).flatMap((fault) => ('name' in fault ? [fault.name] : [])),
  };
  return loadCatalogue(own, (kind) => {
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
  plugins: <T extends Named>(kind: PluginKind) => Promise<T[]>,
): Promise<Catalogue> {
  const files = new Map<string, { file: string; strategy: StrategyDescription }>();
  const texts = parseStrategies(options.strategy ?? []).filter(({ name }) => isPath(name));
  for (const path of new Set(texts.map(({ name }) => name))) {
    const file = isCommand(path) ? path : resolve(path);
    const textsOfPath = texts.filter(({ name }) => name === path);
    files.set(path, {
      file,
      strategy: await describeStrategyFile({ path, file, texts: textsOfPath, given: options }),
    });
  }
  const [strategies, workloads, shapes, faults] = await Promise.all([
    plugins<LockStrategy>('strategy'),
    plugins<Workload>('workload'),
    plugins<LoadShape>('load shape'),
    plugins<Fault>('fault'),
  ]);
  return { strategies, files, workloads, shapes, faults };
}
