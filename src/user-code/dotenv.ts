/**
 * Holds the variables of `--dotenv FILE`. Only the threads and processes that run the user's code get them, so the file
 * cannot change where lockbench itself connects or what it starts.
 */
import { createRequire } from 'node:module';
import { rememberPassword, rememberSetting } from '../base/passwords.js';
import { mayBePrivate, secretsIn } from '../base/secret-variables.js';
import { readSmallFile, whyUnreadable } from '../base/small-file.js';
import { inWords } from '../base/words.js';
import { LockbenchError } from '../contract/index.js';
import { isReservedVariable } from '../rules/env-values.js';

/** `--env` may set these, because the user types each of its names. A file was written for another purpose. */
const startsPrograms = /^(BENCH_|XDG_|GIT_|OPENSSL_|ESBUILD_|npm_config_|NPM_CONFIG_)|^(SHELL|SHELLOPTS|IFS|CC)$/;

export const isIgnoredVariable = (name: string): boolean => isReservedVariable(name) || startsPrograms.test(name);

let current: { readonly path?: string; readonly variables?: NodeJS.ProcessEnv } = {};
let notes: readonly string[] = [];

/** Reads a file's text as the user's app does. The package is loaded late, because most commands never need it. */
export const parseDotenv = (text: string): Record<string, string> =>
  (createRequire(import.meta.url)('dotenv') as typeof import('dotenv')).parse(text);

function variablesIn(path: string): NodeJS.ProcessEnv {
  try {
    const variables = parseDotenv(readSmallFile(path));
    if (Object.keys(variables).length === 0) throw new Error('the file sets no variable');
    return variables;
  } catch (cause) {
    const message = `--dotenv ${path}: ${whyUnreadable(cause)}`;
    throw new LockbenchError('BAD_ARGUMENT', message, 'Expected a file with lines such as LOCK_TTL_MS=5000.', {
      cause,
    });
  }
}

/**
 * Chooses the file for the user's code from now on, or none. It is read once, because it may be a pipe.
 * @param options The settings of the run. The names and addresses in them stay readable.
 */
export function useDotenv(path: string | undefined, options: object = {}): void {
  if (path !== current.path) current = path === undefined ? {} : { path, variables: variablesIn(path) };
  secretsIn(current.variables ?? {}).forEach(rememberPassword);
  const ownTexts = `${JSON.stringify(options)} ${process.cwd()}`;
  for (const [name, value = ''] of Object.entries(current.variables ?? {}))
    if (mayBePrivate(name, value) && !ownTexts.includes(value)) rememberSetting(value);
  const ignored = Object.keys(current.variables ?? {}).filter(isIgnoredVariable);
  const referring = Object.entries(current.variables ?? {}).flatMap(([name, value = '']) =>
    /\$\{\w/.test(value) ? name : [],
  );
  notes = referring.length === 0 ? [] : [`--dotenv does not expand the \${...} in ${inWords(referring)}`];
  if (ignored.length > 0)
    addDotenvNote(
      `--dotenv ignores ${inWords(ignored)}, because a file may not configure lockbench or how programs start`,
    );
}

/** Returns the environment for the user's code. As with Node's `--env-file`, the real environment wins over the file. */
export function withDotenv(env: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  if (current.variables === undefined) return env;
  return {
    ...Object.fromEntries(Object.entries(current.variables).filter(([name]) => !isIgnoredVariable(name))),
    ...env,
  };
}

export const addDotenvNote = (text: string): void => void (notes = [...notes, text]);

/** Returns the sentences about variables that the user's code does not get, for the opening lines and the report. */
export const dotenvNotes = (): readonly string[] => notes;
