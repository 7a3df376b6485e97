import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Sweep } from '../../measure/sweeps/sweep.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

const adapter = `
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from '${import.meta.resolve('ioredis')}';
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
const attempts = Number(process.env.ATTEMPTS);
export default {
  async acquire(key, ttlMs) {
    const token = randomUUID();
    for (let attempt = 0; attempt < attempts; attempt += 1) {
      if (await redis.set(key, token, 'PX', ttlMs, 'NX')) return { key, token };
      await sleep(10);
    }
  },
  release: ({ key, token }) =>
    redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token),
  close: () => redis.disconnect(),
};`;

it('gives all settings the same requests at the same time, and simulates the one that passes', async () => {
  const room = makeTempFolder();
  writeFileSync(join(room, 'lock.mjs'), adapter);
  const load = '--keys 2 --rate 20 --load bursts --think 500ms --hold 30ms -d 4s --warmup 500ms --threshold failed<20%';
  const words = `--strategy ./lock.mjs --env REDIS_URL --env ATTEMPTS=2,400 ${load} --format json`.split(' ');
  const { code, out, err } = await bench(words, { room }).ended;
  const runs = (JSON.parse(out) as Sweep).runs.map(({ result }) => result!.runs[0]);
  expect(code, err).toBe(4);
  // Whether the CPU stays idle depends on the machine.
  const isShared = !err.includes('one after another');
  expect(
    runs.map(({ isConcurrent = false, requests, thresholds, lockTest }) => [
      isConcurrent,
      requests.asked,
      thresholds[0].ok,
      lockTest?.isUnsearched,
    ]),
  ).toEqual([
    [isShared, 80, false, true],
    [isShared, 80, true, undefined],
  ]);
});
