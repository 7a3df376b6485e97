/**
 * Describes the machine and the software of a run. Contains no passwords and no addresses, because users publish their
 * results.
 */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cpus, release, totalmem, type as osType } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageVersion } from '../../base/packages.js';
import type { Environment } from '../../contract/index.js';

const packageRoot = fileURLToPath(new URL('../../../../', import.meta.url));
/** Read only once, because git blocks the thread that also times the faults of concurrent runs. */
let ownCommit: string | null = null;

export function environment(servers: Environment['servers'], clients: Environment['clients']): Environment {
  return {
    lockbench: packageVersion(),
    commit: (ownCommit ??= commit()),
    ...projectCommit(),
    node: process.version,
    os: `${osType()} ${release()}`,
    cpu: cpus()[0]?.model.trim() ?? 'unknown',
    cores: cpus().length,
    memoryBytes: totalmem(),
    servers,
    clients,
  };
}

/**
 * Returns the git commit, with `-dirty` if there are uncommitted changes. Null if lockbench was installed as a package.
 */
function commit(): string | null {
  // In node_modules, git would find the repository of the user's app, and rewrite its index.
  if (!existsSync(join(packageRoot, '.git'))) return null;
  return git(packageRoot, 'describe', '--always', '--dirty', '--abbrev=12', '--exclude=*');
}

/** Reads the repository of the working folder without `git describe`, which would rewrite its index. */
function projectCommit(): Pick<Environment, 'projectCommit'> {
  const head = git('.', 'rev-parse', '--short=12', 'HEAD');
  if (head === null) return {};
  const changes = git('.', '--no-optional-locks', '-c', 'core.fsmonitor=false', 'status', '--porcelain', '-uno');
  return { projectCommit: changes ? `${head}-dirty` : head };
}

/** Returns null if git fails, or takes more than a second. */
function git(cwd: string, ...words: readonly string[]): string | null {
  try {
    return execFileSync('git', words, {
      cwd,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
      timeout: 1000,
    }).trim();
  } catch {
    return null;
  }
}
