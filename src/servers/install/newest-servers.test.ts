import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { findNewestServers } from './newest-servers.js';
import { manifestName } from '../program-binary.js';

test('lists the unpacked servers with the values of their variables, and ignores incomplete folders', () => {
  const cache = mkdtempSync(join(tmpdir(), 'newest-'));
  vi.stubEnv('XDG_CACHE_HOME', cache);
  expect(findNewestServers()).toEqual([]);
  const newest = join(cache, 'lockbench', 'newest');
  for (const name of ['redis', 'etcd']) mkdirSync(join(newest, name), { recursive: true });
  const redis = { name: 'Redis', version: '8.6.3', packageVersion: '5:8.6.3-1', variable: 'BENCH_REDIS_SERVER' };
  writeFileSync(join(newest, 'redis', manifestName), JSON.stringify({ ...redis, path: 'bin/redis-server' }));
  expect(findNewestServers()).toEqual([{ ...redis, path: join(newest, 'redis', 'bin/redis-server') }]);
  vi.unstubAllEnvs();
  rmSync(cache, { recursive: true });
});
