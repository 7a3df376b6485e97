import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { cacheFolder } from '../../base/cache-folder.js';
import { manifestName } from '../../servers/program-binary.js';
import { findRedis } from './redis-binary.js';

let folder = '';

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'find-'));
});

beforeEach(() => {
  vi.stubEnv('BENCH_REDIS_SERVER', '');
  vi.stubEnv('PATH', '');
  vi.stubEnv('XDG_CACHE_HOME', join(folder, 'cache'));
});

afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

function program(...path: readonly string[]): string {
  const file = join(folder, ...path);
  mkdirSync(join(file, '..'), { recursive: true });
  writeFileSync(file, '');
  chmodSync(file, 0o755);
  return file;
}

describe('findRedis', () => {
  test('returns null if there is no Redis', () => {
    expect(findRedis()).toBe(null);
  });

  test('finds the server that the setup unpacked, with its libraries', () => {
    const path = program('cache', 'lockbench', 'redis', 'usr', 'bin', 'redis-server');
    writeFileSync(
      join(cacheFolder('redis'), manifestName),
      JSON.stringify({ server: 'usr/bin/redis-server', libraries: 'lib' }),
    );
    expect(findRedis()).toEqual({
      path,
      libraryPath: join(cacheFolder('redis'), 'lib'),
      tree: cacheFolder('redis'),
      origin: 'cache',
    });
  });

  test('prefers a redis-server or valkey-server on PATH', () => {
    const valkey = program('v', 'valkey-server');
    const redis = program('r', 'redis-server');
    writeFileSync(join(folder, 'redis-server'), 'not a program');
    vi.stubEnv('PATH', `${folder}:${join(folder, 'v')}`);
    expect(findRedis()).toEqual({ path: valkey, libraryPath: null, tree: null, origin: 'PATH' });
    vi.stubEnv('PATH', `${join(folder, 'v')}:${join(folder, 'r')}`);
    expect(findRedis()?.path).toBe(redis);
  });

  test('prefers the program in BENCH_REDIS_SERVER to any other', () => {
    vi.stubEnv('PATH', join(folder, 'r'));
    const path = program('own', 'my-redis');
    vi.stubEnv('BENCH_REDIS_SERVER', path);
    expect(findRedis()).toEqual({ path, libraryPath: null, tree: null, origin: 'BENCH_REDIS_SERVER' });
  });

  test('keeps the files of an unpacked server together, also if BENCH_REDIS_SERVER names a link to it', () => {
    const path = program('newest', 'redis', 'bin', 'redis-server');
    writeFileSync(join(folder, 'newest', 'redis', manifestName), '{}');
    const link = join(folder, 'link');
    symlinkSync(path, link);
    vi.stubEnv('BENCH_REDIS_SERVER', link);
    expect(findRedis()).toMatchObject({ path, tree: join(folder, 'newest', 'redis') });
  });

  test('throws if BENCH_REDIS_SERVER is not a program, instead of using another one', () => {
    vi.stubEnv('BENCH_REDIS_SERVER', join(folder, 'missing'));
    expect(() => findRedis()).toThrow(/BENCH_REDIS_SERVER is .*missing, but this is not an executable program/);
  });
});
