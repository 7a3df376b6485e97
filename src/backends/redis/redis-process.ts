import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { after } from '../../base/clock.js';
import type { Persistence } from '../../contract/index.js';
import { withLibraries } from '../../servers/program-binary.js';
import type { PidRequest, ServerPlace, ServerProgram } from '../../servers/server-process.js';
import { giveToServerUser } from '../../servers/server-user.js';
import type { RedisBinary } from './redis-binary.js';
import { clusterSettings, clusterFile } from './redis-cluster.js';
import { sentinelConfig } from './sentinels.js';

const host = '127.0.0.1';
const sentinelFileName = 'sentinel.conf';

/** File name of the Unix socket in each Redis server's folder. Simulated test runs connect through this socket. */
export const socketName = 'redis.sock';

export function redisSettings(persistence: Persistence): readonly string[] {
  const appendOnly = persistence === 'none' ? 'no' : 'yes';
  const appendFsync = persistence === 'always' ? 'always' : 'everysec';
  // Turns off snapshots, because they slow the server down. Also removes the 5 s delay before a replica's first sync.
  const fixed = ['--save', '', '--repl-diskless-sync-delay', '0'];
  return [...fixed, '--appendonly', appendOnly, '--appendfsync', appendFsync];
}

export interface RedisOptions {
  readonly persistence: Persistence;
  readonly isReplica?: boolean;
  readonly password?: string;
  readonly extraArgs?: readonly string[];
}

export function redisProgram(
  binary: RedisBinary,
  { persistence, isReplica = false, password, extraArgs = [] }: RedisOptions,
): ServerProgram {
  return {
    ...program(binary, password ?? null),
    args: (place) => [
      ...listenArgs(place),
      '--unixsocket',
      socketName,
      ...redisSettings(persistence),
      ...(password === undefined ? [] : ['--requirepass', password]),
      ...(isReplica ? ['--replicaof', place.primary!.host, String(place.primary!.port)] : []),
      ...extraArgs,
    ],
    ...(password === undefined ? {} : { login: { password } }),
  };
}

export function clusterProgram(binary: RedisBinary, persistence: Persistence, nodeTimeoutMs?: number): ServerProgram {
  const extraArgs = clusterSettings(nodeTimeoutMs);
  return { ...redisProgram(binary, { persistence, extraArgs }), identityFile: clusterFile };
}

/** @param extraLines Further lines for the configuration file. */
export function sentinelProgram(binary: RedisBinary, downAfterMs?: number, extraLines = ''): ServerProgram {
  const configOf = ({ primary }: ServerPlace): string => sentinelConfig(primary!, downAfterMs) + extraLines;
  return {
    ...program(binary, null),
    args: (place) => [sentinelFile(place, configOf(place)), ...listenArgs(place), '--sentinel'],
  };
}

function program({ path, libraryPath }: RedisBinary, password: string | null): Omit<ServerProgram, 'args'> {
  return {
    path,
    hint: 'Start the Redis server by hand to see the error. To use another Redis program, set BENCH_REDIS_SERVER=/path/to/redis-server.',
    env: () => withLibraries(libraryPath),
    requestPid: ({ port }, limitMs) => askProcessId(host, port, password, limitMs),
    startLimitMs: 10_000,
    portTaken: /address already in use/i,
    isOwnLine: (line, pid) => !/^\d+:/.test(line) || line.startsWith(`${pid}:`),
  };
}

function listenArgs({ port, folder }: ServerPlace): readonly string[] {
  return ['--port', String(port), '--bind', host, '--dir', folder];
}

/**
 * Writes the configuration file of a sentinel. Called before each start, because a running sentinel changes this file.
 */
function sentinelFile({ folder }: ServerPlace, config: string): string {
  const path = join(folder, sentinelFileName);
  writeFileSync(path, config);
  giveToServerUser(path);
  return path;
}

const answerLimitBytes = 64 * 1024;

/**
 * Asks a Redis server for its process ID. The answer is null if the server is not ready. Uses a plain socket, because a
 * client library is slow to load.
 */
function askProcessId(host: string, port: number, password: string | null, limitMs: number): PidRequest {
  const socket = connect({ host, port, noDelay: true });
  const answer = new Promise<number | null>((resolve) => {
    let text = '';
    const stopTimer = after(limitMs, () => finish(null));
    const finish = (processId: number | null): void => {
      stopTimer();
      socket.destroy();
      resolve(processId);
    };
    socket.setEncoding('utf8');
    socket.on('connect', () => {
      const auth = password === null ? '' : encode('AUTH', password);
      socket.write(`${auth}${encode('INFO', 'server')}${encode('PING')}`);
    });
    socket.on('data', (chunk: string) => {
      text += chunk;
      if (text.endsWith('\r\n+PONG\r\n')) finish(processIdIn(text));
      else if (text.length > answerLimitBytes || /(^|\r\n)-[^\r]*\r\n$/.test(text)) finish(null);
    });
    socket.on('error', () => finish(null));
    socket.on('close', () => finish(null));
  });
  return { answer, cancel: () => socket.destroy() };
}

function encode(...words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`;
}

function processIdIn(info: string): number | null {
  const found = /^process_id:(\d+)/m.exec(info);
  return found === null ? null : Number(found[1]);
}
