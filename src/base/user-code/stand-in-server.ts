/** An address for a lock that is only looked at, so that it cannot reach a real server by way of lockbench. */
import { createServer, type AddressInfo } from 'node:net';
import type { BackendName, Endpoint } from '../../contract/index.js';
import { protocolOf } from './connections.js';

/** Returns an answer with which a Redis client goes on. */
function answerTo(command: string): string {
  return command === 'HELLO' ? '%0\r\n' : '+OK\r\n';
}

/**
 * Listens on a free port of this machine until the process ends. It stores nothing, answers OK to each Redis command, and
 * nothing to other clients. `onClient` gets the protocol of each connection, or null if it is unknown.
 */
export async function startStandInServer(onClient?: (protocol: BackendName | null) => void): Promise<Endpoint> {
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', (data: Buffer) => onClient?.(protocolOf(data)));
    socket.on('data', (data: Buffer) => {
      const commands = [...data.toString('latin1').matchAll(/\*\d+\r\n\$\d+\r\n(\w+)/g)];
      socket.write(commands.map(([, name]) => answerTo(name!.toUpperCase())).join(''));
    });
  });
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(0, '127.0.0.1', resolve));
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port, tls: false };
}
