import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest';
import { repeatIfMissed } from '../../base/repeat.testing.js';
import { delay, nowMs } from '../../base/clock.js';
import type { Persistence } from '../../contract/index.js';
import { openServers, type RunningServers, type ServerControl, type ServerHost } from '../../backends/open-servers.js';
import { findRedis } from '../../backends/redis/redis-binary.js';
import { findNewestServers } from '../install/newest-servers.js';
import { clockShimAvailable, findFaketime } from './clock.js';
import { fsyncShimAvailable } from './fsync.js';
import type { ShimNeeds } from './preload.js';

const hosts: ServerHost[] = [];
const syncs = fsyncShimAvailable();
const noCompiler = syncs.available ? '' : syncs.reason;
const noFaketime = process.platform !== 'linux' || findFaketime() === null;
const crashesWithFaketime = findNewestServers().some(({ path }) => path === findRedis()?.path);

async function provision(persistence: Persistence, needs: ShimNeeds): Promise<RunningServers> {
  const settings = { kind: 'process', image: '', persistence, keyPrefix: 'lockbench:shims:' } as const;
  const host = await openServers('redis', settings);
  hosts.push(host);
  return host.provision({ kind: 'single', nodes: 1, replicas: 0 }, needs);
}

async function serverWith(persistence: Persistence, needs: ShimNeeds): Promise<ServerControl> {
  return (await provision(persistence, needs)).controls[0]!;
}

function hideCompiler(): void {
  const { path, origin } = findRedis()!;
  // The test empties PATH, so it must pass the path of the Redis server. Only a server in the cache folder of lockbench
  // is found without PATH.
  if (origin !== 'cache') vi.stubEnv('BENCH_REDIS_SERVER', path);
  vi.stubEnv('PATH', join(tmpdir(), 'no-such-folder'));
  vi.stubEnv('CC', '');
}

afterEach(() => vi.unstubAllEnvs());
afterAll(() => Promise.all(hosts.map((host) => host.close())));

/** Expects the clock of a server to be ahead by this time. The error can be as large as the time that the question took. */
async function expectAhead(server: ServerControl, expectedMs: number, sinceMs = nowMs()): Promise<void> {
  const errorMs = Math.abs((await server.clockAheadMs()) - expectedMs);
  expect(errorMs).toBeLessThan(200 + nowMs() - sinceMs);
}

async function testClockSteps(server: ServerControl): Promise<void> {
  await expectAhead(server, 0);
  await server.call('SET', 'lease', 'a', 'PX', 30_000);
  server.setClock({ stepMs: 60_000, rate: 1 });
  await expectAhead(server, 60_000);
  expect(await server.call('SET', 'lease', 'b', 'NX', 'PX', 30_000)).toBe('OK');

  server.setClock({ stepMs: 0, rate: 1 });
  await expectAhead(server, 0);
  expect(Number(await server.call('PTTL', 'lease'))).toBeGreaterThan(60_000);

  server.setClock({ stepMs: -60_000, rate: 1 });
  await expectAhead(server, -60_000);
  await server.call('CLIENT', 'PAUSE', 100, 'WRITE');
  expect(await server.call('SET', 'paused', '1')).toBe('OK');
}

async function testClockRate(server: ServerControl): Promise<void> {
  const beganMs = nowMs();
  server.setClock({ stepMs: 0, rate: 2 });
  await expectAhead(server, 0, beganMs);
  await server.call('SET', 'lease', 'a', 'PX', 60_000);
  await delay(1_000);
  const usedMs = 60_000 - Number(await server.call('PTTL', 'lease'));
  expect(usedMs).toBeGreaterThan(1_500);
  expect(usedMs).toBeLessThan(2.5 * (nowMs() - beganMs));
  server.setClock({ stepMs: 0, rate: 1 });
  await expectAhead(server, 0);
}

describe.skipIf(noCompiler !== '')(`the clock shim (skipped without a compiler: ${noCompiler})`, () => {
  test('moves the wall clock of a server forward and back', async () => {
    await testClockSteps(await serverWith('none', { clockShim: true }));
  });

  test('changes its speed without a jump', async () => {
    await testClockRate(await serverWith('none', { clockShim: true }));
  });

  test('keeps the changed clock after a restart', async () => {
    const server = await serverWith('none', { clockShim: true });
    server.setClock({ stepMs: 60_000, rate: 1 });
    await server.kill();
    await server.start('kept');
    await expectAhead(server, 60_000);
  });
});

describe.skipIf(noFaketime)('libfaketime in its place (skipped where it is not installed)', () => {
  test('moves the wall clock of a server forward and back, or says why it cannot', async () => {
    hideCompiler();
    const starting = serverWith('none', { clockShim: true });
    if (crashesWithFaketime)
      await expect(starting).rejects.toMatchObject({ hint: expect.stringMatching(/do not start with libfaketime/) });
    else await testClockSteps(await starting);
  });

  test.skipIf(crashesWithFaketime)('changes its speed without a jump, also later and after a restart', async () => {
    hideCompiler();
    const server = await serverWith('none', { clockShim: true });
    await delay(1_000);
    await testClockRate(server);
    server.setClock({ stepMs: 60_000, rate: 1 });
    await server.kill();
    await server.start('kept');
    await expectAhead(server, 60_000);
  });
});

describe.skipIf(noCompiler !== '')(`a power failure (skipped without a compiler: ${noCompiler})`, () => {
  test('loses the writes of the last second with one sync per second', async () => {
    const failPower = async (): Promise<{ server: ServerControl; lostBytes: number }> => {
      const server = await serverWith('everysec', { fsyncShim: true });
      await server.call('SET', 'early', '1');
      await delay(2_100);
      // Redis syncs the first write immediately, but syncs the following writes only after a second. These writes are
      // therefore lost.
      for (let i = 0; i < 200; i += 1) await server.call('SET', `late-${i}`, '1');
      await server.kill();
      const { lostBytes } = await server.start('synced');
      return { server, lostBytes };
    };
    const { server, lostBytes } = await repeatIfMissed(failPower, (one) =>
      one.lostBytes === 0 ? 'the power failed just after a sync' : null,
    );
    const left = Number(await server.call('DBSIZE'));
    expect(await server.call('GET', 'early')).toBe('1');
    expect(lostBytes).toBeGreaterThan(0);
    expect(left).toBeLessThan(201);
  });

  test('loses nothing if every write is synced, also the second time', async () => {
    const server = await serverWith('always', { fsyncShim: true });
    for (const round of [1, 2]) {
      for (let i = 0; i < 50; i += 1) await server.call('SET', `key-${round}-${i}`, '1');
      await server.kill();
      expect(await server.start('synced')).toEqual({ lostBytes: 0 });
      expect(await server.call('DBSIZE')).toBe(50 * round);
    }
  });

  test('keeps a rewritten log, because Redis syncs the new file before it uses it', async () => {
    const server = await serverWith('everysec', { fsyncShim: true });
    await server.call('SET', 'early', '1');
    await server.call('BGREWRITEAOF');
    const limit = nowMs() + 5_000;
    const busy = async (): Promise<boolean> =>
      /aof_rewrite_(in_progress|scheduled):1/.test(String(await server.call('INFO', 'persistence')));
    while ((await busy()) && nowMs() < limit) await delay(20);
    await server.kill();
    await server.start('synced');
    expect(await server.call('GET', 'early')).toBe('1');
  });

  test('loses nothing after the server was restarted without data', async () => {
    const server = await serverWith('always', { fsyncShim: true, clockShim: true });
    await server.call('SET', 'first', '1');
    await server.kill();
    await server.start('empty');
    await server.call('SET', 'second', '1');
    await server.kill();
    expect(await server.start('synced')).toEqual({ lostBytes: 0 });
    expect(await server.call('KEYS', '*')).toEqual(['second']);
  });

  test('loses everything if the server does not write to disk', async () => {
    const server = await serverWith('none', { fsyncShim: true });
    await server.call('SET', 'key', '1');
    await server.kill();
    expect(await server.start('synced')).toEqual({ lostBytes: 0 });
    expect(await server.call('DBSIZE')).toBe(0);
  });
});

test.skipIf(noCompiler !== '')('a slow disk delays each sync, also after a restart without data', async () => {
  const server = await serverWith('always', { fsyncShim: true });
  await server.call('SET', 'key', '1');
  expect(server.delayFsync(1)).toBe(0);
  await server.call('SET', 'key', '2');
  const delayed = server.delayFsync(1);
  expect(delayed).toBeGreaterThan(0);
  await server.kill();
  await server.start('empty');
  await server.call('SET', 'key', '3');
  const later = server.delayFsync(0);
  expect(later).toBeGreaterThan(0);
  await server.call('SET', 'key', '4');
  expect(server.delayFsync(0)).toBe(later);
});

describe.skipIf(process.platform !== 'linux')('Linux without a compiler', () => {
  test('reports why shims are not available', async () => {
    hideCompiler();
    const missing = 'there is no C compiler (gcc, cc or clang)';
    expect(fsyncShimAvailable()).toEqual({ available: false, reason: missing });
    expect(clockShimAvailable([])).toEqual({
      available: false,
      reason: `${missing}, and libfaketime is not installed`,
    });
    await expect(provision('always', { fsyncShim: true })).rejects.toMatchObject({ code: 'SERVER_FAILED' });
  });

  test('reports a compiler in CC that does not exist', () => {
    vi.stubEnv('CC', 'no-such-compiler -m64');
    expect(fsyncShimAvailable()).toMatchObject({ reason: expect.stringMatching(/CC is set to no-such-compiler/) });
  });

  test('ignores a compiler without the headers of the C library', () => {
    const folder = mkdtempSync(join(tmpdir(), 'no-headers-'));
    const path = join(folder, 'gcc');
    writeFileSync(path, '#!/bin/sh\nexit 1\n');
    chmodSync(path, 0o755);
    vi.stubEnv('CC', path);
    expect(fsyncShimAvailable()).toMatchObject({ available: false, reason: expect.stringMatching(/header files/) });
    rmSync(folder, { recursive: true });
  });
});

test.skipIf(noCompiler !== '')('refuses a server if a shim cannot be loaded', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'broken-compiler-'));
  const path = join(folder, 'cc');
  // This fake compiler passes the check for headers, but does not create a valid library.
  writeFileSync(
    path,
    '#!/bin/sh\nfor last; do case "$prev" in -o) echo nonsense > "$last";; esac; prev="$last"; done\n',
  );
  chmodSync(path, 0o755);
  vi.stubEnv('CC', path);
  for (const needs of [{ clockShim: true }, { fsyncShim: true }] as const) {
    await expect(provision('always', needs)).rejects.toMatchObject({
      code: 'SERVER_FAILED',
      message: expect.stringMatching(
        /primary did not load the library that lockbench needs to (change the clock|simulate a slow disk or a power failure)/,
      ),
      hint: expect.stringMatching(/LD_PRELOAD/),
    });
  }
  rmSync(folder, { recursive: true });
});

test.skipIf(process.platform !== 'linux')('preloads nothing if no fault needs it', async () => {
  const server = await serverWith('none', {});
  expect(readFileSync(`/proc/${server.pid}/maps`, 'utf8')).not.toMatch(/shim|faketime/);
  expect(execFileSync('ps', ['eww', '-o', 'command=', '-p', String(server.pid)], { encoding: 'utf8' })).not.toMatch(
    /LD_PRELOAD/,
  );
});
