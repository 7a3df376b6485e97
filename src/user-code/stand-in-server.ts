/** A stub server. While lockbench inspects a user's lock, the lock connects to this stub instead of a real server. */
import { createServer, type AddressInfo } from 'node:net';
import type { BackendName, Endpoint } from '../contract/index.js';
import { protocolOf } from './connections.js';

export const standInMasterName = 'lockbench';
const lockCommand = /^(EVAL|EVALSHA|FCALL|SETNX)$/;
const masterQuestion = /\nsentinel\r\n\$\d+\r\n[\w-]+\r\n\$\d+\r\n(.*)\r/i;

/** Returns a minimal reply that a Redis client accepts as success. */
function answerTo(command: string, subcommand: string, port: string): string {
  // As a sentinel, the stub names itself as the primary.
  if (subcommand === 'GET-MASTER-ADDR-BY-NAME') return `*2\r\n$9\r\n127.0.0.1\r\n$${port.length}\r\n${port}\r\n`;
  return command === 'HELLO' ? '%0\r\n' : '+OK\r\n';
}

interface StandInOptions {
  /** If true, scripts and SETNX get the reply 1, which most locks take for a grant. Default: false */
  readonly grantsLocks?: boolean;
  /** Receives the protocol of each new connection, or null if the protocol is unknown. */
  readonly onClient?: (protocol: BackendName | null) => void;
  /** Receives the name of each primary about which a client of Redis Sentinel asks. */
  readonly onMasterName?: (name: string) => void;
  /** Receives the names of the commands that have arrived together, in upper case, and their whole text. */
  readonly onCommands?: (names: readonly string[], text: string) => void;
}

/**
 * Starts a stub server on a free local port. It runs until the process ends. It replies OK to Redis commands, and does
 * not reply to other protocols.
 */
export async function startStandInServer(options: StandInOptions = {}): Promise<Endpoint> {
  const { grantsLocks = false, onClient, onMasterName, onCommands } = options;
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', (data: Buffer) => onClient?.(protocolOf(data)));
    socket.on('data', (data: Buffer) => {
      const text = data.toString('latin1');
      const masterName = masterQuestion.exec(text)?.[1];
      if (masterName !== undefined) onMasterName?.(masterName);
      const commands = [...text.toUpperCase().matchAll(/\*\d+\r\n\$\d+\r\n(\w+)(?:\r\n\$\d+\r\n([\w-]+))?/g)];
      onCommands?.(
        commands.map(([, name]) => name),
        text,
      );
      socket.write(
        commands
          .map(([, name, subcommand]) =>
            grantsLocks && lockCommand.test(name) ? ':1\r\n' : answerTo(name, subcommand, String(socket.localPort)),
          )
          .join(''),
      );
    });
  });
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(0, '127.0.0.1', resolve));
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port, tls: false };
}
