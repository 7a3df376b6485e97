import { readFileSync } from 'node:fs';
import { delay, nowMs } from '../../../base/clock.js';
import type { Command, Failure, RedisConnection, RedisNode, Reply } from '../../../contract/index.js';
import { startRedis } from '../redis-process.testing.js';
import type { ServerProcess } from '../../../servers/server-process.js';
import { makeRunFolder, removeRunFolder } from '../../../servers/guardian.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import type { ClientSettings } from './open.js';

export const clients = ['ioredis', 'node-redis', 'pipelined'] as const;

export const settings: ClientSettings = { connectTimeoutMs: 1_000, scripts: [], readyWaitMs: 5_000 };

/** Timeout in ms for test steps that should succeed. Long, so that a slow machine does not make the tests fail. */
export const longTimeoutMs = 10_000;

export interface TestServer {
  readonly endpoint: NodeEndpoint;
  /** Process ID of the first server process, even after `restart` has started another one. */
  readonly pid: number;
  freeze(): Promise<void>;
  thaw(): void;
  crash(): Promise<void>;
  /** Starts a new, empty server on the same port. Call `crash` first to stop the old one. */
  restart(): Promise<void>;
  stop(): Promise<void>;
}

export async function startServer(password?: string): Promise<TestServer> {
  const dir = makeRunFolder();
  const login = password === undefined ? {} : { password };
  const start = (name: string, nextPort?: () => number): Promise<ServerProcess> =>
    startRedis({ dir, name, ...login, ...(nextPort === undefined ? {} : { nextPort }) });
  const first = await start('first');
  let current = first;
  const crash = async (): Promise<void> => {
    current.kill('SIGKILL');
    await current.exited;
  };
  return {
    endpoint: first.endpoint,
    pid: first.pid,
    freeze: async () => {
      current.kill('SIGSTOP');
      await waitUntilStopped(current.pid);
    },
    thaw: () => current.kill('SIGCONT'),
    crash,
    restart: async () => {
      current = await start('again', () => first.endpoint.port);
    },
    stop: async () => {
      await crash();
      removeRunFolder(dir);
    },
  };
}

/** Waits until the process has really stopped. The signal SIGSTOP takes effect some time after `kill` returns. */
async function waitUntilStopped(pid: number): Promise<void> {
  if (process.platform !== 'linux') await delay(100);
  else await until(() => / T /.test(readFileSync(`/proc/${pid}/stat`, 'utf8')));
}

interface Answer {
  readonly tag: number;
  readonly failure: Failure | null;
  readonly reply: Reply;
}

export function ask(lane: RedisConnection, name: string, ...args: readonly (string | number)[]): Promise<Answer> {
  return askWithin(lane, longTimeoutMs, { name, args });
}

export function askWithin(lane: RedisConnection, timeoutMs: number, command: Command, tag = 0): Promise<Answer> {
  return new Promise((resolve) => {
    lane.send(command, timeoutMs, tag, (replyTag, failure, reply) => resolve({ tag: replyTag, failure, reply }));
  });
}

export function askGroup(lane: RedisConnection, timeoutMs: number, commands: readonly Command[]): Promise<Answer> {
  return new Promise((resolve) => {
    lane.group(commands, timeoutMs, 0, (tag, failure, reply) => resolve({ tag, failure, reply }));
  });
}

export async function tell(lane: RedisConnection, name: string, ...args: readonly (string | number)[]): Promise<Reply> {
  const { failure, reply } = await ask(lane, name, ...args);
  if (failure !== null) throw new Error(`${name}: ${failure.code} ${failure.message}`);
  return reply;
}

export function incarnationOf(node: RedisNode, atLeast: number): Promise<void> {
  return until(() => node.shared.up && node.shared.connectionNumber >= atLeast);
}

export async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  const limitMs = nowMs() + longTimeoutMs;
  while (!(await condition())) {
    if (nowMs() > limitMs) throw new Error(`condition not met within ${longTimeoutMs} ms: ${condition.toString()}`);
    await delay(2);
  }
}

export async function callsOf(lane: RedisConnection, name: string): Promise<number> {
  const stats = String(await tell(lane, 'INFO', 'commandstats'));
  return Number(new RegExp(`cmdstat_${name}:calls=(\\d+)`).exec(stats)?.[1] ?? 0);
}
