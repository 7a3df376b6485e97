/** A module hook that gives the source of a module instead of running it, if its URL ends with `sourceQuery`. */
import type { LoadFnOutput } from 'node:module';
import { addHooks, runSteps, type LoadHook, type Steps } from './module-hooks.js';

/** The exports of the module that the hook returns. */
export interface Source {
  readonly format: string;
  readonly text: string;
  readonly meta: ImportMeta;
}

export const sourceQuery = '?lockbench-source';
let isAdded = false;

function* exportSource(loading: LoadFnOutput | Promise<LoadFnOutput>): Steps<LoadFnOutput> {
  const { format, source } = yield loading;
  const text = typeof source === 'string' ? source : new TextDecoder().decode(source ?? undefined);
  const fields = `format = ${JSON.stringify(format)}, text = ${JSON.stringify(text)}, meta = import.meta`;
  return { format: 'module', source: `export const ${fields}`, shortCircuit: true };
}

export const load: LoadHook = (url, context, next) =>
  url.endsWith(sourceQuery) ? runSteps(exportSource(next(url, context))) : next(url, context);

/** Call it after other hooks, such as tsx, are registered. The hook then sees the source that they have compiled. */
export function addSourceHook(): void {
  if (!isAdded) addHooks(import.meta.url, { load }, undefined);
  isAdded = true;
}
