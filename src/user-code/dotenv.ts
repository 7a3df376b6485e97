/**
 * Holds the variables of `--dotenv FILE`. Only the threads and processes that run the user's code get them, so the file
 * cannot change where lockbench itself connects or what it starts.
 */
import { rememberPassword } from '../base/passwords.js';
import { secretsIn } from '../base/secret-variables.js';
import { readSmallFile, whyUnreadable } from '../base/small-file.js';
import { inWords } from '../base/words.js';
import { LockbenchError } from '../contract/index.js';
import { isReservedVariable } from '../rules/env-values.js';
import { variablesInText } from './guard/given-addresses.js';

/** `--env` may set these, because the user types each of its names. A file was written for another purpose. */
const startsPrograms = /^(BENCH_|XDG_|GIT_|OPENSSL_|ESBUILD_|npm_config_|NPM_CONFIG_)|^(SHELL|SHELLOPTS|IFS|CC)$/;

export const isIgnoredVariable = (name: string): boolean => isReservedVariable(name) || startsPrograms.test(name);

let current: { readonly path?: string; readonly variables?: NodeJS.ProcessEnv } = {};
let notes: readonly string[] = [];

function variablesIn(path: string): NodeJS.ProcessEnv {
  try {
    const variables = variablesInText(readSmallFile(path));
    if (Object.keys(variables).length === 0) throw new Error('the file sets no variable');
    // A name that is not plain comes from another format, and may contain a secret.
    if (Object.keys(variables).some((name) => !/^[\w.-]+$/.test(name))) throw new Error('the file has another format');
    return variables;
  } catch (cause) {
    const message = `--dotenv ${path}: ${whyUnreadable(cause)}`;
    throw new LockbenchError('BAD_ARGUMENT', message, 'Expected a file with lines such as LOCK_TTL_MS=5000.', {
      cause,
    });
  }
}

/** Chooses the file for the user's code from now on, or none. It is read once, because it may be a pipe. */
export function useDotenv(path: string | undefined): void {
  if (path !== current.path) current = path === undefined ? {} : { path, variables: variablesIn(path) };
  secretsIn(current.variables ?? {}).forEach(rememberPassword);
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
