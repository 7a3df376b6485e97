import { readFileSync, rmSync } from 'node:fs';
import { Server, type ListenOptions } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { newTempFolder } from '../../base/temp-folder.js';
import type { Peers } from '../../servers/backend-servers.js';
import type { Role } from '../../servers/roles.js';
import type { ServerProgram } from '../../servers/server-process.js';
import type { RedisBinary } from './redis-binary.js';
import { programsInZones } from './redis-zones.js';

const roles: Role[] = [
  { name: 'primary', kind: 'master' },
  { name: 'replica 1', kind: 'replica' },
  { name: 'sentinel 1', kind: 'sentinel', timerMs: 1600 },
];
const sources = ['127.0.0.2', '127.0.0.3', '127.0.0.4'];
const proxies = [7000, 7001, 7002].map((port) => ({ host: 'proxy', port, tls: false }));

/** Simulates the further loopback addresses of a machine, because macOS has none by default. Starts no server. */
async function programsOn(addresses: readonly string[]) {
  const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (
    this: Server,
    { host = '' }: ListenOptions,
    onListening?: () => void,
  ) {
    if (['127.0.0.1', ...addresses].includes(host)) onListening?.();
    else this.emit('error', new Error('EADDRNOTAVAIL'));
    return this;
  });
  const share = vi.fn<Peers['share']>().mockResolvedValue(proxies);
  const peers: Partial<Peers> = { share };
  try {
    const programs = await programsInZones({ path: 'redis-server' } as RedisBinary, 'always', roles, peers as Peers);
    const [upstreams, callers] = share.mock.calls[0];
    return { programs, upstreams, callers };
  } finally {
    listen.mockRestore();
  }
}

function argsOf(program: ServerProgram): readonly string[] {
  const folder = newTempFolder('lockbench-zones-');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return program.args({ folder, port: 6001, primary: { host: 'direct', port: 6000, tls: false }, user: null });
}

it('each server listens behind its own proxy', async () => {
  const { programs, upstreams } = await programsOn(sources);
  const ports = programs.map(({ port }) => port);
  expect(ports).toEqual(upstreams.map(({ port }) => port));
  expect(new Set(ports).size).toBe(3);
});

it('each server connects from the address by which the proxies know it', async () => {
  const { programs, callers } = await programsOn(sources);
  expect(callers.by).toBe('source address');
  expect(proxies.map((proxy, server) => callers.markOf(server, proxy))).toEqual(sources);
  expect(programs.map((program) => argsOf(program).slice(-2))).toEqual(
    sources.map((source) => ['--bind-source-addr', source]),
  );
});

it("the primary and the replica announce their proxies, and the replica follows the primary's proxy", async () => {
  const { programs } = await programsOn(sources);
  const [primary, replica] = programs.map((program) => argsOf(program).join(' '));
  expect(primary).toContain('--replica-announce-ip proxy --replica-announce-port 7000');
  expect(primary).toContain('--appendfsync always');
  expect(primary).not.toContain('--replicaof');
  expect(replica).toContain('--replica-announce-ip proxy --replica-announce-port 7001');
  expect(replica).toContain('--replicaof proxy 7000');
  expect(replica).toContain('--port 6001');
});

it("a sentinel announces its proxy, and watches the primary's proxy with the planned timer", async () => {
  const { programs } = await programsOn(sources);
  const config = readFileSync(argsOf(programs[2])[0], 'utf8');
  expect(config).toMatch(/^sentinel monitor \S+ proxy 7000 /);
  expect(config).toMatch(/^sentinel down-after-milliseconds \S+ 1600$/m);
  expect(config).toContain('\nsentinel announce-ip proxy\nsentinel announce-port 7002\n');
});

it('the hint for a failed start names the Redis version that zones need', async () => {
  const { programs } = await programsOn(sources);
  expect(programs[1]).toMatchObject({
    path: 'redis-server',
    hint: expect.stringMatching(/Redis 7 or newer.*BENCH_REDIS_SERVER/),
  });
});

it.each(sources)('a machine without the address %s gets the command that adds it', async (missing) => {
  await expect(programsOn(sources.filter((source) => source !== missing))).rejects.toMatchObject({
    code: 'SERVER_FAILED',
    message: expect.stringContaining(`does not have the address ${missing}`),
    hint: `On macOS, add it with: sudo ifconfig lo0 alias ${missing}`,
  });
});
