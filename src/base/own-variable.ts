/**
 * Returns the value of an environment variable that configures lockbench. An empty string counts as not set, because CI
 * systems pass undefined variables as empty strings.
 */
export function ownVariable(
  name: string,
  env: Readonly<Record<string, string | undefined>> = process.env,
): string | undefined {
  const { [name]: value } = env;
  return value === '' ? undefined : value;
}
