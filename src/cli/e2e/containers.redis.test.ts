/** Runs lockbench on a machine that has a Docker engine, but no Redis. The engine is a mock. */
import { execFile } from 'node:child_process';
import { copyFileSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import { findRedis } from '../../backends/redis/redis-binary.js';
import { programsOnPath } from '../../base/programs.js';
import type { Result } from '../../contract/index.js';
import { Repository } from '../../plan/revisions/app.testing.js';
import { adviceHere } from '../../servers/advice.testing.js';
import { MockEngine } from '../../servers/mock-engine.testing.js';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../testing.js';

let engine: MockEngine;
let env: NodeJS.ProcessEnv;

beforeEach(async () => {
  engine = await MockEngine.start(findRedis()!);
  const bin = makeTempFolder();
  for (const name of ['git', 'tar']) symlinkSync(programsOnPath(name)[0], join(bin, name));
  env = { ...engine.env, PATH: bin, XDG_CACHE_HOME: bin, BENCH_REDIS_SERVER: undefined };
});
afterEach(() => engine.close());
afterAll(removeTempFolders);

const short = ['--keys', '1', '--duration', '300ms', '--warmup', '50ms'];
const installRedis = adviceHere(/apt-get install redis-server/);

describe('with Docker and without Redis', { timeout: 60_000 }, () => {
  it('a benchmark runs in containers, says so, and removes them', async () => {
    const { room, ended } = bench(['--strategy', 'failover', ...short], { env });
    const { code, out, err } = await ended;
    expect(code, err).toBe(0);
    expect(out).toMatch(/Measured on (Redis|Valkey) \S+ in containers/);
    const { environment } = JSON.parse(readFileSync(join(runFolders(room)[0], 'summary.json'), 'utf8')) as Result;
    expect(environment.servers.map(({ isInContainer }) => isInContainer)).toEqual([true, true, true]);
    expect([engine.servers, engine.networks.size]).toEqual([0, 0]);
  });

  it.each([
    ['simulate single'],
    ['scorecard --strategy single,redlock'],
    ['compare --baseline single --candidate redlock'],
    ['--strategy single --fault kill'],
    ['--strategy failover-sentinel'],
  ])('%s says what to install before it starts a container', async (words) => {
    const { code, err } = await bench(words.split(' '), { env }).ended;
    expect([code, engine.startedServers], err).toEqual([3, 0]);
    expect(err).toMatch(installRedis);
    expect(err).toContain('Docker is no alternative here');
  });

  it('a comparison with a revision does the same', async () => {
    const app = new Repository(makeTempFolder());
    app.git('init', '--initial-branch=main');
    symlinkSync(resolve('node_modules'), join(app.folder, 'node_modules'));
    copyFileSync('docs/lock.mjs', join(app.folder, 'lock.mjs'));
    app.write({ 'our-lock.mjs': "export { withLock } from './lock.mjs';", '.gitignore': 'node_modules' });
    app.commit('A lock');
    app.replace('await redis.del(name)', 'await redis.unlink(name)', 'lock.mjs');
    const words = ['compare', './our-lock.mjs', '--env', 'REDIS_URL', '--against', 'main'];
    const { code, err } = await bench(words, { room: app.folder, env: { ...env, TMPDIR: makeTempFolder() } }).ended;
    expect([code, engine.startedServers], err).toEqual([3, 0]);
    expect(err).toMatch(installRedis);
  });

  it('npm start downloads Redis', async () => {
    writeFileSync(join(env['PATH']!, 'apt-get'), '#!/bin/sh\necho "E: offline" >&2\nexit 1\n', { mode: 0o755 });
    const words = ['src/setup.mjs', 'start', '--version'];
    const { stderr } = await promisify(execFile)(process.execPath, words, { env });
    expect(stderr).toMatch(/downloading Redis[^]*E: offline/);
  });

  it.each([
    ['its reaper', { isReaperBroken: true }, /ryuk.*pull rate limit[^]*TESTCONTAINERS_RYUK_DISABLED=true/],
    ['a network', { networkLimit: 0 }, /cannot create a Docker network.*address pools/],
  ])('an engine that refuses %s is no bug in lockbench', async (_, settings, message) => {
    Object.assign(engine, settings);
    const { code, err } = await bench(['--strategy', 'redlock', ...short], { env }).ended;
    expect([code, err]).toEqual([3, expect.stringMatching(message)]);
  });
});
