import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import { runsPostgres, postgres, skipped } from '../../backends/postgres/postgres.testing.js';
import { expectHonestMetrics } from '../../reports/metrics.testing.js';
import { bench, processesIn, removeTempFolders } from '../testing.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { benchUntilHit } from '../../faults/missed.testing.js';

const short = ['--duration', '700ms', '--warmup', '100ms', '--ttl', '300ms', '--format', 'json'];

afterAll(removeTempFolders);

describe.skipIf(!runsPostgres)(`bench on PostgreSQL${skipped}`, () => {
  it('measures locks on PostgreSQL and on Redis in one run, and reports the durability of both', async () => {
    const args = ['--strategy', 'single,postgres', '--persistence', 'always', ...short];
    const { code, out, err } = await bench(args).ended;
    expect(code, err).toBe(0);
    const { runs, environment } = JSON.parse(out) as Result;
    expect(runs).toMatchObject([
      { backend: 'redis', client: 'ioredis', persistence: 'always', durability: 'fsync' },
      {
        backend: 'postgres',
        client: null,
        persistence: 'always',
        durability: 'none',
        clientOptions: { library: 'pg' },
      },
    ]);
    expect(environment.clients).toMatchObject({ pg: expect.stringMatching(/^8\./) });
    for (const run of runs) {
      expect(run.grants).toBeGreaterThan(2);
      expect(run.commandsPerGrant).toBeGreaterThan(1);
      expectHonestMetrics(run, []);
      expect(run.resources.serverUsPerCycle).toBeGreaterThan(0);
    }
  });

  eachCase(
    [long('kill@100ms+200ms'), long('freeze@100ms+200ms'), long('cut:1/all@100ms+200ms'), long('crash-holder@granted')],
    'continues after the fault %s',
    async (fault) => {
      const args = ['--strategy', 'postgres', '--fault', fault, '--duration', '1500ms', ...short.slice(2)];
      const { code, out, err } = await benchUntilHit(args);
      expect(code, err).toBe(0);
      const [run] = (JSON.parse(out) as Result).runs;
      expect(run.faults).toMatchObject([{ effective: true, unhealthy: [] }]);
      expect(run.verdicts.filter(({ verdict }) => verdict === 'fail')).toEqual([]);
    },
  );

  it('counts a restart as a hit, although the holder notices it at once', { tags: ['long'] }, async () => {
    const restarts = ['--fault', 'restart@200ms', '--persistence', 'always', '--trials', '3', '--duration', '2s'];
    const { out, err } = await bench(['--strategy', 'postgres', ...restarts, '--warmup', '0', '--format', 'json'])
      .ended;
    const faults = (JSON.parse(out) as Result).runs.flatMap((run) => run.faults);
    expect(
      faults.map(({ whyNoEffect }) => whyNoEffect),
      err,
    ).toEqual([null, null, null]);
  });

  it('runs on an external server, and leaves no locks there', { tags: ['long'] }, async () => {
    const own = await postgres();
    try {
      const { port } = own.servers.endpoints[0];
      const url = `postgres://lockbench:topsecret@127.0.0.1:${port}/postgres`;
      const running = bench(['--strategy', 'postgres', '--postgres', url, ...short]);
      const { code, out, err } = await running.ended;
      expect(code, err).toBe(0);
      const files = readdirSync(running.room, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
      const texts = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'));
      expect(files.map(({ name }) => name)).toContain('plan.json');
      expect([out, err, ...texts].join()).not.toContain('topsecret');
      expect(await own.servers.keysLeft()).toEqual([]);
      expect(await own.servers.unreachable()).toEqual([]);
    } finally {
      await own.close();
    }
  });

  it('reports no violation of the lock if an administrator ends its sessions', { tags: ['long'] }, async () => {
    const own = await postgres();
    try {
      const { port } = own.servers.endpoints[0];
      const url = `postgres://lockbench@127.0.0.1:${port}/postgres`;
      const args = ['--strategy', 'postgres', '--postgres', url, '--holder', 'naive', '--hold', '30ms'];
      const running = bench([...args, ...short.slice(2), '--duration', '3s']);
      await running.says('measuring');
      for (let i = 0; i < 60; i += 1) {
        await delay(35);
        await own.servers.controls[0].call(
          `SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND granted`,
        );
      }
      const { code, out } = await running.ended;
      expect([0, 6], out).toContain(code);
    } finally {
      await own.close();
    }
  });

  it('leaves no server behind after SIGKILL', { tags: ['long'] }, async () => {
    const running = bench(['--strategy', 'postgres', '--duration', '30s', '--warmup', '100ms']);
    await running.says('measuring');
    expect(processesIn(running.room).length).toBeGreaterThan(3);
    running.kill('SIGKILL');
    await running.ended;
    while (processesIn(running.room).length > 0) await new Promise((resolve) => setTimeout(resolve, 20));
  });
});
