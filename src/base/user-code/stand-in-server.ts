/** A stub server. While lockbench inspects a user's lock, the lock connects to this stub instead of a real server. */
import { createServer, type AddressInfo } from 'node:net';
import type { BackendName, Endpoint } from '../../contract/index.js';
import { protocolOf } from './connections.js';

/** Returns a minimal reply that a Redis client accepts as success. */
function answerTo(command: string): string {
  return command === 'HELLO' ? '%0\r\n' : '+OK\r\n';
}

/**
 * Starts a stub server on a free local port. It runs until the process ends. It replies OK to Redis commands, and does
 * not reply to other protocols.
 * @param onClient Receives the protocol of each new connection, or null if the protocol is unknown.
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
