/**
 * Rules for the variables that `--env NAME=value` sets. In a sweep, whose other options are named like their flags,
 * such a variable is the option `env NAME`.
 */
import { relative } from 'node:path';
import type { Plan, StrategyPlan } from '../contract/index.js';
import { shellQuoted } from '../base/shell-text.js';

export type EnvValues = NonNullable<StrategyPlan['envValues']>;

const prefix = 'env ';

/** Returns the name under which a sweep varies an environment variable, such as "env RETRY_MS". */
export const optionOfVariable = (variable: string): string => prefix + variable;

/** Returns the environment variable that an option of a sweep sets. Null for any other option. */
export const variableOf = (option: string): string | null =>
  option.startsWith(prefix) ? option.slice(prefix.length) : null;

/** Returns the heading of a varied option, such as `--ttl` or `RETRY_MS`. */
export const optionHeading = (option: string): string => variableOf(option) ?? `--${option}`;

/** Returns the values of `--env` that set these variables, such as `RETRY_MS=20`. */
export const assignmentsOf = (values: EnvValues = {}): readonly string[] =>
  Object.entries(values).map(([name, value]) => `${name}=${value}`);

/** Returns the path of `--dotenv`, which all of the user's files in a plan share. */
export const dotenvOf = ({ strategies }: Plan): string | undefined => strategies.find(({ dotenv }) => dotenv)?.dotenv;

type Variables = Pick<StrategyPlan, 'envValues' | 'dotenv'>;

/** Returns the command-line arguments that set these variables. They are not quoted for a shell. */
export const envValueWords = ({ envValues, dotenv }: Variables): readonly string[] => [
  ...assignmentsOf(envValues).flatMap((text) => ['--env', text]),
  ...(dotenv === undefined ? [] : ['--dotenv', relative('', dotenv)]),
];

/** Returns the options `--env` for a printed command, each after a space. Empty if there are no variables. */
export function envOptionsText({
  env = [],
  ...variables
}: Variables & { readonly env?: readonly string[] | undefined }): string {
  const words = [...(env.length === 0 ? [] : ['--env', env.join()]), ...envValueWords(variables)];
  return words.map((word) => ` ${shellQuoted(word)}`).join('');
}

export const isAddressName = (name: string): boolean =>
  /(UR[LI]|DSN|HOST(NAME)?|ADDR(ESS(E)?)?|ENDPOINT|SERVER|NODE|CONNECTION(_?STRING)?)S?(_?\d+)?$/i.test(name);

/** Returns whether a variable configures lockbench, or tells the system or a runtime which code to load. */
export const isReservedVariable = (name: string): boolean =>
  /^(LOCKBENCH_|LD_|DYLD_|UV_|TSX_|NODE_(?!ENV$)|PYTHON|PERL|RUBY|_?JAVA_|JDK_)|^(PATH|CLASSPATH|HOME|TMPDIR|TZ|BASH_ENV)$/.test(
    name,
  );
