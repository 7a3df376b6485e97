import { once } from 'node:events';
import { connect, createServer, Socket, type AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { Reconnects } from './reconnects.js';

it('counts only the connections that replace a closed one', async () => {
  const server = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  // Reconnects wraps this method for the rest of the process, which other tests share.
  const original: unknown = Reflect.get(Socket.prototype, 'connect');
  const sockets: Socket[] = [];
  onTestFinished(() => {
    Reflect.set(Socket.prototype, 'connect', original);
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const reconnects = new Reconnects([{ host: '127.0.0.1', port } as never]);
  const open = (): Promise<unknown> => once(sockets[sockets.push(connect(port, '127.0.0.1')) - 1], 'connect');

  await Promise.all([open(), open()]);
  expect(reconnects.count).toBe(0);
  await once(sockets[0].destroy(), 'close');
  await Promise.all([open(), open()]);
  expect(reconnects.count).toBe(1);
});
