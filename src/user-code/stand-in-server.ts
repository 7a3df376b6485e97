/** A stub server. While lockbench inspects a user's lock, the lock connects to this stub instead of a real server. */
import { createServer, type AddressInfo } from 'node:net';
import type { BackendName, Endpoint } from '../contract/index.js';
import { protocolOf } from './connections.js';

export const standInMasterName = 'lockbench';
const masterQuestion = /\nsentinel\r\n\$\d+\r\n[\w-]+\r\n\$\d+\r\n(.*)\r/i;

/** Returns a minimal reply that a Redis client accepts as success. */
function answerTo(command: string, subcommand: string, port: string): string {
  // As a sentinel, the stub names itself as the primary.
  if (subcommand === 'GET-MASTER-ADDR-BY-NAME') return `*2\r\n$9\r\n127.0.0.1\r\n$${port.length}\r\n${port}\r\n`;
  return command === 'HELLO' ? '%0\r\n' : '+OK\r\n';
}

/**
 * Starts a stub server on a free local port. It runs until the process ends. It replies OK to Redis commands, and does
 * not reply to other protocols.
 * @param onClient Receives the protocol of each new connection, or null if the protocol is unknown.
 * @param onMasterName Receives the name of each primary about which a client of Redis Sentinel asks.
 */
export async function startStandInServer(
  onClient?: (protocol: BackendName | null) => void,
  onMasterName?: (name: string) => void,
): Promise<Endpoint> {
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', (data: Buffer) => onClient?.(protocolOf(data)));
    socket.on('data', (data: Buffer) => {
      const text = data.toString('latin1');
      const masterName = masterQuestion.exec(text)?.[1];
      if (masterName !== undefined) onMasterName?.(masterName);
      const commands = [...text.toUpperCase().matchAll(/\*\d+\r\n\$\d+\r\n(\w+)(?:\r\n\$\d+\r\n([\w-]+))?/g)];
      socket.write(
        commands.map(([, name, subcommand]) => answerTo(name, subcommand, String(socket.localPort))).join(''),
      );
    });
  });
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(0, '127.0.0.1', resolve));
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port, tls: false };
}
