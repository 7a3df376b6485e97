import { once } from 'node:events';
import { connect, createServer, Socket, type AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { nowNs } from '../../base/clock.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { LockTraffic } from './lock-traffic.js';

/** Starts a server that sends every request back, unless the request is empty. */
async function echoServer(): Promise<NodeEndpoint> {
  const server = createServer((socket) => socket.on('data', (data) => data.length > 1 && socket.write(data)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port, tls: false };
}

async function exchange(socket: Socket, reply: string): Promise<void> {
  if (reply === '') return new Promise((resolve) => void socket.write('\n', () => resolve()));
  socket.write(`${reply}\r\n`);
  await once(socket, 'data');
}

it.each([
  [['$-1'], false, true],
  [['-NOSCRIPT unknown'], false, true],
  [['-READONLY replica'], false, false],
  [[''], false, false],
  [['$-1', '$-1', ''], false, false],
  [['$-1', '$-1', ''], true, true],
  [['$-1', '-OOM full', ''], true, false],
])('after the replies %j (quorum: %s), enough servers have replied: %s', async (replies, isQuorum, wasAnswered) => {
  const endpoints = await Promise.all(replies.map(echoServer));
  // LockTraffic wraps this method for the rest of the process, which other tests share.
  const original: unknown = Reflect.get(Socket.prototype, 'connect');
  onTestFinished(() => void Reflect.set(Socket.prototype, 'connect', original));
  const traffic = new LockTraffic(endpoints, 'redis');
  const sockets = endpoints.map((endpoint) => connect(endpoint.port, endpoint.host));
  onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
  for (const socket of sockets) await exchange(socket, '+OK');
  const startNs = nowNs();
  for (const [at, socket] of sockets.entries()) await exchange(socket, replies[at]);
  expect(traffic.wasAnsweredSince(startNs, isQuorum)).toBe(wasAnswered);
});
