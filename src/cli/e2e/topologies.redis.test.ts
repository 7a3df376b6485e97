// @module-tag long
/** Locks of users and libraries on replicas, Sentinel and Cluster. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

/** Runs lockbench with a lock on the client that the code `client` creates. The lock hides all errors. */
function benchWith(client: string, options: string) {
  const room = makeTempFolder();
  const code = `import Redis from 'ioredis';
    export default ({ urls, sentinels, masterName }) => {
      const redis = ${client};
      return {
        acquire: (key, ttlMs) => redis.set(key, '1', 'PX', ttlMs, 'NX').then((ok) => ok && key, () => null),
        release: (key) => redis.del(key),
      };
    };`;
  writeFileSync(join(room, 'own.mjs'), code);
  return bench(`--strategy ./own.mjs ${options}`.split(' '), { room }).ended;
}

const onSentinels = (name: string): string =>
  `new Redis({ sentinels: [...sentinels], name: ${name}, sentinelRetryStrategy: null })`;

it.each([
  ['--topology replicated', onSentinels('masterName'), '--strategy ./own.mjs --topology sentinel'],
  ['--env REDIS_SENTINELS', onSentinels('masterName'), '--env REDIS_SENTINELS --topology sentinel'],
  ['--topology sentinel --latency 1ms', onSentinels('masterName'), '--topology sentinel --zones'],
  ['--topology sentinel', onSentinels("'mymaster'"), 'asks the sentinels for "mymaster"'],
])('%s does not fit %s', async (options, client, hint) => {
  const { code, err } = await benchWith(client, options);
  expect([code, err]).toEqual([2, expect.stringContaining(hint)]);
});

it('names MOVED if a lock takes the primaries of a Cluster for independent servers', async () => {
  const client = `((all) => ({ set: (...words) => Promise.all(all.map((one) => one.set(...words))) }))(
    urls.slice(0, 3).map((url) => new Redis(url)))`;
  const { code, err } = await benchWith(client, '--topology redis-cluster');
  expect([code, err]).toEqual([2, expect.stringContaining('The servers replied MOVED')]);
});

it.each(['replicated', 'sentinel', 'redis-cluster'])('a Redlock library gets one client on %s', async (kind) => {
  const locks = 'redlock-universal@client=ioredis,redlock-universal@client=node-redis';
  // A fixed number of locks, because the commands that load scripts would dominate a short run on a slow machine.
  const options = `--strategy ${locks} --topology ${kind} --keys 1 --workers 1 --contenders 1 --warmup 0 --operations 50 --json`;
  const { code, out, err } = await bench(options.split(' ')).ended;
  expect(code, err).toBe(0);
  const ownTimerMs = { sentinel: 30_000, 'redis-cluster': 15_000 }[kind];
  for (const { topology, commandsPerGrant, tries, grants, timerMs } of (JSON.parse(out) as Result).runs) {
    // On a Cluster, the first releases can miss their script. The client then retries until its own key has expired.
    const withoutRetries = commandsPerGrant! - (tries - grants) / grants;
    expect([topology.kind, Math.round(withoutRetries), timerMs]).toEqual([kind, 2, ownTimerMs]);
  }
});
