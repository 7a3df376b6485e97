import { createServer } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openAdmin } from '../backends/redis/admin.js';
import type { NodeEndpoint } from './endpoint.js';
import type { Topology } from '../contract/index.js';
import { parseEndpoints, readRedisAuth } from '../backends/redis/external-url.js';
import { openServers, type RunningServers } from '../backends/open-servers.js';
import { startRedis } from '../backends/redis/redis-process.testing.js';
import type { ServerProcess } from './server-process.js';
import { makeRunFolder, removeRunFolder } from './guardian.js';

const prefix = 'lockbench:external:';
const single: Topology = { kind: 'single', nodes: 1, replicas: 0 };
const quorum: Topology = { kind: 'quorum', nodes: 3, replicas: 0 };
const replicated: Topology = { kind: 'replicated', nodes: 1, replicas: 1 };

const dir = makeRunFolder();
let masters: readonly ServerProcess[] = [];
let replica: ServerProcess;

const start = (name: string, more: { extraArgs?: readonly string[]; password?: string } = {}): Promise<ServerProcess> =>
  startRedis({ dir, name, persistence: 'none', ...more });

beforeAll(async () => {
  masters = await Promise.all([start('a'), start('b'), start('c')]);
  const { host, port } = masters[0]!.endpoint;
  replica = await start('a replica', { extraArgs: ['--replicaof', host, String(port)] });
  await use(replicated, [masters[0]!.endpoint, replica.endpoint]).catch(() => {});
  await linked(replica.endpoint);
});

afterAll(async () => {
  await Promise.all([...masters, replica].map((server) => server.stop()));
  removeRunFolder(dir);
});

async function linked(endpoint: NodeEndpoint): Promise<void> {
  while ((await call(endpoint, 'ROLE'))?.toString().includes(',connected,') !== true) await call(endpoint, 'PING');
}

async function call(endpoint: NodeEndpoint, ...command: readonly [string, ...string[]]): Promise<unknown> {
  const admin = await openAdmin(endpoint, 1_000);
  try {
    return await admin.call(...command);
  } finally {
    admin.close();
  }
}

async function use(topology: Topology, external: readonly NodeEndpoint[]): Promise<RunningServers> {
  const host = await openServers('redis', {
    kind: 'auto',
    image: '',
    persistence: 'none',
    external: { redis: external },
    keyPrefix: prefix,
  });
  expect(host.kind).toBe('external');
  return host.provision(topology);
}

const endpoints = (): readonly NodeEndpoint[] => masters.map((server) => server.endpoint);

describe('external servers', () => {
  test('serve as a quorum in the order given', async () => {
    const servers = await use(quorum, endpoints());
    expect(servers.endpoints).toEqual(endpoints());
    expect(servers.servers.map((server) => server.name)).toEqual(['master 1', 'master 2', 'master 3']);
    expect(servers.pids).toEqual([null, null, null]);
    await servers.stop();
  });

  test('serve as a primary and its replica', async () => {
    const servers = await use(replicated, [masters[0]!.endpoint, replica.endpoint]);
    expect(servers.servers.map((server) => server.name)).toEqual(['primary', 'replica 1']);
    await servers.stop();
  });

  test('keep the keys of other users after stop', async () => {
    const servers = await use(single, endpoints());
    await call(masters[0]!.endpoint, 'MSET', `${prefix}a`, '1', 'theirs', '1');
    await servers.stop();
    expect(await call(masters[0]!.endpoint, 'KEYS', '*')).toEqual(['theirs']);
    await call(masters[0]!.endpoint, 'DEL', 'theirs');
  });

  test('report a lost connection', async () => {
    const temporary = await start('temporary');
    const servers = await use(single, [temporary.endpoint]);
    const lost = new Promise((resolve) => servers.onIncident(resolve));
    await temporary.stop();
    expect(await lost).toBe('the connection to primary was lost');
    expect(await servers.keysLeft()).toEqual([]);
    await servers.stop();
  });
});

describe('external servers are refused', () => {
  test('if there are too few', async () => {
    const using = use(quorum, endpoints().slice(0, 2));
    await expect(using).rejects.toMatchObject({
      code: 'BAD_ARGUMENT',
      message: expect.stringMatching(/only 2 of the 3 servers/),
    });
  });

  test('if a replica is listed as a master', async () => {
    const using = use(quorum, [...endpoints().slice(0, 2), replica.endpoint]);
    await expect(using).rejects.toMatchObject({
      code: 'WRONG_ROLE',
      message: expect.stringMatching(/^master 3 \(redis:.* must be a master, but its role is "slave"/),
    });
  });

  test('if a master is listed as a replica', async () => {
    const using = use(replicated, endpoints());
    await expect(using).rejects.toMatchObject({ code: 'WRONG_ROLE', message: expect.stringMatching(/^replica 1 /) });
  });

  test('if the replica belongs to another primary', async () => {
    const using = use(replicated, [masters[1]!.endpoint, replica.endpoint]);
    await expect(using).rejects.toMatchObject({
      code: 'WRONG_ROLE',
      message: expect.stringMatching(/not a replica of/),
    });
  });

  test('if one server is listed twice, even under different host names', async () => {
    const [a, b] = endpoints();
    const using = use(quorum, [a!, b!, { ...a!, host: 'localhost' }]);
    await expect(using).rejects.toMatchObject({
      code: 'WRONG_ROLE',
      message: expect.stringMatching(/^master 3 .* and master 1 .* are the same server/),
    });
  });

  test('if nothing listens on the port', async () => {
    const using = use(single, [{ host: '127.0.0.1', port: 1, tls: false }]);
    await expect(using).rejects.toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringMatching(/^cannot connect to redis:\/\/127.0.0.1:1: no server is listening/),
      hint: expect.stringMatching(/host and port/),
    });
  });

  test('if the host does not exist', async () => {
    const using = use(single, [{ host: 'no-such-host.invalid', port: 6379, tls: false }]);
    await expect(using).rejects.toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringMatching(/there is no host with this name/),
    });
  });

  test('if they accept connections but do not answer', async () => {
    masters[1]!.kill('SIGSTOP');
    const using = use(quorum, endpoints());
    await expect(using).rejects.toMatchObject({ message: expect.stringMatching(/did not reply within \d+ ms/) });
    masters[1]!.kill('SIGCONT');
  });

  test('if they are not Redis servers', async () => {
    const other = createServer((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n')).listen(0, '127.0.0.1');
    await new Promise((resolve) => other.once('listening', resolve));
    const { port } = other.address() as { port: number };
    await expect(use(single, [{ host: '127.0.0.1', port, tls: false }])).rejects.toMatchObject({ code: 'UNREACHABLE' });
    other.close();
  });

  test('if TLS is requested but not supported', async () => {
    const using = use(single, [{ ...masters[0]!.endpoint, tls: true }]);
    await expect(using).rejects.toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringMatching(/^cannot connect to rediss:/),
    });
  });
});

describe('a server with a password', () => {
  const secret = 'pass,word=1';

  test('accepts the password from the environment', async () => {
    const server = await start('locked', { password: secret });
    const { auth } = readRedisAuth(null, { LOCKBENCH_REDIS_PASSWORD: secret });
    const parsed = parseEndpoints(`${server.endpoint.host}:${server.endpoint.port}`, auth);
    if ('problems' in parsed) throw new Error(parsed.problems.join());
    const servers = await use(single, parsed.endpoints);
    expect(JSON.stringify(servers.servers)).not.toContain(secret);
    await servers.stop();
    await server.stop();
  });

  test('refuses a missing or wrong password, which is not repeated in the message', async () => {
    const server = await start('locked again', { password: secret });
    const { host, port } = server.endpoint;
    await expect(use(single, [{ host, port, tls: false }])).rejects.toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringMatching(/asks for a password/),
      hint: expect.stringMatching(/LOCKBENCH_REDIS_PASSWORD/),
    });
    const wrong = use(single, [{ host, port, tls: false, username: 'someone', password: 'guess-4711' }]);
    await expect(wrong).rejects.toThrow(/refuses this user name or password/);
    await expect(wrong).rejects.not.toThrow(/guess-4711/);
    await server.stop();
  });

  test('is refused if a password is given but the server has none', async () => {
    const using = use(single, [{ ...masters[0]!.endpoint, password: secret }]);
    await expect(using).rejects.toMatchObject({
      message: expect.stringMatching(/uses no password, but you have set one/),
    });
  });
});
