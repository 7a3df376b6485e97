import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { unpackRedis } from '../../backends/redis/apt-redis.js';
import { unpackEtcd } from '../../backends/etcd/apt-etcd.js';
import { unpackJava, unpackZookeeper } from '../../backends/zookeeper/apt-zookeeper.js';
import { unpackPostgres } from '../../backends/postgres/apt-postgres.js';
import { adviceHere } from '../advice.testing.js';

const backends = [
  ['Redis', unpackRedis, /brew install redis/],
  ['etcd', unpackEtcd, /BENCH_ETCD=/],
  ['PostgreSQL', unpackPostgres, /BENCH_POSTGRES_BIN=/],
  ['ZooKeeper', unpackZookeeper, /BENCH_ZOOKEEPER=/],
  ['Java', unpackJava, /JAVA_HOME=/],
] as const;

test.each(backends)(
  'without apt, fetching %s fails with advice, and leaves no files behind',
  async (name, unpack, advice) => {
    const folder = mkdtempSync(join(tmpdir(), 'apt-'));
    vi.stubEnv('PATH', folder);
    vi.stubEnv('XDG_CACHE_HOME', folder);
    await expect(unpack()).rejects.toMatchObject({
      code: name === 'Redis' ? 'NO_REDIS' : 'NO_SERVER',
      message: expect.stringMatching(
        `no ${name} on this machine${process.platform === 'darwin' ? '' : '.*the command apt-get does not exist'}`,
      ),
      hint: expect.stringMatching(adviceHere(advice)),
    });
    expect(readdirSync(join(folder, 'lockbench'))).toEqual([]);
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  },
);
