import { copyFileSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it } from 'vitest';
import { Project } from './guard.testing.js';

const opening = "import { DatabaseSync, backup } from 'node:sqlite';\n";

/** Creates databases with one row each. That row is only in the write-ahead log, as after a crash. */
function projectWith(...names: string[]): Project {
  const project = new Project();
  using source = new DatabaseSync(join(project.top, 'source'));
  source.exec("pragma journal_mode = wal; create table users (name); insert into users values ('old')");
  for (const name of names)
    for (const ending of ['', '-wal'])
      copyFileSync(join(project.top, `source${ending}`), join(project.cwd, name + ending));
  return project;
}

function namesIn({ cwd }: Project, name: string): unknown[] {
  using database = new DatabaseSync(join(cwd, name));
  return database.prepare('select name from users').all().flatMap(Object.values);
}

it('gives an adapter a private copy of an older database, however it names and opens it', async () => {
  const names = ['a b.db', 'buffer.db', 'late.db', 'uri.db', 'url.db'];
  const project = projectWith(...names);
  const { said, blocked } = await project.run(`${opening}
    const late = new DatabaseSync('late.db', { open: false });
    late.open();
    const others = ['a b.db', Buffer.from('buffer.db'), 'file:uri%2Edb?mode=rw', new URL('app/url.db', import.meta.url)];
    for (const db of [late, ...others.map((one) => new DatabaseSync(one))]) db.exec("update users set name = name || '+'");
    for (const name of ${JSON.stringify(names)})
      for (const readOnly of [true, false]) say(new DatabaseSync(name, { readOnly }).prepare('select name from users').get().name);`);
  expect(said).toEqual(Array<string>(10).fill('old+'));
  expect(names.flatMap((name) => namesIn(project, name))).toEqual(Array<string>(5).fill('old'));
  expect(blocked).toEqual([expect.stringContaining(`overwrite ${names.join(', ')} (app.mjs:8)`)]);
});

it('reports nothing for reads, and for databases of the run', async () => {
  const project = projectWith('old.db');
  const { said, blocked } = await project.run(
    `${opening} say(new DatabaseSync('old.db').prepare('select name from users').get());
    export const done = new Promise((go) => setTimeout(() => {
      for (const name of [':memory:', '', 'new.db', 'new.db'])
        new DatabaseSync(name).exec("pragma journal_mode = wal; create table if not exists users (name); insert into users values ('new')");
      go();
    }));`,
    { after: 'await app.done;' },
  );
  expect([said, blocked, namesIn(project, 'new.db')]).toEqual([[{ name: 'old' }], [], ['new', 'new']]);
});

it("keeps an older database from a backup and from writes through ATTACH, also with the code's own authorizer", async () => {
  const project = projectWith('attached.db', 'target.db');
  const { said, blocked } = await project.run(`${opening}
    const db = new DatabaseSync(':memory:');
    db.setAuthorizer((_, table) => Number(table === 'secrets'));
    await backup(db, 'target.db');
    db.prepare('attach ? as old').run('attached.db');
    say(db.prepare('select name from old.users').get());
    for (const sql of ['drop table users', 'delete from old.users', 'create table secrets (a)', 'create table own (a)'])
      try { db.exec(sql); } catch { say(sql); }`);
  expect(said).toEqual([{ name: 'old' }, 'drop table users', 'delete from old.users', 'create table secrets (a)']);
  expect([namesIn(project, 'attached.db'), namesIn(project, 'target.db')]).toEqual([['old'], ['old']]);
  expect(blocked).toEqual([expect.stringMatching(/overwrite attached\.db, .*target\.db/)]);
});

it('tells the simulated clock to wait for a backup', async () => {
  const urlOf = (file: string): string => JSON.stringify(new URL(`../../verify/virtual-time/${file}`, import.meta.url));
  const { said } = await new Project().run(`${opening}
    import { watchRealWork } from ${urlOf('real-work.js')}; import { Replacements } from ${urlOf('replacements.js')};
    const isBusy = watchRealWork(new Replacements());
    await sleep(50);
    const copying = backup(new DatabaseSync(':memory:'), 'new.db');
    say(isBusy()); await copying; say(isBusy());`);
  expect(said).toEqual([true, false]);
});

it('backs up a database and its log before an application test changes them', async () => {
  const project = projectWith('old.db');
  const { err, blocked } = await project.run(
    `${opening} const db = new DatabaseSync('old.db'); db.exec('delete from users'); db.close();`,
    { before: 'guardUserCode({ isInCall: () => false });' },
  );
  expect([namesIn(project, 'old.db'), blocked]).toEqual([[], []]);
  expect(err).toMatch(/old\.db was overwritten[^]*old\.db-wal was/);
});

const better = `import Database from ${JSON.stringify(import.meta.resolve('better-sqlite3'))};\n`;

it('gives an adapter private copies through better-sqlite3 too, also of what it attaches or overwrites', async () => {
  const names = ['bound.db', 'main.db', 'named.db', 'target.db'];
  const project = projectWith(...names, 'read.db');
  const { said, blocked } = await project.run(`${better}
    say(new Database('read.db').prepare('select name from users').pluck().get());
    const db = new Database('main.db');
    db.prepare('attach ? as bound').run('bound.db');
    db.exec("ATTACH DATABASE 'named.db' as named; delete from named.users; delete from bound.users");
    db.prepare("update users set name = 'new'").run();
    await db.backup('target.db');
    say(new Database('main.db', { readonly: true }).prepare('select name from users').pluck().get());`);
  expect(said).toEqual(['old', 'new']);
  expect(names.flatMap((name) => namesIn(project, name))).toEqual(Array<string>(4).fill('old'));
  expect(
    blocked
      .join()
      .match(/\w+\.db/g)
      ?.toSorted(),
  ).toEqual(names);
});

it("backs a database up before an application's setup changes it through better-sqlite3", async () => {
  const project = projectWith('old.db');
  await project.run(`${better} export const setup = () => new Database('old.db').exec('delete from users').close();`, {
    before: 'guardUserCode({ isInCall: () => false });',
    after: "await runAs('setup', app.setup);",
  });
  const copies = globSync('state/**/old.db', { cwd: project.top }).map((path) => join('..', path));
  expect([namesIn(project, 'old.db'), copies.map((path) => namesIn(project, path))]).toEqual([[], [['old']]]);
});
