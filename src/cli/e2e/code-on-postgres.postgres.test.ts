/**
 * The PostgreSQL code of `init --like` under the faults that its own test cannot cause: a silent network, locked tables
 * and a pooler. Each case has a database of its own, and loads the written file once for each process of an app.
 */
import { execFile } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createConnection, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { runInThisContext } from 'node:vm';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, it, type ExpectStatic } from 'vitest';
import { runsPgbouncer, startPgbouncer } from '../../backends/postgres/pgbouncer.testing.js';
import { postgres, runsPostgres, skipped } from '../../backends/postgres/postgres.testing.js';
import { serverUrl } from '../../backends/registry.js';
import { delay } from '../../base/clock.js';
import { startProxy } from '../../faults/proxy/proxy.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { codeLike } from '../generated-lock.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';

type Work = (client: pg.PoolClient) => Promise<unknown>;
type Lease = { signal: AbortSignal };
/** The exports of both written files. */
interface App {
  setup(): Promise<void>;
  close(): Promise<void>;
  usePool(pool: pg.Pool): void;
  once(key: string, work: Work, limitMs?: number): Promise<boolean>;
  withLock<T>(name: string, ttlMs: number, job: (lease: Lease) => Promise<T>, waitMs?: number): Promise<T>;
  fenced(lease: Lease, work: Work, limitMs?: number): Promise<unknown>;
}

const designs = ['unique-key', 'postgres-lease'] as const;
type Design = (typeof designs)[number];
const routes = ['directly', 'behind PgBouncer'] as const;
type Route = (typeof routes)[number];

const modules = fileURLToPath(new URL('../../../../node_modules', import.meta.url));
const cleanups: (() => Promise<unknown>)[] = [];
const nothing = async (): Promise<void> => {};
const charge: Work = (client) => client.query('INSERT INTO charges VALUES (1)');
const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, at) => make(at));
let folder: string, server: NodeEndpoint, admin: pg.Pool;
let loading: Promise<unknown> = Promise.resolve();
let count = 0;

const node = (words: string[], env = {}) =>
  promisify(execFile)(process.execPath, words, { cwd: folder, env: { ...process.env, ...env } });

const inTransaction = (app: App, key: string, work: Work, limitMs?: number): Promise<unknown> =>
  'once' in (app as object)
    ? app.once(key, work, limitMs)
    : app.withLock(key, 60_000, (lease) => app.fenced(lease, work, limitMs), 30_000);

/** Loads a copy of the file, and uses it. Copies load in turn, because they read the same variable at their first use. */
function load(design: Design, url: string, use = (app: App) => inTransaction(app, 'first', nothing)): Promise<App> {
  const loaded = loading.then(async () => {
    const before = process.env['DATABASE_URL'];
    const app = (await import(`${pathToFileURL(join(folder, 'dist', `${design}.js`))}?${++count}`)) as App;
    cleanups.push(app.close);
    process.env['DATABASE_URL'] = url;
    await use(app).finally(() => {
      if (before === undefined) delete process.env['DATABASE_URL'];
      else process.env['DATABASE_URL'] = before;
    });
    return app;
  });
  loading = loaded.catch(nothing);
  return loaded;
}

async function newDatabase(design: Design) {
  const database = `app_${++count}`;
  await admin.query(`CREATE DATABASE ${database}`);
  const urlAt = (endpoint: NodeEndpoint) => serverUrl({ ...endpoint, database }, 'postgres');
  const sql = new pg.Client(urlAt(server));
  await sql.connect();
  cleanups.push(() => sql.end());
  await sql.query('CREATE TABLE charges (id int)');
  const app = await load(design, urlAt(server), (one) => one.setup().then(() => inTransaction(one, 'first', nothing)));
  return {
    app,
    sql,
    database,
    urlAt,
    charges: async () => (await sql.query('SELECT FROM charges')).rowCount,
    connections: async () =>
      (await admin.query("SELECT FROM pg_stat_activity WHERE datname = $1 AND backend_type ~ '^client'", [database]))
        .rowCount! - 1,
    /** Loads a second process, whose network can fail. */
    async remote() {
      const network = await startProxy(server);
      const remote = await load(design, urlAt(network.endpoint));
      cleanups.push(() => network.close());
      return { network, remote };
    },
  };
}

/** Runs `use` with the server's own address, or with that of a PgBouncer in transaction mode in front of it. */
async function through(route: Route, target: NodeEndpoint, use: (endpoint: NodeEndpoint) => Promise<void>) {
  if (route === 'directly') return use(target);
  const pooler = await startPgbouncer(target, ['pool_mode = transaction', 'default_pool_size = 32']);
  try {
    await use(pooler.endpoint);
  } finally {
    await pooler.close();
  }
}

/** Records the value of `synchronous_commit` at each commit that has changed one of the tables. */
function recordCommits(sql: pg.Client, tables: readonly string[]): Promise<unknown> {
  const triggers = tables.map(
    (table) => `CREATE CONSTRAINT TRIGGER record AFTER INSERT OR UPDATE ON ${table}
      INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION record_commit()`,
  );
  return sql.query(`CREATE TABLE commits (changed text, setting text);
    CREATE FUNCTION record_commit() RETURNS trigger LANGUAGE plpgsql AS
      $$ BEGIN INSERT INTO commits VALUES (TG_TABLE_NAME, current_setting('synchronous_commit')); RETURN NULL; END $$;
    ${triggers.join(';')}`);
}

describe.skipIf(!runsPostgres).concurrent(`the written code on PostgreSQL${skipped}`, () => {
  beforeAll(async () => {
    folder = makeTempFolder();
    symlinkSync(modules, join(folder, 'node_modules'));
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
    for (const design of designs) {
      const { lock, test } = codeLike(design, `./${design}.ts`, new Set());
      writeFileSync(join(folder, `${design}.ts`), lock);
      // The search for bugs has a test of its own in generated-lock.postgres.test.ts.
      writeFileSync(join(folder, `${design}.test.ts`), test.replace(/^test\('the lock holds[^]*?^\}\);/m, ''));
    }
    const options = '--strict --exactOptionalPropertyTypes --noUncheckedIndexedAccess --noUnusedLocals --skipLibCheck';
    const files = designs.map((design) => `${design}.test.ts`);
    const words = `${options} --module nodenext --types node --outDir dist`.split(' ');
    const compiled = promisify(execFile)(join(modules, '.bin', 'tsc'), [...words, ...files], { cwd: folder });
    const { servers, close } = await postgres();
    server = servers.endpoints[0]!;
    admin = new pg.Pool({ connectionString: serverUrl(server, 'postgres'), max: 2 });
    cleanups.push(close, () => admin.end());
    await compiled.catch((error: { stdout: string }) => expect.fail(error.stdout));
  });

  afterAll(async () => {
    for (const cleanup of cleanups.reverse()) await cleanup();
    removeTempFolders();
  });

  it('a vanished machine frees its key, but a job that only waits keeps it', async ({ expect }) => {
    const { app, remote: connect, charges } = await newDatabase('unique-key');
    const { network, remote } = await connect();
    const waiting = app.once('patient', (client) => delay(11_000).then(() => charge(client)));
    const vanishing = remote.once('payment', async (client) => {
      await charge(client);
      network.set({ requests: 'hold', replies: 'hold' });
      expect(await app.once('payment', charge)).toBe(true);
      network.set({ requests: 'pass', replies: 'pass' });
      await charge(client);
    });
    await expect(vanishing).rejects.toThrow(/idle-in-transaction|terminated|ECONNRESET/);
    expect([await waiting, await charges()]).toEqual([true, 2]);
  });

  it('a machine that vanishes inside fenced() frees its lock and its rows', async ({ expect }) => {
    const { app, remote: connect, sql } = await newDatabase('postgres-lease');
    const { network, remote } = await connect();
    await sql.query('INSERT INTO charges VALUES (0)');
    const add = (amount: number) => (client: pg.PoolClient) => client.query(`UPDATE charges SET id = id + ${amount}`);
    const write: Work = async (client) => {
      await add(1)(client);
      network.set({ requests: 'hold', replies: 'hold' });
      // The limit is below the 10 s that apply without a TTL.
      await inTransaction(app, 'account', add(10), 7_000).finally(() =>
        network.set({ requests: 'pass', replies: 'pass' }),
      );
    };
    await expect(remote.withLock('account', 2_000, (lease) => remote.fenced(lease, write))).rejects.toThrow();
    expect((await sql.query('SELECT id FROM charges')).rows).toEqual([{ id: 10 }]);
  });

  it.runIf(process.platform === 'linux')(
    'a process that stops reading a large result frees its rows',
    async ({ expect }) => {
      const { app, sql } = await newDatabase('postgres-lease');
      await sql.query("INSERT INTO charges VALUES (0); SET lock_timeout = '20s'");
      const write: Work = async (client) => {
        await client.query('UPDATE charges SET id = id + 1');
        const { stream } = (client as unknown as pg.Client).connection;
        stream.pause();
        await Promise.allSettled([
          client.query("SELECT repeat('x', 100000) FROM generate_series(1, 1000)"),
          sql.query('UPDATE charges SET id = id + 10').finally(() => stream.destroy()),
        ]);
      };
      await expect(app.withLock('account', 4_000, (lease) => app.fenced(lease, write))).rejects.toThrow();
      expect((await sql.query('SELECT id FROM charges')).rows).toEqual([{ id: 10 }]);
    },
  );

  it('a job whose commits overlap without a gap keeps its lock', async ({ expect }) => {
    const { app, sql, charges } = await newDatabase('postgres-lease');
    await sql.query(`CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.3); RETURN NULL; END';
      CREATE CONSTRAINT TRIGGER audit AFTER INSERT ON charges INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION slow()`);
    const write = async (lease: Lease, worker: number) => {
      await delay(100 * worker);
      for (let left = 20; left > 0; left--) await app.fenced(lease, charge);
    };
    await app.withLock('batch', 5_000, (lease) => Promise.all(times(3, (worker) => write(lease, worker))));
    expect(await charges()).toBe(60);
  });

  it('a connection that the server ends right after the login fails the call, and not the process', async ({
    expect,
  }) => {
    const { app, sql, urlAt } = await newDatabase('unique-key');
    // Holds the end of the login back, so that it arrives in one packet with the last error of the session.
    const proxy = createServer((client) => {
      const backend = createConnection(server.port, server.host);
      const held: Buffer[] = [];
      client.on('error', () => {}).pipe(backend);
      backend.on('data', (data: Buffer) => {
        const backendKeyAt = data.indexOf('K\0\0\0\x0c');
        if (backendKeyAt >= 0) void sql.query('SELECT pg_terminate_backend($1)', [data.readInt32BE(backendKeyAt + 5)]);
        if (backendKeyAt >= 0 || held.length > 0) held.push(data);
        else client.write(data);
      });
      backend.on('error', () => {}).on('close', () => client.end(Buffer.concat(held)));
    });
    await new Promise<void>((resolve) => proxy.listen(0, server.host, resolve));
    const pool = new pg.Pool({ connectionString: urlAt({ ...server, port: (proxy.address() as AddressInfo).port }) });
    cleanups.push(() => pool.end().then(() => proxy.close()));
    app.usePool(pool.on('error', () => {}));
    await expect(app.once('payment', charge)).rejects.toMatchObject({ code: '57P01' });
  });

  it('an attempt on a locked row or table takes no lock later', async ({ expect }) => {
    const { app, sql } = await newDatabase('postgres-lease');
    for (const [lock, cause] of [
      ['SELECT FROM leases FOR UPDATE', 'it is already held'],
      ['LOCK TABLE leases', 'lock timeout'],
    ] as const) {
      await sql.query(`BEGIN; ${lock}`);
      await expect(app.withLock('first', 60_000, nothing, 0)).rejects.toThrow(cause);
      await sql.query('COMMIT');
      await app.withLock('first', 60_000, nothing, 0);
    }
  });

  it('a lease whose token a new primary has given out again cannot write', async ({ expect }) => {
    const { app, sql, charges } = await newDatabase('postgres-lease');
    const job = async (lease: Lease) => {
      await sql.query("DELETE FROM leases WHERE name = 'account'");
      await inTransaction(app, 'account', charge);
      await app.fenced(lease, charge);
    };
    await expect(app.withLock('account', 60_000, job)).rejects.toThrow('another client has had the lock');
    expect(await charges()).toBe(1);
  });

  it('a wrong setup is no busy lock', async ({ expect }) => {
    const { urlAt } = await newDatabase('unique-key');
    for (const [url, message] of [
      ['', 'set DATABASE_URL'],
      [urlAt(server), 'relation "leases" does not exist'],
      [serverUrl({ ...server, database: 'missing' }, 'postgres'), 'database "missing" does not exist'],
    ] as const)
      await expect(load('postgres-lease', url)).rejects.toMatchObject({
        name: expect.not.stringContaining('LockTimeout') as unknown,
        message: expect.stringContaining(message) as unknown,
      });
  });

  it('waiting duplicates leave the connections to other jobs', async ({ expect }) => {
    const { app } = await newDatabase('unique-key');
    let duplicates: Promise<boolean>[] = [];
    await app.once('slow', async () => {
      duplicates = times(50, () => app.once('slow', charge));
      expect(await app.once('other', nothing)).toBe(true);
    });
    expect(await Promise.all(duplicates)).not.toContain(true);
  });

  it("a timeout of the app's pool cannot commit a statement that has failed", async ({ expect }) => {
    const { app, urlAt, charges } = await newDatabase('unique-key');
    const pool = new pg.Pool({ connectionString: urlAt(server), query_timeout: 2_000, max: 1 });
    cleanups.push(() => pool.end());
    app.usePool(pool);
    const job: Work = (client) =>
      client.query('INSERT INTO charges SELECT 1 FROM pg_sleep(2.5)').catch(() => charge(client).catch(nothing));
    await expect(app.once('payment', job)).rejects.toThrow('Query read timeout');
    expect(await app.once('payment', charge)).toBe(true);
    await app.close();
    expect([await charges(), pool.totalCount]).toEqual([1, 1]);
  });

  it('a statement that is queued behind a ROLLBACK of the job does not run', async ({ expect }) => {
    const { app, charges } = await newDatabase('unique-key');
    const job: Work = (client) => Promise.all([client.query('ROLLBACK'), charge(client)]);
    await expect(app.once('payment', job)).rejects.toThrow('must not send COMMIT or ROLLBACK');
    expect([await app.once('payment', charge), await charges()]).toEqual([true, 1]);
  });

  it('both examples of the manual keep different payments from overdrawing an account', async ({ expect }) => {
    const { app, sql } = await newDatabase('unique-key');
    const page = readFileSync(join(modules, '..', 'docs', 'code-postgres.md'), 'utf8');
    const examples = page.match(/^await once\([^]*?^\}\);/gm)!;
    await sql.query('CREATE TABLE accounts AS SELECT id, 100 AS balance FROM generate_series(0, 1) AS id');
    for (const [account, example] of examples.entries()) {
      const pay = (id: string): unknown =>
        runInThisContext(`async (once, id, account, amount) => { ${example} }`)(app.once, id, account, 80);
      await Promise.allSettled(times(10, (at) => pay(`${account}-${at}`)));
    }
    expect((await sql.query('SELECT balance FROM accounts')).rows).toEqual([{ balance: 20 }, { balance: 20 }]);
  });

  for (const route of routes)
    it.skipIf(route !== 'directly' && !runsPgbouncer)(
      `with synchronous_commit = local, nothing succeeds while the synchronous replica is down: ${route}`,
      async ({ expect }) => {
        const { servers, close } = await postgres();
        const primary = servers.endpoints[0]!;
        const sql = new pg.Client(serverUrl(primary, 'postgres'));
        await sql.connect();
        cleanups.push(close, () => sql.end());
        await sql.query('SET synchronous_commit = local; ALTER DATABASE postgres SET synchronous_commit = local');
        const requireReplica = async (name: string) => {
          await sql.query(`ALTER SYSTEM SET synchronous_standby_names = '${name}'`);
          await sql.query('SELECT pg_reload_conf()');
        };
        await through(route, primary, async (endpoint) => {
          const start = (design: Design) =>
            load(design, serverUrl(endpoint, 'postgres'), (one) =>
              one.setup().then(() => inTransaction(one, 'first', nothing)),
            );
          const [key, lease] = await Promise.all([start('unique-key'), start('postgres-lease')]);
          await requireReplica('absent');
          // The checkpointer applies the setting, and reads it before it runs a checkpoint.
          while ((await sql.query("SELECT WHERE current_setting('synchronous_standby_names') <> ''")).rowCount === 0)
            await delay(10);
          await sql.query('CHECKPOINT');
          await sql.query('CREATE TABLE charges (id int)');
          const results = await Promise.allSettled([
            key.once('payment', charge, 1_000),
            lease.withLock('report', 60_000, nothing, 0),
          ]);
          expect(results).toMatchObject([{ reason: { name: 'CommitUnknown' } }, { reason: { name: 'LockTimeout' } }]);
          expect((await sql.query("SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'")).rowCount).toBe(2);
          await requireReplica('');
          expect(await key.once('payment', charge)).toBe(false);
          expect((await sql.query('SELECT FROM charges')).rowCount).toBe(1);
        });
      },
    );

  describe.each(designs)('%s', (design) => {
    const passes = async (expect: ExpectStatic, url: string) => {
      const ended = node(['--test-reporter=tap', `dist/${design}.test.js`], { DATABASE_URL: url });
      const { stdout } = await ended.catch((error: { stdout: string }) => error);
      expect(stdout).toMatch(/# pass 1\d\n# fail 0\n# cancelled 0\n# skipped 0/);
    };

    it('passes its own test', async ({ expect }) => passes(expect, (await newDatabase(design)).urlAt(server)));

    it.skipIf(!runsPgbouncer)('passes its own test behind PgBouncer in transaction mode', async ({ expect }) => {
      const { urlAt } = await newDatabase(design);
      await through('behind PgBouncer', server, (endpoint) => passes(expect, urlAt(endpoint)));
    });

    for (const route of routes)
      it.skipIf(route !== 'directly' && !runsPgbouncer)(
        `raises synchronous_commit only for its own transactions, and keeps remote_apply: ${route}`,
        async ({ expect }) => {
          const { sql, database, urlAt } = await newDatabase(design);
          const tables = ['charges', design === 'unique-key' ? 'done' : 'leases'];
          await recordCommits(sql, tables);
          for (const configured of ['off', 'local', 'remote_write', 'on', 'remote_apply']) {
            await sql.query(`TRUNCATE commits; ALTER DATABASE ${database} SET synchronous_commit = ${configured}`);
            await through(route, server, async (endpoint) => {
              const pool = new pg.Pool({ connectionString: urlAt(endpoint), max: 1 });
              const app = await load(design, urlAt(endpoint), (one) => {
                one.usePool(pool);
                return inTransaction(one, configured, charge);
              });
              const afterwards = await pool.query('SHOW synchronous_commit');
              await Promise.all([app.close(), pool.end()]);
              expect(afterwards.rows).toEqual([{ synchronous_commit: configured }]);
            });
            const setting = configured === 'remote_apply' ? configured : 'on';
            const { rows } = await sql.query('SELECT DISTINCT changed, setting FROM commits ORDER BY changed');
            expect(rows).toEqual(tables.map((changed) => ({ changed, setting })));
          }
        },
      );

    it('says CommitUnknown if only the answer to a COMMIT is lost, and leaves a silent connection', async ({
      expect,
    }) => {
      const { app, remote: connect, sql, charges } = await newDatabase(design);
      const { network, remote } = await connect();
      await sql.query(`CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(2); RETURN NULL; END';
        CREATE CONSTRAINT TRIGGER audit AFTER INSERT ON charges INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION slow()`);
      const call = inTransaction(remote, 'payment', charge, 1_500).catch((error: unknown) => error);
      while (
        (await sql.query("SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'PgSleep'"))
          .rowCount === 0
      )
        await delay(10);
      network.set({ replies: 'hold' });
      while ((await charges()) === 0) await delay(20);
      // A COMMIT that is only slow is no failure.
      await inTransaction(app, 'other', charge, 1_500);
      expect(await call).toMatchObject({ name: 'CommitUnknown' });
      network.set({ replies: 'pass' });
      await inTransaction(remote, 'next', nothing);
      expect(await charges()).toBe(2);
    });

    it('stays within its stated connections while a table is locked, and commits no call that failed', async ({
      expect,
    }) => {
      const { app, sql, charges, connections } = await newDatabase(design);
      const stated = Number(/pools (\d+) connections/.exec(codeLike(design, './lock.ts', new Set()).lock)![1]);
      await sql.query('BEGIN; LOCK TABLE charges');
      const failed = await Promise.allSettled(times(80, (at) => inTransaction(app, `job-${at}`, charge, 300)));
      expect(await connections()).toBeLessThanOrEqual(stated);
      await sql.query('COMMIT');
      await inTransaction(app, 'job-0', charge);
      expect([failed.filter(({ status }) => status === 'fulfilled'), await charges()]).toEqual([[], 1]);
    });

    it('keeps the connection of a job that throws, and leaves one that is read-only', async ({ expect }) => {
      const { app, sql, database, urlAt } = await newDatabase(design);
      const backends = new Set<number>();
      for (let at = 0; at < 30; at++) {
        const job: Work = async (client) => {
          backends.add((await client.query<{ pid: number }>('SELECT pg_backend_pid() AS pid')).rows[0]!.pid);
          throw new Error('declined');
        };
        await expect(inTransaction(app, `job-${at}`, job)).rejects.toThrow('declined');
      }
      expect(backends.size).toBeLessThan(10);
      // Sessions that begin now are read-only for good, like those of a primary that has become a replica.
      await sql.query(`ALTER DATABASE ${database} SET default_transaction_read_only = on`);
      const pool = new pg.Pool({ connectionString: urlAt(server), max: 1 });
      cleanups.push(() => pool.end());
      await pool.query('SELECT');
      await sql.query(`ALTER DATABASE ${database} RESET default_transaction_read_only`);
      app.usePool(pool);
      await expect(inTransaction(app, 'payment', charge)).rejects.toThrow('read-only');
      await inTransaction(app, 'payment', charge);
    });

    it('creates its table in several processes at once', async ({ expect }) => {
      const { app, sql } = await newDatabase(design);
      for (let round = 0; round < 10; round++) {
        await sql.query(`DROP TABLE ${design === 'unique-key' ? 'done' : 'leases'}`);
        await expect(Promise.all(times(4, () => app.setup()))).resolves.toHaveLength(4);
      }
    });
  });
});
