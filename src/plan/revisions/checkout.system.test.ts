import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { makeTempFolder, processesIn, processesLeftIn, removeTempFolders } from '../../cli/testing.js';
import { App, checksums, Repository } from './app.testing.js';
import { checkOut, commandIn, fileIn, removeCheckouts } from './checkout.js';
import { copyWithoutLinksOut } from './links.js';

afterAll(removeTempFolders);
afterEach(() => {
  removeCheckouts();
  vi.unstubAllEnvs();
});

const quiet = { onPhase() {} };
const settingsIn = (tree: string): string => readFileSync(join(tree, 'src', 'settings.mjs'), 'utf8');
const textIn = (...path: readonly string[]): string => readFileSync(join(...path), 'utf8');

/** Returns a repository whose branch main has one commit with these files. */
function repositoryWith(files: Readonly<Record<string, string>>): Repository {
  const repository = new Repository(makeTempFolder());
  repository.git('init', '--initial-branch=main');
  repository.write({ '.gitignore': 'node_modules\n', ...files });
  repository.commit('First');
  return repository;
}

/** Makes commits on the current branch, and returns the hash of the last one. */
function advance(repository: Repository, count = 1): string {
  const branch = repository.git('branch', '--show-current').trim();
  for (let made = 0; made < count; made += 1)
    repository.git('commit', '--allow-empty', '--message', `${branch} ${made}`);
  return repository.git('rev-parse', 'HEAD').trim();
}

describe('the copy of a revision', () => {
  it('fetches what a shallow clone lacks', async () => {
    const app = new App(makeTempFolder());
    app.change('a retry after 200 ms');
    for (const revision of ['main', 'origin/main', 'HEAD~1']) {
      const clone = makeTempFolder();
      app.git('clone', '--depth=1', `file://${app.folder}`, clone);
      expect(settingsIn((await checkOut(clone, revision, quiet)).tree), revision).toContain('= 20;');
      expect(settingsIn(clone)).toContain('= 200;');
    }
    const clone = makeTempFolder();
    app.git('clone', '--depth=1', `file://${app.folder}`, clone);
    await expect(checkOut(clone, 'gone', quiet)).rejects.toMatchObject({
      hint: expect.stringContaining('git fetch --no-tags --depth=1 origin gone') as string,
    });
  });

  it('takes workspace packages and TypeScript paths from the revision', async () => {
    const app = new App(realpathSync(makeTempFolder()));
    const write = (version: string): void =>
      app.write({
        '.gitattributes': 'packages export-ignore',
        'packages/lock/package.json': '{ "name": "@shop/lock", "type": "module", "exports": "./index.ts" }',
        'packages/lock/index.ts': `export const inPackage: string = '${version}';`,
        'apps/web/package.json': '{ "name": "web" }',
        'apps/web/tsconfig.json': '{ "compilerOptions": { "baseUrl": ".", "paths": { "@/*": ["lib/*"] } } }',
        'apps/web/lib/alias.ts': `export const byAlias: string = '${version}';`,
        'apps/web/lock.ts': "export { inPackage } from '@shop/lock'; export { byAlias } from '@/alias';",
      });
    write('old');
    app.commit('A monorepo');
    write('new');
    mkdirSync(join(app.folder, 'node_modules', '@shop'));
    symlinkSync('../../packages/lock', join(app.folder, 'node_modules', '@shop', 'lock'));
    symlinkSync(
      fileURLToPath(new URL('../../../../node_modules/tsx', import.meta.url)),
      join(app.folder, 'node_modules', 'tsx'),
    );
    const cwd = join(app.folder, 'apps', 'web');
    const url = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);
    const program = `const { checkOut, fileIn } = await import(${url('./checkout.js')});
      const { importFile } = await import(${url('../../user-code/import-file.js')});
      const module = await importFile(await fileIn(await checkOut(process.cwd(), 'main'), process.cwd() + '/lock.ts'), false);
      const { inPackage, byAlias } = module.default ?? module;
      console.log(inPackage, byAlias);
      process.exit();`;
    expect(execFileSync(process.execPath, ['--input-type=module', '-e', program], { cwd, encoding: 'utf8' })).toBe(
      'old old\n',
    );
  });

  it('has files that git ignores only after a build', async () => {
    const app = new App(makeTempFolder());
    const built = join(app.folder, 'dist', 'lock.mjs');
    await expect(fileIn(await checkOut(app.folder, 'main', quiet), built)).rejects.toThrow('git ignores it');
    const checkout = await checkOut(app.folder, 'HEAD', { ...quiet, build: 'cp -r src dist' });
    expect(await fileIn(checkout, built)).toBe(join(checkout.tree, 'dist', 'lock.mjs'));
    await expect(checkOut(app.folder, 'main~0', { ...quiet, build: 'echo no compiler; exit 2' })).rejects.toThrow(
      'no compiler',
    );
  });

  it('requires a git repository', async () => {
    await expect(checkOut(makeTempFolder(), 'main', quiet)).rejects.toThrow('requires a git repository');
  });
});

describe('the commit that a change is built on', () => {
  async function baseIn({ folder }: Repository, revision = 'main'): Promise<string> {
    const before = checksums(folder);
    const { commit } = await checkOut(folder, revision, { ...quiet, isBase: true });
    expect(checksums(folder)).toEqual(before);
    removeCheckouts();
    return commit;
  }

  /** The branch "change" leaves main at `fork`. Its pull request is merged with `merged`. Then main goes on to `tip`. */
  function history(distance: number): { origin: Repository; fork: string; merged: string; tip: string } {
    const origin = repositoryWith({});
    const fork = advance(origin, 2);
    origin.git('branch', 'change');
    const merged = advance(origin, distance);
    origin.git('checkout', 'change');
    advance(origin, 2);
    origin.openPullRequest();
    return { origin, fork, merged, tip: advance(origin, distance + 1) };
  }

  it.each([1, 20])('is found in shallow clones, %i commits from main', async (distance) => {
    const { origin, fork, merged } = history(distance);
    const merge = origin.cloneInto(makeTempFolder(), 'refs/pull/1/merge');
    expect([await baseIn(merge), await baseIn(merge, 'origin/main')]).toEqual([merged, merged]);
    const branch = origin.cloneInto(makeTempFolder(), 'change');
    advance(branch);
    expect(await baseIn(branch)).toBe(fork);
    // A CI machine that reuses its clone has an outdated main.
    merge.git('fetch', '--depth=1', 'origin', `${fork}:refs/remotes/origin/main`);
    expect(await baseIn(merge)).toBe(merged);
  });

  it('is found in a whole clone, where a tag or a commit means itself', async () => {
    const { origin, fork, merged, tip } = history(1);
    origin.git('tag', 'v2');
    origin.git('checkout', 'change');
    expect(await baseIn(origin)).toBe(fork);
    for (const revision of ['v2', tip, 'main~0']) expect(await baseIn(origin, revision), revision).toBe(tip);
    origin.git('merge', '--no-commit', '--no-ff', merged);
    expect(await baseIn(origin)).toBe(merged);
    origin.git('merge', '--abort');
    origin.git('checkout', 'main');
    origin.git('merge', '--message', 'Merged', 'change');
    origin.git('checkout', '--detach', 'refs/pull/1/merge');
    expect(await baseIn(origin)).toBe(merged);
  });

  it('is on origin/main if the local main is older', async () => {
    const origin = repositoryWith({});
    const clone = new Repository(makeTempFolder());
    origin.git('clone', '.', clone.folder);
    const newer = advance(origin);
    clone.git('fetch');
    clone.git('checkout', '-b', 'change', 'origin/main');
    advance(clone);
    expect(await baseIn(clone)).toBe(newer);
  });

  it('is not guessed if the history cannot be fetched', async () => {
    const { origin, merged } = history(1);
    const clone = origin.cloneInto(makeTempFolder(), 'refs/pull/1/merge');
    clone.git('fetch', '--depth=1', 'origin', 'main', `${merged}:refs/heads/parent`);
    rmSync(origin.folder, { recursive: true });
    await expect(baseIn(clone)).rejects.toThrow('because this clone is shallow');
    expect(await baseIn(clone, 'parent')).toBe(merged);
  });

  it('is fetched with settings that apply only to the clone, also if the clone is partial', async () => {
    const origin = repositoryWith({ 'lock.mjs': 'old' });
    origin.git('config', 'uploadpack.allowFilter', 'true');
    origin.git('checkout', '-b', 'change');
    origin.write({ 'lock.mjs': 'new' });
    origin.commit('Change');
    const clone = new Repository(makeTempFolder());
    origin.git('clone', '--depth=1', '--filter=blob:none', `file://${origin.folder}`, clone.folder);
    clone.git('config', '--file', '.git/more', `url.file://${origin.folder}.insteadOf`, "/it's moved");
    clone.git('config', `includeIf.gitdir:${clone.folder}/.git.path`, 'more');
    clone.git('remote', 'set-url', 'origin', "/it's moved");
    expect(await baseIn(clone)).toBe(origin.git('rev-parse', 'main').trim());
  });
});

describe('the files of a revision', () => {
  it('include a submodule that a shallow clone has at another commit', async () => {
    const library = repositoryWith({ 'lock.mjs': 'old' });
    const app = repositoryWith({});
    app.git('submodule', 'add', `file://${library.folder}`, 'lib');
    app.commit('A submodule');
    library.write({ 'lock.mjs': 'new' });
    library.commit('Change');
    app.git('checkout', '-b', 'change');
    app.git('submodule', 'update', '--remote');
    app.commit('Change');
    const clone = app.cloneInto(makeTempFolder(), 'change');
    clone.git('submodule', 'update', '--init', '--depth=1');
    const before = checksums(clone.folder);
    const file = join(clone.folder, 'lib', 'lock.mjs');
    expect(textIn((await fileIn(await checkOut(dirname(file), 'main', quiet), file))!)).toBe('old');
    expect(checksums(clone.folder)).toEqual(before);
    rmSync(library.folder, { recursive: true });
    await expect(fileIn(await checkOut(clone.folder, 'main', quiet), file)).rejects.toMatchObject({
      hint: expect.stringMatching(
        /is missing the submodule lib, because its commit \w+ could not be fetched/,
      ) as string,
    });
  });

  it('include a lock file that has been renamed, or has become a link', async () => {
    const app = repositoryWith({ 'a.mjs': 'a lock', 'b.mjs': 'another lock' });
    app.git('mv', 'a.mjs', 'renamed.mjs');
    rmSync(join(app.folder, 'b.mjs'));
    app.write({ 'new.mjs': 'a new lock' });
    app.link('b.mjs', 'new.mjs');
    const checkout = await checkOut(app.folder, 'main', quiet);
    const found = ['renamed.mjs', 'b.mjs', 'new.mjs'].map((name) => fileIn(checkout, join(app.folder, name)));
    expect(await Promise.all(found)).toEqual([join(checkout.tree, 'a.mjs'), join(checkout.tree, 'b.mjs'), null]);
  });

  it.each(['patches', 'fixes'])(
    'have the patches that the revision keeps in %s',
    { tags: ['long'] },
    async (folder) => {
      const app = new App(makeTempFolder());
      const file = 'node_modules/tiny-lock/index.js';
      app.install('2.0.0', 'original\n');
      const script = folder === 'patches' ? 'patch-package' : `patch-package --patch-dir "${folder}"`;
      app.replace('{', `{ "scripts": { "postinstall": ${JSON.stringify(script)} },`, 'package.json');
      app.commit('No patch');
      for (const text of ['first', 'second']) {
        const patch = `diff --git a/${file} b/${file}\n--- a/${file}\n+++ b/${file}\n@@ -1 +1 @@\n-original\n+${text}\n`;
        app.write({ [file]: `${text}\n`, [`${folder}/tiny-lock+2.0.0.patch`]: patch });
        app.commit(text);
      }
      const copies = await Promise.all(['HEAD~2', 'HEAD~1', 'HEAD'].map((one) => checkOut(app.folder, one, quiet)));
      expect(copies.map(({ tree }) => textIn(tree, file))).toEqual(['original\n', 'first\n', 'second\n']);
    },
  );
});

describe('a command in the copy', () => {
  /** Writes next to its own file, as `prisma generate` does. */
  const generator = '#!/usr/bin/env node\nrequire("fs").writeFileSync(__dirname + "/made", "by the build");';
  const written = ['plain', 'stored', '@shop/lock', 'linked', '../../node_modules/above', '../absolute', '../logs'];
  const command = [
    'test ! -e node_modules/.cache/built',
    'mkdir -p node_modules/.cache',
    'touch node_modules/.cache/new',
    ...written.map((name) => `echo built >> ${join('node_modules', name, 'index.js')}`),
    'generate',
    'touch "$INIT_CWD/new"',
    'git config core.hooksPath .husky',
  ].join(' && ');

  it.each([
    ['--build', 'a folder'],
    ['--build', 'a link'],
    ['exec:', 'a folder'],
  ])('changes nothing outside of it with %s, if node_modules is %s', async (form, kind) => {
    const home = new Repository(makeTempFolder());
    const app = new Repository(join(home.folder, 'app'));
    home.write({
      'linked/package.json': '{}',
      'linked/index.js': 'linked\n',
      'node_modules/above/index.js': '',
      'logs/index.js': '',
    });
    app.write({ '.gitignore': 'node_modules', 'packages/lock/package.json': '{}', 'packages/lock/index.js': 'old\n' });
    app.link('absolute', join(app.folder, 'packages/lock'));
    app.link('logs', join(home.folder, 'logs'));
    app.git('init', '--initial-branch=main');
    app.commit('First');
    if (kind === 'a link') {
      home.write({ 'shared/node_modules/.keep': '' });
      app.link('node_modules', '../shared/node_modules');
    }
    app.write({
      'packages/lock/index.js': 'new\n',
      'node_modules/.cache/built': '',
      'node_modules/plain/index.js': '',
      'node_modules/generator/cli.js': generator,
      'node_modules/.pnpm/stored@1/node_modules/stored/index.js': 'stored\n',
    });
    app.run('chmod', ['+x', 'node_modules/generator/cli.js']);
    app.link('node_modules/.bin/generate', '../generator/cli.js');
    app.link('node_modules/stored', '.pnpm/stored@1/node_modules/stored');
    app.link('node_modules/@shop/lock', '../../../app/packages/lock');
    app.link('node_modules/linked', '../../linked');
    // npx sets these variables.
    vi.stubEnv('PATH', `${app.folder}/node_modules/.bin:${process.env['PATH']}`);
    vi.stubEnv('INIT_CWD', app.folder);
    const before = checksums(home.folder);
    const options = form === '--build' ? { build: command } : { runsCommand: true };
    const checkout = await checkOut(app.folder, 'main', { ...quiet, ...options });
    if (form === 'exec:') app.run('sh', ['-c', commandIn(checkout, command)]);
    expect(checksums(home.folder)).toEqual(before);
    const files = ['stored/index.js', 'linked/index.js', '@shop/lock/index.js', 'generator/made'];
    expect(files.map((file) => textIn(checkout.tree, 'node_modules', file))).toEqual([
      'stored\nbuilt\n',
      'linked\nbuilt\n',
      'old\nbuilt\nbuilt\n',
      'by the build',
    ]);
  });

  it('does not write through the hard links that pnpm installs', async () => {
    const [app, copy] = [new Repository(makeTempFolder()), new Repository(join(makeTempFolder(), 'tree'))];
    app.write({ 'node_modules/stored/index.js': 'stored' });
    mkdirSync(join(copy.folder, 'node_modules'), { recursive: true });
    copy.run('ln', [join(app.folder, 'node_modules/stored/index.js'), 'node_modules/index.js']);
    await copyWithoutLinksOut({ root: app.folder, tree: copy.folder }, []);
    copy.replace('stored', 'built', 'node_modules/index.js');
    expect(textIn(app.folder, 'node_modules/stored/index.js')).toBe('stored');
  });

  it('ends with lockbench after kill -9, leaves no .env behind, and the next run removes only abandoned copies', async () => {
    const app = repositoryWith({});
    writeFileSync(join(app.folder, '.env'), 'STRIPE_KEY=sk_live_1');
    const temp = makeTempFolder();
    vi.stubEnv('TMPDIR', temp);
    const program = `const { checkOut } = await import(${JSON.stringify(new URL('./checkout.js', import.meta.url).href)});
      await checkOut(process.cwd(), 'main', { build: 'sleep 170' });`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', program], { cwd: app.folder, stdio: 'ignore' });
    const building = (): boolean =>
      readdirSync(temp).some((name) => existsSync(join(temp, name, 'current'))) && processesIn(temp).length > 1;
    await expect.poll(building, { timeout: 60_000 }).toBe(true);
    const [killed] = readdirSync(temp);
    const nextCopy = async (name: string): Promise<string> =>
      basename(dirname((await checkOut(app.folder, name, quiet)).tree));
    const kept = [await nextCopy('main'), 'lockbench-revision-00000000-1-recent', 'lockbench-revision-my-notes'];
    expect(existsSync(join(temp, killed, 'current', '.env'))).toBe(true);
    child.kill('SIGKILL');
    await once(child, 'exit');
    expect(await processesLeftIn(temp)).toEqual([]);
    await expect.poll(() => readdirSync(temp), { timeout: 60_000 }).not.toContain(killed);
    for (const name of [...kept.slice(1), killed, 'lockbench-revision-00000000-1-oldest']) {
      mkdirSync(join(temp, name));
      if (!name.endsWith('recent') && name !== killed) utimesSync(join(temp, name), 0, 0);
    }
    kept.push(await nextCopy('HEAD'));
    expect(readdirSync(temp).toSorted()).toEqual(kept.toSorted());
  });
});
