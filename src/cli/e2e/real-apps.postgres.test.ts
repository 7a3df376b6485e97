/** Apps as people really write them: with migrations, decorators, sequences, policies and slow calls. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { runsPostgres } from '../../backends/postgres/postgres.testing.js';
import type { Result, Simulation } from '../../contract/index.js';
import { searchCalls, type Searched } from './calls.testing.js';
import { bench, makeTempFolder, removeTempFolders, type Ended } from '../testing.js';

afterAll(removeTempFolders);

const packages = fileURLToPath(new URL('../../../../node_modules', import.meta.url));
const head = `import pg from 'pg'; import { execSync } from 'node:child_process';
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const sql = async (text, ...values) => (await db.query(text, values)).rows?.[0];`;
const counter = 'create table t (id int primary key, n int); insert into t values (1, 0), (2, 0)';
const add = "await sql('select from t'); await sql('update t set n = n + 1')";
const loseUpdate = "await sql('update t set n = $1 where id = 1', (await sql('select n from t where id = 1')).n + 1)";

/** Returns an app whose `setup` is in line 4, and whose call is in line 5. */
const app = (setup: string, call: string, name = 'work'): string =>
  `${head}\nexport default { async setup() { ${setup} },\ncalls: { async '${name}'({ id, effect }) { ${call} } } };`;
const withTables = (tables: string, call: string, name?: string): string => app(`await sql(\`${tables}\`)`, call, name);

function project(files: Readonly<Record<string, string>>): string {
  const room = makeTempFolder();
  mkdirSync(join(room, 'src'));
  symlinkSync(packages, join(room, 'node_modules'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(room, name), text);
  return room;
}

const run = (room: string, words: string): Promise<Ended> =>
  bench([...words.split(' '), '--env', 'DATABASE_URL', '--format', 'json'], { room }).ended;
const search = (code: string, words: string): Promise<Searched> =>
  searchCalls(join(project({ 'a.calls.mjs': code }), 'a.calls.mjs'), `${words} --env DATABASE_URL`);
const resultOf = ({ out, err }: Ended): Simulation => (out === '' ? expect.fail(err) : (JSON.parse(out) as Simulation));
const loadTest = '--strategy ./a.calls.mjs --workers 1 --warmup 0 --duration 500ms';
const oneTestCase = '--story work:1,work:1,switch@A.1';

describe.skipIf(!runsPostgres)('an app', () => {
  const migrating = {
    'a.calls.mjs': app("execSync('npm run migrate || true')", add),
    'package.json': '{ "scripts": { "migrate": "node migrate.mjs" } }',
    'migrate.mjs': `${head} await sql('${counter}'); await db.end();`,
  };
  const foreignTable = `create extension postgres_fdw; create server shop foreign data wrapper postgres_fdw options (host '127.0.0.1', port 'PORT');
    create user mapping for public server shop; create foreign table t (n int) server shop`;
  const harmful = {
    migration: {
      ...migrating,
      'migrate.mjs': migrating['migrate.mjs'].replace('process.env.DATABASE_URL', "'postgres://127.0.0.1:PORT'"),
    },
    'foreign table': { 'a.calls.mjs': withTables(foreignTable, add) },
  };

  it.each(Object.entries(harmful))('reaches no other database through its %s', async (_, files) => {
    let connections = 0;
    const server = createServer((socket) => ((connections += 1), socket.destroy()));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const port = String((server.address() as AddressInfo).port);
    const room = project(JSON.parse(JSON.stringify(files).replace('PORT', port)) as typeof files);
    const ended = [await run(room, 'simulate a.calls.mjs'), await run(room, loadTest)];
    server.close();
    const refused = { code: 2, err: expect.stringContaining('has not started') as string };
    expect([connections, ...ended]).toMatchObject([0, refused, refused]);
  });

  it('gets its tables from its migration command, and may wrap the clock', { tags: ['long'] }, async () => {
    const wrap = 'const { now } = Date; Date.now = () => now() + 1; new Date(); Date.now();';
    const room = project({ ...migrating, 'a.calls.mjs': wrap + migrating['a.calls.mjs'] });
    expect(await run(room, `simulate a.calls.mjs ${oneTestCase}`)).toMatchObject({ code: 0 });
  });

  it('on Nest is told in the lines of its source, also after a build', { tags: ['long'] }, async () => {
    const compilerOptions = {
      module: 'nodenext',
      experimentalDecorators: true,
      emitDecoratorMetadata: true,
      sourceMap: true,
      noCheck: true,
      rootDir: 'src',
      outDir: 'dist',
    };
    const room = project({
      'tsconfig.json': JSON.stringify({ compilerOptions, include: ['src'] }),
      'src/counter.ts': `import { Injectable } from '@nestjs/common'; import { Pool } from 'pg';
        @Injectable() export class Counter { constructor(readonly db: Pool) {}
          async add() { const { rows } = await this.db.query('select n from t');
            await this.db.query('update t set n = $1', [rows[0].n + 1]); } }`,
      'src/a.calls.ts': `import { Module } from '@nestjs/common'; import { NestFactory } from '@nestjs/core';
        import { Pool } from 'pg'; import { Counter } from './counter';
        const db = new Pool({ connectionString: process.env.DATABASE_URL });
        @Module({ providers: [Counter, { provide: Pool, useValue: db }] }) class App {}
        const nest = NestFactory.createApplicationContext(App);
        export default { async setup() { await db.query('${counter}'); }, calls: { work: async () => (await nest).get(Counter).add() } };`,
    });
    execFileSync(join(packages, '.bin', 'tsc'), { cwd: room });
    for (const file of ['src/a.calls.ts', 'dist/a.calls.js'])
      expect(resultOf(await run(room, `simulate ${file} ${oneTestCase}`)).findings).toMatchObject([
        { name: 'race', place: 'counter.ts:3' },
      ]);
  });

  it.each([
    [
      'a failed migration',
      app("execSync('echo NO ROLE | tr A-Z a-z; echo }; false', { stdio: 'inherit' })", add),
      /a\.calls\.mjs:4.*no role/s,
    ],
    ['a program in a call', app('', "execSync('git --version')"), /work .* git \(a\.calls\.mjs:5\)/],
  ])('is told the reason and the line of %s', { tags: ['long'] }, async (_, code, reason) => {
    const ended = await run(project({ 'a.calls.mjs': code }), 'simulate a.calls.mjs --stories 8');
    expect(ended).toMatchObject({ code: 2, err: expect.stringMatching(reason) as string });
  });

  const policies = `${counter}; alter table t enable row level security; alter table t force row level security; create policy own on t using (id = 1)`;
  const coupons = 'create table coupons as select i as id, false as used from generate_series(1, 600) i';
  const twoTables = 'create table a (id serial primary key, n int); create table b (id serial primary key, a int)';
  const createLog = "sql('create table if not exists log (n int)')";
  it.each([
    [
      'the first number of a sequence',
      5,
      withTables(`${counter}; create sequence s`, `if ((await sql("select nextval('s') as n")).n <= 2) ${loseUpdate}`),
      '--story work:1,work:1,together',
    ],
    [
      'equal ids in two tables',
      0,
      withTables(
        twoTables,
        "await sql('insert into b (a) values ($1)', (await sql('insert into a (n) values ($1) returning id', id)).id)",
      ),
      '--story work:1,work:2,switch@A.1',
    ],
    [
      'any free row of a large table',
      5,
      withTables(
        coupons,
        "await sql('update coupons set used = true where id = $1', (await sql('select id from coupons where not used limit 1')).id)",
      ),
      oneTestCase,
    ],
    [
      'a table that it creates once',
      0,
      withTables(counter, `await (db.ready ??= ${createLog}); await sql('insert into log values (1)'); ${add}`),
      oneTestCase,
    ],
    ['policies as a superuser', 6, withTables(policies, add), oneTestCase],
    [
      'policies with its role',
      0,
      withTables(
        `${policies}; create role app in role current_user; alter role current_user set role app`,
        `if (await sql('select from t where id = 2')) return; ${add}`,
      ),
      oneTestCase,
    ],
    [
      'a quota whose calls throw',
      5,
      withTables(
        'create table t (n int)',
        "if ((await sql('select count(*) from t')).count > 2) throw new Error('used up'); await sql('insert into t values (1)')",
      ),
      '--story work:1x25',
    ],
    [
      'more time than --for allows',
      6,
      withTables(counter, `await sql('select pg_sleep(0.2)'); ${loseUpdate}`),
      '--for 1s',
    ],
    [
      'the status 500 for each answer',
      6,
      withTables(counter, `${add}; return new Response('', { status: 500 })`),
      '--seed 1',
    ],
  ])('that uses %s ends with exit %i', { tags: ['long'] }, async (_, code, text, words) => {
    const ended = await search(text, words);
    expect(ended.code, ended.text).toBe(code);
    expect(ended.simulation.calls!.notCompared).toEqual([]);
    if (code === 6) expect(ended.simulation.stories).toBeLessThan(10);
  });

  it(
    'passes with the --accept of its report, and names the pairs that a limit leaves out',
    { tags: ['long'] },
    async () => {
      const code = withTables(counter, loseUpdate, 'POST /a, b+c');
      const [{ accept }] = (await search(code, '--stories 8')).simulation.findings;
      const again = await search(code, `--stories 12 --accept ${accept}`);
      expect([again.code, again.simulation.findings.filter(({ isAccepted }) => isAccepted).length]).toEqual([0, 2]);
      const short = await search(code, `--stories 1 --accept ${accept}`);
      expect(short.simulation.calls?.pairsLeftOut).toHaveLength(1);
    },
  );

  it('keeps its measurement if its HTTP handler is still busy at the end', { tags: ['long'] }, async () => {
    const server = `import { createServer } from 'node:http';
      const server = createServer((_, response) => { response.end(); Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100); }).listen(0);
      const send = () => fetch('http://127.0.0.1:' + server.address().port);`;
    const room = project({ 'a.calls.mjs': server + app('', 'await send(); send(); send();') });
    const { out, err } = await run(room, `${loadTest} --contenders 1 --isolate thread`);
    expect((JSON.parse(out) as Result).runs, err).toMatchObject([{ isolate: 'process' }]);
  });
});
