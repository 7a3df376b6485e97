import { afterAll, describe, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import { etcd, keyPrefix, runsEtcd, skipped } from '../../backends/etcd/etcd.testing.js';
import { expectHonestMetrics } from '../../reports/metrics.testing.js';
import { bench, processesIn, processesLeftIn, removeTempFolders } from '../testing.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { benchUntilHit } from '../../faults/missed.testing.js';

const short = ['--warmup', '100ms', '--ttl', '1s', '--format', 'json'];

afterAll(removeTempFolders);

describe.skipIf(!runsEtcd)(`bench on etcd${skipped}`, () => {
  it('measures locks, and reports their durability', async () => {
    const { code, out, err } = await bench(['--strategy', 'etcd', '--duration', '3s', ...short]).ended;
    expect(code, err).toBe(0);
    const [run] = (JSON.parse(out) as Result).runs;
    expect(run).toMatchObject({
      backend: 'etcd',
      client: null,
      topology: { kind: 'cluster', nodes: 3 },
      durability: expect.stringMatching(/^quorum/),
    });
    expect(run.grants).toBeGreaterThan(2);
    expect(run.commandsPerGrant).toBeGreaterThan(2.9);
    expectHonestMetrics(run, []);
    expect(run.resources.serverUsPerCycle).toBeGreaterThan(0);
  });

  eachCase(
    [
      long('kill:leader@200ms+500ms'),
      long('freeze:leader@200ms+500ms'),
      long('restart:leader@200ms'),
      long('kill:majority@200ms+500ms'),
    ],
    'continues after the fault %s',
    async (fault) => {
      const args = ['--strategy', 'etcd', '--fault', fault, '--duration', '4s', ...short];
      const { code, out, err } = await benchUntilHit(args);
      expect(code, err).toBe(0);
      const [run] = (JSON.parse(out) as Result).runs;
      expect(run.faults).toMatchObject([{ effective: true, unhealthy: [], lost: [] }]);
      expect(run.faults[0].servers[0]).toMatch(/^node \d/);
      expect(run.verdicts.filter(({ verdict }) => verdict === 'fail')).toEqual([]);
    },
  );

  it(
    'loses updates if a holder pauses before a write, unless the resource refuses old fencing tokens',
    { tags: ['long'] },
    async () => {
      const common = [
        '--strategy',
        'etcd',
        '--workload',
        'counter',
        '--fault',
        'pause-before-write',
        '--duration',
        '4s',
      ];
      const run = (fencing: string) => benchUntilHit([...common, '--fencing', fencing, ...short]);
      const [open, fenced] = [await run('off'), await run('reads+writes')];
      const lost = ({ out }: typeof open): number =>
        (JSON.parse(out) as Result).runs[0].verdicts.find(({ check }) => check === 'lost-updates')!.violations;
      expect(open.code, open.err).toBe(5);
      expect(lost(open)).toBeGreaterThan(0);
      expect(fenced.code, fenced.err).toBe(0);
      expect(lost(fenced)).toBe(0);
    },
  );

  it('runs on external servers, and leaves no keys there', async () => {
    const own = await etcd(3);
    try {
      const nodes = own.servers.endpoints.map(({ port }) => `localhost:${port}`).join(',');
      const { code, err } = await bench(['--strategy', 'etcd', '--etcd', nodes, '--duration', '500ms', ...short]).ended;
      expect(code, err).toBe(0);
      expect(await own.servers.keysLeft()).toEqual([]);
      expect(await own.servers.unreachable()).toEqual([]);
    } finally {
      await own.close();
    }
  });

  it('reports an invalid run if somebody else removes the keys of the lock', { tags: ['long'] }, async () => {
    const own = await etcd(1);
    try {
      const args = [
        '--strategy',
        'etcd',
        '--nodes',
        '1',
        '--etcd',
        `localhost:${own.servers.endpoints[0].port}`,
        '--key-prefix',
        keyPrefix,
      ];
      const running = bench([...args, '--duration', '2s', '--hold', '50ms', ...short]);
      await running.says('measuring');
      for (let i = 0; i < 20; i += 1) {
        await delay(100);
        await own.servers.removeKeys();
      }
      const { code, out } = await running.ended;
      expect(code, out).toBe(6);
    } finally {
      await own.close();
    }
  });

  it('refuses faults that these servers do not support', async () => {
    const refused = await bench(['--strategy', 'redlock', '--fault', 'kill:leader']).ended;
    expect(refused).toMatchObject({
      code: 2,
      err: expect.stringMatching(/the servers of this strategy have no leader/),
    });
    const foreign = await bench(['--strategy', 'etcd', '--fault', 'flushall']).ended;
    expect(foreign).toMatchObject({
      code: 2,
      err: expect.stringMatching(/with etcd, because flushall works only with redis/),
    });
  });

  it('leaves no server behind after SIGKILL', async () => {
    const running = bench(['--strategy', 'etcd', '--duration', '30s', '--warmup', '100ms']);
    await running.says('measuring');
    expect(processesIn(running.room).length).toBeGreaterThan(3);
    running.kill('SIGKILL');
    await running.ended;
    expect(await processesLeftIn(running.room)).toEqual([]);
  });
});
