/** Names the values of `--env NAME=a,b` in a sweep, whose other options are named like their flags. */

const prefix = 'env ';

/** Returns the name under which a sweep varies an environment variable, such as "env RETRY_MS". */
export const optionOfVariable = (variable: string): string => prefix + variable;

/** Returns the environment variable that an option of a sweep sets. Null for any other option. */
export const variableOf = (option: string): string | null =>
  option.startsWith(prefix) ? option.slice(prefix.length) : null;
