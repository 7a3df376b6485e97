import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createServer as createSilentServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { nowMs } from '../base/clock.js';
import { containerObstacle, dockerEngine } from './docker-engine.js';

let folder = '';

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'engine-'));
});

afterEach(() => vi.unstubAllEnvs());
afterAll(() => rmSync(folder, { recursive: true }));

function listen(path: string, status: number): Promise<Server> {
  return new Promise((resolve) => {
    const server = createServer((request, response) =>
      response.writeHead(request.url === '/_ping' ? status : 404).end(),
    );
    server.listen(path, () => resolve(server));
  });
}

describe('dockerEngine', () => {
  test('finds the Docker socket in DOCKER_HOST', async () => {
    const path = join(folder, 'good.sock');
    const server = await listen(path, 200);
    vi.stubEnv('DOCKER_HOST', `unix://${path}`);
    expect(await dockerEngine()).toEqual({ available: true, reason: `responds at ${path}` });
    server.close();
  });

  test('reports an error status', async () => {
    const path = join(folder, 'bad.sock');
    const server = await listen(path, 500);
    vi.stubEnv('DOCKER_HOST', `unix://${path}`);
    expect(await dockerEngine()).toEqual({
      available: false,
      reason: `the Docker engine at ${path} returned HTTP status 500 instead of 200`,
    });
    server.close();
  });

  test('gives up within a second if nothing answers', async () => {
    const path = join(folder, 'silent.sock');
    const server = createSilentServer(() => {}).listen(path);
    vi.stubEnv('DOCKER_HOST', `unix://${path}`);
    const begin = nowMs();
    const { available, reason } = await dockerEngine();
    expect([available, reason]).toEqual([false, expect.stringMatching(/no reply within 800 ms/)]);
    expect(nowMs() - begin).toBeLessThan(1_000);
    server.close();
  });

  test('reports a closed port and an invalid address', async () => {
    vi.stubEnv('DOCKER_HOST', 'tcp://127.0.0.1:1');
    expect((await dockerEngine()).reason).toMatch(/cannot connect to Docker at tcp.*ECONNREFUSED/);
    vi.stubEnv('DOCKER_HOST', 'nonsense');
    expect((await dockerEngine()).reason).toMatch(/must have the form unix:.* or tcp:/);
  });
});

test('containers need the package testcontainers as well as an engine', async () => {
  const running = { available: true, reason: '' };
  expect(await containerObstacle(running)).toBeNull();
  expect(await containerObstacle({ available: false, reason: 'down' })).toEqual({
    reason: 'down',
    remedy: 'Start Docker.',
  });
  expect(await containerObstacle(running, 'absent')).toEqual({
    reason: 'the npm package absent is not installed',
    remedy: expect.stringMatching(/npm install .*absent/),
  });
});
