/**
 * Connects the servers of a ZooKeeper cluster through relays, so that a fault can separate one server from the others.
 * The relays must run before the servers start, because each server reads the addresses of the others only once.
 */
import type { FaultLink } from '../../contract/index.js';
import type { RelayPeers } from '../../backends/open-servers.js';
import { openRelayThread, type RelayThread } from '../relay/thread.js';

interface PeerLink {
  readonly servers: readonly [from: number, to: number];
  readonly link: FaultLink;
}

/** The relays add no random delays, so every run can use the same seed. */
const seed = 0;

export class PeerRelays {
  readonly #links: PeerLink[] = [];

  private constructor(private readonly thread: RelayThread) {}

  static async open(): Promise<PeerRelays> {
    return new PeerRelays(await openRelayThread());
  }

  readonly relay: RelayPeers = async (from, to, upstream) => {
    const [link] = await this.thread.open([{ name: `server ${from} to server ${to}`, upstream }], seed);
    this.#links.push({ servers: [from, to], link });
    return link.endpoint;
  };

  linksOf(server: number): readonly FaultLink[] {
    return this.#links.flatMap(({ servers, link }) => (servers.includes(server) ? link : []));
  }

  close(): Promise<void> {
    return this.thread.close();
  }
}
