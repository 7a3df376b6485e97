import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { newTempFolder } from '../../base/temp-folder.js';

let top = '';
const at = (name: string): string => join(top, 'app', name);
const read = (name: string): string => fs.readFileSync(at(name), 'utf8');
const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);
const runFolders = (): string[] => fs.readdirSync(join(top, 'state/lockbench'));

beforeEach(() => {
  top = newTempFolder('lockbench-test-');
  fs.mkdirSync(join(top, 'tmp'));
});
afterEach(() => fs.rmSync(top, { recursive: true }));

/** Creates files that contain their own names. */
function create(...names: string[]): void {
  for (const name of names) {
    fs.mkdirSync(dirname(at(name)), { recursive: true });
    fs.writeFileSync(at(name), name);
  }
}

/** Runs statements as the `setup` of an application test, in child processes. Returns the standard error of all processes. */
function run(app: string, { processes = 1, afterwards = '', state = join(top, 'state') } = {}): string {
  const files = {
    'app.mjs': `import fs from 'fs'; import fsp from 'fs/promises'; export async function setup() { ${app} }`,
    'child.mjs': `import { importFile } from ${urlOf('../import-file.js')};
      import { runAs } from ${urlOf('../guard/actor.js')};
      import { guardUserCode } from ${urlOf('../guard/background-work.js')};
      guardUserCode({ isInCall: () => false });
      await runAs('setup', (await importFile(import.meta.dirname + '/app.mjs', false)).setup);`,
    'main.mjs': `import { Child } from ${urlOf('../child-process.js')};
      const start = () => new Child(new URL('./child.mjs', import.meta.url), () => {}).ended;
      await Promise.all(Array.from({ length: ${processes} }, start)); ${afterwards}`,
  };
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(join(top, name), text);
  const env = { XDG_STATE_HOME: state, TMPDIR: join(top, 'tmp') };
  return spawnSync(process.execPath, ['../main.mjs'], { cwd: at('.'), env, encoding: 'utf8' }).stderr;
}

function copyOf(name: string, said: string): string {
  expect(said).toContain(`  ${name} was `);
  return join(/The backups are in (.*)/.exec(said)?.[1] ?? said, name);
}

it('keeps what was removed, with its mode and time, and puts nothing back', () => {
  const names = ['one', 'tree/deep/a', 'moved/b', 'far/c'];
  create(...names, 'node_modules/.cache/d', 'far/inner/e');
  fs.mkdirSync(at('tree/empty'));
  fs.symlinkSync('../one', at('tree/link'));
  fs.symlinkSync('far/inner', at('near'));
  fs.chmodSync(at('one'), 0o751);
  fs.utimesSync(at('one'), 1000, 1000);
  const said = run(`fs.unlinkSync('one'); fs.unlinkSync('near/../c');
    fs.writeFileSync('tree/new', ''); fs.renameSync('moved', 'trash'); fs.rmSync('node_modules/.cache/d');
    fs.rmSync('trash', { recursive: true }); await fsp.rm('tree', { recursive: true });`);
  expect(names.map((name) => fs.readFileSync(copyOf(name, said), 'utf8'))).toEqual(names);
  expect(names.filter((name) => fs.existsSync(at(name)))).toEqual([]);
  expect(fs.statSync(copyOf('one', said))).toMatchObject({ mode: 0o100751, mtimeMs: 1_000_000 });
  expect(fs.readdirSync(copyOf('tree', said))).toEqual(['deep', 'empty', 'link']);
  expect(fs.readlinkSync(copyOf('tree/link', said))).toBe('../one');
  expect(said).not.toContain('.cache');
});

it('keeps a database beside its old log, also if the new database has the same bytes', () => {
  create('db', 'db-wal');
  const said = run("fs.rmSync('db'); fs.rmSync('db-wal'); fs.writeFileSync('db', 'db');");
  expect(fs.readdirSync(at('.'))).toEqual(['db']);
  expect(fs.readdirSync(dirname(copyOf('db-wal', said)))).toEqual(['db', 'db-wal']);
});

it('keeps nothing if no file differs', () => {
  create('same');
  expect(run("fs.writeFileSync('same', 'same')")).toBe('');
  expect(runFolders()).toEqual([]);
});

it('names the files at Ctrl-C, lets it end the program, and tells the next run what a pipe may have lost', () => {
  create('one');
  const afterwards = "process.kill(process.pid, 'SIGINT'); setTimeout(() => console.error('alive'), 30_000)";
  const said = run("fs.rmSync('one')", { afterwards });
  expect(said).not.toContain('alive');
  expect(fs.readFileSync(copyOf('one', said), 'utf8')).toBe('one');
  expect(copyOf('one', run(''))).toBe(copyOf('one', said));
});

it('keeps one private copy of each overwritten file for all processes, and leaves the new content', () => {
  const names = ['written', 'cut', 'opened', 'replaced', 'copied', 'again', 'streamed'];
  create(...names, 'same');
  const app = `const draft = 'draft' + process.pid;
    fs.writeFileSync('written', 'new'); fs.ftruncateSync(fs.openSync('cut', 'a'));
    fs.writeSync(fs.openSync('opened', 'r+'), 'X'); fs.openSync('same', 'r+');
    fs.writeFileSync(draft, 'new'); fs.copyFileSync(draft, 'copied'); fs.renameSync(draft, 'replaced');
    try { fs.unlinkSync('again'); } catch {} fs.writeFileSync('again', 'new');
    await new Promise((go) => fs.createWriteStream('streamed').end('new', go));`;
  const said = run(app, { processes: 3 });
  expect(names.map((name) => fs.readFileSync(copyOf(name, said), 'utf8'))).toEqual(names);
  expect(said.trim().split('\n')).toHaveLength(3 + names.length);
  expect(names.map(read)).toEqual(['new', '', 'Xpened', 'new', 'new', 'new', 'new']);
  expect(runFolders().map((name) => fs.statSync(join(top, 'state/lockbench', name)).mode)).toEqual([0o40700]);
});

it('lets an app archive its journal while it starts, also over an older archive', () => {
  create('journal', 'archive');
  const said = run(`async function rotate() {
      await fsp.stat('.'); await fsp.rename('journal', 'archive'); await fsp.writeFile('journal', '');
    }
    await new Promise((go) => void rotate().then(go));`);
  expect([read('journal'), read('archive')]).toEqual(['', 'journal']);
  expect(said).toContain('journal was moved to archive');
  expect(fs.readFileSync(copyOf('archive', said), 'utf8')).toBe('archive');
});

it('names the copies of a killed run once, also without a writable home', () => {
  create('one');
  const state = '/dev/null/state';
  expect(run("fs.rmSync('one')", { state, afterwards: "process.kill(process.pid, 'SIGKILL')" })).toBe('');
  const said = run('', { state });
  expect(said).toContain('an earlier run was killed');
  expect(run('', { state })).toBe('');
  expect(fs.readFileSync(copyOf('one', said), 'utf8')).toBe('one');
});

it('refuses a change beyond the limit', () => {
  create('data/small', 'data/large');
  fs.truncateSync(at('data/large'), 2 ** 31 + 1);
  const said = run("await fsp.rm('data', { recursive: true })");
  expect(said).toContain('delete data without a backup: the backups of one run are limited to 2 GiB');
  expect(fs.readdirSync(at('data'))).toEqual(['large', 'small']);
});

it('leaves the changes of a program that uses the API alone', () => {
  create('of-app', 'of-program');
  const afterwards = `const { withBackups } = await import(${urlOf('./backup-run.js')});
    const fs = await import('fs');
    await withBackups(() => import('./child.mjs'));
    fs.rmSync('of-program'); console.error('left:', fs.readdirSync('.').join());`;
  expect(run("fs.rmSync('of-app')", { processes: 0, afterwards })).toMatch(
    /run:\n {2}of-app was removed\n {2}Nothing.*\n.*\nleft: \n$/,
  );
});
