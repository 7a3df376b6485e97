import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import { App } from './app.testing.js';
import { checkOut, fileIn, removeCheckouts } from './checkout.js';

afterAll(removeTempFolders);
afterEach(removeCheckouts);

const quiet = { onPhase() {} };
const settingsIn = (tree: string): string => readFileSync(join(tree, 'src', 'settings.mjs'), 'utf8');

describe('the copy of a revision', { tags: ['slow'] }, () => {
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
      const { importFile } = await import(${url('../../base/user-code/import-file.js')});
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

  it('needs a repository', async () => {
    await expect(checkOut(makeTempFolder(), 'main', quiet)).rejects.toThrow('needs a repository');
  });
});
