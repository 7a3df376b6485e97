import { once } from 'node:events';
import { connect, createServer, Socket, type AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { nowNs } from '../base/clock.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import { atMs } from '../measure/worker/contender.testing.js';
import type { Exchange } from './shared/exchanges.js';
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

/** Returns the traffic after one exchange with each server, and the time before it. */
async function trafficOf(replies: readonly string[]) {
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
  return { traffic, startNs, sockets };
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
  const { traffic, startNs } = await trafficOf(replies);
  expect(traffic.wasAnsweredSince(startNs, isQuorum)).toBe(wasAnswered);
});

it.each([
  [['$-1'], false, false],
  [['-ERR locked'], false, false],
  [['-READONLY replica'], false, true],
  [[''], false, true],
  [['$-1', '$-1', ''], true, false],
  [['$-1', '-OOM full', ''], true, true],
  [['$-1', '-OOM full'], true, true],
])('a second after the replies %j (quorum: %s), the servers are lost: %s', async (replies, isQuorum, areLost) => {
  const { traffic, startNs } = await trafficOf(replies);
  expect(atMs(nowNs() / 1e6 + 1000, () => traffic.hasLostServersSince(startNs, isQuorum))).toBe(areLost);
});

it('counts the commands of a connection that it no longer decodes', async () => {
  const { traffic } = await trafficOf(['*1\r\n$4\r\nPING\r\n*1\r\n$4\r\nPING']);
  expect([traffic.commands, traffic.roundTrips]).toEqual([2, 1]);
});

it('counts a command once, whatever its arguments contain, and times it from its write to its reply', async () => {
  const { traffic, sockets } = await trafficOf(['']);
  const socket = connect(sockets[0].remotePort!, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  const seen: Exchange[] = [];
  traffic.observer = { beforeChange() {}, ended: (one) => seen.push(one) };
  await exchange(socket, '*2\r\n$4\r\nECHO\r\n$12\r\né\r\n*1\r\n$1\r\n');
  expect([traffic.commands, seen[0].request?.commands[0][0], seen[0].startNs]).toEqual([1, 'ECHO', traffic.sentNs]);
  expect(seen[0].endNs).toBeGreaterThan(seen[0].startNs);
});

it('notes which server got a command', async () => {
  const { traffic, sockets } = await trafficOf(['', '']);
  const socket = connect(sockets[1].remotePort!, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  const seen: Exchange[] = [];
  traffic.observer = { beforeChange() {}, ended: (one) => seen.push(one) };
  await exchange(socket, '*1\r\n$4\r\nPING\r\n');
  expect(seen[0].server).toBe(1);
});

it('a command that was just sent does not make its server lost', async () => {
  const { traffic, startNs } = await trafficOf(['']);
  expect(atMs(startNs / 1e6 + 49, () => traffic.hasLostServersSince(startNs, false))).toBe(false);
});

it('a server is lost after a failed connection, until it replies again', async () => {
  const { traffic, startNs, sockets } = await trafficOf(['$-1']);
  const [socket] = sockets;
  socket.on('error', () => {}).emit('error', new Error('reset'));
  expect(traffic.hasLostServersSince(startNs, false)).toBe(true);
  await exchange(socket, '$-1');
  expect(traffic.hasLostServersSince(startNs, false)).toBe(false);
});
