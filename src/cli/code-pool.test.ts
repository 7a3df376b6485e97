/** How the PostgreSQL code of `docs/code/` handles commits without a reply, with pg's pool and a scripted server. */
import { randomBytes } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { Socket } from 'node:net';
import pg from 'pg';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { load } from './code.testing.js';

interface Shared {
  transaction(work: () => Promise<unknown>, limitMs: number): Promise<unknown>;
  usePool(pool: pg.Pool): void;
  closePools(): Promise<void>;
}

const sqlError = (code: string) => Object.assign(new Error(code), { code, severity: 'ERROR' });
const nothing = async (): Promise<void> => {};
const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function start() {
  const server = {
    /** What the client sees when it commits. Null means success. */
    commitError: new Error('Query read timeout') as Error | null,
    beginError: null as Error | null,
    checkError: null as Error | null,
    /** The wait event of each commit that is still running, by its marker. */
    running: new Map<string, string>(),
    waitEvent: 'SyncRep',
    replyMs: 0,
    checks: [] as pg.ClientConfig[],
  };
  const committers: Client[] = [];
  const pools: pg.Pool[] = [];
  class Client extends EventEmitter {
    readonly connection = Object.assign(new EventEmitter(), { stream: new Socket() });
    readonly _queryable = true;
    constructor(readonly config: pg.ClientConfig) {
      super();
    }
    connect = (done: () => void) => done();
    end = (done: () => void) => done();
    unref() {}
    query(query: string | { text: string }, _?: unknown, done?: (error: Error | null, result: object) => void) {
      const text = typeof query === 'string' ? query : query.text;
      if (text.includes('pg_stat_activity')) {
        server.checks.push(this.config);
        const rows = Array.from(server.running, ([marker, event]) => ({ marker, is_stuck: event === 'SyncRep' }));
        return void setTimeout(() => done?.(server.checkError, { rows }), server.replyMs);
      }
      if (text === 'ROLLBACK' && server.commitError?.message === '08P01') return Promise.reject(new Error('closed'));
      if (text.startsWith('BEGIN') && server.beginError) return Promise.reject(server.beginError);
      const marker = /' #([\da-f]{12})'/.exec(text)?.[1];
      if (marker === undefined || server.commitError === null) return Promise.resolve([]);
      server.running.set(marker, server.waitEvent);
      committers.push(this);
      return Promise.reject(server.commitError);
    }
  }
  class Pool extends pg.Pool {
    constructor(config: pg.PoolConfig) {
      super({ ...config, Client: Client as never });
      pools.push(this);
    }
  }
  const names = `{ checkOut, closePools, durableCommit, inTime, keepPlace, mark, newMarker, poolFor, sqlState,
    transaction, usePool }`;
  const scope = { driver: { Pool }, randomBytes, process: { env: { DATABASE_URL: 'postgres://main' } } };
  const shared = load<Shared>('pg', names, scope);
  const store = load<{ release(name: string, owner: string): Promise<unknown> }>('postgres-lease', 'store', {
    ...shared,
    pg,
  });
  const calls = { transaction: () => shared.transaction(nothing, 100), lease: () => store.release('name', 'owner') };
  /** Makes one call, and returns its outcome after one second. */
  async function call(kind: keyof typeof calls): Promise<string> {
    let outcome = 'pending';
    void calls[kind]()
      .then(() => 'done', String)
      .then((text) => (outcome = text));
    await pass(1_000);
    return outcome;
  }
  const places = () => pools[0].totalCount - pools[0].idleCount;
  const closed = () => committers.map(({ connection }) => connection.stream.destroyed);
  return { ...shared, server, Pool, call, places, closed };
}

describe.each(['transaction', 'lease'] as const)('the commit of a %s', (kind) => {
  it.each([
    ['a timeout', new Error('Query read timeout')],
    ["a pooler's timeout", sqlError('08P01')],
  ])('keeps its place after %s, and further calls fail until the server has finished it', async (_, error) => {
    const { server, call, places, closed } = start();
    server.commitError = error;
    expect(await call(kind)).toContain(error.message);
    await pass(60_000);
    expect(await call(kind)).toContain('has not run: an earlier commit is still waiting for a synchronous replica');
    expect([places(), closed()]).toEqual([1, [false]]);
    server.running.clear();
    server.commitError = null;
    expect([await call(kind), places()]).toEqual(['done', 0]);
    expect(server.checks.length).toBeLessThan(300);
    server.checks.length = 0;
    await pass(60_000);
    expect(server.checks).toEqual([]);
  });

  it('frees its place without a check if the server has rejected it', async () => {
    const { server, call, places } = start();
    server.commitError = sqlError('23505');
    expect([await call(kind), places(), server.checks]).toEqual(['Error: 23505', 0, []]);
  });

  it('keeps its place, but stops no other call, if it is only slow', async () => {
    const { server, call, places } = start();
    server.waitEvent = 'WALWrite';
    await call(kind);
    server.commitError = null;
    expect([await call(kind), places()]).toEqual(['done', 1]);
  });
});

it('a check frees only the commits that have ended, and that were overdue before it began', async () => {
  const { server, call, places } = start();
  Object.assign(server, { waitEvent: 'WALWrite', replyMs: 3_000 });
  await call('transaction');
  await call('transaction');
  await pass(1_100);
  expect([places(), server.checks.length]).toEqual([2, 1]);
  server.running.delete([...server.running.keys()][0]);
  await pass(10_000);
  expect(places()).toBe(1);
});

it('each failed check closes one socket for the sake of a pooler, and frees no place', async () => {
  const { server, call, places, closed } = start();
  Object.assign(server, { checkError: new Error('no reply'), replyMs: 5_000 });
  await Promise.all([call('transaction'), call('transaction')]);
  await pass(4_000);
  expect(closed()).toEqual([true, false]);
  await pass(5_000);
  expect([places(), closed()]).toEqual([2, [true, true]]);
  expect(await call('transaction')).toContain('a check of the server failed (Error: no reply)');
});

it('calls continue if the server only refuses the spare connection', async () => {
  const { server, call, places } = start();
  server.checkError = sqlError('53300');
  await call('transaction');
  server.commitError = null;
  expect([await call('transaction'), places()]).toEqual(['done', 1]);
});

it("after a BEGIN without a reply, calls fail while another process's commit waits for the replica", async () => {
  const { server, call, places } = start();
  server.running.set('other', 'SyncRep');
  Object.assign(server, { beginError: new Error('Query read timeout'), commitError: null });
  expect([await call('transaction'), places()]).toEqual(['Error: Query read timeout', 0]);
  server.beginError = null;
  expect(await call('transaction')).toContain('waiting for a synchronous replica');
  server.running.clear();
  expect(await call('transaction')).toBe('done');
});

it('a job that was queued before the outage does not run', async () => {
  const app = start();
  const pool = new app.Pool({ max: 2 });
  app.usePool(pool);
  const busy = await pool.connect();
  const first = app.transaction(nothing, 100).catch(String);
  const job = vi.fn(nothing);
  const queued = app.transaction(job, 100).catch(String);
  await pass(1_000);
  busy.release();
  expect(await first).toContain('CommitUnknown');
  expect(await queued).toContain('has not run');
  expect(job).not.toHaveBeenCalled();
});

it("the spare connection logs in like the app's pool, which can still end", async () => {
  const app = start();
  const pool = new app.Pool({ host: 'other', password: 'secret' });
  app.usePool(pool);
  await app.call('transaction');
  const { host, password, connectionString } = app.server.checks[0];
  expect([host, password, connectionString, app.places()]).toEqual(['other', 'secret', undefined, 1]);
  void pool.end();
  await pass(1_000);
  expect(pool.ended).toBe(true);
});

it('close() does not wait for an overdue commit', async () => {
  const app = start();
  await app.call('transaction');
  void app.closePools();
  expect(app.places()).toBe(0);
});
