/** Starts PgBouncer for tests. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { runsPostgres, skipped as skippedPostgres } from './postgres.testing.js';
import { startServer, type ServerProgram } from '../../servers/server-process.js';
import { programsOnPath } from '../../base/programs.js';

// Debian installs PgBouncer into /usr/sbin, which only root has on PATH.
const path = programsOnPath('pgbouncer', `${process.env['PATH']}:/usr/sbin`).at(0);

export const runsPgbouncer = runsPostgres && path !== undefined;
export const skipped = path === undefined ? ' (skipped: no pgbouncer on PATH or in /usr/sbin)' : skippedPostgres;

export interface Pgbouncer {
  readonly endpoint: NodeEndpoint;
  close(): Promise<void>;
}

/** Starts PgBouncer in front of a PostgreSQL server. `settings` has lines of its configuration file. */
export async function startPgbouncer(server: NodeEndpoint, settings: readonly string[]): Promise<Pgbouncer> {
  const dir = mkdtempSync(join(tmpdir(), 'lockbench-pgbouncer-'));
  const pidFile = (folder: string): string => join(folder, 'pid');
  const program: ServerProgram = {
    path: path ?? 'pgbouncer',
    hint: '',
    prepare: ({ folder, port }) => {
      const lines = [
        '[databases]',
        `* = host=${server.host} port=${server.port} user=${server.username}`,
        '[pgbouncer]',
        `listen_addr = 127.0.0.1`,
        `listen_port = ${port}`,
        'unix_socket_dir =',
        'auth_type = any',
        `pidfile = ${pidFile(folder)}`,
        ...settings,
      ];
      writeFileSync(join(folder, 'pgbouncer.ini'), lines.join('\n'));
      return Promise.resolve();
    },
    args: ({ folder }) => [join(folder, 'pgbouncer.ini')],
    env: () => ({}),
    requestPid: ({ folder }) => {
      const pid = existsSync(pidFile(folder)) ? Number(readFileSync(pidFile(folder), 'utf8')) : 0;
      return { answer: Promise.resolve(pid === 0 ? null : pid), cancel: () => {} };
    },
    startLimitMs: 10_000,
    portTaken: /address already in use/i,
    login: { username: server.username!, database: 'postgres' },
  };
  const { endpoint, stop } = await startServer(program, { dir, name: 'pgbouncer' });
  return {
    endpoint,
    async close() {
      await stop();
      rmSync(dir, { recursive: true });
    },
  };
}
