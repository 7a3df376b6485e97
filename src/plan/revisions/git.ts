/** Finds a revision in the user's repository and copies its files. Never changes the work tree or the index. */
import { execFile } from 'node:child_process';
import { existsSync, realpathSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { hidePasswords } from '../../base/passwords.js';
import { nearest } from '../../base/plugins.js';
import { shellQuoted } from '../../base/shell-text.js';
import { LockbenchError } from '../../contract/index.js';

const limitMs = 300_000;

async function git(folder: string, words: readonly string[], more: NodeJS.ProcessEnv = {}): Promise<string> {
  // Inside a git hook, these variables point to the user's index and work tree. Do not pass them on.
  const { GIT_INDEX_FILE: _, GIT_DIR: __, GIT_WORK_TREE: ___, ...env } = process.env;
  const options = {
    cwd: folder,
    env: { ...env, GIT_TERMINAL_PROMPT: '0', ...more },
    timeout: limitMs,
    maxBuffer: 2 ** 28,
  };
  return (await promisify(execFile)('git', words, options)).stdout.replace(/\n$/, '');
}

function ask(folder: string, ...words: readonly string[]): Promise<string | null> {
  return git(folder, words).catch(() => null);
}

function reasonOf(error: unknown): string {
  const { stderr = '', message } = error as Error & { stderr?: string };
  return hidePasswords((stderr.trim() || message).split('\n')[0]!.replace(/^(fatal|error): /, ''));
}

/** Returns the top folder of the repository that contains a path. */
export async function repositoryOf(path: string): Promise<string> {
  let folder = path;
  while (!existsSync(join(folder, '.'))) folder = dirname(folder);
  try {
    return realpathSync(await git(folder, ['rev-parse', '--show-toplevel']));
  } catch (cause) {
    const isMissing = (cause as NodeJS.ErrnoException).code === 'ENOENT';
    throw new LockbenchError(
      'BAD_ARGUMENT',
      isMissing ? 'a git revision needs the program git' : `a git revision needs a repository: ${reasonOf(cause)}`,
      isMissing ? 'Install git.' : 'Run the command in a clone of your app. In GitHub Actions, use actions/checkout.',
      { cause },
    );
  }
}

/** Resolves a git revision to a commit. Fetches the commit if it is missing, which is common in CI. */
export async function commitOf(root: string, revision: string, onPhase: (text: string) => void): Promise<string> {
  const find = (name: string): Promise<string | null> =>
    ask(root, 'rev-parse', '--verify', '--quiet', '--end-of-options', `${name}^{commit}`);
  const remotes = ((await ask(root, 'remote')) ?? '').split('\n').filter(Boolean);
  const remote =
    remotes.find((one) => revision.startsWith(`${one}/`)) ?? remotes.find((one) => one === 'origin') ?? remotes[0];
  const findAnywhere = async (name: string): Promise<string | null> => (await find(name)) ?? find(`${remote}/${name}`);
  const known = await findAnywhere(revision);
  if (known !== null) return known;
  const [, name = '', steps = ''] = /^(\w[^~^:\s]*)((?:[~^]\d*)*)$/.exec(revision) ?? [];
  const depth = [...steps.matchAll(/([~^])(\d*)/g)].reduce(
    (sum, [, sign, count]) => sum + (sign === '~' ? Number(count || 1) : 1),
    0,
  );
  const isShallow = (await ask(root, 'rev-parse', '--is-shallow-repository')) === 'true';
  const tip = name === '' ? null : await findAnywhere(name);
  let failure = '';
  let advice = 'Use a branch, a tag or a commit, such as main or HEAD~1.';
  if (remote !== undefined && name !== '' && (tip === null || isShallow)) {
    const wanted = tip ?? (name.startsWith(`${remote}/`) ? name.slice(remote.length + 1) : name);
    const words = ['fetch', '--no-tags', ...(isShallow ? [`--depth=${depth + 1}`] : []), remote, wanted];
    onPhase(`fetching ${revision} from ${remote}`);
    try {
      await git(root, words);
      const fetched = await find(`FETCH_HEAD${steps}`);
      if (fetched !== null) return fetched;
    } catch (error) {
      failure = `, and it could not be fetched: ${reasonOf(error)}`;
      advice = `If the name is right, run: git ${words.map(shellQuoted).join(' ')}`;
    }
  }
  const branches = ((await ask(root, 'for-each-ref', '--format=%(refname:short)', 'refs/heads')) ?? '').split('\n');
  const [similar] = [...nearest(revision, branches), ...branches.filter((one) => /^(main|master)$/.test(one))];
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `this clone has no git revision ${revision}${failure}`,
    `${similar === undefined ? '' : `Did you mean ${similar}? `}${advice}`,
  );
}

/** Writes the files of a commit into `tree`, and returns their paths. Includes the submodules that the clone has. */
export async function copyCommit(root: string, commit: string, tree: string): Promise<readonly string[]> {
  // Checks the files out through a temporary index, because `git archive` skips files marked export-ignore.
  const index = { GIT_INDEX_FILE: `${tree}.index` };
  const whole = ['-c', 'core.sparseCheckout=false', '-c', 'core.splitIndex=false'];
  try {
    await git(root, [...whole, 'read-tree', commit], index);
    await git(root, [...whole, 'checkout-index', '--all', `--prefix=${tree}/`], index);
  } catch (cause) {
    const message = `the files of the commit ${commit.slice(0, 12)} could not be copied: ${reasonOf(cause)}`;
    throw new LockbenchError('NOT_WRITABLE', message, 'Check that the folder in TMPDIR has room for them.', { cause });
  } finally {
    rmSync(index.GIT_INDEX_FILE, { force: true });
  }
  const paths: string[] = [];
  for (const entry of (await git(root, ['ls-tree', '-r', '-z', commit])).split('\0').filter(Boolean)) {
    const [, kind, hash, path] = /^\d+ (\w+) (\w+)\t(.*)$/s.exec(entry)!;
    if (kind !== 'commit') paths.push(path!);
    else if (existsSync(join(root, path!, '.git'))) {
      const inner = await copyCommit(join(root, path!), hash!, join(tree, path!)).catch(() => []);
      for (const one of inner) paths.push(join(path!, one));
    }
  }
  return paths;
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
