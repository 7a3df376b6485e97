import { describe, expect, it } from 'vitest';
import { openBackend } from '../src/backends/open-client.js';
import { after } from '../src/base/clock.js';
import type { SqlServer, StrategyEnv } from '../src/contract/index.js';
import { openCatalogue } from '../src/plan/catalogue.js';
import { resolvePlan } from '../src/plan/resolve.js';
import { postgres, runsPostgres, skipped } from '../src/backends/postgres/postgres.testing.js';
import { testClaims } from './claims.testing.js';
import postgresLease from './postgres-lease.js';

const { strategies } = resolvePlan(
  { strategy: 'postgres,postgres@waiting=poll,postgres-lease' },
  await openCatalogue(),
  0,
);
if (runsPostgres) {
  await testClaims(strategies);
}

describe.skipIf(!runsPostgres)(`postgres${skipped}`, () => {
  it('has no Redis client and a lease that ends with the session', () => {
    expect(strategies[0]).toMatchObject({
      backend: 'postgres',
      client: null,
      topology: { kind: 'single', nodes: 1 },
      claims: { exclusion: true, lease: 'session', volatile: true },
    });
  });

  it('opens postgres-lease while other clients create its table', async () => {
    const own = await postgres();
    const settings = { connectTimeoutMs: 10_000, readyWaitMs: 10_000, clientName: 'test', scripts: [] };
    const opened = await openBackend(strategies[2], own.servers.endpoints, settings);
    const open = (): Promise<unknown> =>
      postgresLease.open(opened.client as SqlServer, { after } as StrategyEnv, { timeout: 10_000, maxExtensions: 0 });
    try {
      for (let round = 0; round < 100; round += 1) {
        const results = await Promise.allSettled(Array.from({ length: 8 }, open));
        expect(results.filter(({ status }) => status === 'rejected')).toEqual([]);
        await own.servers.controls[0].call('DROP TABLE lockbench_lease');
      }
    } finally {
      await opened.close();
      await own.close();
    }
  });
});
