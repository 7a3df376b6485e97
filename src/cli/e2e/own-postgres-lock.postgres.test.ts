// @module-tag long
/** Locks of users on other servers than Redis, and in other languages. `npm run bench:real-time` gives them to whole searches. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { runsPgbouncer, startPgbouncer } from '../../backends/postgres/pgbouncer.testing.js';
import { postgres, runsPostgres, skipped } from '../../backends/postgres/postgres.testing.js';
import { eachCase } from '../../base/cases.testing.js';
import type { Plan, Result } from '../../contract/index.js';
import { locksFolder } from './locks.testing.js';
import { bench, makeTempFolder, removeTempFolders, type Ended } from '../testing.js';

afterAll(removeTempFolders);

const room = makeTempFolder();
cpSync(locksFolder, room, { recursive: true });
const run = (...words: string[]): Promise<Ended> => bench(words, { room, env: { BENCH_STORIES: '11' } }).ended;
const oneJob = 'ttl=1000,p1@0+400,p2@rival,p3@rival';

describe('the server of a lock', () => {
  eachCase(
    [
      ['postgres', './postgres/advisory.mjs'],
      ['postgres', 'exec:true', '--env', 'PGHOST'],
      ['postgres', 'exec:true', '--postgres', 'localhost:1'],
      ['redis', './correct/plain.mjs', '--env', 'DATABASE_URL'],
      ['etcd', 'exec:true', '--backend', 'etcd'],
    ],
    'is %s for %s %s',
    async (backend, ...words) => {
      const { out, err } = await run('--strategy', ...words, '--dry-run');
      expect((JSON.parse(out || '{}') as Plan).strategies, err).toMatchObject([{ backend }]);
    },
  );

  it('must fit its protocol', async () => {
    const { code, err } = await run('--strategy', './postgres/advisory.mjs', '--backend', 'redis');
    expect([code, err]).toEqual([2, expect.stringContaining('Use --backend postgres')]);
  });
});

it('a search goes on if one process cannot open the lock', async () => {
  writeFileSync(
    join(room, 'unlucky.mjs'),
    `import { appendFileSync, readFileSync } from 'node:fs';
import open from './correct/plain.mjs';
const file = ${JSON.stringify(join(room, 'starts'))};
export default (setup) => {
  appendFileSync(file, process.pid + ' ');
  if (readFileSync(file, 'utf8').split(' ')[4] === String(process.pid)) throw new Error('Command timed out');
  return open(setup);
};`,
  );
  const { code, err } = await run('simulate', './unlucky.mjs', '--real-time', '--story', oneJob);
  expect(code, err).toBe(0);
  expect(readFileSync(join(room, 'starts'), 'utf8').split(' ').length).toBeGreaterThan(6);
});

it('a search in real time says that it never saw the renewal of a long lease', async () => {
  const { out, err } = await run(
    'simulate',
    './correct/renewal-gives-up-10s.mjs',
    '--env',
    'REDIS_URL',
    '--real-time',
    '--stories',
    '2',
  );
  expect(out.replace(/\s+/g, ' '), err).toMatch(/no bugs found.* Not tested renewal/);
});

it('a late release is found on a server that lockbench does not know', async () => {
  const endsMs = new Map<string, number>();
  const server = createServer(({ method, url = '' }, response) => {
    const isTaken = method === 'PUT' && (endsMs.get(url) ?? 0) < Date.now();
    if (isTaken) endsMs.set(url, Date.now() + 1_000);
    if (method === 'DELETE') endsMs.delete(url);
    response.end(String(isTaken));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  writeFileSync(
    join(room, 'http.mjs'),
    `const send = async (method, key) => (await fetch('http://127.0.0.1:${(server.address() as AddressInfo).port}/' + key, { method })).json();
export default () => ({ acquire: async (key) => (await send('PUT', key)) && { key }, release: ({ key }) => send('DELETE', key) });`,
  );
  try {
    const testCase = 'ttl=1000,p1@0+1250,p2@rival,p3@rival';
    const { code, out, err } = await run(
      'simulate',
      './http.mjs',
      '--real-time',
      '--allow-other-servers',
      '--story',
      testCase,
    );
    expect([code, out], err).toEqual([5, expect.stringContaining('[late-release]')]);
  } finally {
    server.close();
  }
});

describe.skipIf(!runsPostgres)(`a lock of a user on PostgreSQL${skipped}`, () => {
  it('is written by init, creates its table, and is measured', async () => {
    await run('init', 'new.mjs', '--backend', 'postgres');
    const { code, out, err } = await run(
      '--strategy',
      './new.mjs',
      '--keys',
      '1',
      '--duration',
      '1s',
      '--format',
      'json',
    );
    expect(code, err).toBe(0);
    expect(err).toMatch(/^new: runs on PostgreSQL/);
    const [result] = (JSON.parse(out) as Result).runs;
    expect(result).toMatchObject({ backend: 'postgres', lockTest: { usedServers: [0], coverage: { time: 'real' } } });
    expect(result!.commandsPerGrant).toBeGreaterThan(1.5);
  });

  it('gets its table from a dump, and is told what was skipped', async () => {
    const table = readFileSync(join(room, 'postgres/tables.sql'), 'utf8');
    writeFileSync(join(room, 'dump.sql'), `CREATE SCHEMA public;\n${table}`);
    const lock = ['./postgres/row-without-owner.mjs', '--env', 'DATABASE_URL', '--sql', 'dump.sql'];
    const { code, err } = await run('simulate', ...lock, '--story', 'ttl=1000,p1@0+50');
    expect([code, err]).toEqual([0, expect.stringContaining('dump.sql:1: skipped "CREATE SCHEMA public", because')]);
  });

  it('is told the line of a wrong SQL file, and the way to its tables', async () => {
    writeFileSync(join(room, 'wrong.sql'), '\ufeff-- 表\r\nCREATE TABEL locks ();\r\n');
    const lock = ['simulate', './postgres/row-for-30s.mjs', '--env', 'DATABASE_URL'];
    const [wrong, missing] = await Promise.all([run(...lock, '--sql', 'wrong.sql'), run(...lock)]);
    expect([wrong.code, wrong.err]).toEqual([2, expect.stringContaining('wrong.sql:2: syntax error')]);
    expect([missing.code, missing.err]).toEqual([2, expect.stringMatching(/"job_locks" does not exist[^]*--sql FILE/)]);
  });

  it.skipIf(!runsPgbouncer)('shares its session behind a pooler', async () => {
    const { servers, close } = await postgres();
    const pooler = await startPgbouncer(servers.endpoints[0]!, ['pool_mode = transaction']);
    const address = `postgres://lockbench@127.0.0.1:${pooler.endpoint.port}/postgres`;
    const { code, out, err } = await run(
      '--strategy',
      './postgres/unlock-on-pool.mjs',
      '--env',
      'PGHOST',
      '--postgres',
      address,
      '--duration',
      '1s',
    )
      .finally(() => pooler.close())
      .finally(close);
    expect([code, out], err).toEqual([5, expect.stringContaining('[shared-session]')]);
  });
});
