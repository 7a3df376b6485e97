import type { LockbenchError } from '../../contract/index.js';

import {
  findProgram,
  missingServerError,
  type ProgramBinary,
  type ProgramWanted,
} from '../../servers/program-binary.js';

export type RedisBinary = ProgramBinary;

export const redisWanted: ProgramWanted = {
  variable: 'BENCH_REDIS_SERVER',
  names: ['redis-server', 'valkey-server'],
  cacheName: 'redis',
};

/**
 * Returns the Redis or Valkey program, or null if none is installed. Throws if the environment variable
 * BENCH_REDIS_SERVER is set, but does not name a program.
 */
export function findRedis(): RedisBinary | null {
  return findProgram(redisWanted);
}

export function noRedis(details: string): LockbenchError {
  return missingServerError(
    'Redis',
    details,
    [
      ['or, as root', 'sudo apt-get install redis-server'],
      ['Fedora', 'sudo dnf install valkey'],
      ['Arch', 'sudo pacman -S valkey'],
      ['Alpine', 'sudo apk add redis'],
      ['macOS', 'brew install redis'],
    ],
    'NO_REDIS',
  );
}
