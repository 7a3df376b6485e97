import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { recordSentCommands } from './sent-commands.js';

it('records whole and split commands until the recording ends', async () => {
  const server = createServer((peer) => peer.resume()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const endRecording = recordSentCommands();
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const write = (data: string | Buffer) => new Promise((resolve) => socket.write(data, resolve));
  await write('*1\r\n$4\r\nPING\r\n');
  socket.cork();
  const parts = [write('*3\r\n$4\r\nWAIT\r\n$1\r\n'), write(Buffer.from('2\r\n$3\r\n100\r\n'))];
  socket.uncork();
  await Promise.all(parts);
  const commands = endRecording();
  await write('*1\r\n$4\r\nQUIT\r\n');
  socket.end();
  await once(server.close(), 'close');
  expect(commands).toEqual([['PING'], ['WAIT', '2', '100']]);
});
