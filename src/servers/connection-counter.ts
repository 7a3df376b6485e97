/**
 * Counts the client connections of each lock. Locks that take turns share their servers and stay connected, so a
 * connection belongs to the lock in whose turn it appeared.
 */
import { after } from '../base/clock.js';
import { Fleet } from './fleet.js';

/** A server that needs longer, in ms, is left out of a count. */
const replyLimitMs = 250;

export class ConnectionCounter {
  /** Separate connections to the servers, so that a timeout here cannot close one that a fault is using. */
  readonly #fleet: Fleet;
  /** For each server, the lock of each open connection. */
  readonly #owners: Map<string, string>[];
  #lock = '';

  constructor({ members, adminCommands }: Fleet) {
    this.#fleet = new Fleet(members, [], adminCommands);
    this.#owners = members.map(() => new Map());
  }

  /** Attributes all connections that appear from now on to `lock`. */
  async beginTurn(lock: string): Promise<void> {
    if (lock === this.#lock) return;
    await this.count();
    this.#lock = lock;
  }

  /** Returns the most connections that the current lock has to one server. Null if no server lists them. */
  async count(): Promise<number | null> {
    const lock = this.#lock;
    const lists = await Promise.all(this.#fleet.members.map((_, server) => this.#idsOn(server)));
    const counts = lists.flatMap((ids, server) => {
      if (ids === null) return [];
      const known = this.#owners[server];
      this.#owners[server] = new Map(ids.map((id) => [id, known.get(id) ?? lock]));
      return [...this.#owners[server].values()].filter((owner) => owner === lock).length;
    });
    return counts.length === 0 ? null : Math.max(...counts);
  }

  close(): void {
    this.#fleet.close();
  }

  #idsOn(server: number): Promise<readonly string[] | null> {
    const {
      adminCommands: { clientIds },
      members,
    } = this.#fleet;
    if (clientIds === undefined) return Promise.resolve(null);
    return new Promise((resolve) => {
      const stopTimer = after(replyLimitMs, () => resolve(null));
      void this.#fleet
        .admin(members[server])
        .then(clientIds)
        .catch(() => null)
        .then(resolve)
        .finally(stopTimer);
    });
  }
}
