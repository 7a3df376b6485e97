/**
 * Starts PostgreSQL servers. If lockbench runs as root, another system user runs the servers, because PostgreSQL
 * refuses to run as root. The initial data folder is created once and then copied for each server, because copying is
 * faster.
 */
import { execFile, execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { LockbenchError, type Persistence } from '../../contract/index.js';
import type { PidRequest, ServerPlace, ServerProgram } from '../../servers/server-process.js';
import type { PostgresBinaries } from './postgres-binary.js';
import { startTimeOf } from '../../base/process-identity.js';
import { withLibraries } from '../../servers/program-binary.js';
import { giveToServerUser, type ServerUser } from '../../servers/server-user.js';
import { connectionTo } from './postgres-replicas.js';
import { isolatedProcess } from './foreign-servers.js';
import { maxConnections } from './connection-limits.js';

const run = promisify(execFile);

const host = '127.0.0.1';
const superuser = 'lockbench';
const createTimeoutMs = 60_000;
const toolTimeoutMs = 2_000;
const hint =
  'Start PostgreSQL by hand to see the error. To use another version, set BENCH_POSTGRES_BIN to its folder, such as /usr/lib/postgresql/15/bin.';

/**
 * Interval in ms at which PostgreSQL writes commits to disk if `synchronous_commit` is off. Each commit is on disk
 * after at most three intervals, which is one second.
 */
const walWriterDelayMs = 333;

/**
 * Returns the arguments for one of three levels of persistence. `none`: PostgreSQL never syncs data to disk.
 * `everysec`: commits do not wait for the disk. `always`: commits wait for the disk.
 */
export function postgresArgs(persistence: Persistence): readonly string[] {
  const settings = {
    fsync: persistence === 'none' ? 'off' : 'on',
    synchronous_commit: persistence === 'everysec' ? 'off' : 'on',
    full_page_writes: persistence === 'none' ? 'off' : 'on',
    wal_writer_delay: `${walWriterDelayMs}ms`,
    max_connections: maxConnections,
    shared_buffers: '16MB',
    // Turned off, because cleaning up in the background would disturb the measurement.
    autovacuum: 'off',
    jit: 'off',
  };
  return Object.entries(settings).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
}

/** @param isReplicated True if the server may connect to other servers, as a replica must. */
export function postgresProgram(
  binaries: PostgresBinaries,
  persistence: Persistence,
  runFolder: string,
  isReplicated = false,
): ServerProgram {
  return {
    path: binaries.postgres,
    hint,
    async prepare({ folder, user, primary }) {
      if (existsSync(join(dataFolder(folder), 'PG_VERSION'))) return;
      const template = await templateIn(runFolder, binaries);
      await run('cp', ['-R', template, dataFolder(folder)], { cwd: folder, ...asUser(user), timeout: createTimeoutMs });
      if (primary === null) return;
      // A replica needs no base backup, because its data folder is a copy of the same template as the primary's.
      writeFileSync(join(dataFolder(folder), 'standby.signal'), '');
      appendFileSync(
        join(dataFolder(folder), 'postgresql.auto.conf'),
        `primary_conninfo = '${connectionTo(primary)}'\nwal_retrieve_retry_interval = 50ms\n`,
      );
    },
    args: ({ folder, port }) => [
      '-D',
      dataFolder(folder),
      '-p',
      String(port),
      '-c',
      `listen_addresses=${host}`,
      '-c',
      'unix_socket_directories=',
      ...postgresArgs(persistence),
    ],
    // Makes PostgreSQL write its log messages in English, because `portTaken` searches the log for English texts.
    env: () => ({ LC_ALL: 'C', ...withLibraries(binaries.libraryPath), ...(!isReplicated && isolatedProcess) }),
    requestPid: readyProcess,
    startLimitMs: 20_000,
    portTaken: /could not bind|address already in use|could not create any TCP\/IP sockets/i,
    family: true,
    endSignal: 'SIGQUIT',
    tidy: removeSharedMemory,
    login: { username: superuser, database: 'postgres' },
  };
}

function dataFolder(folder: string): string {
  return join(folder, 'data');
}

function readyProcess({ folder }: ServerPlace): PidRequest {
  const [pid, , , , , , , status] = readPidFile(folder);
  // Also checks that the process exists, because a crashed server leaves its postmaster.pid file behind.
  const ready = status?.trim() === 'ready' && startTimeOf(Number(pid)) !== null;
  return { answer: Promise.resolve(ready ? Number(pid) : null), cancel: () => {} };
}

/**
 * Returns the lines of the file postmaster.pid. Line 1 contains the process ID, line 7 the ID of the shared memory, and
 * line 8 the state of the server.
 */
function readPidFile(folder: string): readonly string[] {
  try {
    return readFileSync(join(dataFolder(folder), 'postmaster.pid'), 'utf8').split('\n');
  } catch {
    return [];
  }
}

/**
 * Deletes the shared memory of a killed server, because PostgreSQL may otherwise refuse to start with the same data.
 */
function removeSharedMemory(folder: string): void {
  const segment = /^\s*\d+\s+(\d+)\s*$/.exec(readPidFile(folder)[6] ?? '')?.[1];
  if (segment === undefined) return;
  try {
    execFileSync('ipcrm', ['-m', segment], { timeout: toolTimeoutMs, stdio: 'ignore' });
  } catch {
    // Ignored, because the shared memory may be gone already, or `ipcrm` may not be installed.
  }
}

const templates = new Map<string, Promise<string>>();

function templateIn(runFolder: string, binaries: PostgresBinaries): Promise<string> {
  return templates.getOrInsertComputed(runFolder, () => sharedTemplate(runFolder, binaries));
}

/** Runs that name the same folder in BENCH_POSTGRES_TEMPLATES share a template, which saves a second for each of them. */
async function sharedTemplate(runFolder: string, binaries: PostgresBinaries): Promise<string> {
  const folder = process.env['BENCH_POSTGRES_TEMPLATES'];
  if (!folder) return createTemplate(runFolder, binaries);
  const shared = join(folder, `${process.getuid?.()}-${statSync(binaries.postgres).size}`);
  if (existsSync(shared)) return shared;
  const own = await createTemplate(runFolder, binaries);
  try {
    renameSync(own, shared);
    return shared;
  } catch {
    // Another run was faster, or the folder is on another disk.
    return own;
  }
}

async function createTemplate(runFolder: string, { initdb, libraryPath }: PostgresBinaries): Promise<string> {
  const place = join(runFolder, 'postgres-template');
  mkdirSync(place, { recursive: true });
  const user = giveToServerUser(place);
  const data = dataFolder(place);
  const args = ['-D', data, '-U', superuser, '-A', 'trust', '-E', 'UTF8', '--locale=C', '--no-sync'];
  const env = { PATH: process.env['PATH'], LC_ALL: 'C', ...withLibraries(libraryPath) };
  try {
    await run(initdb, args, { cwd: place, env, ...asUser(user), timeout: createTimeoutMs });
  } catch (error) {
    const { stderr = '', message } = error as { stderr?: string; message: string };
    throw new LockbenchError(
      'SERVER_FAILED',
      `${initdb} could not create the data folder of PostgreSQL: ${stderr.trim() || message}`,
      hint,
    );
  }
  return data;
}

function asUser(user: ServerUser | null): Partial<ServerUser> {
  return user === null ? {} : { uid: user.uid | 0, gid: user.gid | 0 };
}
