import { execFileSync } from 'node:child_process';
import {
  findProgram,
  withLibraries,
  type ProgramBinary,
  type ProgramWanted,
  missingServerError,
} from '../../servers/program-binary.js';
import type { LockbenchError } from '../../contract/index.js';

export type EtcdBinary = ProgramBinary;

export const etcdWanted: ProgramWanted = { variable: 'BENCH_ETCD', names: ['etcd'], cacheName: 'etcd' };

const versionTimeoutMs = 5_000;
/** The first etcd version with the option --unsafe-no-fsync. */
const firstWithoutFsync = [3, 5] as const;

/**
 * Returns the etcd program, or null if etcd is not installed. Throws if the environment variable BENCH_ETCD is set, but
 * does not name a program.
 */
export function findEtcd(): EtcdBinary | null {
  return findProgram(etcdWanted);
}

/** Returns a version such as "3.4.23", or null if the program does not start. */
export function etcdVersion({ path, libraryPath }: EtcdBinary): string | null {
  const env = { PATH: process.env['PATH'], ...withLibraries(libraryPath) };
  try {
    const text = execFileSync(path, ['--version'], { encoding: 'utf8', timeout: versionTimeoutMs, env });
    return /etcd Version: (\S+)/.exec(text)?.[1] ?? null;
  } catch {
    return null;
  }
}

export function canSkipFsync(version: string | null): boolean {
  const [major = 0, minor = 0] = (version ?? '').split('.').map(Number);
  return major > firstWithoutFsync[0] || (major === firstWithoutFsync[0] && minor >= firstWithoutFsync[1]);
}

export function noEtcd(details: string): LockbenchError {
  return missingServerError('etcd', details, [
    [
      'or, as root',
      'sudo apt-get install etcd-server   (then stop the etcd service, because lockbench starts its own servers)',
    ],
    ['Fedora', 'sudo dnf install etcd'],
    ['macOS', 'brew install etcd'],
    ['another folder', 'set BENCH_ETCD=/path/to/etcd'],
  ]);
}
