/** Packs and installs lockbench, for the tests that use it as users do. */
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../../', import.meta.url));

/** Matches the output of npm if it cannot reach its registry. */
export const offlinePattern = /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ETIMEDOUT/;

/** Returns the environment for npm, which needs the certificates that the tests otherwise omit. */
export function npmEnvironment(): NodeJS.ProcessEnv {
  return { ...process.env, NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'] };
}

export function run(program: string, words: readonly string[], cwd: string): string {
  return execFileSync(program, words, { cwd, env: npmEnvironment(), encoding: 'utf8', stdio: 'pipe' });
}

/** Packs the current build into `folder`, and returns the path of the packed file. */
export function pack(folder: string): string {
  run('npm', ['pack', '--ignore-scripts', '--pack-destination', folder], root);
  const [file = ''] = readdirSync(folder).filter((name) => name.endsWith('.tgz'));
  return join(folder, file);
}
