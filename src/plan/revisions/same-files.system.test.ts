import { chmodSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { Repository } from './app.testing.js';
import { checkOut, removeCheckouts, type CheckoutOptions } from './checkout.js';
import { firstDifference } from './same-files.js';

let app: Repository;

afterEach(() => {
  removeCheckouts();
  rmSync(app.folder, { recursive: true, force: true });
});

async function differenceAfter(change: () => unknown, options: CheckoutOptions = {}): Promise<string | null> {
  app = new Repository(realpathSync(mkdtempSync(join(tmpdir(), 'lockbench-same-'))));
  app.git('init', '--initial-branch=main');
  app.write({ '.gitignore': 'node_modules\ndist\n', 'package.json': '{}', 'src/lock.mjs': 'one', 'results/a.md': '' });
  app.commit('A lock');
  app.write({ 'node_modules/@a/b/index.js': '', 'node_modules/.cache/old': '' });
  app.link('node_modules/own', '../src');
  app.link('node_modules/@a/b/circle', '.');
  change();
  return firstDifference(await checkOut(app.folder, 'main', { onPhase() {}, ...options }), join(app.folder, 'results'));
}

describe('the comparison of the work tree with a copy', () => {
  const build = 'mkdir dist && cp src/lock.mjs dist';

  it('finds no difference in linked packages, caches and earlier results', async () => {
    expect(await differenceAfter(() => app.write({ 'results/20260101T120000Z-a/against.json': '' }))).toBeNull();
  });

  it('finds no difference after a change and its revert', async () => {
    const change = (): void => {
      app.git('checkout', '-b', 'change');
      app.write({ 'src/lock.mjs': 'two' });
      app.commit('Two');
      app.git('revert', '--no-edit', 'HEAD');
    };
    expect(await differenceAfter(change)).toBeNull();
  });

  it.each([
    ['an uncommitted change', 'src/lock.mjs', () => app.write({ 'src/lock.mjs': 'two' })],
    ['a deleted file', 'src/lock.mjs', () => rmSync(join(app.folder, 'src/lock.mjs'))],
    ['a file that has become executable', 'src/lock.mjs', () => chmodSync(join(app.folder, 'src/lock.mjs'), 0o755)],
    ['an untracked file', 'src/new/a.lua', () => app.write({ 'src/new/a.lua': '' })],
    ['an ignored file', 'dist/lock.mjs', () => app.write({ 'dist/lock.mjs': '' })],
    ['another file in the results folder', 'results/a.md', () => app.write({ 'results/a.md': 'new' })],
    [
      'a change that git overlooks',
      'src/lock.mjs',
      () => {
        app.git('update-index', '--assume-unchanged', 'src/lock.mjs');
        app.write({ 'src/lock.mjs': 'two' });
      },
    ],
  ])('finds %s', async (_, path, change) => {
    expect(await differenceAfter(change)).toBe(path);
  });

  it.each([
    [null, 'one', build],
    ['dist/lock.mjs', 'old', build],
    ['node_modules/@a/b/index.js', 'one', `${build} && echo >> node_modules/@a/b/index.js`],
  ])('compares what a build has made, and finds %s', async (path, built, command) => {
    expect(await differenceAfter(() => app.write({ 'dist/lock.mjs': built }), { build: command })).toBe(path);
  });
});
