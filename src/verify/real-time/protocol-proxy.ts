/**
 * A TCP proxy between one client process and one server. It reports each request to the running test, and delays, drops
 * or fails the request to inject a fault.
 */
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { after, nowMs } from '../../base/clock.js';
import type { BackendName } from '../../contract/index.js';
import { KnownScripts } from '../virtual-time/known-scripts.js';
import type { Request } from '../test-cases/history.js';
import type { StageListener } from '../test-cases/stage.js';
import { conversations } from '../../backends/conversations.js';
import type { Conversation, WireReply, WireRequest } from '../../backends/shared/conversation.js';
import { postgresAnswer, postgresSent, redisSent, type Sent } from './proxied-requests.js';
import { loadSqlParser } from '../../base/sql/parse-sql.js';
import { CommandPlaces } from './command-places.js';

/** The place of a client process in one test case. */
export interface Role {
  readonly process: number;
  readonly listener: Pick<StageListener, 'arrives' | 'connects' | 'greeted'>;
  /** Prefix of all lock names in the test case. */
  readonly name: string;
}

/** Looks up the test case for a request. `words` is the text of the request, or null for a new connection. */
type RoleIn = (words: string | null) => Role | undefined;

interface Protocol {
  sent(requests: readonly WireRequest[], proxy: ProtocolProxy): readonly Sent[];
  answer(reply: WireReply): string;
}

/** The server types into whose requests the proxy can inject faults. */
export const protocols: Partial<Readonly<Record<BackendName, Protocol>>> = {
  redis: { sent: (requests, proxy) => redisSent(requests, () => proxy.scripts), answer: ({ bytes }) => bytes },
  postgres: { sent: (requests) => requests.map(postgresSent), answer: postgresAnswer },
};

/** Forwards data in order, and holds it back until the time `untilMs`. */
class Pipe {
  untilMs = 0;
  readonly #waiting: (() => void)[] = [];

  pass(send: () => void): void {
    if (this.#waiting.length === 0 && nowMs() >= this.untilMs) return send();
    if (this.#waiting.push(send) === 1) this.#flush();
  }

  #flush(): void {
    if (nowMs() < this.untilMs) return void after(this.untilMs - nowMs(), () => this.#flush());
    for (const send of this.#waiting.splice(0)) send();
  }
}

let links = 0;

class Link {
  readonly requests = new Pipe();
  readonly answers = new Pipe();
  readonly #number = (links += 1);
  /** Queue of the requests that are waiting for a reply. An entry is null if the request is not recorded. */
  readonly #open: (Request | null)[] = [];
  #isSilent = false;

  constructor(
    private readonly client: Socket,
    private readonly upstream: Socket,
    private readonly relay: ProtocolProxy,
    private readonly conversation: Conversation,
    private readonly protocol: Protocol,
  ) {
    for (const socket of [client, upstream])
      socket
        .setNoDelay()
        .setEncoding('latin1')
        .on('error', () => {});
    client.on('data', (bytes: string) => {
      for (const sent of protocol.sent(conversation.sent(bytes), relay)) if (!client.destroyed) this.#request(sent);
    });
    upstream.on('data', (bytes: string) => this.#answer(bytes));
    // Close the server connection only after all delayed commands have been forwarded.
    client.on('close', () => this.requests.pass(() => upstream.end()));
    upstream.on('close', () => this.answers.pass(() => client.end()));
  }

  break(): void {
    this.client.resetAndDestroy();
  }

  #request(sent: Sent): void {
    const { relay } = this;
    const role = sent.commands.length === 0 ? undefined : relay.roleIn(sent.commands.flat().join(' '));
    const { request = null, forMs = 0 } =
      role?.listener.arrives(
        role.process,
        relay.server,
        sent.commands.map((words) => words.map((word) => word.replaceAll(role.name, ''))),
        {
          client: null,
          connection: this.#number,
          // The report of the line can arrive after the request.
          get place() {
            return relay.places.of(sent.commands[0]);
          },
        },
        this.#isSilent ? 'go-silent' : undefined,
      ) ?? {};
    if (request?.fate === 'refuse' && sent.refused === null) request.fate = null;
    const fate = request?.fate;
    if (this.#isSilent) return;
    if (fate === 'lose-command') return this.break();
    if (fate === 'hold-command') this.requests.untilMs = nowMs() + forMs;
    if (fate === 'hold-answer') this.answers.untilMs = nowMs() + forMs;
    if (fate === 'go-silent') after(forMs, () => this.break());
    this.#isSilent = fate === 'go-silent' || fate === 'die';
    const bytes = fate === 'refuse' ? sent.refused! : sent.bytes;
    this.requests.pass(() => {
      this.#open.push(...Array<Request | null>(sent.replies).fill(request));
      this.upstream.write(bytes, 'latin1');
    });
  }

  #answer(bytes: string): void {
    const isLost = this.#open.some((request) => request?.fate === 'lose-answer');
    for (const reply of this.conversation.answered(bytes)) {
      if (reply.isNotification || this.#open.length === 0) continue;
      const [request, text, { isInTransaction }] = [this.#open.shift(), this.protocol.answer(reply), reply];
      if (request != null)
        Object.assign(request, { answers: [...request.answers, text], executedMs: nowMs(), isInTransaction });
      else this.relay.roleIn(null)?.listener.greeted?.(text);
    }
    if (isLost) this.break();
    else if (!this.#isSilent) this.answers.pass(() => this.client.write(bytes, 'latin1'));
  }
}

export class ProtocolProxy {
  readonly endpoint: NodeEndpoint;
  readonly places = new CommandPlaces();
  isUsed = false;
  /** The Lua scripts that this process has loaded since a simulated SCRIPT FLUSH. Null if there was no flush. */
  scripts: KnownScripts | null = null;
  readonly #links = new Set<Link>();

  private constructor(
    private readonly listening: Server,
    backend: BackendName,
    upstream: NodeEndpoint,
    readonly server: number,
    readonly roleIn: RoleIn,
  ) {
    this.endpoint = { ...upstream, host: '127.0.0.1', port: (listening.address() as AddressInfo).port };
    listening.on('connection', (client) => {
      const role = roleIn(null);
      this.isUsed = true;
      if (role?.listener.connects(role.process, server) === false)
        return void client.on('error', () => {}).resetAndDestroy();
      const socket = connect(upstream.port, upstream.host);
      const link = new Link(client, socket, this, conversations[backend]!(), protocols[backend]!);
      this.#links.add(link);
      client.on('close', () => this.#links.delete(link));
    });
  }

  static async open(
    backend: BackendName,
    upstream: NodeEndpoint,
    server: number,
    roleIn: RoleIn,
  ): Promise<ProtocolProxy> {
    if (backend === 'postgres') await loadSqlParser();
    const listening = createServer();
    await new Promise<void>((resolve, reject) => listening.once('error', reject).listen(0, '127.0.0.1', resolve));
    return new ProtocolProxy(listening, backend, upstream, server, roleIn);
  }

  holdAnswers(ms: number): void {
    for (const { answers } of this.#links) answers.untilMs = Math.max(answers.untilMs, nowMs() + ms);
  }

  forgetScripts(): void {
    this.scripts = new KnownScripts();
  }

  /** Breaks all client connections, and returns how many there were. */
  disconnect(): number {
    const open = [...this.#links];
    for (const link of open) link.break();
    return open.length;
  }

  close(): void {
    this.disconnect();
    this.listening.close();
  }
}
