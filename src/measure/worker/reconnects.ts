/** Counts the connections that a lock opens in place of closed ones. A pool that only grows has none. */
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { addressOf, watchConnections } from '../../user-code/connections.js';

export class Reconnects {
  count = 0;
  /** Number of closed connections that no new one has replaced yet. */
  #closed = 0;

  /** Watches all new connections of this thread to `endpoints`. */
  constructor(endpoints: readonly NodeEndpoint[]) {
    const addresses = new Set(endpoints.map(addressOf));
    watchConnections((address, socket) => {
      if (!addresses.has(address)) return true;
      socket.once('connect', () => {
        this.#opened();
        socket.once('close', () => (this.#closed += 1));
      });
      return true;
    });
  }

  #opened(): void {
    if (this.#closed === 0) return;
    this.#closed -= 1;
    this.count += 1;
  }
}
