// @module-tag long
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { noCancel } from '../../src/base/cancel.js';
import { nowMs } from '../../src/base/clock.js';
import { changedServers, keyPrefix } from '../../src/servers/private.testing.js';
import { findPythonPackages } from '../../src/servers/install/apt-python.js';
import { findZookeeper } from '../../src/backends/zookeeper/zookeeper-jars.js';
import { zookeeperServers } from '../../src/backends/zookeeper/zookeeper-servers.js';
import { removeTempFolders } from '../../src/cli/testing.js';
import { openClient } from '../../src/verify/conform/client.js';
import type { Result } from '../../src/contract/index.js';
import { eachCase, long } from '../../src/base/cases.testing.js';
import { commandMetrics, expectHonestMetrics } from '../../src/reports/metrics.testing.js';
import kazoo from './kazoo.js';
import { benchUntilHit } from '../../src/faults/missed.testing.js';

afterAll(removeTempFolders);

const isMissing = findPythonPackages() === null || 'missing' in findZookeeper();

describe.skipIf(isMissing)('locks of Python packages', () => {
  eachCase(
    [
      ['redis-py', []],
      long(['kazoo,zookeeper', []]),
      long(['redis-py,kazoo', ['--fault', 'crash-holder']]),
      long(['redis-py,kazoo', ['--fault', 'pause-holder']]),
      long(['kazoo', ['--fault', 'isolate-follower'], '4s']),
    ],
    '%s %j',
    async (strategy, more, duration: string = '2s') => {
      const args = ['--strategy', strategy, '--keys', '1', '--duration', duration, '--ttl', '1s', '--format', 'json'];
      const { code, out, err } = await benchUntilHit([...args, ...more]);
      expect(code, err).toBe(0);
      for (const run of (JSON.parse(out) as Result).runs) {
        const { grants, clientOptions, faults, design } = run;
        expect(grants).toBeGreaterThan(5);
        if (faults.length === 0) expectHonestMetrics(run, design === 'zookeeper' ? [] : commandMetrics);
        if (design === 'zookeeper') continue;
        expect(clientOptions).toMatchObject({ library: expect.any(String), processRoundTripUs: expect.any(Number) });
        expect(faults.every(({ effective }) => effective)).toBe(true);
      }
    },
  );

  it('kazoo has the session timeout of the servers if they refuse a longer one', async () => {
    const longestMs = 2_000;
    const own = await changedServers(zookeeperServers, { kind: 'cluster', nodes: 1, replicas: 0 }, (program) => ({
      ...program,
      async prepare(place) {
        await program.prepare!(place);
        appendFileSync(join(place.folder, 'zoo.cfg'), `maxSessionTimeout=${longestMs}\n`);
      },
    }));
    try {
      const { endpoints } = own.servers;
      const lockUnderTest = { backend: 'zookeeper', library: null, client: null } as const;
      const client = await openClient({ strategy: kazoo, lockUnderTest, endpoints, options: {}, name: 'test' });
      const outcome = await client.acquire(`${keyPrefix}key`, { ttlMs: 10_000, waitMs: 5_000, cancel: noCancel });
      const leftMs = outcome.kind === 'granted' ? outcome.grant.validUntilMs - nowMs() : NaN;
      expect(leftMs).toBeGreaterThan(0);
      expect(leftMs).toBeLessThanOrEqual(longestMs);
      await client.close();
    } finally {
      await own.close();
    }
  });
});

describe('the function using of redlock', () => {
  it('explains why a job ran twice', async () => {
    const args = ['--strategy', 'sesamecare-redlock@call=using', '--nodes', '1', '--holder', 'naive', '--ttl', '1s'];
    const { code, out } = await benchUntilHit([...args, '--duration', '3s', '--fault', 'pause-holder']);
    expect(code).toBe(5);
    expect(out.replaceAll(/\s+/g, ' ')).toContain('a job ran twice, because its client blocked the event loop');
  });
});
