/** A module hook that gives the source of a module instead of running it, if its URL ends with `sourceQuery`. */
import { registerHooks, type LoadHookSync } from 'node:module';

/** The exports of the module that the hook returns. */
export interface Source {
  readonly format: string;
  readonly text: string;
  readonly meta: ImportMeta;
}

export const sourceQuery = '?lockbench-source';
let isAdded = false;

export const load: LoadHookSync = (url, context, next) => {
  if (!url.endsWith(sourceQuery)) return next(url, context);
  const { format, source } = next(url, context);
  const text = typeof source === 'string' ? source : new TextDecoder().decode(source ?? undefined);
  const fields = `format = ${JSON.stringify(format)}, text = ${JSON.stringify(text)}, meta = import.meta`;
  return { format: 'module', source: `export const ${fields}`, shortCircuit: true };
};

/** Call it after other hooks, such as tsx, are registered. The hook then sees the source that they have compiled. */
export function addSourceHook(): void {
  if (!isAdded) registerHooks({ load });
  isAdded = true;
}
