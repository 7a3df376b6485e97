/**
 * Loads a strategy from another git revision of this repository. Only the strategy and its imports come from that
 * revision. The benchmark itself is always the current version.
 */
import { execFile } from 'node:child_process';
import { existsSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { newProcessFolder } from '../../base/temp-folder.js';
import { revisionPrefix } from '../../user-code/revision-folder.js';
import { LockbenchError } from '../../contract/index.js';
import { foreignRepositoryError } from '../../base/git-ownership.js';

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const run = promisify(execFile);
const limitMs = 120_000;
const outputBytes = 64 * 1024 * 1024;

export interface BuiltRevision {
  readonly commit: string;
  readonly folder: string;
}

export class Revisions {
  readonly #built = new Map<string, BuiltRevision>();
  readonly #onExit = (): void => this.remove();

  /** Returns the path of the compiled lock design at this git revision. Compiles each revision only once. */
  async strategyFile(revision: string, strategy: string): Promise<{ readonly file: string; readonly commit: string }> {
    const commit = await this.#commitOf(revision);
    const built = this.#built.get(commit) ?? (await this.#build(revision, commit));
    const file = join(built.folder, 'dist', 'strategies', `${strategy}.js`);
    if (existsSync(file)) return { file, commit };
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `the git revision ${revision} (${commit.slice(0, 12)}) has no strategy ${JSON.stringify(strategy)}, or it does not compile there`,
      'Choose a revision that contains this strategy.',
    );
  }

  remove(): void {
    for (const { folder } of this.#built.values()) rmSync(folder, { recursive: true, force: true });
    this.#built.clear();
    process.off('exit', this.#onExit);
  }

  async #commitOf(revision: string): Promise<string> {
    if (!existsSync(join(root, '.git')))
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `git=${revision} works only in a git clone of lockbench, but lockbench is installed here as a package`,
        'Run lockbench in a clone of its repository, or give the other version as a file, such as ./old/redlock.js.',
      );
    try {
      const { stdout } = await run(
        'git',
        ['rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`],
        {
          cwd: root,
        },
      );
      return stdout.trim();
    } catch (cause) {
      throw (
        foreignRepositoryError(cause) ??
        new LockbenchError(
          'BAD_ARGUMENT',
          `git=${revision}: this git revision does not exist`,
          'Use a branch, a tag or a commit, such as git=main~3. In a shallow clone, run git fetch --unshallow first.',
          { cause },
        )
      );
    }
  }

  async #build(revision: string, commit: string): Promise<BuiltRevision> {
    const folder = newProcessFolder(revisionPrefix);
    const built = { commit, folder };
    // Also remove the temporary folders if the program is interrupted during a build.
    if (this.#built.size === 0) process.on('exit', this.#onExit);
    this.#built.set(commit, built);
    try {
      const archive = join(folder, 'revision.tar');
      await run('git', ['archive', '--format=tar', '-o', archive, commit], { cwd: root });
      await run('tar', ['-xf', archive, '-C', folder]);
      rmSync(archive);
      symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'), 'dir');
    } catch (cause) {
      throw new LockbenchError(
        'INTERNAL',
        `the files of the git revision ${revision} could not be extracted: ${(cause as Error).message}`,
        '',
        {
          cause,
        },
      );
    }
    const compiler = join(folder, 'node_modules', 'typescript', 'bin', 'tsc');
    // Ignore type errors, because old code may not type-check against the currently installed packages. The caller
    // checks whether the compiled file exists.
    await run(process.execPath, [compiler, '-p', '.'], { cwd: folder, timeout: limitMs, maxBuffer: outputBytes }).catch(
      () => {},
    );
    return built;
  }
}
