import { createServer } from 'node:net';
import { freshSeed } from '../base/random.js';
import { LockbenchError, type Endpoint } from '../contract/index.js';

const host = '127.0.0.1';
const portAttempts = 20;

// Uses the ports from 10000 to 29999, because the operating system may use higher ports for outgoing connections.
const lowestPort = 10_000;
const portCount = 20_000;
let portsTaken = freshSeed() % portCount;

export function nextPort(): number {
  portsTaken = (portsTaken + 1) % portCount;
  return lowestPort + portsTaken;
}

/** Returns a free address for a server whose peers must know it before it starts. */
export async function freeAddress(): Promise<Endpoint> {
  for (let attempt = 0; attempt < portAttempts; attempt += 1) {
    const port = nextPort();
    if (await canListen(host, port)) return { host, port, tls: false };
  }
  throw new LockbenchError('SERVER_FAILED', `lockbench found no free port. It tried ${portAttempts} ports on ${host}`);
}

export function canListen(address: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ port, host: address, exclusive: true }, () => server.close(() => resolve(true)));
  });
}
