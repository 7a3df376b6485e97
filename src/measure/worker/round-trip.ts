/** Measures the time to open a TCP connection, which is one round trip. It works with all kinds of servers. */
import { connect } from 'node:net';
import { nowNs } from '../../base/clock.js';
import type { Endpoint } from '../../contract/index.js';

const samples = 20;
const limitMs = 2000;

export function addressOf({ host, port }: Endpoint): string {
  return `${host}:${port}`;
}

/** Returns the shortest of several round trips. Null if the server did not accept a connection. */
export async function roundTripUs(endpoint: Endpoint): Promise<number | null> {
  const times: number[] = [];
  for (let i = 0; i < samples; i += 1) {
    const us = await connectUs(endpoint);
    if (us === null) return null;
    times.push(us);
  }
  return Math.min(...times);
}

/** Returns null if the server does not accept the connection. */
export function connectUs({ host, port }: Endpoint): Promise<number | null> {
  return new Promise((resolve) => {
    const startNs = nowNs();
    const socket = connect({ host, port, timeout: limitMs });
    const end = (us: number | null): void => {
      socket.destroy();
      resolve(us);
    };
    socket.on('timeout', () => end(null));
    socket.on('connect', () => end((nowNs() - startNs) / 1000));
    socket.on('error', () => end(null));
  });
}
