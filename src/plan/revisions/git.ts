/** Runs git, and reads facts about the user's repository. */
import { execFile } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { foreignRepositoryError } from '../../base/git-ownership.js';
import { hidePasswords } from '../../base/passwords.js';
import { LockbenchError } from '../../contract/index.js';
import { isInside } from './links.js';

const limitMs = 300_000;

/** Returns the environment without the variables that point to the user's repository inside a git hook. */
export function withoutRepository(): NodeJS.ProcessEnv {
  const isLocal = /^GIT_(DIR|COMMON_DIR|WORK_TREE|INDEX_FILE|PREFIX)$/;
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !isLocal.test(name)));
}

export async function git(folder: string, words: readonly string[], more: NodeJS.ProcessEnv = {}): Promise<string> {
  const options = {
    cwd: folder,
    env: { ...withoutRepository(), GIT_TERMINAL_PROMPT: '0', ...more },
    timeout: limitMs,
    maxBuffer: 2 ** 28,
  };
  return (await promisify(execFile)('git', words, options)).stdout.replace(/\n$/, '');
}

/** Returns the output of git, or null if it fails. */
export function ask(folder: string, ...words: readonly string[]): Promise<string | null> {
  return git(folder, words).catch(() => null);
}

export function reasonOf(error: unknown): string {
  const { stderr = '', message } = error as Error & { stderr?: string };
  return hidePasswords((stderr.trim() || message).split('\n')[0]!.replace(/^(fatal|error): /, ''));
}

/**
 * Returns the top folder of the repository that contains a path. For a path in a submodule, returns the repository
 * around the submodule, unless the working directory is in the submodule too.
 */
export async function repositoryOf(path: string): Promise<string> {
  let folder = path;
  while (!existsSync(join(folder, '.'))) folder = dirname(folder);
  try {
    const root = realpathSync(await git(folder, ['rev-parse', '--show-toplevel']));
    const outer = await git(root, ['rev-parse', '--show-superproject-working-tree']);
    return outer === '' || isInside(root, process.cwd()) ? root : await repositoryOf(outer);
  } catch (cause) {
    if (cause instanceof LockbenchError) throw cause;
    const foreign = foreignRepositoryError(cause);
    if (foreign !== null) throw foreign;
    const isMissing = (cause as NodeJS.ErrnoException).code === 'ENOENT';
    throw new LockbenchError(
      'BAD_ARGUMENT',
      isMissing
        ? 'comparing with a revision requires git'
        : `comparing with a revision requires a git repository: ${reasonOf(cause)}`,
      isMissing ? 'Install git.' : 'Run the command in a clone of your app. In GitHub Actions, use actions/checkout.',
      { cause },
    );
  }
}

export async function isIgnored(root: string, path: string): Promise<boolean> {
  return (await ask(root, 'check-ignore', '--quiet', '--', path)) !== null;
}

export interface WorkTree {
  /** Null if the repository has no commit yet. */
  readonly commit: string | null;
  readonly hasChanges: boolean;
}

export async function workTreeOf(root: string): Promise<WorkTree> {
  const changes = await ask(root, '--no-optional-locks', 'status', '--porcelain', '--untracked-files=no');
  return { commit: await ask(root, 'rev-parse', '--verify', '--quiet', 'HEAD'), hasChanges: changes !== '' };
}
