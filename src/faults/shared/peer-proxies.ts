/**
 * Connects the servers of one design through TCP proxies, so that zones can delay their connections and
 * faults can cut them. The proxies must start before the servers, because a server reads the addresses of its peers
 * only once.
 */
import type { Endpoint, FaultLink, Topology } from '../../contract/index.js';
import type { Callers, Peers } from '../../backends/open-servers.js';
import { betweenZonesMs, zonesOf } from '../../rules/zones.js';
import { openProxyThread, type ProxyLink, type ProxyThread } from '../proxy/thread.js';

/** A caller that is not one of the servers, or that does not say which one it is. */
type Caller = number | 'client' | 'unknown';

interface PeerLink {
  readonly from: Caller;
  readonly to: number;
  readonly link: ProxyLink;
}

/** A fixed seed is enough, because the proxies between servers add no random delays. */
const seed = 0;

export class PeerProxies implements Peers {
  readonly hasZones: boolean;
  /** The address that each server announces. Empty unless the servers use `share`. */
  shared: readonly Endpoint[] = [];
  readonly #links: PeerLink[] = [];
  #thread: Promise<ProxyThread> | null = null;

  constructor(private readonly zonesMs: readonly number[] = []) {
    this.hasZones = zonesMs.length > 0;
  }

  async relay(from: number, to: number, upstream: Endpoint, redials: number): Promise<Endpoint> {
    return (await this.#open(from, to, upstream, redials)).endpoint;
  }

  async proxyPairs(upstreams: readonly Endpoint[], encode: (address: Endpoint) => string): Promise<Endpoint[][]> {
    const thread = await this.#started();
    const addresses = await Promise.all(
      upstreams.map((own, from) =>
        Promise.all(upstreams.map(async (_, to) => (from === to ? own : await thread.openSwitch()))),
      ),
    );
    for (const [from, own] of upstreams.entries())
      for (const [to, upstream] of upstreams.entries())
        if (from !== to)
          await thread.route(addresses[from][to], {
            reads: 'first message',
            routes: [],
            fallback: await this.#open(from, to, upstream),
            replace: [encode(own), encode(addresses[to][from])],
          });
    return addresses;
  }

  async share(upstreams: readonly Endpoint[], { by, markOf }: Callers): Promise<readonly Endpoint[]> {
    const thread = await this.#started();
    const isHttp = by === 'HTTP header';
    this.shared = await Promise.all(upstreams.map(() => thread.openSwitch()));
    const marks = this.shared.map((address, server) => markOf(server, address) + (isHttp ? '\r\n' : ''));
    for (const [to, upstream] of upstreams.entries())
      await thread.route(this.shared[to], {
        reads: isHttp ? 'first message' : by,
        routes: await Promise.all(
          marks.map(async (mark, from) => [mark, await this.#open(from, to, upstream)] as const),
        ),
        fallback: await this.#open(isHttp ? 'unknown' : 'client', to, upstream),
        // Otherwise, a later request with a mark could use this connection, and get the wrong delay.
        replace: ['\r\n\r\n', '\r\nConnection: close\r\n\r\n'],
      });
    return this.shared;
  }

  /** Delays the connections. Call it when the servers are ready, because they start faster without a delay. */
  async spreadOverZones(topology: Topology): Promise<void> {
    const { zonesMs } = this;
    if (!this.hasZones) return;
    const zones = zonesOf(topology, zonesMs.length);
    const roundTripMs = (from: Caller, to: number): number => {
      if (from === 'client') return zonesMs[zones[to]];
      const callers = from === 'unknown' ? zones : [zones[from]];
      return Math.max(...callers.map((zone) => betweenZonesMs(zonesMs, zone, zones[to])));
    };
    await Promise.all(this.#links.map(({ from, to, link }) => link.setRoundTrip(roundTripMs(from, to))));
  }

  linksOf(server: number): readonly FaultLink[] {
    return this.#links.flatMap(({ from, to, link }) => (from === server || to === server ? link : []));
  }

  /** Returns the proxies to the first server as one. Default of `caller`: all servers, but no client */
  linkToFirst(caller?: number): FaultLink {
    const isCaller = (from: Caller): boolean => (caller === undefined ? from !== 'client' : from === caller);
    const links = this.#links.flatMap(({ from, to, link }) => (to === 0 && isCaller(from) ? link : []));
    const each = async <T>(step: (link: FaultLink) => Promise<T>): Promise<T[]> => Promise.all(links.map(step));
    return {
      name: links[0].name,
      set: (state) => each((link) => link.set(state)).then(() => {}),
      reset: (midReply) => each((link) => link.reset(midReply)).then(() => {}),
      passOneReply: async () => (await each((link) => link.passOneReply())).includes(true),
      touched: async () => (await each((link) => link.touched())).reduce((sum, count) => sum + count, 0),
    };
  }

  async reset(): Promise<void> {
    await Promise.all(this.#links.map(({ link }) => link.reset()));
  }

  async close(): Promise<void> {
    await (await this.#thread)?.close();
  }

  #started(): Promise<ProxyThread> {
    return (this.#thread ??= openProxyThread());
  }

  async #open(from: Caller, to: number, upstream: Endpoint, redials = 0): Promise<ProxyLink> {
    const [link] = await (
      await this.#started()
    ).open([{ name: `server ${from} to server ${to}`, upstream, redials }], seed);
    this.#links.push({ from, to, link });
    return link;
  }
}
