import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { root } from '../package.testing.js';

const compilerOptions = {
  module: 'nodenext',
  emitDecoratorMetadata: true,
  experimentalDecorators: true,
  lib: ['es5'],
  types: [],
  paths: { '@/*': ['./*'] },
};

/** Node.js refuses an enum, so the files that have one load only through the compiler. */
const project = {
  'tsconfig.json': JSON.stringify({ compilerOptions }),
  'app.ts': "export * from '@/size.js'; export { Colour } from '#colour';",
  'size.ts': 'export enum Size { Small }',
  'colour.ts': 'export enum Colour { Red }',
  'imported.mts': 'export enum Imported {}',
  'required.cts': 'enum Required {}',
  'main.mjs': `import { createRequire } from 'node:module';
    import { compilerFor } from '${new URL('./compiler-hooks.js', import.meta.url).href}';
    const remove = await compilerFor(import.meta.dirname + '/app.ts')();
    const { Size, Colour } = await import('./app.ts');
    remove();
    const loads = [() => import('./imported.mts'), () => createRequire(import.meta.url)('./required.cts')];
    const later = await Promise.all(loads.map((load) => Promise.try(load).then(() => 'loads', ({ code }) => code)));
    console.log(JSON.stringify({ compiled: [Size[0], Colour[0]], later }));`,
};

it.each(['module', 'commonjs'])('compiles a project of the type %s, until the loader is removed', async (type) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'lockbench-tsc-'));
  const cwd = folder.path;
  const manifest = JSON.stringify({ type, imports: { '#colour': './colour.js' } });
  for (const [file, text] of Object.entries({ ...project, 'package.json': manifest }))
    writeFileSync(join(cwd, file), text);
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(join(root, 'node_modules/typescript'), join(cwd, 'node_modules/typescript'));

  const { stdout } = await promisify(execFile)(process.execPath, ['main.mjs'], { cwd });

  const refused = 'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX';
  expect(JSON.parse(stdout)).toEqual({ compiled: ['Small', 'Red'], later: [refused, refused] });
});
