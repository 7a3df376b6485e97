import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startRedis } from '../../backends/redis/redis-process.testing.js';
import { makeRunFolder, removeRunFolder } from '../../servers/guardian.js';
import type { ServerProcess } from '../../servers/server-process.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

const password = `wy/qu+${'zx.'.repeat(50)}`;
const lock = fileURLToPath(new URL('../../../../test-data/adapters/quotes-password.mjs', import.meta.url));
const dir = makeRunFolder();
let server: ServerProcess;

beforeAll(async () => {
  server = await startRedis({ dir, name: 'theirs', password });
});
afterAll(async () => {
  await server.stop();
  removeRunFolder(dir);
  removeTempFolders();
});

it.each(['thread', 'process'])('keeps the password of --redis-auth-file out of all output of a %s', async (isolate) => {
  const room = makeTempFolder();
  writeFileSync(join(room, 'login'), `password=${password}\n`, { mode: 0o600 });
  const options = `--redis 127.0.0.1:${server.endpoint.port} --redis-auth-file login --isolate ${isolate}`;
  const load = '--keys 1 --warmup 0 --duration 1s --verbose';
  const { out, err } = await bench(['--strategy', lock, ...`${options} ${load}`.split(' ')], { room }).ended;
  const files = readdirSync(join(room, 'results'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => [entry.name, readFileSync(join(entry.parentPath, entry.name), 'latin1')] as const);
  const texts = new Map(files);
  expect(texts.get('lock.log'), err).toContain('logging in with ***');
  expect(texts.get('summary.json')).toContain("unknown command 'LOGIN'");
  for (const [name, text] of [...files, ['stdout', out], ['stderr', err]])
    expect(text, name).not.toMatch(/wy.{1,3}qu|zx\.zx/);
});

it('a worker on another machine masks its own password', async () => {
  const coordinator = await startRedis({ dir, name: 'coordinator' });
  onTestFinished(() => coordinator.stop());
  const shared = ['--join', `redis://127.0.0.1:${coordinator.endpoint.port}`, '--strategy', lock];
  const env = { LOCKBENCH_REDIS_PASSWORD: password };
  const worker = bench(['worker', '--once', ...shared], { env }).ended;
  const options = `--redis 127.0.0.1:${server.endpoint.port} --machines 1 --keys 1 --warmup 0 --duration 1s`;
  const main = await bench([...shared, ...options.split(' ')], { env }).ended;
  const { err } = await worker;
  expect(err, main.err).toContain('logging in with ***');
  expect(err + main.out + main.err).not.toMatch(/wy.{1,3}qu|zx\.zx/);
});
