import { join } from 'node:path';
import { unpackPackages } from '../../servers/install/apt-packages.js';
import type { NewestRequest } from '../../servers/install/apt-newest.js';
import { keepProgramWithLibraries } from '../../servers/install/own-libraries.js';
import { findRedis, noRedis, redisWanted, type RedisBinary } from './redis-binary.js';
import { versionOf, type Installation } from '../../servers/install/installation.js';

/**
 * Downloads Redis with apt, and unpacks it into lockbench's cache folder. Rejects with the error code NO_REDIS if this
 * fails.
 */
export function unpackRedis(): Promise<RedisBinary> {
  return unpackPackages({
    wanted: redisWanted,
    packages: ['redis-server', 'redis-tools'],
    libraries: ['libjemalloc2', 'liblzf1'],
    program: 'redis-server',
    none: noRedis,
  });
}

function newestOf(name: string, folder: string): NewestRequest {
  const program = `${folder}-server`;
  const path = `bin/${program}`;
  return {
    name,
    folder,
    variable: redisWanted.variable,
    path,
    packages: [program, `${folder}-tools`],
    keep: (root, ready) => keepProgramWithLibraries(root, ready, program),
    versionCommand: (ready) => [join(ready, path), '--version'],
  };
}

export const redisInstallation: Installation = {
  title: 'redis-server',
  describe() {
    const redis = findRedis();
    return redis === null
      ? { missing: 'none found' }
      : { found: `${redis.path} ${versionOf(redis.path, redis.libraryPath)}` };
  },
  advice: () => noRedis('').hint ?? '',
  downloads: [{ name: 'Redis', find: findRedis, unpack: unpackRedis }],
  newest: [newestOf('Redis', 'redis'), newestOf('Valkey', 'valkey')],
};
