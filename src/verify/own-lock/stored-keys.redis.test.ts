import { afterAll, expect, it } from 'vitest';
import { wallClock } from '../../base/clock.js';
import type { StrategyPlan } from '../../contract/index.js';
import { privateServers } from '../../servers/private.testing.js';
import { openStoredLocks } from './lock-test.js';

const topology = { kind: 'single', nodes: 1, replicas: 0 } as const;
const { servers, close } = await privateServers('redis', topology);
afterAll(close);

it.each(['lockbench:', '[', 'a[1]?*\\'])('ages only keys of the run with --key-prefix %s', async (prefix) => {
  const redis = servers.controls[0]!;
  const name = `${prefix}0a1b2c3d:1:test1-the-lock`;
  const keys = [`lock:${name}`, 'app:the-lock', name.replace('0a1b', 'ffff'), name.replace('test1', 'test11')];
  const now = String(wallClock().getTime());
  for (const key of keys) await redis.call('SET', key, now);
  const strategy = { backend: 'redis', library: 'ioredis', client: 'ioredis', topology } as StrategyPlan;
  const stored = await openStoredLocks({ strategy, endpoints: servers.endpoints });
  await stored.age!(name, '').finally(() => stored.close!());
  expect(await redis.call('MGET', ...keys)).toEqual([String(Number(now) - 4 * 365 * 86_400_000), now, now, now]);
});
