import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { bench, removeTempFolders } from '../../cli/testing.js';
import type { Result } from '../../contract/index.js';
import { runsPgbouncer, skipped, startPgbouncer, type Pgbouncer } from './pgbouncer.testing.js';
import { postgres } from './postgres.testing.js';

describe.skipIf(!runsPgbouncer)(`PostgreSQL behind PgBouncer${skipped}`, () => {
  let own: Awaited<ReturnType<typeof postgres>>;
  let pooler: Pgbouncer;
  beforeAll(async () => void (own = await postgres()));
  afterEach(() => pooler.close());
  afterAll(async () => {
    await own.close();
    removeTempFolders();
  });

  const claims = { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 };
  const advisory = { backend: 'postgres', label: 'advisory', claims } as const;
  const lease = { backend: 'postgres', label: 'lease', claims: { ...claims, needsNoSession: true } } as const;
  const start = async (...settings: string[]): Promise<void> =>
    void (pooler = await startPgbouncer(own.servers.endpoints[0], settings));
  const connect = async (...strategies: (typeof advisory | typeof lease)[]): Promise<void> => {
    const clients = { strategies, workers: 2, contenders: 4 };
    await (await postgres({ external: { postgres: [pooler.endpoint] }, clients })).close();
  };
  const short = ['--duration', '700ms', '--warmup', '100ms', '--format', 'json'];
  const run = (strategy: string, ...options: string[]): ReturnType<typeof bench>['ended'] => {
    const url = `postgres://127.0.0.1:${pooler.endpoint.port}/postgres`;
    return bench(['--strategy', strategy, '--postgres', url, ...short, ...options]).ended;
  };

  it.each([
    ['with transaction pooling', ['pool_mode = transaction']],
    ['with sessions that are not reset', ['pool_mode = session', 'server_reset_query =']],
  ])('is refused %s, because clients would share their locks', async (_, settings) => {
    await start(...settings);
    await expect(connect(advisory)).rejects.toMatchObject({
      code: 'WRONG_ROLE',
      message: expect.stringContaining('lets several clients use one PostgreSQL session'),
      hint: expect.stringContaining('pool_mode = session'),
    });
  });

  it('is refused if it has fewer connections than the run has clients', async () => {
    await start('pool_mode = session', 'max_client_conn = 7');
    await expect(connect(advisory)).rejects.toMatchObject({
      code: 'WRONG_ROLE',
      message: expect.stringMatching(/needs 9 connections .* allows only [1-7] more/),
      hint: expect.stringContaining('default_pool_size'),
    });
  });

  it('is refused only for locks that need a session, and the error names the others', async () => {
    await start('pool_mode = transaction');
    await expect(connect(advisory, lease)).rejects.toMatchObject({
      code: 'WRONG_ROLE',
      message: expect.stringContaining('the clients of advisory would also share their locks'),
      hint: expect.stringContaining('--strategy lease.'),
    });
  });

  // Statement pooling allows less than transaction pooling, so a lock that works with it also works with the other one.
  it.each([
    ['statement', 'postgres-lease', true],
    ['session', 'postgres', false],
  ])('is measured without failures with %s pooling and the lock %s', async (mode, strategy, sharesSessions) => {
    await start(`pool_mode = ${mode}`);
    const { code, out, err } = await run(strategy);
    expect(code, err).toBe(0);
    const [measured] = (JSON.parse(out) as Result).runs;
    expect(measured.grants).toBeGreaterThan(2);
    expect(measured).toMatchObject({ nodeFailures: [], clientOptions: { sharesSessions } });
    expect(await own.servers.unreachable()).toEqual([]);
  });

  it('is refused if a fault would end sessions that other clients use', async () => {
    await start('pool_mode = transaction');
    const fault = ['--fault', 'pause-disconnected@checked', '--workload', 'counter'];
    const { code, err } = await run('postgres-lease', ...fault);
    expect([code, err]).toEqual([2, expect.stringContaining('other clients use the same sessions')]);
  });
});
