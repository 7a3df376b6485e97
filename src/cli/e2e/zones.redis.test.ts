import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../testing.js';
import { afterMs, freeMs, inZones } from './zones.testing.js';

afterAll(removeTempFolders);

it('delays the clients and the replication', async () => {
  const runs = await inZones(
    '--strategy failover@waitReplicas=1,failover@waitReplicas=all,redlock@nodes=3 --keys 100 --duration 300ms',
  );
  for (const [at, leastMs] of [2 + 20, 2 + 45, 20].entries()) expect(freeMs(runs[at])).toBeGreaterThanOrEqual(leastMs);
  expect(runs[0].zones!.servers).toEqual([['primary'], ['replica 1'], ['replica 2']]);
});

it('a lost zone stops one server, and leaves Redlock with the farther ones', { tags: ['long'] }, async () => {
  const [single, redlock] = await inZones(
    '--strategy single,redlock --keys 100 --fault freeze:zone-1@1s --duration 4s',
  );
  expect(single.faults[0]).toMatchObject({ zone: 1, effective: true, longestGap: { untilMs: null } });
  expect(redlock.faults[0].servers).toEqual(['master 1', 'master 4']);
  expect(afterMs(redlock)).toBeGreaterThanOrEqual(45);
});

it('the links are still delayed after a promotion', { tags: ['long'] }, async () => {
  const [run] = await inZones('--strategy failover@waitReplicas=1 --keys 100 --fault promote-current@1s --duration 4s');
  expect(afterMs(run)).toBeGreaterThanOrEqual(run.zones!.afterFault!.leader === 'replica 1' ? 20 + 20 : 45 + 45);
});

it('the sentinels replace a primary whose zone is cut off', { tags: ['long'] }, async () => {
  // The run leaves time for several elections without a winner.
  const [run] = await inZones(
    '--strategy failover-sentinel@waitReplicas=1 --keys 100 --fault cut:zone-1@1s --duration 30s',
  );
  const { leader, elections } = run.zones!.afterFault!;
  expect(run.faults[0].servers).toEqual(['primary', 'sentinel 1']);
  expect(run.faults[0].longestGap!.ms).toBeGreaterThan(run.timerMs! / 2);
  expect(elections).toBeGreaterThan(0);
  expect(afterMs(run)).toBeGreaterThanOrEqual(45 + (leader === 'replica 1' ? 20 : 45));
});

it('a lock of the user takes part', { tags: ['long'] }, async () => {
  const file = join(makeTempFolder(), 'waits.mjs');
  writeFileSync(
    file,
    `import Redis from 'ioredis';
    const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
    export async function withLock(key, ttlMs, job) {
      const token = crypto.randomUUID();
      if (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) return;
      await redis.wait(1, 200);
      await job().finally(() => redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token));
    }`,
  );
  const [run] = await inZones(
    `--strategy ${file} --topology replicated --env REDIS_URL --keys 100 --duration 1s --workers 1 --contenders 1`,
  );
  // One client that pauses gets too few locks for a median in one window, as all clients do on a busy machine.
  expect(run.freeKey?.acquireUs.p50).toBeNull();
  // The replica can confirm while the answer to SET and the request for WAIT are on their way.
  expect(freeMs(run)).toBeGreaterThanOrEqual(2 + 20);
});
