/** `--sql` on a server that stands for the user's own, and has a table with real rows. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { closeConnection, openConnection } from '../../backends/postgres/postgres-connection.js';
import { postgres, runsPostgres, skipped } from '../../backends/postgres/postgres.testing.js';
import { serverUrl } from '../../backends/registry.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { PrivateServers } from '../../servers/private.testing.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';
import { locksFolder } from './locks.testing.js';

afterAll(removeTempFolders);

const room = makeTempFolder();
cpSync(join(locksFolder, 'postgres'), room, { recursive: true });
const lock = ['--strategy', './row-without-owner.mjs', '--env', 'DATABASE_URL'];

describe.skipIf(!runsPostgres)(`--sql with --postgres${skipped}`, () => {
  let own: PrivateServers;
  let shop: NodeEndpoint;
  const ask = async (text: string, endpoint = shop): Promise<unknown> => {
    const client = await openConnection(endpoint, 10_000, 'test');
    return (await client.query({ text, rowMode: 'array' }).finally(() => closeConnection(client))).rows;
  };
  const content = `SELECT (SELECT count(*)::int FROM orders), to_regclass('job_locks')::text`;

  beforeAll(async () => {
    own = await postgres();
    shop = { ...own.servers.endpoints[0], database: 'shop' };
    await ask('CREATE DATABASE shop', own.servers.endpoints[0]);
    await ask('CREATE TABLE orders AS SELECT generate_series(1, 500) AS id');
  });
  afterAll(() => own.close());

  it.each([
    ['a benchmark', lock],
    ['a comparison', ['compare', '--baseline', lock[1], '--candidate', './row-for-30s.mjs', ...lock.slice(2)]],
  ])('%s refuses a file that drops a table, and runs none of its statements', async (_, words) => {
    const tables = readFileSync(join(room, 'tables.sql'), 'utf8');
    writeFileSync(join(room, 'reset.sql'), `${tables}COMMIT;\nDROP TABLE IF EXISTS orders;\nCREATE TABLE orders ();`);
    const options = ['--postgres', serverUrl(shop, 'postgres'), '--sql', 'reset.sql'];
    const { code, err } = await bench([...words, ...options], { room }).ended;
    expect([code, await ask(content)], err).toEqual([2, [[500, null]]]);
    expect(err).toContain('reset.sql:3: "DROP TABLE IF EXISTS orders" could change or drop public.orders');
    expect(err).toMatch(/psql -h .* -d shop -f reset\.sql\n/);
  });

  it.each([
    ['a built-in lock', ['--strategy', 'postgres']],
    ['an adapter', [...lock, '--sql', 'tables.sql']],
    ['a comparison', ['compare', '--baseline', 'postgres', '--candidate', 'postgres-lease']],
  ])('%s does not connect without TLS if PGSSLMODE asks for it', async (_, words) => {
    const env = { PGSSLMODE: 'verify-full' };
    const { code, err } = await bench([...words, '--postgres', serverUrl(shop, 'postgres')], { room, env }).ended;
    expect([code, await ask(content)], err).toEqual([3, [[500, null]]]);
    expect(err).toContain('PGSSLMODE asks for TLS');
  });

  it('a temporary server works although PGSSLMODE asks for TLS', { tags: ['long'] }, async () => {
    const words = ['simulate', './row-for-30s.mjs', '--env', 'DATABASE_URL', '--sql', 'tables.sql', '--stories', '1'];
    const { out, err } = await bench(words, { room, env: { PGSSLMODE: 'verify-full' } }).ended;
    expect(out, err).toContain('PASS');
  });

  it('adds the tables of a lock, and names the database in a Replay line', { tags: ['long'] }, async () => {
    const address = serverUrl(shop, 'postgres');
    const options = ['--postgres', address, '--sql', 'tables.sql', '--duration', '300ms'];
    const { code, out, err } = await bench([...lock, ...options], { room }).ended;
    expect([code, await ask(content)], err).toEqual([5, [[500, 'job_locks']]]);
    expect(out).toContain(`--postgres ${address}`);
  });
});

describe('an invalid setting', () => {
  /** Runs a command, and returns its errors. Fails if it has connected to the server that `words` gets. */
  async function refusal(words: (address: string) => readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
    let connections = 0;
    const server = createServer((socket) => {
      connections += 1;
      socket.destroy();
    });
    onTestFinished(() => void server.close());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { code, err } = await bench(words(address), { room, env }).ended;
    expect([code, connections], err).toEqual([2, 0]);
    return err;
  }

  it.each([
    ['BENCH_STORIES', '', ['--sql', 'tables.sql'], { BENCH_STORIES: 'many' }],
    ['PGSSLMODE is "on"', '', ['--sql', 'tables.sql'], { PGSSLMODE: 'on' }],
    ['missing.sql cannot be read', '', ['--sql', 'missing.sql', '--contenders', '1,2'], {}],
    ['they use TLS', '?sslmode=require', ['--sql', 'tables.sql', '--latency', '1ms'], {}],
  ])('is refused before any connection: %s', async (message, query, options, env) => {
    expect(await refusal((address) => [...lock, '--postgres', address + query, ...options], env)).toContain(message);
  });

  it.each([
    ['missing.sql cannot be read', { strategy: lock[1], env: 'DATABASE_URL', sql: 'missing.sql' }, {}],
    ['--join needs', { strategy: 'single', redis: '127.0.0.1:1', machines: 1, join: 'nowhere' }, {}],
    ['BENCH_ETCD is', { strategy: 'etcd' }, { BENCH_ETCD: join(room, 'missing') }],
  ])('in a later step of ci stops the first step too: %s', async (message, second, env) => {
    const words = (address: string): readonly string[] => {
      writeFileSync(join(room, 'ci.json'), JSON.stringify({ run: [{ strategy: 'single', redis: address }, second] }));
      return ['ci', '--config', 'ci.json'];
    };
    expect(await refusal(words, env)).toContain(message);
  });
});
