/**
 * Connects the servers of a ZooKeeper cluster through TCP proxies (relays), so that a fault can isolate one server. The
 * proxies must start before the servers, because each server reads the addresses of its peers only once.
 */
import type { FaultLink } from '../../contract/index.js';
import type { RelayPeers } from '../../backends/open-servers.js';
import { openRelayThread, type RelayThread } from '../relay/thread.js';

interface PeerLink {
  readonly servers: readonly [from: number, to: number];
  readonly link: FaultLink;
}

/** A fixed seed is enough, because the proxies between servers add no random delays. */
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
