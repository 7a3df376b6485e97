/**
 * Compares lockbench's own Redis client with ioredis. A proxy between client and server splits or corrupts the replies.
 */
import { createServer, connect, type Server, type Socket } from 'node:net';
import { once } from 'node:events';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { yieldTurn } from '../../../base/clock.js';
import { seededRandom } from '../../../base/random.js';
import type { Command, RedisNode } from '../../../contract/index.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import { openNodes, type NodeSet } from './open.js';
import { ask, askWithin, incarnationOf, longTimeoutMs, settings, startServer, until } from './testing.js';
import type { TestServer } from './testing.js';

type ChangeReply = (chunk: Buffer, toClient: Socket) => void | Promise<void>;

const passThrough: ChangeReply = (chunk, toClient) => void toClient.write(chunk);

let server: TestServer;
let proxy: Server;
let endpoint: NodeEndpoint;
let changeReply: ChangeReply;
let connections: Socket[];
let sets: NodeSet[];

beforeEach(async () => {
  server = await startServer();
  changeReply = passThrough;
  connections = [];
  sets = [];
  proxy = createServer({ noDelay: true, allowHalfOpen: true }, (toClient) => {
    const toServer = connect(server.endpoint.port, '127.0.0.1');
    connections.push(toClient, toServer);
    let last: Promise<unknown> = Promise.resolve();
    toClient.on('data', (chunk) => toServer.write(chunk)).on('error', () => {});
    toClient.on('close', () => toServer.destroy());
    toServer
      .on('data', (chunk: Buffer) => void (last = last.then(() => changeReply(chunk, toClient))))
      .on('error', () => {});
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  endpoint = { ...server.endpoint, port: (proxy.address() as { port: number }).port };
});
afterEach(async () => {
  for (const set of sets) await set.close();
  for (const connection of connections) connection.destroy();
  proxy.close();
  await server.stop();
});

async function open(client: 'ioredis' | 'pipelined', to: NodeEndpoint): Promise<RedisNode> {
  const set = await openNodes(client, [to], settings);
  sets.push(set);
  return set.nodes[0]!;
}

const commands: readonly Command[] = [
  { name: 'SET', args: ['k', 'ü€👍', 'PX', 60_000] },
  { name: 'GET', args: ['k'] },
  { name: 'SET', args: ['k', 'other', 'NX'] },
  { name: 'INCRBY', args: ['n', -41] },
  { name: 'GET', args: ['none'] },
  { name: 'ECHO', args: ['line\r\nend\0'] },
  { name: 'ECHO', args: ['x'.repeat(20_000)] },
  { name: 'RPUSH', args: ['list', 'a', '', 'c'] },
  { name: 'LRANGE', args: ['list', 0, -1] },
  { name: 'INCR', args: ['list'] },
  { name: 'NOSUCH', args: [] },
  { name: 'EVALSHA', args: ['0'.repeat(40), 0] },
  { name: 'EVAL', args: ["return {1, {'a', {2, false, {}}}, redis.status_reply('FINE')}", 0] },
  { name: 'EVAL', args: ["return {1, redis.error_reply('ODD inside')}", 0] },
  { name: 'CLUSTER', args: ['NODES'] },
];

test('returns the same replies as ioredis, however the data is split', async () => {
  const reference = await open('ioredis', server.endpoint);
  const expected = [];
  for (const command of commands) expected.push(await askWithin(reference.shared, longTimeoutMs, command));
  const random = seededRandom(11, 'cuts');
  changeReply = async (chunk, toClient) => {
    for (let from = 0; from < chunk.length;) {
      const end = from + 1 + Math.floor(random() ** 3 * 4_000);
      toClient.write(chunk.subarray(from, end));
      from = end;
      await yieldTurn();
    }
  };
  const tested = await open('pipelined', endpoint);
  await ask(tested.shared, 'FLUSHALL');
  expect(await Promise.all(commands.map((command) => askWithin(tested.shared, longTimeoutMs, command)))).toEqual(
    expected,
  );
});

test('closes the connection on invalid data, and reports the command as maybe executed', async () => {
  const node = await open('pipelined', endpoint);
  changeReply = (_, toClient) => {
    toClient.write('HTTP/1.1 400 Bad Request\r\n');
    changeReply = passThrough;
  };
  const { failure } = await ask(node.shared, 'INCR', 'n');
  expect(failure).toMatchObject({ code: 'RESET', fate: 'maybe-executed' });
  expect(failure?.message).toContain('not understood');
  await incarnationOf(node, 2);
  expect((await ask(node.shared, 'GET', 'n')).reply).toBe('1');
});

test('closes the connection when it receives more replies than it sent commands', async () => {
  const node = await open('pipelined', endpoint);
  changeReply = (chunk, toClient) => {
    toClient.write(Buffer.concat([chunk, chunk]));
    changeReply = passThrough;
  };
  expect(await ask(node.shared, 'INCR', 'n')).toMatchObject({ failure: null, reply: 1 });
  await incarnationOf(node, 2);
});

test('treats a half-closed connection as closed', async () => {
  const node = await open('pipelined', endpoint);
  changeReply = (_, toClient) => {
    toClient.end();
    changeReply = passThrough;
  };
  expect((await ask(node.shared, 'INCR', 'n')).failure).toMatchObject({ code: 'RESET', fate: 'maybe-executed' });
  await incarnationOf(node, 2);
});

test('receives pub/sub messages that arrive byte by byte', async () => {
  changeReply = async (chunk, toClient) => {
    for (const byte of chunk) {
      toClient.write(Buffer.of(byte));
      await yieldTurn();
    }
  };
  const node = await open('pipelined', endpoint);
  const received: string[] = [];
  node.subscribe(
    'news',
    (payload) => received.push(payload),
    (state) => received.push(state),
  );
  await until(() => received.includes('live'));
  for (const text of ['one', 'zwölf', '']) await ask(node.shared, 'PUBLISH', 'news', text);
  await until(() => received.length === 4);
  expect(received).toEqual(['live', 'one', 'zwölf', '']);
});
