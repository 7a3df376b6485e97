/** Runs the scripts that are not compiled, in a project with three small source files. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');
let project = '';

const at = (file: string): string => join(project, file);
const read = (file: string): string => readFileSync(at(file), 'utf8');
const write = (file: string, text: string): void => writeFileSync(at(file), text);

function node(...args: readonly string[]): { readonly status: number | null; readonly said: string } {
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: project, encoding: 'utf8' });
  return { status, said: stderr };
}

beforeEach(() => {
  project = mkdtempSync(join(tmpdir(), 'lockbench-setup-'));
  for (const file of ['package.json', 'src/setup.mjs', 'src/bin.mjs', 'src/index.cjs', 'src/node-version.cjs'])
    cpSync(join(root, file), at(file));
  symlinkSync(join(root, 'node_modules'), at('node_modules'));
  const { compilerOptions } = JSON.parse(readFileSync(join(root, 'tsconfig.json'), 'utf8')) as Record<string, object>;
  write('tsconfig.json', JSON.stringify({ compilerOptions: { ...compilerOptions, types: [], lib: ['es5'] } }));
  write('src/index.ts', "export { size } from './public.js';");
  write('src/public.ts', 'export const size: number = 1;');
  write('src/private.ts', 'export const secret = 1;');
  return () => rmSync(project, { recursive: true });
});

describe('the build', () => {
  const build = (): ReturnType<typeof node> => node('src/setup.mjs', 'build');
  const built = { status: 0, said: expect.stringContaining('building') as unknown };

  beforeEach(() => void build());

  it('compiles only what has changed', () => {
    const { mtimeMs } = statSync(at('dist/src/private.js'));
    expect(build()).toEqual({ status: 0, said: '' });
    write('src/public.ts', 'export const size: number = 2;');
    expect(build()).toEqual(built);
    expect(read('dist/src/public.js')).toContain('size = 2');
    expect(statSync(at('dist/src/private.js')).mtimeMs).toBe(mtimeMs);
  });

  it('removes the outputs of a deleted source, and writes them again when it returns', () => {
    const outputs = (): boolean[] => ['js', 'js.map', 'd.ts'].map((end) => existsSync(at(`dist/src/private.${end}`)));
    const source = read('src/private.ts');
    rmSync(at('src/private.ts'));
    expect([build(), outputs()]).toEqual([built, [false, false, false]]);
    write('src/private.ts', source);
    expect([build(), outputs()]).toEqual([built, [true, true, true]]);
  });

  it.each<[string, () => void]>([
    ['a deleted output', () => rmSync(at('dist/src/private.js'))],
    ['an emptied output', () => write('dist/src/private.js', '')],
    ['a deleted dist', () => rmSync(at('dist'), { recursive: true })],
    ['a damaged record', () => ['dist/.built-from.json', 'dist/src/private.js'].forEach((file) => write(file, '{'))],
  ])('repairs %s', (_, damage) => {
    damage();
    expect(build()).toEqual(built);
    expect(read('dist/src/private.js')).toContain('secret = 1');
  });

  it('fails until the error is fixed', () => {
    const failed = { status: 1, said: expect.stringMatching(/public\.ts.*error[^]*the build failed/) as unknown };
    write('src/public.ts', "export const size: number = 'large';");
    expect([build(), build()]).toEqual([failed, failed]);
    write('src/public.ts', 'export const size: number = 3;');
    expect(build()).toEqual(built);
    expect(read('dist/src/public.js')).toContain('size = 3');
  });

  it('lists the declarations that the package needs', () => {
    expect(read('dist/.npmignore').split('\n')).toEqual(['*.d.ts', '!/src/index.d.ts', '!/src/public.d.ts']);
  });
});

describe('an older Node', () => {
  /** Runs a script with another version number, and without the syntax of `using`. */
  function onNode(version: string, ...args: readonly string[]): ReturnType<typeof node> {
    write('version.cjs', `Object.defineProperty(process.versions, 'node', { value: '${version}' });`);
    return node('--no-js-explicit-resource-management', '--require', './version.cjs', ...args);
  }

  it.each(['src/setup.mjs start', 'src/bin.mjs --version'])('gets one sentence from %s', (words) => {
    const said = expect.stringMatching(
      /^.*This is Node 25\.9\.0, but lockbench needs Node 26 or newer.*\n$/,
    ) as unknown;
    expect(onNode('25.9.0', ...words.split(' '))).toEqual({ status: 3, said });
  });

  it('gets the sentence from the installed command, and in Jest', () => {
    rmSync(at('src/setup.mjs'));
    expect(onNode('8.17.0', 'src/bin.mjs').said).toContain('needs Node 26');
    expect(onNode('8.17.0', 'src/index.cjs').said).toContain('Error: This is Node 8.17.0');
  });

  it.each(['26.0.0', '100.0.0'])('is not Node %s', (version) => {
    expect(onNode(version, '-e', "console.error(require('./src/node-version.cjs').nodeProblem)").said).toBe('null\n');
  });
});
