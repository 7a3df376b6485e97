import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import postgresLease from '../../../strategies/postgres-lease.js';
import { noCancel } from '../../base/cancel.js';
import { after, nowMs } from '../../base/clock.js';
import type { SqlServer, StrategyEnv } from '../../contract/index.js';
import { openCatalogue } from '../../plan/catalogue.js';
import { resolvePlan } from '../../plan/resolve.js';
import { retryPolicy } from '../../base/retry.js';
import { openBackend } from '../open-client.js';
import type { PrivateServers } from '../../servers/private.testing.js';
import { postgres, runsPostgres, skipped } from './postgres.testing.js';

const catalogue = await openCatalogue();

describe.skipIf(!runsPostgres)(`the table of postgres-lease on a user's server${skipped}`, { timeout: 60_000 }, () => {
  let own: PrivateServers;
  const sql = (text: string): Promise<unknown> => own.servers.controls[0]!.call(text);
  const tables = (): Promise<unknown> => sql(`SELECT tablename::text FROM pg_tables WHERE schemaname = 'public'`);

  beforeAll(async () => {
    own = await postgres();
    for (const user of ['alice', 'bob']) await sql(`CREATE ROLE ${user} LOGIN`);
    await sql('REVOKE CREATE ON SCHEMA public FROM PUBLIC');
    await sql('GRANT CREATE ON SCHEMA public TO alice');
  }, 60_000);
  beforeEach(() => sql('DROP TABLE IF EXISTS lockbench_lease'));
  afterAll(() => own.close());

  /** Connects as a run does, and takes one lock if the strategy is postgres-lease. */
  async function begin(username: string, strategy: string, keyPrefix = 'lockbench:1:') {
    const { strategies } = resolvePlan({ strategy }, catalogue, 0);
    const notes: string[] = [];
    const run = await postgres({
      external: { postgres: [{ ...own.servers.endpoints[0]!, username }] },
      clients: { strategies, workers: 1, contenders: 1 },
      keyPrefix,
      sharedKeyPrefixes: ['other:'],
      note: (text) => notes.push(text),
    });
    if (strategy === 'postgres-lease') {
      const settings = { connectTimeoutMs: 10_000, readyWaitMs: 10_000, clientName: 'test', scripts: [] };
      const opened = await openBackend(strategies[0]!, run.servers.endpoints, settings);
      const env = { after, nowMs, token: () => 'token', retry: retryPolicy(strategies[0]!.retry) } as StrategyEnv;
      const lock = await postgresLease.open(opened.client as SqlServer, env, { timeout: 10_000, maxExtensions: 0 });
      await lock.acquire(`${keyPrefix}0`, { ttlMs: 60_000, waitMs: 0, cancel: noCancel });
      await opened.close();
      expect(await run.servers.keysLeft()).toEqual([`${keyPrefix}0`]);
    }
    return { ...run, notes };
  }

  it('is dropped after the run, and does not disturb another run', async () => {
    const first = await begin('alice', 'postgres-lease');
    const second = await begin('alice', 'postgres-lease', 'lockbench:2:');
    expect(second.notes).toEqual([expect.stringMatching(/another run .* DROP TABLE lockbench_lease_[0-9a-f]{8}$/)]);
    await first.close();
    expect(await second.servers.keysLeft()).toEqual(['lockbench:2:0']);
    await second.close();
    expect(await tables()).toEqual([]);
  });

  it('is prepared by the SQL in the error message, if the user may not create tables', async () => {
    const refusal = (await begin('bob', 'postgres-lease').catch((error: unknown) => error)) as { hint: string };
    expect(refusal).toMatchObject({ code: 'NO_PERMISSION', message: expect.stringContaining('may not create one') });
    for (const statement of refusal.hint.split('\n').slice(1)) await sql(statement);
    await sql(`INSERT INTO lockbench_lease VALUES ('theirs', NULL, now(), 1)`);
    const run = await begin('bob', 'postgres-lease');
    await run.close();
    expect([await sql('SELECT name FROM lockbench_lease'), run.notes]).toEqual([[['theirs']], []]);
  });

  it('is ignored if it belongs to another user', async () => {
    await sql('CREATE TABLE lockbench_lease (name text)');
    for (const run of [await begin('bob', 'postgres'), await begin('alice', 'postgres-lease')]) {
      await run.close();
      expect(run.notes).toEqual([]);
    }
    expect(await tables()).toEqual([['lockbench_lease']]);
  });

  it('is not created on a read-only server', async () => {
    await sql('ALTER ROLE alice SET default_transaction_read_only = on');
    await expect(begin('alice', 'postgres-lease')).rejects.toThrow('is read-only');
    await sql('ALTER ROLE alice RESET default_transaction_read_only');
  });
});
