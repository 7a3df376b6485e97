import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import type { Endpoint } from '../../contract/index.js';

export interface TestSocket {
  readonly heard: string;
  /**
   * How the other side closed the connection: normally (`end`) or with a TCP reset (`reset`). Null while the connection
   * is open.
   */
  readonly ended: 'end' | 'reset' | null;
  say(text: string): void;
  hangUp(): void;
  reset(): void;
}

export interface Peer {
  readonly endpoint: Endpoint;
  readonly callers: readonly TestSocket[];
  close(): Promise<void>;
}

/**
 * Starts a TCP server for tests. `silent`: the server sends nothing. `echo`: the server sends back all data that it
 * receives.
 */
export async function startPeer(manner: 'silent' | 'echo' = 'silent'): Promise<Peer> {
  const callers: TestSocket[] = [];
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    callers.push(partyOf(socket));
    if (manner === 'echo') socket.on('data', (bytes) => socket.write(bytes));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    endpoint: { host: '127.0.0.1', port, tls: false },
    callers,
    close: async () => {
      const closed = new Promise((resolve) => server.close(resolve));
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}

export async function call({ host, port }: Endpoint): Promise<TestSocket> {
  const socket = connect({ host, port, noDelay: true });
  const party = partyOf(socket);
  await new Promise<void>((resolve, reject) => {
    socket.once('connect', resolve);
    socket.once('error', reject);
  });
  return party;
}

export async function listens(endpoint: Endpoint): Promise<boolean> {
  const found = await call(endpoint).catch(() => null);
  found?.hangUp();
  return found !== null;
}

function partyOf(socket: Socket): TestSocket {
  let heard = '';
  let ended: TestSocket['ended'] = null;
  socket.on('data', (bytes) => (heard += String(bytes)));
  socket.on('end', () => (ended ??= 'end'));
  socket.on('error', () => (ended ??= 'reset'));
  return {
    get heard() {
      return heard;
    },
    get ended() {
      return ended;
    },
    say: (text) => void socket.write(text),
    hangUp: () => socket.destroySoon(),
    reset: () => void socket.resetAndDestroy(),
  };
}
