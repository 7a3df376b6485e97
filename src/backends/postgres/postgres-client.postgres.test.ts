import { afterAll, beforeAll, beforeEach, afterEach, describe, expect, it } from 'vitest';
import { CancelSource, noCancel } from '../../base/cancel.js';
import { delay } from '../../base/clock.js';
import { runsPostgres, postgres, skipped } from './postgres.testing.js';
import { openBackend, type BackendClient } from '../open-client.js';
import { applySettings, closeConnection, openConnection, query } from './postgres-connection.js';
import { maxSessions } from './connection-limits.js';

const longMs = 5_000;
type Opened = Extract<BackendClient, { name: 'postgres' }>;

describe.skipIf(!runsPostgres)(`sessions of PostgreSQL${skipped}`, () => {
  let own: Awaited<ReturnType<typeof postgres>>;
  let opened: Opened;
  beforeAll(async () => void (own = await postgres()));
  afterAll(() => own.close());
  beforeEach(async () => {
    const settings = { connectTimeoutMs: longMs, readyWaitMs: longMs, clientName: 'test', scripts: [] };
    opened = (await openBackend(
      { backend: 'postgres', library: null, client: null },
      own.servers.endpoints,
      settings,
    )) as Opened;
  });
  afterEach(() => opened.close());

  it('return rows in a uniform format, and count commands', async () => {
    const { session, giveBack } = await opened.client.borrow(noCancel);
    const text = `SELECT $1::text, 2::int4, 9007199254740993::int8, true, NULL`;
    expect(await session.query(text, ['one'], longMs)).toEqual({
      failure: null,
      rows: [['one', 2, 9007199254740993n, true, null]],
    });
    expect(opened.meter).toEqual({ commands: 1, roundTrips: 1 });
    expect(opened.options).toMatchObject({ library: 'pg', version: expect.stringMatching(/^8\./), maxSessions });
    giveBack();
  });

  it('report errors of the server, and stay usable', async () => {
    const { session } = await opened.client.borrow(noCancel);
    const { failure } = await session.query('SELECT 1 / 0', [], longMs);
    expect(failure).toMatchObject({ code: 'ERR', fate: 'not-executed', sqlState: '22012' });
    expect((await session.query('SELECT 1', [], longMs)).rows).toEqual([[1]]);
  });

  it('are lost after a timeout, and the statement may have been executed', async () => {
    const { session } = await opened.client.borrow(noCancel);
    const { failure } = await session.query('SELECT pg_sleep(5)', [], 50);
    expect(failure).toMatchObject({ code: 'TIMEOUT', fate: 'maybe-executed' });
    expect(session.lost).toBe(true);
    expect((await session.query('SELECT 1', [], longMs)).failure).toMatchObject({
      code: 'DOWN',
      fate: 'not-executed',
    });
    expect(opened.failures()).toEqual([
      { node: 0, code: 'DOWN', count: 1 },
      { node: 0, code: 'TIMEOUT', count: 1 },
    ]);
  });

  it('report when the server ends them, during or between statements', async () => {
    const [one, other] = [await opened.client.borrow(noCancel), await opened.client.borrow(noCancel)];
    let lostCount = 0;
    for (const { session } of [one, other]) session.onLost(() => (lostCount += 1));
    const pendingQuery = one.session.query('SELECT pg_sleep(5)', [], longMs);
    for (const { session } of [one, other])
      await own.servers.controls[0].call('SELECT pg_terminate_backend($1::int)', session.backendId);
    expect((await pendingQuery).failure).toMatchObject({ code: 'RESET', fate: 'maybe-executed' });
    while (lostCount < 2) await delay(2);
    other.session.onLost(() => (lostCount += 1));
    expect(lostCount).toBe(3);
  });

  it('can be interrupted while they wait for a lock', async () => {
    const [one, other] = [await opened.client.borrow(noCancel), await opened.client.borrow(noCancel)];
    await one.session.query('SELECT pg_advisory_lock(1)', [], longMs);
    const waiting = other.session.query('SELECT pg_advisory_lock(1)', [], longMs);
    const waiters = async (): Promise<unknown> =>
      (await one.session.query('SELECT 1 FROM pg_locks WHERE NOT granted', [], longMs)).rows;
    await expect.poll(waiters, { interval: 5, timeout: longMs }).toHaveLength(1);
    other.session.interrupt();
    expect((await waiting).failure).toMatchObject({ sqlState: '57014', fate: 'not-executed' });
  });

  it('are opened even if the server refuses one of the settings', async () => {
    const client = await openConnection(own.servers.endpoints[0], longMs, 'test');
    // PostgreSQL refuses this value here, as it refuses any value on macOS and Windows.
    const settings = { client_connection_check_interval: '-1', tcp_keepalives_count: '7', no_such_setting: '1' };
    expect(await applySettings(client, settings, longMs)).toEqual(['tcp_keepalives_count']);
    expect((await query(client, 'SHOW tcp_keepalives_count', [], longMs)).rows).toEqual([['7']]);
    closeConnection(client);
  });

  it('are reused after they are returned, but not while a statement is running', async () => {
    const first = await opened.client.borrow(noCancel);
    const { backendId } = first.session;
    first.giveBack();
    const second = await opened.client.borrow(noCancel);
    expect(second.session.backendId).toBe(backendId);
    void second.session.query('SELECT pg_sleep(0.2)', [], longMs);
    second.giveBack();
    expect(second.session.lost).toBe(true);
  });

  it('are limited in number: further borrowers wait or give up', { timeout: 180_000 }, async () => {
    const loans = await Promise.all(Array.from({ length: maxSessions }, () => opened.client.borrow(noCancel)));
    const giveUp = new CancelSource();
    const cancelledBorrow = opened.client.borrow(giveUp).catch((error: unknown) => error);
    const waitingBorrow = opened.client.borrow(noCancel);
    giveUp.cancel();
    expect(await cancelledBorrow).toMatchObject({ code: 'UNREACHABLE' });
    loans[0].giveBack();
    expect((await waitingBorrow).session.backendId).toBe(loans[0].session.backendId);
  });

  it('are opened again when the server is back', async () => {
    const [control] = own.servers.controls;
    await control.kill();
    const refused = async (): Promise<unknown> => {
      for (;;) {
        try {
          (await opened.client.borrow(noCancel)).giveBack();
        } catch (error) {
          return error;
        }
        await delay(5);
      }
    };
    expect(await refused()).toMatchObject({ code: 'UNREACHABLE' });
    expect(opened.isUp()).toBe(false);
    await control.start('kept');
    while (!opened.isUp()) await delay(5);
    expect((await (await opened.client.borrow(noCancel)).session.query('SELECT 1', [], longMs)).rows).toEqual([[1]]);
  });

  it('fail at once for an unknown user', async () => {
    const settings = { connectTimeoutMs: 1_000, readyWaitMs: longMs, clientName: 'test', scripts: [] };
    const unknownUser = [{ ...own.servers.endpoints[0], username: 'nobody_at_all' }];
    await expect(
      openBackend({ backend: 'postgres', library: null, client: null }, unknownUser, settings),
    ).rejects.toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringContaining('does not exist'),
    });
  });
});
