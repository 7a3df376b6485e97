/**
 * Parses `--env`. A list of names asks for the servers' addresses, and `NAME=value` sets one variable for the user's
 * code. Values are stored in plans and printed in commands, so they must hold neither an address nor a secret.
 */
import { isSecretName, secretsIn } from '../base/secret-variables.js';
import { LockbenchError, type Settings } from '../contract/index.js';
import { isAddressName, isReservedVariable, variableOf, type EnvValues } from '../rules/env-values.js';
import { isSentinelVariable } from '../user-code/server-variables.js';
import type { RawOptions } from './options.js';

type EnvOption = RawOptions[string];

const variableName = /^[A-Za-z_]\w*$/;
/** Matches the names that select a server or a database without holding a whole address, such as `REDIS_PORT`. */
const addressPartName =
  /(^|_|PG|REDIS)(PORT|DB|DATABASE|USER|USERNAME|SOCKET|SERVICE)$|(^|_)DB_NAME$|^(REDIS|PGSSLMODE)$/i;
const addressValues = [
  /:\/\/|@.*[.:]|\.sock$|(^|[\s;])(host|hostaddr|server)=/i,
  /(^|[^\w.])(localhost|\d{1,3}(\.\d{1,3}){3}|\[[\da-f:]+\]|::1)($|[^\w.])/i,
  /^[a-z][\w.-]*:\d{4,5}(\/\w*)?$/i,
  /\w\.(com|net|org|io|dev|cloud|internal|local|svc)(:\d+)?$/i,
];

const namesServer = (name: string): boolean =>
  (isAddressName(name) && !/CONNECTIONS$/i.test(name)) || addressPartName.test(name) || isSentinelVariable(name);

const textsOf = (option: EnvOption): readonly string[] => [option ?? []].flat().map((text) => String(text).trim());

/** Returns the texts of `--env` that list the variables for addresses, such as `REDIS_HOST,REDIS_PORT`. */
export const addressTexts = (option: EnvOption): readonly string[] =>
  textsOf(option).filter((text) => !text.includes('='));

function refuse(message: string, hint: string): never {
  throw new LockbenchError('BAD_ARGUMENT', message, hint);
}

const separateHint = 'Give each its own option, such as --env REDIS_URL --env RETRY_MS=20,50.';
const addressHint = (name: string): string =>
  `To point your code at the servers under test, pass only the name: --env ${name}. To use your own servers, add --redis or --postgres.`;

function checkName(name: string): void {
  if (!variableName.test(name)) refuse('--env NAME=value takes the name of one variable before the "="', separateHint);
  if (isSecretName(name))
    refuse(
      `--env cannot set ${name}, because the name suggests a secret, and the value would be stored with the results`,
      `Set ${name} in the environment of lockbench instead. Your code inherits it.`,
    );
  if (namesServer(name)) refuse(`--env cannot set ${name}, because the name suggests an address`, addressHint(name));
  if (isReservedVariable(name))
    refuse(
      `--env cannot set ${name}, because it controls how programs start`,
      `Set ${name} in the environment of lockbench instead.`,
    );
}

/** Never prints a value that it refuses, because that could be a password. */
function checkValues(name: string, values: readonly string[]): void {
  if (values.some((value) => addressValues.some((address) => address.test(value))))
    refuse(`--env cannot set ${name} to an address`, addressHint(name));
  if (values.some((value) => secretsIn({ [name]: value }).length > 0))
    refuse(
      `--env cannot set ${name}, because the value looks like a secret, and would be stored with the results`,
      `Set ${name} in the environment of lockbench instead. Your code inherits it.`,
    );
  for (const value of values.slice(1)) {
    const [, other, equals] = /^([A-Za-z_]\w*)(=|$)/.exec(value) ?? [];
    const isVariable = equals === '=' || (/^[A-Z]+_|^PG/.test(value) && (namesServer(value) || isSecretName(value)));
    if (other !== undefined && isVariable)
      refuse(`--env ${name}=… lists ${other} as a value of ${name}, but it looks like another variable`, separateHint);
  }
  if (values.length > 1 && values.includes(''))
    refuse(`--env ${name}=… has an empty value in its list`, 'Remove the extra comma.');
}

/** Returns the values of each variable that `--env` sets. Throws if a name or a value is not allowed. */
export function assignedValues(option: EnvOption): ReadonlyMap<string, readonly string[]> {
  const assigned = new Map<string, readonly string[]>();
  for (const text of textsOf(option).filter((one) => one.includes('='))) {
    const [name, list] = text.split(/\s*=(.*)/s);
    const values = list.split(',').map((value) => value.trim());
    checkName(name);
    checkValues(name, values);
    if (assigned.has(name))
      refuse(`--env sets ${name} twice`, `To compare several values, list them: --env ${name}=20,50`);
    if (addressTexts(option).some((names) => names.split(/[\s,]+/).includes(name)))
      refuse(`--env lists ${name} both with and without a value`, 'Without a value, it gets the address of a server.');
    assigned.set(name, [...new Set(values)]);
  }
  return assigned;
}

/** Returns the variables that `--env` sets for one run. Throws if one of them has several values. */
export function envValuesOf(option: EnvOption): { readonly envValues?: EnvValues } {
  const entries = [...assignedValues(option)].map(([name, values]) => {
    if (values.length > 1)
      refuse(
        `--env ${name} has ${values.length} values, but only a benchmark can sweep a variable`,
        `Run this command once for each value, such as --env ${name}=${values[0]}`,
      );
    return [name, values[0]] as const;
  });
  return entries.length === 0 ? {} : { envValues: Object.fromEntries(entries) };
}

/** Returns the options of one run of a sweep, in which each varied option has the value from `settings`. */
export function optionsOfRun<Options extends RawOptions>(options: Options, settings: Settings): Options {
  const flags = Object.entries(settings).filter(([name]) => variableOf(name) === null);
  const chosen = new Map(Object.entries(settings).map(([name, value]) => [variableOf(name), value]));
  const env = textsOf(options['env']).map((text) => {
    const name = text.split('=')[0].trim();
    return chosen.has(name) ? `${name}=${chosen.get(name)}` : text;
  });
  return { ...options, ...Object.fromEntries(flags), ...(env.length > 0 && { env }) };
}
