import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { NodeEndpoint } from '../servers/endpoint.js';
import { privateServers } from '../servers/private.testing.js';
import { countingServer } from '../user-code/guard/guard.testing.js';
import { wireMessage } from './postgres/postgres-wire.js';
import { keyPrefix, loadOn } from './startup-writes.testing.js';

const own = await privateServers('redis', { kind: 'single', nodes: 1, replicas: 0 });
const [admin] = own.servers.controls;
afterAll(() => own.close());

const forever = 'await new Promise((done) => setTimeout(done, 20_000))';
const ioredis = "import Redis from 'ioredis'; const redis = new Redis(url);";
const nodeRedis = (name: string): string =>
  `import { createClient } from '${name}'; const redis = await createClient({ url }).connect();`;
const socket = "const socket = net.connect(new URL(url).port, '127.0.0.1');";
/** Runs code from a timer of the loading, but only after `late` has been set. */
const whenLate = (code: string): string =>
  `const timer = setInterval(() => { if (globalThis.late) { clearInterval(timer); ${code} } }, 5);`;
const late = `globalThis.late = true; ${forever}`;

describe('on Redis', () => {
  const load = (app: string, after?: string) => loadOn('redis', own.servers.endpoints[0], app, after);
  beforeEach(() => admin.call('SET', 'theirs', '1'));

  it.each([
    ['while the client connects', `${ioredis} redis.del('theirs');`],
    ['in the exported function', `${ioredis} export default () => redis.del('theirs');`],
    ['from a timer, in a pipeline', ioredis + whenLate("redis.pipeline().get('a').del('theirs');")],
    ['from a timer of node-redis', nodeRedis('redis-v4') + whenLate("redis.del('theirs');")],
    ['from a timer, in MULTI', nodeRedis('redis') + whenLate("redis.multi().get('a').del('theirs').exec();")],
    [
      'from any client, after a slow reply that loading has not awaited',
      String.raw`${socket} socket.write('*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$3\r\n200\r\n'); ` +
        String.raw`socket.once('data', () => { socket.write('*2\r\n$3\r\nDEL\r\n'); socket.cork(); socket.write('$6\r\n'); socket.write('theirs\r\n'); socket.uncork(); });`,
    ],
  ])('stops a write %s', async (_, app) => {
    const { said } = await load(app, late);
    expect(said).toEqual([expect.stringMatching(/^app\.mjs:3: `DEL theirs` could change data/)]);
    expect(await admin.call('GET', 'theirs')).toBe('1');
  });

  it('stops what it cannot read', async () => {
    const { said } = await load(String.raw`${socket} socket.write('PING\r\nFLUSHALL\r\n');`, forever);
    expect([said, await admin.call('GET', 'theirs')]).toEqual([[expect.stringContaining('cannot be read')], '1']);
  });

  it('stops a timer of a client that it does not know, but not its reads', async () => {
    const send = String.raw`socket.write('*2\r\n$3\r\nGET\r\n$1\r\na\r\n'); say('read'); socket.write('*2\r\n$3\r\nDEL\r\n$6\r\ntheirs\r\n');`;
    const { said } = await load(`${socket} socket.resume(); ${whenLate(send)}`, late);
    expect(said).toEqual(['read', expect.stringContaining('`DEL theirs` could change data')]);
    expect(await admin.call('GET', 'theirs')).toBe('1');
  });

  it.each([
    ['while it loads', `${ioredis} redis.flushdb();`],
    ['from a timer', ioredis + whenLate('redis.flushdb();')],
    ['from a timer of node-redis', nodeRedis('redis') + whenLate('redis.flushDb();')],
  ])('guards a server that was only confirmed, %s', async (_, app) => {
    const { said } = await loadOn('redis', own.servers.endpoints[0], app, late, { isNamed: false });
    expect([said, await admin.call('GET', 'theirs')]).toEqual([[expect.stringMatching(/`FLUSHDB`/i)], '1']);
  });

  const wipes = "await redis.del(await redis.keys('the*'))";
  it.each([
    ['the first call', 'await callAsLock(app.call)', false],
    ['close()', 'guard.beforeClose(); await callAsLock(app.call)', true],
  ])('keeps %s from deleting the keys that it has found', async (_, after, isAfterFirstCall) => {
    const app = `${ioredis} export async function call() { say(await redis.incr('counter') > 0); say(await redis.del('hashed')); ${wipes}; }`;
    const { said } = await loadOn('redis', own.servers.endpoints[0], app, after, { isAfterFirstCall });
    expect(said).toEqual([true, 0, expect.stringContaining('`DEL theirs` would delete or change a key that KEYS')]);
    expect(await admin.call('GET', 'theirs')).toBe('1');
  });

  it("lets reads, the run's keys, other protocols and the lock's own calls pass, also after a reconnect", async () => {
    const other = await countingServer('hello');
    const app = `${ioredis} say(await redis.get('theirs')); say(await redis.set('a:${keyPrefix}', 'ü'));
      say(await redis.get('a:${keyPrefix}')); say(String(await once(net.connect(${other.port}, '127.0.0.1').end('GET /'), 'data')));
      export async function call() { redis.disconnect(true); await once(redis, 'close'); say(await redis.del('theirs')); }`;
    const { said } = await load(app, 'await callAsLock(app.call)');
    expect(said).toEqual(['1', 'OK', 'ü', 'hello', 1, 'ended']);
  });
});

/** Starts a server that agrees to every request, except those of lockbench. `received` has the bytes of the others. */
async function agreeingPostgres(): Promise<{ endpoint: NodeEndpoint; received: () => string }> {
  let received = '';
  const server = createServer((connection) => {
    connection.on('error', () => {});
    connection.on('data', (data: Buffer) => {
      const text = data.toString('latin1');
      if (text.includes('application_name\0lockbench')) return void connection.destroy();
      received += text;
      const ready = wireMessage('Z', 'I');
      if (text.startsWith('\0')) connection.write(wireMessage('R', '\0\0\0\0') + ready, 'latin1');
      else if (text.startsWith('Q')) connection.write(ready, 'latin1');
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const endpoint = { host: '127.0.0.1', port: (server.address() as AddressInfo).port, tls: false };
  return { endpoint, received: () => received };
}

describe('on a PostgreSQL whose catalog cannot be read', () => {
  const pool = "import pg from 'pg'; const pool = new pg.Pool({ connectionString: url, max: 1 });";

  it.each([
    ['that loading sends', `${pool} pool.query('DELETE FROM a -- ${keyPrefix}');`],
    ['from a timer', pool + whenLate("pool.query({ text: 'DELETE FROM a' });")],
    [
      'from a timer of postgres.js',
      `import postgres from 'postgres'; const sql = postgres(url); ${whenLate('sql`DELETE FROM ${sql`a`}`.catch(() => {});')}`,
    ],
  ])('stops a statement %s', async (_, app) => {
    const { endpoint, received } = await agreeingPostgres();
    const { said } = await loadOn('postgres', endpoint, app, late);
    expect(said).toEqual([expect.stringMatching(/^app\.mjs:3: `DELETE FROM a` could change or drop a/)]);
    expect(received()).not.toContain('DELETE');
  });

  it('stops the first statement of a pool that a timer connects to a confirmed server', async () => {
    const { endpoint, received } = await agreeingPostgres();
    const app = pool + whenLate("pool.query('DELETE FROM a WHERE b');");
    const { said } = await loadOn('postgres', endpoint, app, late, { isNamed: false });
    expect([said, received().includes('DELETE')]).toEqual([
      [expect.stringContaining('`DELETE FROM a WHERE b`')],
      false,
    ]);
  });

  it('sends no part of a prepared statement before it is checked', async () => {
    const { endpoint, received } = await agreeingPostgres();
    const parts = [
      '\0\0\0\u0009\0\u0003\0\0\0',
      wireMessage('P', '\0DELETE FROM a\0\0\0') + wireMessage('B', '\0\0\0\0\0\0\0\0') + wireMessage('E', '\0\0\0\0\0'),
      wireMessage('S', ''),
    ];
    const app = `${socket} for (const part of ${JSON.stringify(parts)}) { socket.write(part, 'latin1'); await sleep(20); }`;
    const { said } = await loadOn('postgres', endpoint, app, forever);
    expect([said, received()]).toEqual([[expect.stringContaining('`DELETE FROM a`')], parts[0]]);
  });

  it("lets the lock's callbacks, its turn in the pool and its renewals pass on a connection from loading", async () => {
    const { endpoint, received } = await agreeingPostgres();
    const app = `${pool} const client = await pool.connect();
      ${whenLate(`client.query('RENEW ${keyPrefix}').then(() => client.release());`)}
      export const call = () => new Promise((done) =>
        client.query('FIRST', () => client.query('SECOND', () => { globalThis.late = true; done(); })));
      export const wait = () => pool.query('THIRD');`;
    const { said } = await loadOn(
      'postgres',
      endpoint,
      app,
      'await Promise.all([callAsLock(app.call), callAsLock(app.wait)])',
    );
    expect(said).toEqual(['ended']);
    expect(received()).toMatch(/FIRST.*SECOND.*RENEW.*THIRD/s);
  });
});
