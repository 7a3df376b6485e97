import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { root } from '../package.testing.js';

const project = {
  'package.json': '{ "type": "module" }',
  'tsconfig.json': '{ "compilerOptions": { "paths": { "@/*": ["./src/*"], "lib/*": ["./src/*"] } } }',
  'src/index.ts': 'export const x = 1; export interface T {}',
  'src/service.ts': "import './index.ts';\nconst d = (x: any) => x;\nexport class A {\n\t@d m() {} }",
  'main.mjs': `import { importFile, explainImportError } from '${new URL('./import-file.js', import.meta.url).href}';
    const file = process.argv[2];
    console.log(await importFile(file, false).then(() => 'loads', async (error) => (await explainImportError(file, error)).hint));`,
};

/** Returns the hint for a file that does not load, or else "loads". */
async function hintFor(name: string, code: string, hasTsx = false, files: object = {}): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), 'lockbench-tsx-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const folder of ['src', 'node_modules']) mkdirSync(join(cwd, folder));
  if (hasTsx) symlinkSync(join(root, 'node_modules/tsx'), join(cwd, 'node_modules/tsx'));
  for (const [file, text] of Object.entries({ ...project, ...files, [name]: code }))
    writeFileSync(join(cwd, file), text);
  const env = { ...process.env, NODE_PATH: '' };
  return (await promisify(execFile)(process.execPath, ['main.mjs', join(cwd, name)], { cwd, env })).stdout.trim();
}

const typeImport = "import { x, T as U } from './src/index.ts'; const u: U = x;";
const needingTsx = [
  ['a.ts', "import '@/index';", "Node does not resolve '@/index' to src/index.ts"],
  ['a.ts', "import './src';", "Node does not resolve './src' to src/index.ts"],
  ['a.mjs', "import './src/index.js';", "Node does not resolve './src/index.js' to src/index.ts"],
  ['a.cts', "require('lib/index');", "Node does not resolve 'lib/index' to src/index.ts"],
  ['a.ts', "import './src/service.ts'; import 'node:os';", 'Node cannot run the decorator at service.ts:4'],
  ['a.ts', typeImport, 'a.ts does not use T as a value, so Node needs "import type" for it'],
  ['a.cts', 'export default 1;', 'Node loads a.cts as CommonJS, which has no import or export'],
  ['a.ts', 'enum A { B }', 'Node cannot load this TypeScript file'],
];

it.each(needingTsx)('names the cause and tsx for %s with %j', async (name, code, cause) => {
  expect(await hintFor(name, code)).toBe(`${cause}. tsx supports this. Install it: npm install --save-dev tsx`);
});

it.each(needingTsx)('loads %s with %j once tsx is installed', { tags: ['long'] }, async (name, code) => {
  expect(await hintFor(name, code, true)).toBe('loads');
});

it.each([
  ['a.ts', "import '@/missing';"],
  ['a.ts', "import { T as U } from './src/index.ts'; console.log(U);"],
  ['a.ts', "export { T } from './src/index.ts';"],
  ['a.ts', 'let a; let a;'],
  ['a.mjs', '@d class A {}'],
])('recommends no package for %s with %j, which is wrong with any loader', async (name, code) => {
  expect(await hintFor(name, code)).toMatch(/^The file(?!.*install)/);
});

it('does not recommend tsx if tsconfig.json makes it keep the import of a type', async () => {
  const files = { 'tsconfig.json': '{ "compilerOptions": { "verbatimModuleSyntax": true } }' };
  expect(await hintFor('a.ts', typeImport, false, files)).toMatch(/^The file/);
});

it('does not recommend tsx if it is installed, and has found another error', async () => {
  expect(await hintFor('a.ts', "import '@/index'; import './missing';", true)).toMatch(/^The file/);
});

it('still names a package that is missing', async () => {
  expect(await hintFor('a.ts', "import '@my/queue/client.js';")).toBe('Install the package: npm install @my/queue');
});
