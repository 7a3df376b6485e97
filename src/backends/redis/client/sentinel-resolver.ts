/**
 * Finds the current primary by asking all sentinels every 100 ms. The most frequent answer is used, because a single
 * sentinel may have outdated information. Source: Redis documentation, "Guidelines for Redis clients with support for
 * Redis Sentinel"
 */
import { after } from '../../../base/clock.js';
import type { Command, RedisConnection, Reply } from '../../../contract/index.js';
import type { NodeEndpoint, SentinelRole } from '../../../servers/endpoint.js';
import { PersistentConnection, type LinkSettings } from './link.js';
import { RoundMeter } from '../../shared/client.js';
import { fixedAddress, type RoleAddress } from './handshake.js';

const pollMs = 100;
const queryTimeoutMs = 250;

export class SentinelResolver implements RoleAddress {
  readonly name: string;
  readonly mustBeMaster = true;
  readonly #links: readonly PersistentConnection[];
  readonly #listeners = new Set<() => void>();
  readonly #addressQuery: Command;
  #node: number | null = null;
  #stopTimer: () => void = () => {};
  #closed = false;

  constructor(
    private readonly role: SentinelRole,
    private readonly endpoints: readonly NodeEndpoint[],
    { connectRaw, connectTimeoutMs }: Pick<LinkSettings, 'connectRaw' | 'connectTimeoutMs'>,
  ) {
    this.name = `the primary of ${role.masterName}`;
    this.#addressQuery = { name: 'SENTINEL', args: ['GET-MASTER-ADDR-BY-NAME', role.masterName] };
    // Sentinel queries use a separate counter, so that they are not reported as commands of the measured lock.
    const meter = new RoundMeter();
    this.#links = role.sentinels.map(
      (sentinel) =>
        new PersistentConnection(
          { connectRaw, at: fixedAddress(sentinel), connectTimeoutMs, scripts: [], meter, reconnect: true },
          {},
        ),
    );
    this.#poll();
  }

  now(): NodeEndpoint | null {
    return this.#node === null ? null : (this.endpoints[this.#node] ?? null);
  }

  serverIndex(): number | null {
    return this.#node;
  }

  onMove(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  close(): void {
    this.#closed = true;
    this.#stopTimer();
    this.#listeners.clear();
    for (const link of this.#links) link.close();
  }

  #poll(): void {
    void Promise.all(this.#links.map(({ lane }) => this.#askOne(lane))).then((answers) => {
      if (this.#closed) return;
      const node = mostFrequentNode(answers, this.#node);
      if (node !== null && node !== this.#node) this.#move(node);
      this.#stopTimer = after(pollMs, () => this.#poll());
    });
  }

  /**
   * Asks one sentinel for the primary, and returns the primary's index in the list of servers. Returns null if the
   * sentinel does not answer, or names an unknown server.
   */
  #askOne(lane: RedisConnection): Promise<number | null> {
    return new Promise((resolve) => {
      lane.send(
        this.#addressQuery,
        Math.max(queryTimeoutMs, 2 * (this.endpoints[0].farthestZoneMs ?? 0)),
        0,
        (_, failure, reply) => {
          resolve(failure === null ? nodeAt(this.role, reply) : null);
        },
      );
    });
  }

  #move(node: number): void {
    this.#node = node;
    // Iterates over a copy, because a listener may add another listener.
    for (const listener of Array.from(this.#listeners)) listener();
  }
}

function nodeAt({ addresses }: SentinelRole, reply: Reply): number | null {
  if (!Array.isArray(reply)) return null;
  const [host, port] = reply as readonly Reply[];
  return addresses.find((place) => place.host === host && place.port === Number(port))?.node ?? null;
}

/**
 * Returns the server that most sentinels name as the primary. If several servers are named equally often, prefers the
 * current one.
 */
export function mostFrequentNode(answers: readonly (number | null)[], current: number | null): number | null {
  const votes = new Map<number, number>();
  for (const node of answers) if (node !== null) votes.set(node, (votes.get(node) ?? 0) + 1);
  const most = Math.max(0, ...votes.values());
  const leading = [...votes].filter(([, count]) => count === most).map(([node]) => node);
  return leading.length === 0 || (current !== null && leading.includes(current)) ? current : leading[0]!;
}
