/** JavaScript files that import TypeScript. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';

const project = {
  'package.json': '{ "type": "module" }',
  'tsconfig.json': '{ "compilerOptions": { "useDefineForClassFields": false } }',
  'plain.ts': 'export const value: number = 7;',
  'enum.ts': 'enum Size { Big = 7 } export const value = Size.Big;',
  'fields.ts': 'class Row { id?: number } export const value = Object.keys(new Row()).length;',
  'upper.MJS': 'export default () => 7;',
  'main.mjs': `import { importFile, explainImportError } from '${new URL('./import-file.js', import.meta.url).href}';
    const file = process.argv[2];
    const explain = (error) => explainImportError(file, error).then(({ reason, hint }) => reason + ' ' + hint);
    console.log(String(await importFile(file, false).then((module) => module.default(), explain)));`,
};

/** Returns the result of the file's default export, or the explanation why the file does not load. */
async function run(name: string, code: string, hasTsx = false, options: string[] = []): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), 'lockbench-import-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  if (hasTsx) symlinkSync(join(import.meta.dirname, '../../../node_modules'), join(cwd, 'node_modules'));
  for (const [file, text] of Object.entries({ ...project, [name]: code })) writeFileSync(join(cwd, file), text);
  const env = { ...process.env, NODE_PATH: '' };
  const { stdout } = await promisify(execFile)(process.execPath, [...options, 'main.mjs', join(cwd, name)], {
    cwd,
    env,
  });
  return stdout.trim();
}

const lazy = (file: string): string => `export default async () => (await import('./${file}')).value;`;

describe('a JavaScript file', () => {
  it.each([
    ['in a function', 'our.mjs', lazy('plain.ts')],
    ['in CommonJS', 'our.cjs', "module.exports = async () => (await import('./plain.ts')).value;"],
    ['without await', 'our.mjs', "const all = import('./plain.ts'); export default async () => (await all).value;"],
    ['with catch', 'our.mjs', "const all = await import('./plain.ts').catch(() => 0); export default () => all.value;"],
    ['statically', 'our.mjs', "import { value } from './plain.ts'; export default () => value;"],
  ])('imports TypeScript %s', async (_, name, code) => {
    expect(await run(name, code)).toBe('7');
  });

  it('prefers tsx for static imports, and runs the file once', async () => {
    const code = "import { value } from './fields.ts'; console.log('ran'); export default () => value;";
    expect(await run('our.mjs', code, true)).toBe('ran\n0');
  });

  it('uses tsx after the file has imported TypeScript at its top', async () => {
    expect(await run('our.mjs', `await import('./plain.ts'); ${lazy('enum.ts')}`, true)).toBe('7');
  });
});

describe('importFile', () => {
  it('leaves a later import to a preloaded loader', async () => {
    expect(await run('our.mjs', lazy('enum.ts'), true, ['--import', 'tsx'])).toBe('7');
  });

  it.each([
    ['our.MJS', '', 'only lowercase file extensions. Rename the file from .MJS to .mjs'],
    ['our.Ts', '', 'from .Ts to .ts'],
    ['our.mjs', "import './upper.MJS';", 'from .MJS to .mjs'],
    ['our.txt', '', 'only JavaScript and TypeScript'],
    ['our.mjs', "import { nothing } from 'node:fs';", "does not provide an export named 'nothing'"],
    ['our.mjs', '\nconst = 1;', '(line 2)'],
    ['our.mjs', "import 'not-installed';", 'npm install not-installed'],
  ])('explains why %s with %j does not load', async (name, code, explanation) => {
    expect(await run(name, code)).toContain(explanation);
  });
});
