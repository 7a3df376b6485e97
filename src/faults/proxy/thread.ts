/**
 * Runs the TCP proxies between clients and servers in a separate thread. In the main thread, other work would
 * delay the traffic.
 */
import { Worker } from 'node:worker_threads';
import { fromErrorData } from '../../contract/errors.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { LockbenchError, type Endpoint, type FaultLink, type LinkState, type ErrorData } from '../../contract/index.js';
import { refuseTls, type ProxySettings } from './proxy.js';
import type { SwitchRule } from './switch.js';

export interface Route extends Pick<ProxySettings, 'redials'> {
  /** Unique name, such as "worker 0 to master 3". The name is also part of the seed for the random delays. */
  readonly name: string;
  readonly upstream: NodeEndpoint;
  /** Initial settings of the proxy. The initial delay is permanent, and faults add their delays to it. */
  readonly initial?: Partial<LinkState>;
}

export interface ProxyLink extends FaultLink {
  /** Address to which clients connect. It stays the same if `moveTo` selects another server. */
  readonly endpoint: NodeEndpoint;
  /** Forwards new connections to the server `upstream`. Default: closes the old connections */
  moveTo(upstream: NodeEndpoint, oldConnections?: 'keep'): Promise<void>;
  /** Replaces the permanent delay. */
  setRoundTrip(ms: number): Promise<void>;
}

interface PendingRequest {
  resolve(answer: Answer): void;
  reject(error: LockbenchError): void;
}

/** Starts the proxy thread, and waits until it is ready. Rejects with WORKER_LOST if the thread does not start. */
export function openProxyThread(): Promise<ProxyThread> {
  return new Promise((resolve, reject) => {
    const thread = new ProxyThread(() => resolve(thread), reject);
  });
}

export class ProxyThread {
  readonly #worker = new Worker(new URL('./entry.js', import.meta.url));
  readonly #pending = new Map<number, PendingRequest>();
  #lastId = 0;
  /** The reason why the thread has ended. All later requests fail with this error. Null while the thread is running. */
  #end: LockbenchError | null = null;

  /** Do not use this constructor directly. Call `openProxyThread`, which also waits until the thread is ready. */
  constructor(onReady: () => void, onLost: (error: LockbenchError) => void) {
    const lost = (reason: string, cause?: unknown): void => {
      this.#end ??= new LockbenchError('WORKER_LOST', `the proxy thread ${reason}`, '', { cause });
      for (const { reject } of this.#pending.values()) reject(this.#end);
      this.#pending.clear();
      onLost(this.#end);
    };
    this.#worker.on('message', (message: FromProxies) => {
      if (message.kind === 'ready') onReady();
      else this.#settle(message);
    });
    this.#worker.on('error', (error: Error) => lost(`failed: ${error.name}: ${error.message}`, error));
    this.#worker.on('exit', (code) => lost(`exited with code ${code}`));
  }

  /**
   * Starts one TCP proxy for each route, and returns the proxies in the same order. Rejects with BAD_ARGUMENT if a
   * server uses TLS.
   */
  async open(routes: readonly Route[], seed: number): Promise<ProxyLink[]> {
    for (const { upstream } of routes) refuseTls(upstream);
    const answer = await this.#request({
      kind: 'open',
      routes: routes.map(({ name, upstream, initial = {}, redials = 0 }) => ({
        name,
        upstream: addressOf(upstream),
        initial,
        redials,
      })),
      seed,
    });
    const links = answer.kind === 'opened' ? answer.links : [];
    return links.map(({ link, port }, i) => this.#link(routes[i], link, port));
  }

  /** Returns the address of a new switch. It refuses connections until `route` has given it a rule. */
  async openSwitch(): Promise<Endpoint> {
    const answer = await this.#request({ kind: 'open switch' });
    return { host: '127.0.0.1', port: answer.kind === 'listening' ? answer.port : 0, tls: false };
  }

  async route({ port }: Endpoint, rule: SwitchRule<ProxyLink>): Promise<void> {
    const routes = rule.routes.map(([mark, { endpoint }]) => [mark, endpoint.port] as const);
    await this.#request({ kind: 'route', port, rule: { ...rule, routes, fallback: rule.fallback.endpoint.port } });
  }

  async close(): Promise<void> {
    this.#end ??= new LockbenchError('WORKER_LOST', 'the proxy thread has already exited');
    await this.#worker.terminate();
  }

  #link({ name, upstream }: Route, link: number, port: number): ProxyLink {
    return {
      name,
      endpoint: { ...upstream, host: '127.0.0.1', port },
      set: async (state) => {
        await this.#request({ kind: 'set', link, state });
      },
      reset: async (midReply = false) => {
        await this.#request({ kind: 'reset', link, midReply });
      },
      moveTo: async (to, oldConnections) => {
        await this.#request({ kind: 'move', link, upstream: addressOf(to), oldConnections });
      },
      setRoundTrip: async (roundTripMs) => {
        await this.#request({ kind: 'distance', link, roundTripMs });
      },
      passOneReply: async () => {
        const answer = await this.#request({ kind: 'pass one', link });
        return answer.kind === 'passed' && answer.hasPassed;
      },
      touched: async () => {
        const answer = await this.#request({ kind: 'touched', link });
        return answer.kind === 'touched' ? answer.count : 0;
      },
    };
  }

  #request(question: ProxyRequest): Promise<Answer> {
    return new Promise((resolve, reject) => {
      if (this.#end !== null) {
        reject(this.#end);
        return;
      }
      const id = (this.#lastId += 1);
      this.#pending.set(id, { resolve, reject });
      const message: ToProxies = { ...question, id };
      this.#worker.postMessage(message);
    });
  }

  #settle(message: Exclude<FromProxies, { readonly kind: 'ready' }>): void {
    const pending = this.#pending.get(message.id);
    this.#pending.delete(message.id);
    if (message.kind === 'answer') pending?.resolve(message.answer);
    else pending?.reject(fromErrorData(message.error));
  }
}

function addressOf({ host, port, tls }: Endpoint): Endpoint {
  return { host, port, tls };
}

export interface ProxyRoute {
  readonly redials: number;
  readonly name: string;
  readonly upstream: Endpoint;
  /** Initial settings of the proxy. The initial delay applies even without a fault. */
  readonly initial: Partial<LinkState>;
}

/**
 * A request to the thread that runs the TCP proxies. The field `link` is the index of a proxy, in order of creation.
 */
export type ProxyRequest =
  | { readonly kind: 'open'; readonly routes: readonly ProxyRoute[]; readonly seed: number }
  | { readonly kind: 'set'; readonly link: number; readonly state: Partial<LinkState> }
  | { readonly kind: 'reset'; readonly link: number; readonly midReply: boolean }
  | {
      readonly kind: 'move';
      readonly link: number;
      readonly oldConnections: 'keep' | undefined;
      readonly upstream: Endpoint;
    }
  | { readonly kind: 'distance'; readonly link: number; readonly roundTripMs: number }
  | { readonly kind: 'open switch' }
  /** The rule names the proxies by their ports. */
  | { readonly kind: 'route'; readonly port: number; readonly rule: SwitchRule<number> }
  | { readonly kind: 'pass one' | 'touched'; readonly link: number };

export type ToProxies = ProxyRequest & { readonly id: number };

export type Answer =
  | { readonly kind: 'opened'; readonly links: readonly { readonly link: number; readonly port: number }[] }
  | { readonly kind: 'done' }
  | { readonly kind: 'listening'; readonly port: number }
  | { readonly kind: 'passed'; readonly hasPassed: boolean }
  | { readonly kind: 'touched'; readonly count: number };

export type FromProxies =
  | { readonly kind: 'ready' }
  | { readonly kind: 'answer'; readonly id: number; readonly answer: Answer }
  | { readonly kind: 'failed'; readonly id: number; readonly error: ErrorData };
