/** Loads the files of `docs/code/` for unit tests. */
import { readFileSync } from 'node:fs';
import { compileFunction } from 'node:vm';

/** Runs a compiled file with the given values in place of its imports and globals, and returns one export. */
export function load<T>(file: string, name: string, scope: object): T {
  const code = readFileSync(new URL(`../../docs/code/${file}.js`, import.meta.url), 'utf8');
  const body = `${code.replace(/^import .*|^export /gm, '')}\nreturn ${name};`;
  return (compileFunction(body, Object.keys(scope)) as (...values: unknown[]) => T)(...Object.values(scope));
}
