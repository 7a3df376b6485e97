/** Secrets and users' text in addresses, logs and stored reports. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { startRedis } from '../../backends/redis/redis-process.testing.js';
import { makeRunFolder, removeRunFolder } from '../../servers/guardian.js';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../testing.js';

afterAll(removeTempFolders);

it.each([
  '--strategy postgres --postgres postgres://u:Qz@wy#xk@127.0.0.1/db',
  '--strategy postgres --postgres wy:1/xk@127.0.0.1',
  '--strategy single --redis redis://wy:1#xk@127.0.0.1',
  '--strategy etcd --etcd http://wy:1#xk@127.0.0.1',
  '--strategy zookeeper --zookeeper wy:1#xk@127.0.0.1:1',
  '--strategy single --redis 127.0.0.1:1 --machines 1 --join redis://wy:1#xk@127.0.0.1',
])('refuses %s, and prints no part of the address', async (words) => {
  const { code, out, err } = await bench([...words.split(' '), '--dry-run']).ended;
  expect([code, out], err).toEqual([2, '']);
  expect(err).not.toMatch(/Qz|wy|xk|127/);
});

it('keeps a password with escapes, and the secrets of the environment, out of lock.log', async () => {
  const [room, dir, password] = [makeTempFolder(), makeRunFolder(), 'Qz7\\wy"xk9'];
  const server = await startRedis({ dir, name: 'theirs', password });
  onTestFinished(() => server.stop().finally(() => removeRunFolder(dir)));
  writeFileSync(join(room, 'login'), `password=${password}\n`, { mode: 0o600 });
  writeFileSync(
    join(room, 'lock.mjs'),
    `import Redis from 'ioredis';
    export default ({ urls }) => {
      const redis = new Redis(urls[0]);
      const { STRIPE_KEY: stripe, SENTRY_DSN: dsn, LOCK_KEY: name } = process.env;
      console.log(['AUTH', redis.options.password], { stripe, dsn, name });
      return {
        acquire: async (key, ttlMs) => (await redis.set(key, 'x', 'PX', ttlMs, 'NX')) && key,
        release: (key) => redis.del(key),
        close: () => redis.quit(),
      };
    };`,
  );
  const env = { STRIPE_KEY: 'sk_live_Qz7wy', SENTRY_DSN: 'https://0a1bxk9@sentry.example/42', LOCK_KEY: 'orders:2026' };
  const options = `--redis 127.0.0.1:${server.endpoint.port} --redis-auth-file login --keys 1 --warmup 0 --duration 300ms`;
  const { out, err } = await bench(['--strategy', './lock.mjs', ...options.split(' ')], { room, env }).ended;
  const log = readFileSync(join(runFolders(room)[0], 'lock.log'), 'utf8');
  expect(log).toMatch(/\[ 'AUTH', '\*\*\*' ][^]*'https:\/\/\*\*\*@sentry\.example\/42'[^]*'orders:2026'/);
  expect(log + out + err).not.toMatch(/Qz7|xk9/);
});

it('escapes the file name of an application test in report.md', async () => {
  const room = makeTempFolder();
  const files = ['./<img src onerror>.calls.mjs', './plain.calls.mjs'];
  const app = `import Redis from 'ioredis';
    const redis = new Redis(process.env.REDIS_URL);
    export const calls = { visit: async (id) => void (await redis.incr('visits:' + id)) };`;
  for (const file of files) writeFileSync(join(room, file), app);
  const options = '--env REDIS_URL --warmup 0 --duration 300ms --repeat 1';
  const { err } = await bench(['--strategy', files.join(), ...options.split(' ')], { room }).ended;
  const report = readFileSync(join(runFolders(room)[0], 'report.md'), 'utf8');
  expect(report, err).toMatch(/^#+ .*\\<img/m);
  expect(report.replace(/```text[^]*?```|`[^`\n]*`/g, '')).not.toMatch(/(?<!\\)<img/);
});

it('prints no part of a DOCKER_HOST that has an @ after its host', async () => {
  const env = { DOCKER_HOST: 'tcp://localhost:1#xk@127.0.0.1' };
  const { code, err } = await bench(['--strategy', 'single', '--servers', 'container'], { env }).ended;
  expect([code, err]).toEqual([3, expect.stringContaining('DOCKER_HOST: the address has an @ after its host')]);
  expect(err).not.toMatch(/localhost:1\b|xk/);
});
