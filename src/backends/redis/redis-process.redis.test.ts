import { execFileSync, spawn } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openAdmin } from './admin.js';
import { findRedis } from './redis-binary.js';
import { startRedis, type StartOptions } from './redis-process.testing.js';
import type { ServerProcess } from '../../servers/server-process.js';
import { makeRunFolder, removeRunFolder } from '../../servers/guardian.js';
import { canReach, giveToServerUser, reachableBinary, serverUser } from '../../servers/server-user.js';

const binary = findRedis()!;
const user = serverUser();
let dir = '';
const running: ServerProcess[] = [];

beforeAll(() => {
  dir = makeRunFolder();
});

afterAll(async () => {
  await Promise.all(running.map((server) => server.stop()));
  removeRunFolder(dir);
});

async function start(options: Partial<StartOptions> & { readonly name: string }): Promise<ServerProcess> {
  const server = await startRedis({ binary, dir, persistence: 'none', ...options });
  running.push(server);
  return server;
}

async function call(server: ServerProcess, ...command: readonly [string, ...string[]]): Promise<unknown> {
  const admin = await openAdmin(server.endpoint, 1_000);
  try {
    return await admin.call(...command);
  } finally {
    admin.close();
  }
}

function listenOn(port: number): Promise<Server> {
  return new Promise((resolve) => {
    const server = createServer(() => {}).listen(port, '127.0.0.1', () => resolve(server));
  });
}

describe('a private server', () => {
  test('accepts connections when its start resolves, only on loopback, and is a child process', async () => {
    const server = await start({ name: 'plain' });
    expect(await call(server, 'PING')).toBe('PONG');
    expect(await call(server, 'CONFIG', 'GET', 'bind')).toEqual(['bind', '127.0.0.1']);
    expect(String(await call(server, 'INFO', 'server'))).toContain(`process_id:${server.pid}\r\n`);
  });

  test('has its own folder and its own process session', async () => {
    const server = await start({ name: 'master 7' });
    expect(statSync(join(dir, 'master-7')).mode & 0o777).toBe(0o700);
    expect(execFileSync('ps', ['-o', 'sid=', '-p', String(server.pid)], { encoding: 'utf8' }).trim()).toBe(
      String(server.pid),
    );
  });

  test('reports how it ended', async () => {
    const server = await start({ name: 'doomed' });
    server.kill('SIGKILL');
    expect(await server.exited).toEqual({ code: null, signal: 'SIGKILL' });
    await server.stop();
  });

  test('can be stopped while it is frozen', async () => {
    const server = await start({ name: 'paused' });
    server.kill('SIGSTOP');
    await server.stop();
    expect((await server.exited).signal).toBe('SIGKILL');
  });

  test('does not inherit the environment, which may contain passwords', async () => {
    process.env['LOCKBENCH_REDIS_PASSWORD'] = 'for-another-server';
    const server = await start({ name: 'env' });
    delete process.env['LOCKBENCH_REDIS_PASSWORD'];
    const environment = execFileSync('ps', ['eww', '-o', 'command=', '-p', String(server.pid)], { encoding: 'utf8' });
    expect(environment).not.toContain('for-another-server');
  });

  test('keeps its data after a restart only if persistence is on', async () => {
    for (const [persistence, appendonly, fsync] of [
      ['none', 'no', 'everysec'],
      ['everysec', 'yes', 'everysec'],
      ['always', 'yes', 'always'],
    ] as const) {
      const server = await start({ name: `keeps ${persistence}`, persistence });
      expect(await call(server, 'CONFIG', 'GET', 'appendonly')).toEqual(['appendonly', appendonly]);
      expect(await call(server, 'CONFIG', 'GET', 'appendfsync')).toEqual(['appendfsync', fsync]);
      expect(await call(server, 'CONFIG', 'GET', 'save')).toEqual(['save', '']);
      await call(server, 'SET', 'key', 'value');
      await server.stop();
      const again = await start({ name: `keeps ${persistence}`, persistence });
      expect(await call(again, 'GET', 'key')).toBe(persistence === 'none' ? null : 'value');
    }
  });

  test('requires its password', async () => {
    const server = await start({ name: 'guarded', password: 'correct horse' });
    expect(await call(server, 'PING')).toBe('PONG');
    await expect(openAdmin({ ...server.endpoint, password: 'wrong' }, 1_000)).rejects.toThrow(/refuses this user/);
  });
});

describe('a port that another process uses', () => {
  test('is left to another redis-server', async () => {
    const other = await start({ name: 'other' });
    const ports = [other.endpoint.port, other.endpoint.port + 1_000];
    const server = await start({ name: 'second', nextPort: () => ports.shift()! });
    expect(server.endpoint.port).toBe(other.endpoint.port + 1_000);
    expect(await call(other, 'PING')).toBe('PONG');
  });

  test('is left to a program that never answers', async () => {
    const other = await listenOn(31_999);
    const ports = [31_999, 31_998];
    const server = await start({ name: 'third', nextPort: () => ports.shift()! });
    expect(server.endpoint.port).toBe(31_998);
    other.close();
  });

  test('leads to an error after 20 attempts', async () => {
    const other = await start({ name: 'stubborn' });
    const failing = start({ name: 'unlucky', nextPort: () => other.endpoint.port });
    await expect(failing).rejects.toMatchObject({ code: 'SERVER_FAILED' });
    await expect(failing).rejects.toThrow(/tried 20 ports/);
  });
});

describe('a server that does not start', () => {
  test('is reported with the last lines of its log', async () => {
    await expect(start({ name: 'typo', extraArgs: ['--no-such-option', '1'] })).rejects.toThrow(/>>> 'no-such-option/);
  });

  test('is reported with the reason if the program does not exist', async () => {
    const missing = { ...binary, path: join(dir, 'no-such-program') };
    await expect(start({ name: 'missing', binary: missing })).rejects.toThrow(/cannot be executed.*ENOENT/s);
  });
});

describe.skipIf(user === null)('as root (skipped for an ordinary user)', () => {
  test('servers run as an ordinary user', async () => {
    const server = await start({ name: 'demoted' });
    const ids = execFileSync('ps', ['-o', 'uid=', '-o', 'gid=', '-p', String(server.pid)], { encoding: 'utf8' });
    expect(ids.trim().split(/\s+/).map(Number)).toEqual([user?.uid, user?.gid]);
  });

  test('a program that the server user cannot reach is copied, with all its files', async () => {
    giveToServerUser(dir);
    const closed = mkdtempSync(join(tmpdir(), 'closed-'));
    const path = join(closed, 'bin', 'redis-server');
    mkdirSync(join(closed, 'bin'));
    copyFileSync('/bin/sh', path);
    writeFileSync(join(closed, 'library'), '', { mode: 0o755 });
    for (const tree of [null, closed]) {
      const program = { path, libraryPath: null, tree, origin: 'PATH' };
      const copy = await reachableBinary(program, user, dir);
      expect(copy.path).not.toBe(path);
      expect(canReach(copy.path, user!)).toBe(true);
      if (tree !== null) expect(canReach(join(copy.tree!, 'library'), user!)).toBe(true);
    }
    removeRunFolder(closed);
  });
});

test('stopping a server does not end other processes in its folder', async () => {
  const server = await start({ name: 'shared folder' });
  const otherProcess = spawn('sleep', ['30'], { cwd: join(dir, 'shared-folder') });
  await server.stop();
  expect(otherProcess.exitCode).toBe(null);
  otherProcess.kill();
});
