/**
 * A TCP proxy between clients and one server. It simulates network faults by delaying, holding or dropping
 * data.
 */
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { after } from '../../base/clock.js';
import { seededRandom, type Random } from '../../base/random.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { LockbenchError, type Endpoint } from '../../contract/index.js';
import { Connection } from './connection.js';
import { clearState, repliesOf, requestsOf, type ProxyState, ProxyDirection, type Latency } from './state.js';

/**
 * Maximum number of open connections. It is large, because clients reconnect again and again during a network
 * partition.
 */
const maxConnections = 4096;

const redialMs = 100;

export interface ProxySettings {
  /**
   * How often to connect again if the server refuses. A proxy accepts every connection, so a caller that would repeat a
   * refused one cannot do that itself. Default: 0
   */
  readonly redials?: number;
  /** Latency that always applies. The delays of faults are added to this latency. */
  readonly permanent?: Partial<Latency>;
  /** Random numbers for the jitter, which is a random delay. Default: the same numbers in every run. */
  readonly random?: Random;
  /** The timer that implements the network delays. Default: a Node.js timer */
  readonly timer?: ProxyDirection['timer'];
}

export class TcpProxy {
  /** Address to which clients connect. Also contains the login data of the server. */
  readonly endpoint: NodeEndpoint;
  readonly #connections = new Set<Connection>();
  readonly #requests: ProxyDirection;
  readonly #replies: ProxyDirection;
  #state: ProxyState = clearState;
  #upstream: Endpoint;
  #ended = 0;
  readonly #redials: number;
  /** Callers whose server has not accepted yet. */
  readonly #dialling = new Set<Socket>();

  constructor(
    private readonly server: Server,
    upstream: NodeEndpoint,
    { permanent = {}, random = seededRandom(0, 'relay'), timer, redials = 0 }: ProxySettings,
  ) {
    const { port } = server.address() as AddressInfo;
    this.endpoint = { ...upstream, host: '127.0.0.1', port };
    this.#redials = redials;
    this.#upstream = upstream;
    const latency = { delayMs: 0, jitterMs: 0, ...permanent };
    this.#requests = new ProxyDirection(latency, random, timer);
    this.#replies = new ProxyDirection(latency, random, timer);
    server.on('connection', (client: Socket) => this.accept(client));
  }

  /**
   * Changes how the proxy treats traffic. A setting that drops or holds data also affects buffered data. A new delay
   * affects only new data.
   */
  set(change: Partial<ProxyState>): void {
    this.#state = { ...this.#state, ...change };
    this.#requests.state = requestsOf(this.#state);
    this.#replies.state = repliesOf(this.#state);
    for (const connection of this.#connections) connection.changed();
  }

  /** Replaces the latency that always applies. */
  setPermanentDelay(delayMs: number, timer: ProxyDirection['timer']): void {
    for (const direction of [this.#requests, this.#replies])
      Object.assign(direction, { permanent: { delayMs, jitterMs: 0 }, timer });
  }

  cut(): void {
    this.#ended += this.#connections.size;
    for (const connection of this.#connections) connection.cut();
  }

  /**
   * Closes all connections with a TCP reset (RST).
   * @param midReply If true, each connection first waits for its next reply and forwards half of it.
   */
  reset(midReply = false): void {
    if (!midReply) this.#ended += this.#connections.size;
    for (const connection of this.#connections) {
      if (midReply) connection.resetMidReply();
      else connection.reset();
    }
  }

  /** See `FaultLink.passOneReply`. */
  passOneReply(): boolean {
    return [...this.#connections].map((connection) => connection.passOneReply()).includes(true);
  }

  moveTo(upstream: Endpoint, oldConnections?: 'keep'): void {
    refuseTls(upstream);
    this.#upstream = upstream;
    if (oldConnections === 'keep') return;
    for (const connection of this.#connections) connection.cut();
  }

  /** Returns the number of data chunks and connections that faults have affected since the last call. */
  touched(): number {
    const count = this.#ended + this.#requests.touched + this.#replies.touched;
    this.#ended = this.#requests.touched = this.#replies.touched = 0;
    return count;
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.server.close(resolve));
    for (const client of this.#dialling) client.destroy();
    for (const connection of this.#connections) connection.cut();
    await closed;
  }

  accept(client: Socket): void {
    if (this.#state.refuse || this.#connections.size >= maxConnections) {
      client.destroy();
      return;
    }
    this.#dial(client, this.#redials);
  }

  #dial(client: Socket, redials: number): void {
    const server = connect({ host: this.#upstream.host, port: this.#upstream.port, noDelay: true });
    const join = (): void => {
      this.#dialling.delete(client);
      const directions = { requests: this.#requests, replies: this.#replies };
      if (client.destroyed) server.on('error', () => {}).destroy();
      else this.#connections.add(new Connection(client, server, directions, (one) => this.#connections.delete(one)));
    };
    if (redials === 0) return join();
    const again = (): void => void after(redialMs, () => this.#dial(client, client.destroyed ? 0 : redials - 1));
    this.#dialling.add(client.on('error', () => {}));
    server.once('error', again).once('connect', () => (server.off('error', again), join()));
  }
}

export async function startProxy(upstream: NodeEndpoint, settings: ProxySettings = {}): Promise<TcpProxy> {
  refuseTls(upstream);
  // By default, Node.js closes its side as soon as the client closes the connection. `allowHalfOpen` prevents this,
  // because the client must get no response during a simulated network partition.
  const server = createServer({ allowHalfOpen: true });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(0, '127.0.0.1', resolve);
  });
  return new TcpProxy(server, upstream, settings);
}

export function refuseTls({ host, port, tls }: Endpoint): void {
  if (!tls) return;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `lockbench cannot delay or interrupt the connections to ${host}:${port}, because they use TLS`,
    'Use an address without TLS, such as redis:// instead of rediss://, or a fault that does not change the network.',
  );
}
