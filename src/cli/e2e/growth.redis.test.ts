/** The locks in `test-data/locks/scale/` are safe, but slow in production. Each is compared with a twin without its fault. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Growth } from '../../contract/growth.js';
import { newGrowths } from '../../measure/compare/growth-changes.js';
import { growthText } from '../../reports/shared/growth.js';
import { withLock } from './stored-test-cases.testing.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';
import { eachCase, firstOfEach } from '../../base/cases.testing.js';

afterAll(removeTempFolders);
const root = join(import.meta.dirname, '../../../..');

async function growthOf(side: string, name: string, ...conditions: string[]): Promise<Growth> {
  const path = resolve(root, 'test-data/locks/scale', side, `${name}.mjs`);
  const options = { env: 'REDIS_URL', ...(name.includes('for-all') && { nodes: '3' }) };
  let growth!: Growth;
  await withLock({ name, path, options }, async (runner) => {
    growth = await runner.growth(conditions);
  });
  return growth;
}

const plain: Record<string, Promise<Growth>> = {};

eachCase(
  firstOfEach([
    ['01-waits-for-all', 'own', 'slowServer.acquire', /takes 500ms .* waits for that server's reply to SET/],
    ['03-scan', 'plain', 'keys.commands', /sends 10\d commands .*03-scan.mjs:17 sends SCAN/],
    ['06-signal-keys-stay', 'plain', 'names.keys', /2,000 keys .*:19 leaves NAME:signal behind/],
    ['07-lost-wake-up', 'own', 'lateWaiter.idle', /misses the release, and waits 1\.0\ds .* BLPOP of/],
    ['08-blpop-shared', 'plain', 'localWaiters.idle', /behind the BLPOP of 08-blpop-shared.mjs:7/],
    ['10-script-per-call', 'plain', 'names.scripts', /2,000 scripts .*:14 sends a new script/],
    ['12-quitter-stays-queued', 'own', 'quitters.wait', /leaves NAME:queue behind/],
    ['13-keys-in-lua', 'plain', 'keys.serverTime', /busy for .* sends EVAL/],
    [
      '14-mutex-for-each-name',
      'plain',
      'names.heap',
      /ends at 30,000 names, because the function at 14-mutex-for-each-name.mjs:10/,
    ],
    ['15-counter-for-each-name', 'plain', 'names.counters', /2,000 counters/],
    ['16-index-grows', 'plain', 'names.keys', /:13 adds entries to recent-locks with EVAL/],
    ['17-renews-too-often', 'own', 'longJob.commands', /sends 33 commands per second .*:18 sends EVAL/],
    ['18-polls-after-giving-up', 'own', 'abandoned.commands', /still sends 4\d\d commands per second .*:9 sends SET/],
    ['19-renews-after-release', 'plain', 'released.commands', /still sends 15 commands per second .*:18 sends EVAL/],
  ]),
  '%s, against its %s twin, has a new growth.%s',
  async (name, twin, figure, text) => {
    const [condition] = figure.split('.');
    const before = await (twin === 'own'
      ? growthOf('twin', name, condition)
      : (plain[condition] ??= growthOf('twin', '03-scan', condition)));
    const now = await growthOf('fault', name, condition);
    const found = newGrowths(before, now, []).map(({ candidate }) => candidate);
    expect(
      found.map((one) => one.name),
      JSON.stringify([before, now]),
    ).toContain(`growth.${figure}`);
    expect(growthText(found.find((one) => one.name === `growth.${figure}`)!)).toMatch(text);
    expect(before.missing).toEqual({});
    expect(before.figures.filter((one) => one.grows && !/aiters\./.test(one.name))).toEqual([]);
  },
);

it('a benchmark names the worst growth of a lock file, and its line', { tags: ['long'] }, async () => {
  const lock = join(root, 'test-data/locks/scale/fault/10-script-per-call.mjs');
  const options = '--env REDIS_URL --keys 1 --duration 200ms --warmup 0 --workers 1'.split(' ');
  const { code, out, err } = await bench(['--strategy', lock, ...options], { env: { BENCH_SKIPS_GROWTH: '' } }).ended;
  expect(code, out + err).toBe(0);
  expect(out.replace(/\s+/g, ' ')).toMatch(/2,000 scripts .*:14 sends a new script/);
});

it('a cache with a limit is no leak', { tags: ['long'] }, async () => {
  const { figures } = await growthOf('twin', '14-mutex-for-each-name', 'names');
  const heap = figures.find(({ name }) => name === 'growth.names.heap');
  expect(heap?.grows).toBe(false);
  expect(heap?.followedUpTo).toBeGreaterThan(5000);
});

it('counts a renewal without the heartbeat, and neither is a growth', { tags: ['long'] }, async () => {
  const { figures } = await growthOf('twin', '19-renews-after-release', 'longJob', 'released', 'abandoned');
  expect(figures.map(({ large }) => large)).toEqual([0.3, 0, 0]);
  expect(figures.filter(({ grows }) => grows)).toEqual([]);
});

it.each([
  ['commonjs', 'exports.register'],
  ['module', 'export const register'],
])('counts a lock whose package of type %s has a global registry', async (type, exported) => {
  const room = makeTempFolder();
  const folder = join(room, 'node_modules/metrics');
  mkdirSync(folder, { recursive: true });
  symlinkSync(join(root, 'node_modules/ioredis'), join(room, 'node_modules/ioredis'));
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ type, main: 'index.js' }));
  writeFileSync(
    join(folder, 'index.js'),
    `const names = new Set();
    ${exported} = (name) => {
      if (names.has(name)) throw new Error('already registered');
      names.add(name);
    };`,
  );
  writeFileSync(
    join(room, 'lock.mjs'),
    `import Redis from 'ioredis';
    import { register } from 'metrics';
    const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
    register('jobs');
    export default {
      acquire: async (key, ttlMs) => (await redis.set(key, 1, 'PX', ttlMs, 'NX')) && key,
      release: (key) => redis.del(key),
    };`,
  );
  const { figures, missing } = await growthOf(room, 'lock', 'quitters');
  expect(missing).toEqual({});
  expect(figures).toMatchObject([{ name: 'growth.quitters.wait', large: 1000 }]);
});

it('does not count waiting if a package keeps its subscriber for all processes', async () => {
  const room = makeTempFolder();
  mkdirSync(join(room, 'node_modules/notified'), { recursive: true });
  symlinkSync(join(root, 'node_modules/ioredis'), join(room, 'node_modules/ioredis'));
  writeFileSync(
    join(room, 'node_modules/notified/index.js'),
    `let subscriber;
    exports.listen = (redis) => (subscriber ??= redis.duplicate().on('error', () => {}));`,
  );
  writeFileSync(
    join(room, 'lock.mjs'),
    `import Redis from 'ioredis';
    import { listen } from 'notified';
    const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
    export default {
      acquire: async (key, ttlMs) => (listen(redis), (await redis.set(key, 1, 'PX', ttlMs, 'NX')) && key),
      release: (key) => redis.del(key),
    };`,
  );
  const { missing } = await growthOf(room, 'lock', 'localWaiters');
  expect(missing['growth.localWaiters.idle']).toContain('a package of the lock keeps one connection');
});
