/**
 * The PostgreSQL code of `init --like` while its synchronous replica is down: it stays within its connections, cancels
 * no commit, and recovers. Each case has a real primary and replica of its own.
 */
import { randomUUID } from 'node:crypto';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import pg from 'pg';
import { afterAll, describe, it, type TestContext } from 'vitest';
import { runsPgbouncer, startPgbouncer } from '../../backends/postgres/pgbouncer.testing.js';
import { promotePostgres, waitAtCommitsFor } from '../../backends/postgres/postgres-replicas.js';
import { runsPostgres, skipped } from '../../backends/postgres/postgres.testing.js';
import { serverUrl } from '../../backends/registry.js';
import { delay } from '../../base/clock.js';
import { startProxy } from '../../faults/proxy/proxy.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { privateServers } from '../../servers/private.testing.js';
import { codeLike } from '../generated-lock.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';

type Work = (client: pg.PoolClient) => Promise<unknown>;
/** The exports of both generated files. */
interface App {
  setup(): Promise<void>;
  close(): Promise<void>;
  usePool(pool: pg.Pool): void;
  once(key: string, work: Work, limitMs: number): Promise<boolean>;
  withLock(name: string, ttlMs: number, job: (lease: object) => Promise<unknown>, waitMs: number): Promise<unknown>;
  fenced(lease: object, work: Work, limitMs: number): Promise<unknown>;
}

interface Setup {
  readonly design: 'unique-key' | 'postgres-lease';
  readonly route: 'directly' | 'behind PgBouncer' | "on the app's pool";
  /** The most connections that the server may see, including the spare one. */
  readonly limit: number;
}

/** Limit for a step that must succeed. */
const patience = { timeout: 90_000, interval: 100 };
/** More than any pool has, so that calls are queued too. */
const callers = 40;
const refusal = 'an earlier commit is still waiting for a synchronous replica';

afterAll(removeTempFolders);

async function load(design: Setup['design'], url: string): Promise<App> {
  // vitest leaves files in a folder named dist to Node.
  const folder = join(makeTempFolder(), 'dist');
  mkdirSync(folder);
  symlinkSync(fileURLToPath(new URL('../../../../node_modules', import.meta.url)), join(folder, 'node_modules'));
  const file = join(folder, 'lock.mjs');
  const { lock } = codeLike(design, file, new Set());
  writeFileSync(file, `const process = { env: { DATABASE_URL: '${url}' } };\n${lock}`);
  return (await import(pathToFileURL(file).href)) as App;
}

/** Runs one query on a new connection, as another client of the database would. */
async function ask(endpoint: NodeEndpoint, text: string): Promise<unknown[]> {
  const client = new pg.Client(serverUrl(endpoint, 'postgres'));
  await client.connect();
  const { rows } = await client.query<[unknown]>({ text, rowMode: 'array' }).finally(() => client.end());
  return rows.flat();
}

/** Puts an app under load, kills the replica, and returns once the app refuses calls. */
async function loseReplica({ design, route, limit }: Setup, { expect, onTestFinished }: TestContext) {
  const { servers, close } = await privateServers('postgres', { kind: 'replicated', nodes: 1, replicas: 1 });
  onTestFinished(close);
  const [primary, replica] = servers.controls;
  await waitAtCommitsFor(primary, 1);
  await primary.call('CREATE TABLE charges (id text)');
  // `address` stands for a load balancer, and `network` for the path from there to the first primary.
  const network = await startProxy(primary.endpoint);
  const address = await startProxy(network.endpoint);
  onTestFinished(() => address.close().then(() => network.close()));
  // PgBouncer's pool is smaller than the app's, so that waiting commits leave no room for the spare connection.
  const settings = ['pool_mode = transaction', 'default_pool_size = 3'];
  const pooler = route === 'behind PgBouncer' ? await startPgbouncer(address.endpoint, settings) : undefined;
  onTestFinished(() => pooler?.close());
  const entrance = (pooler ?? address).endpoint;
  const connectionString = serverUrl(entrance, 'postgres');
  const app = await load(design, route === "on the app's pool" ? '' : connectionString);
  if (route === "on the app's pool") {
    const pool = new pg.Pool({ connectionString, max: 10, connectionTimeoutMillis: 5_000, query_timeout: 3_000 });
    app.usePool(pool.on('error', () => {}));
    onTestFinished(() => pool.end());
  }
  onTestFinished(() => app.close());
  await app.setup();

  const acknowledged: string[] = [];
  async function pay(): Promise<void> {
    const id = randomUUID();
    const charge: Work = (client) => client.query('INSERT INTO charges VALUES ($1)', [id]);
    if (design === 'unique-key') await app.once(id, charge, 1_000);
    else await app.withLock(id, 60_000, (lease) => app.fenced(lease, charge, 1_000), 0);
    acknowledged.push(id);
  }
  let [isRunning, refused] = [true, 0];
  const loops = Array.from({ length: callers }, async () => {
    for (; isRunning; await delay(200))
      await pay().catch((error: Error) => (refused += Number(error.message.includes(refusal))));
  });
  onTestFinished(() => void (isRunning = false));
  await expect.poll(() => acknowledged.length, patience).toBeGreaterThan(callers);
  await replica.kill();

  const count = async (condition: string) =>
    (await ask(primary.endpoint, `SELECT pid FROM pg_stat_activity WHERE ${condition}`)).length;
  const ofApp = "backend_type = 'client backend' AND application_name <> 'lockbench' AND pid <> pg_backend_pid()";
  let waiting = 0;
  // A call that was queued when the replica died can wait 10 s for a connection, and is refused only afterwards.
  for (; refused < 5 * callers; await delay(200)) {
    const before = waiting;
    waiting = await count("wait_event = 'SyncRep'");
    expect(waiting, 'no waiting commit is cancelled').toBeGreaterThanOrEqual(before);
    expect(waiting).toBeLessThan(limit);
    expect(await count(ofApp)).toBeLessThanOrEqual(limit);
  }
  isRunning = false;
  await Promise.all(loops);
  expect(waiting).toBeGreaterThan(0);
  expect(await ask(entrance, 'SELECT 1'), 'another client can connect').toEqual([1]);

  /** Waits until calls succeed again, and checks that the server has every payment that was acknowledged. */
  async function expectRecovery(server: NodeEndpoint): Promise<void> {
    await expect.poll(() => pay().then(() => 'paid'), patience).toBe('paid');
    expect(await ask(server, 'SELECT id FROM charges')).toEqual(expect.arrayContaining(acknowledged));
  }
  return { primary, replica, network, address, expectRecovery };
}

const setups: readonly Setup[] = [
  { design: 'unique-key', route: 'directly', limit: 25 },
  { design: 'postgres-lease', route: 'directly', limit: 33 },
  { design: 'unique-key', route: "on the app's pool", limit: 11 },
  { design: 'unique-key', route: 'behind PgBouncer', limit: 25 },
  { design: 'postgres-lease', route: 'behind PgBouncer', limit: 33 },
];

describe.skipIf(!runsPostgres).concurrent(`the generated code without its synchronous replica${skipped}`, () => {
  for (const setup of setups) {
    const { design, route } = setup;
    const skip = route === 'behind PgBouncer' && !runsPgbouncer;
    const long = { skip, tags: ['long'] };

    it(
      `${design} ${route} stays within its connections, and recovers when the replica returns`,
      route === 'directly' ? {} : long,
      async (context) => {
        const { primary, replica, expectRecovery } = await loseReplica(setup, context);
        await replica.start('kept');
        await expectRecovery(primary.endpoint);
      },
    );

    it(`${design} ${route} recovers when the primary vanishes silently`, long, async (context) => {
      const { primary, replica, network, address, expectRecovery } = await loseReplica(setup, context);
      network.set({ requests: 'hold', replies: 'hold' });
      await primary.kill();
      await replica.start('kept');
      await promotePostgres(replica);
      address.moveTo(replica.endpoint, 'keep');
      await expectRecovery(replica.endpoint);
    });
  }
});
