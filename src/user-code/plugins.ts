/**
 * Finds and loads plug-ins, such as faults and reporters. A plug-in is a file with a default export. The name of the
 * file is also the name of the plug-in.
 */
import { readdir } from 'node:fs/promises';
import { basename } from 'node:path';
import {
  LockbenchError,
  type BackendName,
  type LockModule,
  type AdapterStrategy,
  type StrategyDefinition,
  type StrategyPlan,
} from '../contract/index.js';
import { importPlugin, lockModuleIn, lockModuleOf, nameOfFile } from './lock-file.js';
import { completeStrategy } from './user-strategy.js';

export interface Named {
  readonly name: string;
}

const folders = {
  strategy: [new URL('../../strategies/', import.meta.url), new URL('../../strategies/libraries/', import.meta.url)],
  workload: [new URL('../measure/workloads/', import.meta.url)],
  'load shape': [new URL('../measure/worker/load/', import.meta.url)],
  check: [new URL('../verify/checks/', import.meta.url)],
  reporter: [new URL('../reports/', import.meta.url)],
  scenario: [new URL('../../bench/scenarios/', import.meta.url)],
  fault: [new URL('../faults/', import.meta.url)],
  'conformance case': [new URL('../verify/conform/cases/', import.meta.url)],
} as const;

export type PluginKind = keyof typeof folders;

/** Returns all plug-ins of one kind, sorted by name. The type `T` is not checked at run time. */
export async function listPlugins<T extends Named>(kind: PluginKind): Promise<T[]> {
  return pluginsIn<T>(kind, await filesOf(kind));
}

/**
 * Returns the plug-ins with these names. If a name is unknown, returns all plug-ins, so that the error message can list
 * the known names.
 */
export async function choosePlugins<T extends Named>(kind: PluginKind, names: readonly string[]): Promise<T[]> {
  const files = await filesOf(kind);
  const chosen = await pluginsIn<T>(
    kind,
    files.filter(({ file }) => names.includes(nameOfFile(file))),
  );
  const allThere = names.every((name) => chosen.some((plugin) => plugin.name === name));
  return allThere ? chosen : pluginsIn<T>(kind, files);
}

export async function loadPlugin<T extends Named>(kind: PluginKind, name: string): Promise<T> {
  const found = await choosePlugins<T>(kind, [name]);
  const plugin = found.find((candidate) => candidate.name === name);
  if (plugin !== undefined) return plugin;
  throw unknownName(
    kind,
    name,
    found.map((candidate) => candidate.name),
  );
}

interface PluginFile {
  readonly folder: URL;
  readonly file: string;
}

async function filesOf(kind: PluginKind): Promise<readonly PluginFile[]> {
  const listed = await Promise.all(
    folders[kind].map(async (folder) => (await readdir(folder)).map((file) => ({ folder, file }))),
  );
  return listed.flat().filter(({ file }) => file.endsWith('.js') && !/(^|\.)test(ing)?\.js$/.test(file));
}

/**
 * Cache of imported modules. After a module hook is registered, even a repeated `import()` is slow, because the hook
 * runs in another thread.
 */
const imported = new Map<string, unknown>();

async function importOnce(url: string): Promise<unknown> {
  if (!imported.has(url)) imported.set(url, await import(url));
  return imported.get(url);
}

async function pluginsIn<T extends Named>(kind: PluginKind, files: readonly PluginFile[]): Promise<T[]> {
  const loaded = await Promise.all(
    files.map(async ({ folder, file }) => {
      const module = (await importOnce(new URL(file, folder).href)) as { default?: T };
      return module.default === undefined ? [] : [named(kind, file, module.default)];
    }),
  );
  return loaded.flat().sort((a, b) => (a.name < b.name ? -1 : 1));
}

const lockModules = new URL('../../strategies/shared/lock-module.js', import.meta.url).href;

/**
 * Loads a plug-in from a file in any folder. For a lock in another language, `file` can be a command, such as
 * "exec:python3 our_lock.py".
 */
export async function loadPluginFile<T extends Named>(kind: PluginKind, file: string): Promise<T> {
  const plugin = await importPlugin(kind, file);
  if (kind !== 'strategy') return named(kind, basename(file), plugin as T);
  const module = lockModuleOf(plugin, file);
  if (module === null) return completeStrategy(plugin as StrategyDefinition, file) as Named as T;
  return (await strategyOf(file, module)) as Named as T;
}

export async function strategyOf(
  file: string,
  module: LockModule,
  backend: BackendName = 'redis',
): Promise<AdapterStrategy> {
  const modules = (await import(lockModules)) as {
    strategyOf(name: string, module: LockModule, backend: BackendName): AdapterStrategy;
  };
  return modules.strategyOf(nameOfFile(file), module, backend);
}

export type StrategySource = Pick<StrategyPlan, 'name' | 'file' | 'env' | 'topology' | 'backend'>;

/** Loads a lock implementation. The file of a user's `LockModule` is imported only later, when `open` is called. */
export function loadStrategy({ name, file, env, topology, backend }: StrategySource): Promise<AdapterStrategy> {
  if (file === null) return loadPlugin('strategy', name);
  return env === undefined
    ? loadPluginFile('strategy', file)
    : strategyOf(file, lockModuleIn(file, env, topology), backend);
}

function named<T extends Named>(kind: PluginKind, file: string, plugin: T): T {
  const name = nameOfFile(file);
  if (plugin.name === name) return plugin;
  throw new LockbenchError(
    'BAD_PLUGIN',
    `the ${kind} in ${file} has the wrong name ${JSON.stringify(plugin.name)}`,
    `A ${kind} must have the same name as its file. Change the name to ${JSON.stringify(name)}.`,
  );
}

export function unknownName(kind: string, name: string, known: readonly string[]): LockbenchError {
  const near = nearest(name, known);
  const meant = near.length > 0 ? `Did you mean ${near.join(' or ')}? ` : '';
  return new LockbenchError(
    'BAD_ARGUMENT',
    `there is no ${kind} ${JSON.stringify(name)}`,
    `${meant}Known names: ${known.join(', ')}.`,
  );
}

/** Returns up to three known names that are spelled similarly to `name`, the most similar first. */
export function nearest(name: string, known: readonly string[]): string[] {
  const limit = Math.max(2, Math.floor(name.length / 3));
  return known
    .map((candidate) => ({ candidate, edits: editDistance(name, candidate) }))
    .filter(({ edits }) => edits <= limit)
    .sort((a, b) => a.edits - b.edits)
    .slice(0, 3)
    .map(({ candidate }) => candidate);
}

function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i += 1) {
    const next = [i];
    for (let j = 1; j <= b.length; j += 1) {
      next.push(Math.min(next[j - 1] + 1, row[j] + 1, row[j - 1] + (a[i - 1] === b[j - 1] ? 0 : 1)));
    }
    row = next;
  }
  return row[b.length];
}
