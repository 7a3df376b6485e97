/**
 * The git repository in the temporary copy of a revision. It reads the objects of the user's repository through git's
 * "alternates", and stores all fetched objects itself. So the user's .git folder never changes.
 */
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { shellQuoted } from '../../base/shell-text.js';
import { LockbenchError } from '../../contract/index.js';
import { git, reasonOf } from './git.js';
import type { Trees } from './links.js';

/** A submodule that the copy lacks. */
export interface Gap {
  readonly path: string;
  readonly advice: string;
}

/** Settings that a fetch needs, such as the address and the token of a remote. */
const fetchSettings = /^((remote|url|http|credential|protocol|ssh)\.|core\.(sshcommand|askpass|gitproxy)\n)/;

export class TempRepository {
  readonly gaps: Gap[] = [];

  private constructor(
    readonly trees: Trees,
    /** The folder with the objects of the user's repository. */
    private readonly objects: string,
    /** The names of the user's remotes, with origin first. */
    readonly remotes: readonly string[],
    /**
     * The user's settings for a fetch, in the format of `git -c`. They are passed to git in the environment, to keep
     * tokens out of files and command lines.
     */
    private readonly settings: string,
    readonly onPhase: (text: string) => void,
  ) {}

  static async open(trees: Trees, onPhase: (text: string) => void): Promise<TempRepository> {
    const { root, tree } = trees;
    const facts = await git(root, 'rev-parse --show-object-format --git-path objects --git-path shallow'.split(' '));
    const [format, objects, shallow] = facts.split('\n') as [string, string, string];
    mkdirSync(tree, { recursive: true });
    await git(tree, ['init', '--template=', `--object-format=${format}`]);
    writeFileSync(join(tree, '.git/objects/info/alternates'), `${resolve(root, objects)}\n`);
    if (existsSync(resolve(root, shallow))) copyFileSync(resolve(root, shallow), join(tree, '.git/shallow'));
    const settingsIn = async (folder: string): Promise<string[]> =>
      (await git(folder, ['config', '--list', '-z'])).split('\0');
    // Leaves out global settings, because this repository has them already, and git would send an HTTP header twice.
    const known = await settingsIn(tree);
    const settings = (await settingsIn(root))
      .filter((entry) => fetchSettings.test(entry) && !known.includes(entry))
      .map((entry) => `'${entry.replace('\n', '=').replaceAll("'", "'\\''")}'`);
    const names = (await git(root, ['remote'])).split('\n').filter(Boolean);
    const remotes = names.toSorted((a, b) => Number(b === 'origin') - Number(a === 'origin'));
    const inherited = process.env['GIT_CONFIG_PARAMETERS'] ?? '';
    return new TempRepository(
      trees,
      resolve(root, objects),
      remotes,
      [inherited, ...settings].join(' ').trim(),
      onPhase,
    );
  }

  /** Runs git in this repository. The working directory is the user's, because a remote can be a relative path. */
  git(...words: readonly string[]): Promise<string> {
    const { root, tree } = this.trees;
    const here = [`--git-dir=${join(tree, '.git')}`, `--work-tree=${tree}`, '-c', 'core.hooksPath=/dev/null'];
    return git(root, [...here, ...words], { GIT_CONFIG_PARAMETERS: this.settings });
  }

  /** Returns the commits whose parents a shallow clone lacks. */
  shallowCommits(): readonly string[] {
    const file = join(this.trees.tree, '.git/shallow');
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [];
  }

  /**
   * Fetches branches, tags or commits, and returns the first one.
   * @param depth The depth of history to fetch, in commits. Null for the whole history
   */
  async fetch(
    remote: string,
    wanted: readonly string[],
    depth: number | null,
  ): Promise<{ commit: string; isBranch: boolean }> {
    const options = [
      '--no-tags',
      '--no-recurse-submodules',
      '--no-auto-gc',
      ...(depth === null ? [] : [`--depth=${depth}`]),
    ];
    await this.git('fetch', ...options, remote, ...wanted);
    const isBranch = /^\w+\t[^\t]*\tbranch /.test(readFileSync(join(this.trees.tree, '.git/FETCH_HEAD'), 'utf8'));
    return { commit: await this.git('rev-parse', 'FETCH_HEAD^{commit}'), isBranch };
  }

  /**
   * Runs git in the user's repository, because its settings define the file filters, such as Git LFS. New objects are
   * written to the temporary repository.
   */
  #asUser(words: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
    const own = join(this.trees.tree, '.git');
    const off = ['sparseCheckout', 'splitIndex'].map((name) => `core.${name}=false`);
    const settings = [
      ...off,
      'core.fsmonitor=',
      'core.hooksPath=/dev/null',
      'gc.auto=0',
      'maintenance.auto=false',
      `lfs.storage=${own}/lfs`,
    ];
    // Git LFS finds the user's large files through `GIT_ALTERNATE_OBJECT_DIRECTORIES`.
    const objects = {
      GIT_OBJECT_DIRECTORY: join(own, 'objects'),
      GIT_ALTERNATE_OBJECT_DIRECTORIES: JSON.stringify(this.objects),
    };
    return git(this.trees.root, [...settings.flatMap((one) => ['-c', one]), ...words], { ...objects, ...env });
  }

  /** Writes the files of a commit and of its submodules, and returns their paths. */
  async checkOut(commit: string): Promise<readonly string[]> {
    const { tree } = this.trees;
    try {
      // Uses `read-tree`, because `git archive` would skip files that are marked export-ignore.
      const words = [`--work-tree=${tree}`, 'read-tree', '--reset', '-u', '--no-recurse-submodules', commit];
      await this.#asUser(words, { GIT_INDEX_FILE: join(tree, '.git/index') });
      await this.git('update-ref', '--no-deref', 'HEAD', commit);
    } catch (cause) {
      const message = `the files of the commit ${commit.slice(0, 12)} could not be copied: ${reasonOf(cause)}`;
      throw new LockbenchError('NOT_WRITABLE', message, 'Check that the folder in TMPDIR has room for them.', {
        cause,
      });
    }
    const paths: string[] = [];
    for (const entry of (await this.git('ls-tree', '-r', '-z', commit)).split('\0').filter(Boolean)) {
      const [, kind, hash, path] = /^\d+ (\w+) (\w+)\t(.*)$/s.exec(entry)!;
      if (kind !== 'commit') paths.push(path!);
      else for (const inner of await this.#checkOutSubmodule(path!, hash!)) paths.push(join(path!, inner));
    }
    return paths;
  }

  /** Writes the files of a submodule. A missing one is only added to `gaps`, because the lock may not need it. */
  async #checkOutSubmodule(path: string, commit: string): Promise<readonly string[]> {
    const trees = { root: join(this.trees.root, path), tree: join(this.trees.tree, path) };
    const lacks = (why: string): never[] => {
      this.gaps.push({ path, advice: `The checkout is missing the submodule ${path}, because ${why}.` });
      return [];
    };
    if (!existsSync(join(trees.root, '.git')))
      return lacks(
        `your clone has not checked it out. If the lock needs it, add --build ${shellQuoted('git submodule update --init')}`,
      );
    try {
      const inner = await TempRepository.open(trees, this.onPhase);
      if (
        !(await inner.git('cat-file', '-e', commit).then(
          () => true,
          () => false,
        ))
      ) {
        this.onPhase(`fetching the submodule ${path}`);
        await inner.fetch(inner.remotes[0] ?? 'origin', [commit], 1);
      }
      const paths = await inner.checkOut(commit);
      this.gaps.push(...inner.gaps.map((gap) => ({ ...gap, path: join(path, gap.path) })));
      return paths;
    } catch (error) {
      return lacks(`its commit ${commit.slice(0, 8)} could not be fetched: ${reasonOf(error)}`);
    }
  }

  /** Returns the path that one of the user's files had in a commit. Null if git detects no rename. */
  async earlierName(commit: string, paths: readonly string[]): Promise<string | null> {
    const list = await this.#asUser(['diff-index', '-M', '--diff-filter=R', '--name-status', '-z', commit]);
    return [...list.matchAll(/R\d+\0([^\0]+)\0([^\0]+)/g)].find(([, , now]) => paths.includes(now!))?.[1] ?? null;
  }

  /** Resolves a name in the user's repository. Null if there is no such commit. */
  find(name: string): Promise<string | null> {
    const words = ['rev-parse', '--verify', '--quiet', '--end-of-options', `${name}^{commit}`];
    return this.#asUser(words).catch(() => null);
  }
}
