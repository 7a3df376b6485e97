import { join } from 'node:path';
import { unpackPackages } from '../../servers/install/apt-packages.js';
import type { NewestRequest } from '../../servers/install/apt-newest.js';
import { keepProgramWithLibraries } from '../../servers/install/own-libraries.js';
import { noRedis, redisWanted, type RedisBinary } from './redis-binary.js';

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

export const newestRedis = newestOf('Redis', 'redis');
export const newestValkey = newestOf('Valkey', 'valkey');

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
