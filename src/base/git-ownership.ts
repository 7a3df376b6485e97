import { LockbenchError } from '../contract/index.js';

/**
 * Returns an error with the fix if git has refused a repository because another user owns it. Otherwise returns null.
 * @param cause The error of a git command.
 */
export function foreignRepositoryError(cause: unknown): LockbenchError | null {
  const { stderr = '' } = cause as { readonly stderr?: string };
  // git prints this command in every language, and with the path quoted.
  const [command] = /git config --global --add safe\.directory .*/.exec(stderr) ?? [];
  if (command === undefined) return null;
  return new LockbenchError(
    'BAD_ARGUMENT',
    'git refuses to read the repository, because another user owns its folder. This is usual in a CI job that runs in a container',
    `If you trust the repository, run this first: ${command}`,
    { cause },
  );
}
