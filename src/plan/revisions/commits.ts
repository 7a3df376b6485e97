/** Finds the commit that a revision names, and the commit that the user's change is built on. */
import { nearest } from '../../user-code/plugins.js';
import { shellQuoted } from '../../base/shell-text.js';
import { LockbenchError } from '../../contract/index.js';
import { ask, reasonOf } from './git.js';
import type { TempRepository } from './temp-repository.js';

export interface Revision {
  readonly name: string;
  readonly commit: string;
  readonly isBranch: boolean;
}

/** The depth of history that a shallow clone fetches in each round. For git, the last number means all of it. */
const depths = [16, 256, 2 ** 31 - 1];

/** Splits a name such as origin/main into remote and branch. A name without a remote gets the first remote. */
function onRemote({ remotes }: TempRepository, name: string): readonly [remote: string | undefined, name: string] {
  const remote = remotes.find((one) => name.startsWith(`${one}/`));
  return remote === undefined ? [remotes[0], name] : [remote, name.slice(remote.length + 1)];
}

/** Resolves a git revision. Fetches the commit if it is missing, which is common in CI. */
export async function findRevision(repository: TempRepository, revision: string): Promise<Revision> {
  const { root } = repository.trees;
  const [remote] = onRemote(repository, revision);
  for (const name of [revision, `${remote}/${revision}`]) {
    const commit = await repository.find(name);
    if (commit === null) continue;
    const fullName = await ask(root, 'rev-parse', '--verify', '--symbolic-full-name', '--end-of-options', name);
    return { name: revision, commit, isBranch: /^(refs\/(heads|remotes)\/|FETCH_HEAD$)/.test(fullName ?? '') };
  }
  const [, name = '', steps = ''] = /^(\w[^~^:\s]*)((?:[~^]\d*)*)$/.exec(revision) ?? [];
  const depth = [...steps.matchAll(/([~^])(\d*)/g)].reduce(
    (sum, [, sign, count]) => sum + (sign === '~' ? Number(count || 1) : 1),
    1,
  );
  const isShallow = repository.shallowCommits().length > 0;
  const tip = name === '' ? null : ((await repository.find(name)) ?? (await repository.find(`${remote}/${name}`)));
  let failure = '';
  let advice = 'Use a branch, a tag or a commit, such as main or HEAD~1.';
  if (remote !== undefined && name !== '' && (tip === null || isShallow)) {
    const wanted = tip ?? onRemote(repository, name)[1];
    repository.onPhase(`fetching ${revision} from ${remote}`);
    try {
      const fetched = await repository.fetch(remote, [wanted], isShallow ? depth : null);
      const commit = await repository.git('rev-parse', '--verify', fetched.commit + steps).catch(() => null);
      if (commit !== null) return { name: revision, commit, isBranch: fetched.isBranch && steps === '' };
    } catch (error) {
      const words = ['fetch', '--no-tags', ...(isShallow ? [`--depth=${depth}`] : []), remote, wanted];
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

/**
 * Returns the merge base: the newest commit that both the branch and the work tree contain. If they have no commit in
 * common, returns the newest commit of the branch.
 */
export async function baseOf(repository: TempRepository, { name, commit }: Revision): Promise<string> {
  const findAll = async (names: readonly string[]): Promise<string[]> =>
    (await Promise.all(names.map((one) => repository.find(one)))).filter((one) => one !== null);
  const lines = async (...words: readonly string[]): Promise<string[]> =>
    (await repository.git(...words)).split('\n').filter(Boolean);
  // During a merge, the work tree also contains MERGE_HEAD.
  const heads = await findAll(['HEAD', 'MERGE_HEAD']);
  if (heads.length === 0) return commit;
  // Also uses the remote branches, because the change is often rebased on one that is newer than the local branch.
  const tips = [commit, ...(await findAll(repository.remotes.map((remote) => `refs/remotes/${remote}/${name}`)))];
  // Reads the parents from the raw commit, because it names them even if a shallow clone lacks them.
  const header = (await repository.git('cat-file', 'commit', heads[0]!)).split('\n\n')[0]!;
  const parents = [...header.matchAll(/^parent (\w+)$/gm)].map(([, hash]) => hash!);
  if (heads.length === 1 && tips.every((tip) => tip === commit) && parents.includes(commit)) return commit;
  const [remote = 'origin', branch] = onRemote(repository, name);
  for (let round = 0; ; round += 1) {
    const found = await Promise.all(heads.map((head) => lines('merge-base', '--all', head, ...tips).catch(() => [])));
    const bases = found.flat().length === 0 ? [] : await lines('merge-base', '--independent', ...found.flat());
    // A shallow clone may lack a newer common commit. `ends` lists the commits from which to fetch more history.
    const isExact = [heads, tips].some((side) => side.every((one) => bases.includes(one)));
    const shallow = isExact ? [] : repository.shallowCommits();
    const newer = shallow.length === 0 ? [] : await lines('rev-list', ...heads, ...tips, '--not', ...bases);
    const ends = shallow.filter((one) => newer.includes(one));
    // CI often checks out a temporary merge commit of a pull request. Once the pull request is merged, the branch
    // contains both parents of that commit. The first parent is then the baseline.
    if (ends.length === 0 || round === depths.length)
      return bases.find((one) => one === parents[0]) ?? bases[0] ?? commit;
    if (round === 0) {
      repository.onPhase(`fetching history from ${remote} to find the merge base`);
      // Fetches the branch too, because it can be outdated on a CI machine that reuses its clone.
      const newest = await repository.fetch(remote, [branch], depths[0]!).catch(() => null);
      if (newest !== null) tips.push(newest.commit);
    }
    await repository.fetch(remote, ends, depths[round]!).catch((cause: unknown) => {
      throw new LockbenchError(
        'UNREACHABLE',
        `cannot find the merge base with ${name}, because this clone is shallow and its history could not be fetched: ${reasonOf(cause)}`,
        `Clone with the full history (actions/checkout: fetch-depth: 0), or pass the commit, such as --against ${commit.slice(0, 8)}.`,
        { cause },
      );
    });
  }
}
