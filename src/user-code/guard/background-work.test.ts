import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { newTempFolder } from '../../base/temp-folder.js';

const harmful = [
  'fs.unlinkSync(old)',
  "promisify(fs.rm)('data', { recursive: true })",
  "fsp.rename(old, 'moved')",
  "fsp.writeFile('draft', '').then(() => fsp.rename('draft', old))",
  'fsp.truncate(pathToFileURL(old))',
  "fsp.open(old, 'a').then((file) => file.truncate().finally(() => file.close()))",
  "fs.ftruncateSync(fs.openSync(old, 'a'))",
  "fs.writeFileSync('link', '')",
  "fs.openSync(Buffer.from(old), 'r+')",
  'fs.openSync(old, fs.constants.O_WRONLY)',
  "once(fs.createWriteStream(old), 'open')",
  "fsp.copyFile('app.mjs', old)",
  "fs.cpSync('app.mjs', old)",
  "execSync('rm data/old')",
  "spawn('rm', [old])",
];
const harmless = [
  "fsp.appendFile(old, '+')",
  "fsp.writeFile('new', '').then(() => fsp.writeFile('new', '2')).then(() => fsp.rename('new', 'newer')).then(() => fsp.rm('newer'))",
  "fsp.mkdtemp('tmp').then((folder) => (fs.writeFileSync(folder + '/a', ''), fsp.rm(folder, { recursive: true })))",
  "fsp.rm('missing', { force: true })",
];

it('stops a timer before each kind of harm, and lets the named work do it', () => {
  const cwd = newTempFolder('lockbench-test-');
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, 'data'));
  for (const name of ['old', 'of-load', 'of-start', 'of-call']) writeFileSync(join(cwd, 'data', name), 'text');
  symlinkSync('data/old', join(cwd, 'link'));
  writeFileSync(
    join(cwd, 'app.mjs'),
    `import fs from 'fs'; import fsp from 'fs/promises'; import { execSync, spawn } from 'child_process';
    import { promisify } from 'util'; import { once } from 'events'; import { pathToFileURL } from 'url';
    const old = 'data/old';
    process.on('uncaughtException', () => process.exit(1));
    await fsp.stat(old);
    await fsp.rm('data/of-load');
    void fsp.stat(old).then(() => fsp.rm(old));
    setTimeout(() => fs.rmSync(old));
    export const ready = (async () => { await new Promise((go) => setTimeout(go, 50)); await fsp.rm('data/of-start'); })();
    export const call = () => new Promise((go) => setTimeout(() => go(execSync('rm data/of-call'))));
    export const results = new Promise((go) => setTimeout(() => go(Promise.allSettled([${[...harmful, ...harmless].map((one) => `(async () => ${one})()`).join()}]))));`,
  );
  const program = `import { importFile } from '${new URL('../import-file.js', import.meta.url).href}';
    import { runAs } from '${new URL('./background-work.js', import.meta.url).href}';
    const app = await importFile(process.cwd() + '/app.mjs', false);
    await runAs('setup', async () => void (await app.ready));
    await runAs('call', app.call);
    console.log(process.getBuiltinModule('fs').readdirSync('data').join());
    console.log((await app.results).map(({ reason }) => reason?.code ?? reason ?? 'ok').join());`;
  const out = execFileSync(process.execPath, ['--input-type=module', '-e', program], {
    cwd,
    encoding: 'utf8',
    stdio: 'pipe',
  });
  const [leftInRun, results] = out.split('\n');
  expect(leftInRun).toBe('old');
  expect(results.split(',')).toEqual([...harmful.map(() => 'EROFS'), ...harmless.map(() => 'ok')]);
  expect([readdirSync(join(cwd, 'data')), readFileSync(join(cwd, 'data/old'), 'utf8')]).toEqual([['old'], 'text+']);
});
