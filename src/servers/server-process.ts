/**
 * Starts a server as a child process that accepts only local connections. The server runs in its own process session.
 * Otherwise, Ctrl-C would stop the server before lockbench has finished.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { delay, nowMs } from '../base/clock.js';
import type { NodeEndpoint } from './endpoint.js';
import { LockbenchError } from '../contract/index.js';
import { canListen, nextPort } from './free-port.js';
import type { Guardian } from './guardian.js';
import { processTreeOf, killProcessTree, killSession, signalTo, startTimeOf } from '../base/process-identity.js';
import { giveToServerUser, type ServerUser } from './server-user.js';
import { openFile } from '../base/open-file.js';

/**
 * A pending request that asks a server for its process ID. The answer shows whether the port belongs to the newly
 * started server or to another program.
 */
export interface PidRequest {
  /** Process ID of the server. Null if nothing answers, or if the server is not ready. Never rejects. */
  readonly answer: Promise<number | null>;
  cancel(): void;
}

/** Returned instead of a process ID if the port is used by a program that lockbench did not start. */
export const foreignPid = -1;

export interface ServerPlace {
  readonly folder: string;
  readonly port: number;
  /** Address of the primary that a replica or sentinel connects to. Null if this server is itself a primary. */
  readonly primary: NodeEndpoint | null;
  /** System user that runs the server. Null if it is the same user as for lockbench. */
  readonly user: ServerUser | null;
}

export interface ServerProgram {
  readonly path: string;
  readonly hint: string;
  /** Creates the server's configuration files and data folder. Called before every start. */
  prepare?(place: ServerPlace): Promise<void>;
  /** Port of the server, if other servers must know it before this server starts. Default: any free port */
  readonly port?: number;
  args(place: ServerPlace): readonly string[];
  /**
   * Environment variables in addition to PATH. The server inherits no other variables, because they may contain
   * passwords.
   */
  env(place: ServerPlace): Readonly<Record<string, string>>;
  /**
   * Asks the server for its process ID, to check that no other program is using the port.
   * @param pid The expected ID. Used as the answer for servers that cannot report their ID.
   */
  requestPid(place: ServerPlace, limitMs: number, pid: number): PidRequest;
  readonly startLimitMs: number;
  /** Pattern for the message that the server logs if its port is already in use. */
  readonly portTaken: RegExp;
  /** Returns true if the process `pid` wrote this log line. The log may also contain lines from earlier starts. */
  isOwnLine?(line: string, pid: number | undefined): boolean;
  /** Whether the server starts child processes. Default: false */
  readonly family?: boolean;
  /** Signal that tells the server to shut down. Default: the server is killed with SIGKILL */
  readonly endSignal?: NodeJS.Signals;
  /**
   * Name of the file in which the server stores its own ID in a cluster. A restart without data keeps this file,
   * because the other servers would not accept a server with a new ID.
   */
  readonly identityFile?: string;
  /** Removes what a killed server leaves outside of its folder. Example: shared memory */
  tidy?(folder: string): void;
  readonly login?: Pick<NodeEndpoint, 'username' | 'password' | 'database'>;
}

export interface ServerOptions {
  /** Temporary folder of the run. Each server gets its own folder inside it. */
  readonly dir: string;
  readonly name: string;
  /**
   * Name of the folder for this server. If the folder already exists, the server uses the data in it. Default: `name`
   * with hyphens instead of spaces
   */
  readonly folderName?: string;
  readonly guardian?: Guardian;
  /** Returns the next port to try. Default: counts up from a random port */
  readonly nextPort?: () => number;
  /** The port that the server must use. If the port is in use, lockbench waits up to 5 s. Default: any free port */
  readonly port?: number;
  readonly env?: Readonly<Record<string, string>>;
  readonly primary?: NodeEndpoint | null;
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface ServerProcess {
  readonly name: string;
  readonly endpoint: NodeEndpoint;
  readonly pid: number;
  /** Returns the process ID of the server, followed by the IDs of its child processes. */
  family(): readonly number[];
  readonly exited: Promise<Exit>;
  kill(signal: NodeJS.Signals): void;
  /** Sends SIGKILL to the server and its child processes. Resolves when all of these processes have ended. */
  crash(): Promise<void>;
  /** Stops the server without waiting until it has saved its data. Resolves when the server has ended. */
  stop(): Promise<void>;
}

const host = '127.0.0.1';
const answerLimitMs = 500;
const pollMs = 1;
const portAttempts = 20;
const portLimitMs = 5_000;
const portRetryMs = 50;
/** Time in ms that a server has to shut down. After this time, lockbench kills it. */
const endLimitMs = 2_000;
const logTailLines = 8;
const maxExitChecks = 500;

export const logName = 'server.log';

export async function startServer(program: ServerProgram, options: ServerOptions): Promise<ServerProcess> {
  const user = giveToServerUser(options.dir);
  const folder = join(options.dir, options.folderName ?? options.name.replaceAll(' ', '-'));
  mkdirSync(folder, { recursive: true });
  giveToServerUser(folder);
  const onPort = (at: number): Promise<ServerProcess | null> =>
    startOnPort(program, options, { folder, user, port: at, primary: options.primary ?? null });
  const { port } = options;
  const limit = nowMs() + portLimitMs;
  while (port !== undefined && nowMs() < limit) {
    const server = await onPort(port);
    if (server !== null) return server;
    await delay(portRetryMs);
  }
  if (port !== undefined) {
    throw new LockbenchError(
      'SERVER_FAILED',
      `cannot start ${options.name}: port ${port} is still in use after ${portLimitMs / 1000} s`,
    );
  }
  for (let attempt = 0; attempt < portAttempts; attempt += 1) {
    const server = await onPort((options.nextPort ?? nextPort)());
    if (server !== null) return server;
  }
  throw new LockbenchError(
    'SERVER_FAILED',
    `cannot start ${options.name}: lockbench tried ${portAttempts} ports on ${host}, and all were in use`,
  );
}

/** Starts the server on the port in `place`. Returns null if the port is in use. */
async function startOnPort(
  program: ServerProgram,
  options: ServerOptions,
  place: ServerPlace,
): Promise<ServerProcess | null> {
  const { folder, port } = place;
  const logPath = join(folder, logName);
  await program.prepare?.(place);
  options.guardian?.announce(folder);
  const child = observe(launch(program, place, logPath, options.env ?? {}), program, folder);
  const { pid, exited, family, kill, crash, stop } = child;
  if (pid !== undefined) {
    options.guardian?.watch(pid, folder);
    void exited.then(() => options.guardian?.forget(pid));
    const answeringPid = await firstAnswer(child, program, place, pid);
    if (answeringPid === pid) {
      const endpoint = { host, port, tls: false, ...program.login };
      return { name: options.name, endpoint, pid, family, exited, kill, crash, stop };
    }
    if (answeringPid !== null) return stop().then(() => null);
  }
  const exit = child.end();
  await stop();
  const log = readLog(program, logPath, pid);
  // ZooKeeper without a logger exits silently if its port is in use.
  if (program.portTaken.test(log) || (exit !== null && !(await canListen(host, port)))) return null;
  throw failure(program, options, child.spawnError(), exit, log);
}

/** Asks the server for its process ID until it answers. Returns null if the server ends or does not answer in time. */
async function firstAnswer(
  child: ChildState,
  program: ServerProgram,
  place: ServerPlace,
  pid: number,
): Promise<number | null> {
  const limit = nowMs() + program.startLimitMs;
  while (child.end() === null && nowMs() < limit) {
    const question = program.requestPid(place, answerLimitMs, pid);
    const answer = await Promise.race([question.answer, child.exited.then(() => null)]);
    question.cancel();
    if (answer !== null) return answer;
    await delay(pollMs);
  }
  return null;
}

interface ChildState extends Pick<ServerProcess, 'family' | 'exited' | 'kill' | 'crash' | 'stop'> {
  /** Process ID. Undefined if the process could not be started. */
  readonly pid: number | undefined;
  /** Returns the exit code or the signal that ended the process. Null while the process is running. */
  end(): Exit | null;
  spawnError(): Error | null;
}

function observe(child: ChildProcess, program: ServerProgram, folder: string): ChildState {
  const { pid } = child;
  let end: Exit | null = null;
  let spawnError: Error | null = null;
  const exited = new Promise<Exit>((resolve) => {
    const settle = (exit: Exit): void => resolve((end = exit));
    child.once('exit', (code, signal) => settle({ code, signal }));
    child.on('error', (error) => {
      spawnError ??= error;
      if (pid === undefined) settle({ code: null, signal: null });
    });
  });
  void exited.then(() => program.tidy?.(folder));
  const family = (): readonly number[] =>
    pid === undefined ? [] : program.family === true ? processTreeOf(pid) : [pid];
  const crash = async (): Promise<void> => {
    if (pid === undefined || end !== null) {
      await exited;
      return;
    }
    const children = family().slice(1);
    if (program.family === true) killProcessTree(pid);
    killSession(pid);
    await exited;
    // Also waits for the child processes, because they may still use shared memory that the server needs when it starts
    // again.
    for (let i = 0; i < maxExitChecks && children.some((child) => startTimeOf(child) !== null); i += 1)
      await delay(pollMs);
  };
  return {
    pid,
    exited,
    end: () => end,
    spawnError: () => spawnError,
    family,
    kill: (signal) => void child.kill(signal),
    crash,
    async stop() {
      if (pid !== undefined && end === null && program.endSignal !== undefined) {
        // A fault may have frozen the processes. They must continue first, because a frozen process does not react to
        // the signal below.
        for (const member of family()) signalTo(member, 'SIGCONT');
        child.kill(program.endSignal);
        await Promise.race([exited, delay(endLimitMs)]);
      }
      await crash();
    },
  };
}

function launch(
  program: ServerProgram,
  place: ServerPlace,
  logPath: string,
  env: Readonly<Record<string, string>>,
): ChildProcess {
  const { folder, user } = place;
  // Writes the output of the process to this file. If the server cannot load a shared library, the reason appears only
  // in this output.
  using log = openFile(logPath, 'a', 0o600);
  return spawn(program.path, program.args(place), {
    cwd: folder,
    detached: true,
    stdio: ['ignore', log.fd, log.fd],
    env: { PATH: process.env['PATH'], ...program.env(place), ...env },
    ...(user === null ? {} : { uid: user.uid | 0, gid: user.gid | 0 }),
  });
}

/** Returns the last log lines of the process `pid`. Skips lines from earlier starts of the server. */
function readLog({ isOwnLine }: ServerProgram, logPath: string, pid: number | undefined): string {
  const lines = readFileSync(logPath, 'utf8').trim().split('\n');
  const own = isOwnLine === undefined ? lines : lines.filter((line) => isOwnLine(line, pid));
  return own.slice(-logTailLines).join('\n');
}

function failure(
  program: ServerProgram,
  options: ServerOptions,
  spawnError: Error | null,
  exit: Exit | null,
  log: string,
): LockbenchError {
  const how =
    spawnError !== null
      ? `${program.path} cannot be executed: ${spawnError.message}`
      : exit === null
        ? `${program.path} was not ready after ${program.startLimitMs / 1000} s`
        : `${program.path} exited immediately (${exit.signal ?? `exit code ${exit.code}`})`;
  return new LockbenchError(
    'SERVER_FAILED',
    `cannot start ${options.name}: ${how}${log === '' ? '' : `\n${log}`}`,
    program.hint,
  );
}
