import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findNewestServers } from '../src/servers/install/newest-servers.js';
import { unfinished } from './publish.js';

export interface Report {
  /** Without the title, and without the line that names the folder of the results. */
  readonly markdown: string;
  readonly json: unknown;
  readonly servers: readonly string[];
}

/** Runs a command of lockbench on the newest servers, which `doctor --install` has downloaded. */
export function reportOf(command: string, ...options: readonly string[]): Report {
  const servers = findNewestServers().filter(({ name }) => name !== 'Valkey');
  if (servers.length === 0) throw new Error('the newest servers are missing. Run: npm start -- doctor --install');
  const cwd = unfinished(command);
  mkdirSync(cwd, { recursive: true });
  const program = join(import.meta.dirname, '..', '..', 'src', 'bin.mjs');
  const words = [program, command, ...options, '--format', 'markdown', '--report', 'report.json'];
  const variables = Object.fromEntries(servers.map(({ variable, path }) => [variable, path]));
  const { status, stdout } = spawnSync(process.execPath, words, {
    cwd,
    encoding: 'utf8',
    env: { ...process.env, ...variables, LOCKBENCH_COMMAND: 'lockbench' },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  // Exit code 5 says that a lock has failed a test, which is a result.
  if (status !== 0 && status !== 5) throw new Error(`lockbench ${command} ended with exit code ${status}`);
  return {
    markdown: stdout
      .replace(/^(## |Results: ).*/gm, '')
      .replace(/ +$/gm, '\n')
      .replace(/\n{3,}/g, '\n\n')
      .trim(),
    json: JSON.parse(readFileSync(join(cwd, 'report.json'), 'utf8')),
    servers: servers.map(({ name, version }) => `${name} ${version}`),
  };
}
