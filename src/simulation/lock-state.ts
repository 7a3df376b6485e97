/** Reads from the servers how long a lock is taken. */
import type { Network } from './network.js';
import type { StoredKey } from './server-link.js';
import type { VirtualTime } from './virtual-time.js';

/** Returns the smallest number of servers that is more than half of them. */
export function majorityOf(servers: number): number {
  return Math.floor(servers / 2) + 1;
}

/** Tolerance in ms between the expiry of a key on the server and the moment at which a client learns about it. */
export const marginMs = 3;

export function keysOn(servers: readonly Network[]): readonly StoredKey[] {
  return servers.flatMap((server) => server.keys());
}

export class LockState {
  constructor(
    private readonly time: VirtualTime,
    /** The servers that decide about the lock. Replicas do not. */
    readonly servers: readonly Network[],
    /** The key in which the lock is stored. Null if there is none. */
    readonly key: string | null,
  ) {}

  /**
   * Returns when another client can get the lock, in virtual time. With several servers, this is when a majority of them has
   * forgotten it. Infinity if the lock never expires.
   */
  endMs(): number {
    const leftMs = this.#leftMs().toSorted((a, b) => a - b);
    return this.time.nowMs + leftMs[majorityOf(this.servers.length) - 1]!;
  }

  /** Returns when the first of the servers that have the lock forgets it. Infinity if none of them ever does. */
  firstEndMs(): number {
    return this.time.nowMs + Math.min(...this.#leftMs().filter((ms) => ms > 0));
  }

  /** Returns when one server forgets the lock. */
  endOn(server: Network): number {
    return this.time.nowMs + server.leftMs(this.key);
  }

  /** Returns the numbers of the servers that have the lock. The first one is 1. */
  places(): readonly number[] {
    return this.#leftMs().flatMap((ms, index) => (ms > 0 ? [index + 1] : []));
  }

  #leftMs(): number[] {
    return this.servers.map((server) => server.leftMs(this.key));
  }
}
