import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { bench, makeTempFolder, removeTempFolders } from './testing.js';

afterAll(removeTempFolders);

it.each([
  ['module', 'allowImportingTsExtensions', 'single', './lock.ts', 'node'],
  ['module', 'rewriteRelativeImportExtensions', 'unique-key', './lock.ts', 'node'],
  ['commonjs', 'allowImportingTsExtensions', 'single', './lock.ts', 'npx tsx'],
  ['module', 'strict', 'single', './lock.js', 'npx tsx'],
])(
  'in a %s project with %s, the test of %s imports %s and runs with %s',
  async (type, option, design, path, runner) => {
    const room = makeTempFolder();
    writeFileSync(join(room, 'package.json'), JSON.stringify({ type }));
    writeFileSync(join(room, 'tsconfig.json'), JSON.stringify({ compilerOptions: { [option]: true } }));
    const { out } = await bench(['init', 'lock.ts', '--like', design], { room }).ended;
    expect(readFileSync(join(room, 'lock.test.ts'), 'utf8')).toContain(`from "${path}";`);
    expect(out).toContain(` ${runner} --test lock.test.ts\n`);
    expect(/npm install .*tsx/.test(out)).toBe(runner !== 'node');
  },
);
