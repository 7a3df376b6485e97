import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { codeHash } from './code-hash.js';

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'code-hash-'))));
afterEach(() => {
  rmSync(folder, { recursive: true });
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

function write(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
}

const hash = (): string => codeHash([{ file: join(folder, 'lock.ts') }]);

function changesWith(name: string, hashOf = hash): boolean {
  write({ [name]: '{"version":"1"}' });
  const before = hashOf();
  write({ [name]: '{"version":"2"}' });
  return hashOf() !== before;
}

it.each<[string, string, Record<string, string>?]>([
  ['lock.ts', ''],
  ['a.mjs', "import './a.mjs'"],
  ['a.ts', "export { a } from './a.js'"],
  ['a.mts', "import './a.mjs'"],
  ['a/index.js', 'require("./a")'],
  ['late.js', "const later = () => import('./late.js')"],
  ['b.js', "import './src/a.js'", { 'src/a.js': "import '../lock.ts'; import '../b.js'" }],
  ['release.lua', "readFileSync(join(import.meta.dirname, 'release.lua'))"],
  ['settings.json', "import settings from './settings.json'"],
  ['stores/redis.js', 'await import(`./stores/${name}.js`)'],
  ['src/a.ts', "import '@/a'", { 'tsconfig.json': '{"compilerOptions":{"paths":{"@/*":["./src/*"]}}}' }],
  ['src/a.js', "import '#a'", { 'package.json': '{}' }],
  ['node_modules/@x/a/package.json', "import '@x/a/lock'"],
  ['node_modules/b/package.json', "import 'a'", { 'node_modules/a/package.json': '{"dependencies":{"b":"*"}}' }],
])('changes with %s, for the code %s', (name, code, others = {}) => {
  write({ 'lock.ts': code, ...others });
  expect(changesWith(name)).toBe(true);
});

it.each(['other.js', 'app.log', 'node_modules/unused/package.json'])('does not change with %s', (name) => {
  write({ 'lock.ts': "import 'node:fs'; appendFileSync('./app.log', 'unused')" });
  expect(changesWith(name)).toBe(false);
});

it('follows a linked package into its source files', () => {
  write({ 'lock.ts': "import 'ours'", 'packages/ours/package.json': '{}', 'node_modules/.keep': '' });
  symlinkSync(join(folder, 'packages/ours'), join(folder, 'node_modules/ours'));
  expect(changesWith('packages/ours/dist/index.js')).toBe(true);
});

it('covers the --sql file', () => {
  expect(changesWith('tables', () => codeHash([{ file: null, sql: join(folder, 'tables') }]))).toBe(true);
});

it('covers a program and the source files near it, but not its log', () => {
  write({ 'app/lock.py': '', 'work/.keep': '' });
  vi.spyOn(process, 'cwd').mockReturnValue(join(folder, 'work'));
  const ofProgram = (): string => codeHash([{ file: 'exec:./run ../app/lock.py 2> lock.log' }]);
  const names = ['work/run', 'work/main.go', 'app/lib/helper.py', 'work/lock.log', 'app/.venv/a.py'];
  expect(names.map((name) => changesWith(name, ofProgram))).toEqual([true, true, true, false, false]);
});

it.each([
  ['LOCK_DELAY_MS', true],
  ['REDIS_PASSWORD', false],
  ['UNREAD', false],
])('with another value of %s, changes: %s', (name, changes) => {
  write({ 'lock.ts': 'const { LOCK_DELAY_MS, REDIS_PASSWORD } = process.env' });
  const before = hash();
  vi.stubEnv(name, 'new');
  expect(hash() !== before).toBe(changes);
});
