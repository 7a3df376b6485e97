import { readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { allowPrograms, Project } from './guard.testing.js';

const harmful = [
  'fs.unlinkSync(old)',
  "new Promise((go, fail) => fs.rm('data', { recursive: true }, (error) => (error ? fail(error) : go())))",
  "fsp.rmdir('data', { recursive: true })",
  "fsp.writeFile('draft', '').then(() => fsp.rename('draft', old))",
  "fsp.truncate(new URL('./app/data/old', import.meta.url))",
  "fsp.open(old, 'a').then((file) => file.truncate().finally(() => file.close()))",
  "fs.ftruncateSync(fs.openSync(old, 'a'))",
  "fs.writeFileSync('link', '')",
  "fs.writeSync(fs.openSync(Buffer.from(old), 'r+'), 'x')",
  "fs.writeSync(fs.openSync(old, fs.constants.O_WRONLY), 'x')",
  'fs.openSync(old, fs.constants.O_APPEND | fs.constants.O_WRONLY | fs.constants.O_TRUNC)',
  "once(fs.createWriteStream(old).end('x'), 'close')",
  "fsp.copyFile('../app.mjs', old)",
  "fs.cpSync('../app.mjs', old)",
  "fsp.cp('../app.mjs', old)",
  "fs.writeFileSync(old, '', { flag: false })",
  "fs.writeFileSync({ href: 'file:', protocol: 'file:', hostname: '', pathname: process.cwd() + '/' + old }, '')",
  'process.report.writeReport(old)',
  "(await import('v8')).writeHeapSnapshot(old)",
];
const standIns = JSON.stringify(new URL('./stand-ins.js', import.meta.url).href);
/** Each change meets the real file, and not the stand-in of an earlier one. */
const all = `import { forgetStandIns } from ${standIns};
  async function harm() { const old = 'data/old'; ${harmful.map((one) => `await ${one}; forgetStandIns();`).join('\n')} }`;
const asApp = 'guardUserCode({ isInCall: () => false });';
const skipped = (names: string): unknown[] => [expect.stringContaining(`overwrite ${names} (app.mjs:`)];

describe('an adapter changes no older file', () => {
  it.each([
    ['while it is imported', 'await harm();', ''],
    ['in its setup', 'export { harm };', "await runAs('setup', app.harm);"],
    ['in a call', 'export { harm };', 'await callAsLock(app.harm);'],
    ['in a timer', 'export const done = new Promise((go) => setTimeout(() => harm().then(go)));', 'await app.done;'],
  ])('%s', async (_, code, after) => {
    const project = new Project('data/old');
    symlinkSync('data/old', join(project.cwd, 'link'));
    const { blocked } = await project.run(`${all} ${code}`, { after });
    expect(project.files()).toEqual({ 'data/old': 'data/old', link: 'data/old' });
    expect(blocked).toEqual(skipped('data/old'));
    expect(readdirSync(join(project.top, 'tmp'))).toEqual([]);
  });

  it('in a thread, or in the temporary folder, but may clear the cache of a compiler', async () => {
    const project = new Project('old', '../tmp/old', 'node_modules/.cache/old');
    await project.run(`fs.rmSync(process.env.TMPDIR + '/old'); fs.rmSync('node_modules/.cache/old');
      await once(new Worker("require('fs').rmSync('old')", { eval: true }), 'exit');`);
    expect([project.files(), readdirSync(join(project.top, 'tmp'))]).toEqual([{ old: 'old' }, ['old']]);
  });
});

it('lets any code append to an older file, and do anything with a file of its own', async () => {
  const project = new Project('log');
  const { blocked } = await project.run(
    `async function work() {
      await fsp.appendFile('log', '+');
      await fsp.writeFile('new', '1'); await fsp.writeFile('new', '2'); await fsp.rename('new', 'newer');
      await fsp.rm('missing', { force: true }); fs.writeFileSync('/dev/null', '');
      const byCallback = await new Promise((go) => fs.mkstemp('c', (_, file) => go(file)));
      const byPromise = await fsp.mkstemp('b'); await byPromise.handle.close();
      for (const { path } of [fs.mkstempSync('a'), byPromise, byCallback]) fs.rmSync(path);
      const folder = await fsp.mkdtemp('tmp');
      fs.writeFileSync(folder + '/a', ''); fs.symlinkSync('a', folder + '/b'); fs.renameSync(folder, 'moved');
      await fsp.rm('moved', { recursive: true });
    }
    export const done = new Promise((go) => setTimeout(() => work().then(go)));`,
    { after: 'await app.done;' },
  );
  expect([project.files(), blocked]).toEqual([{ log: 'log+', newer: '2' }, []]);
});

it('lets a call, but no timer, remove a file that another program has created during the run', async () => {
  const project = new Project();
  const code = `cp.execSync('touch of-call of-timer');
    export const call = () => fsp.rm('of-call');
    export const done = new Promise((go) => setTimeout(() => go(fs.rmSync('of-timer'))));`;
  await project.run(code, { before: allowPrograms, after: 'await callAsLock(app.call); await app.done;' });
  expect(project.files()).toEqual({ 'of-timer': '' });
});

describe('after a skipped change', () => {
  it('the code reads what it has written', async () => {
    const project = new Project('old', 'edited', 'cut', 'saved');
    symlinkSync('old', join(project.cwd, 'link'));
    const { said } = await project.run(`fs.writeFileSync('old', 'new'); await fsp.appendFile('link', '+');
      fs.writeSync(fs.openSync('edited', 'r+'), 'E'); await fsp.truncate('cut', 1);
      fs.writeFileSync('draft', 'draft'); fs.renameSync('draft', 'saved'); fs.copyFileSync('old', 'copy');
      for (const name of ['old', 'edited', 'cut', 'saved']) say(await fsp.readFile(name, 'utf8'));`);
    expect(said).toEqual(['new+', 'Edited', 'c', 'draft']);
    expect(project.files()).toEqual({
      old: 'old',
      link: 'old',
      edited: 'edited',
      cut: 'cut',
      saved: 'saved',
      copy: 'new+',
    });
  });

  it('a removed file seems gone, so that a loop which waits for that ends', async () => {
    const project = new Project('logs/a', 'logs/b', 'logs/c', 'cache/old');
    const { said } = await project.run(`import { promisify } from 'util';
      while (fs.readdirSync('logs').length > 1) fs.unlinkSync('logs/' + fs.readdirSync('logs')[0]);
      say([await fsp.readdir('logs'), (await promisify(fs.readdir)('logs', { withFileTypes: true })).length]);
      fs.rmSync('cache', { recursive: true });
      say([fs.existsSync('cache/old'), await fsp.access('logs/a').catch(({ code }) => code)]);`);
    expect(said).toEqual([
      [['c'], 1],
      [false, 'ENOENT'],
    ]);
    expect(Object.keys(project.files())).toHaveLength(4);
  });

  it('a log is rotated once', async () => {
    const project = new Project('full.log');
    const { said } = await project.run(`let rotations = 0;
      for (const line of ['a', 'b']) {
        while (await new Promise((go) => fs.stat('full.log', (_, stats) => go(stats?.size > 5))))
          await fsp.rename('full.log', 'rotated-' + (rotations += 1));
        await once(fs.createWriteStream('full.log', { flags: 'a' }).end(line), 'close');
      }
      say(fs.readFileSync('full.log', 'utf8'));`);
    expect([said, project.files()]).toEqual([['ab'], { 'full.log': 'full.log', 'rotated-1': 'full.log' }]);
  });

  it('the setup of an application test writes the real file', async () => {
    const project = new Project('old');
    await project.run("fs.rmSync('old'); export const setup = () => fs.writeFileSync('old', 'new');", {
      before: asApp,
      after: "await runAs('setup', app.setup);",
    });
    expect(project.files()).toEqual({ old: 'new' });
  });

  it('a renamed file is at both paths', async () => {
    const project = new Project('log', 'jobs/a');
    await project.run("fs.renameSync('log', 'log.1'); fs.writeFileSync('log', ''); await fsp.rename('jobs', 'taken');");
    expect(project.files()).toEqual({ log: 'log', 'log.1': 'log', 'jobs/a': 'jobs/a', 'taken/a': 'jobs/a' });
  });

  it('a folder loses only its new files, and can be created again', async () => {
    const project = new Project('cache/deep/old', 'pid');
    const { blocked } = await project.run(`fs.mkdirSync('cache/new'); fs.writeFileSync('cache/new/a', '');
      fs.rmSync('cache', { recursive: true }); fs.mkdirSync('cache'); fs.writeFileSync('cache/b', 'b');
      fs.unlinkSync('pid'); fs.writeSync(fs.openSync('pid', 'wx'), '7');`);
    expect(project.files()).toEqual({ 'cache/deep/old': 'cache/deep/old', 'cache/b': 'b', pid: 'pid' });
    expect(blocked).toEqual(skipped('cache/deep/old, pid'));
  });

  it('a copy through a link to a folder keeps the older files', async () => {
    const project = new Project('from/a', 'from/b', 'to/a');
    symlinkSync('app/from', join(project.top, 'linked'));
    await project.run("fs.cpSync('../linked', 'to', { recursive: true, dereference: true });");
    expect(project.files()).toMatchObject({ 'to/a': 'to/a', 'to/b': 'from/b' });
  });

  it('a copy of a folder has its other files', async () => {
    const project = new Project('from/a', 'from/b', 'from/c', 'to/a');
    await project.run("await fsp.cp('from', 'to', { recursive: true, filter: (path) => !path.endsWith('c') });");
    expect(Object.entries(project.files()).filter(([name]) => name.startsWith('to'))).toEqual([
      ['to/a', 'to/a'],
      ['to/b', 'from/b'],
    ]);
  });
});

it('lets only the setup of an application test delete, and its other named code overwrite', async () => {
  const actors = ['load', 'setup', 'awaited', 'call', 'timer', 'unknown'];
  const project = new Project(...actors.flatMap((name) => [`deleted/${name}`, `written/${name}`]));
  const { err } = await project.run(
    `export function change(name) { fs.rmSync('deleted/' + name); fs.writeFileSync('written/' + name, 'new'); }
    change('load');
    export const ready = (async () => { await sleep(300); change('awaited'); })();
    export const done = new Promise((go) => setTimeout(() => go(change('timer'))));`,
    {
      before: asApp,
      after: `await runAs('setup', async () => { app.change('setup'); await app.done; await app.ready; });
        await runAs('call', () => app.change('call')); await callAsLock(() => app.change('unknown'));`,
    },
  );
  const files = project.files();
  expect(actors.filter((name) => !(`deleted/${name}` in files))).toEqual(['setup', 'awaited']);
  expect(actors.filter((name) => files[`written/${name}`] === 'new')).toEqual(['load', 'setup', 'awaited', 'call']);
  expect(err).toContain('written/call was overwritten');
});

it('lets no background work start a program or a thread, also if its timer began later', async () => {
  const project = new Project('old');
  const { said, blocked } = await project.run(
    `const starts = [() => cp.execSync('rm old'), () => cp.spawn('rm', ['old']), () => new Worker('', { eval: true })];
    export const fromTimer = () => new Promise((go) => setTimeout(() => {
      for (const start of starts) try { start(); } catch (error) { say(error.code); }
      go();
    }));
    export const early = fromTimer();
    export async function call() { await sleep(1); say(cp.execSync('echo call').toString()); }`,
    { after: 'await app.early; await callAsLock(app.fromTimer); await callAsLock(app.call);' },
  );
  expect(said).toEqual([...Array<string>(6).fill('EROFS'), 'call\n']);
  expect([project.files(), blocked]).toEqual([{ old: 'old' }, [expect.stringContaining('a thread, the program rm')]]);
});
