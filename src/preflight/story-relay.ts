/** Stands between one real process and one server. It reports each request to a story, and holds, drops or refuses it. */
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import type { NodeEndpoint } from '../backends/shared/endpoint.js';
import { after, nowMs } from '../base/clock.js';
import { isGreeting } from '../simulation/command-kinds.js';
import { KnownScripts } from '../simulation/known-scripts.js';
import { refusal } from '../simulation/network.js';
import { endOfReply, readRequests, request, type Commands } from '../simulation/resp.js';
import type { Request } from '../stories/history.js';
import type { StageListener } from '../stories/stage.js';

/** The story that a process belongs to, and its number there. */
export interface Role {
  readonly process: number;
  readonly listener: Pick<StageListener, 'connects' | 'arrives'>;
}

/** Returns the story of a request, or of a new connection if `bytes` is null. */
type RoleIn = (bytes: string | null) => Role | undefined;

/** The server answers this with an error, and in the right order. */
const refusedCommand = request('EVAL', 'return redis.error_reply(ARGV[1])', 0, refusal.slice(1, -2));

/** Sends data in its order, but not before a given time. */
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

class Link {
  readonly requests = new Pipe();
  readonly answers = new Pipe();
  /** The requests without an answer, each with the number of its missing replies. 0 if the protocol is unknown. */
  readonly #open: { readonly request: Request | null; missing: number }[] = [];
  #unread = '';
  #unanswered = '';
  #isSilent = false;

  constructor(
    private readonly client: Socket,
    private readonly upstream: Socket,
    private readonly relay: StoryRelay,
  ) {
    for (const socket of [client, upstream])
      socket
        .setNoDelay()
        .setEncoding('latin1')
        .on('error', () => {});
    client.on('data', (bytes: string) => this.#request(bytes));
    upstream.on('data', (bytes: string) => this.#answer(bytes));
    // A late command arrives also if its sender has gone.
    client.on('close', () => this.requests.pass(() => upstream.end()));
    upstream.on('close', () => this.answers.pass(() => client.end()));
  }

  break(): void {
    this.client.resetAndDestroy();
  }

  #request(chunk: string): void {
    const { relay } = this;
    const arrived = this.#unread + chunk;
    const parsed = parse(arrived);
    const commands = parsed?.commands ?? [[/^[\w.]*/.exec(arrived)![0] || 'a request']];
    const bytes = arrived.slice(0, parsed?.bytes);
    this.#unread = arrived.slice(bytes.length);
    if (commands.length === 0) return;
    const role = commands.every(isGreeting) ? undefined : relay.roleIn(bytes);
    const sender = { client: null, place: null };
    const { request: own = null, forMs = 0 } =
      role?.listener.arrives(role.process, relay.server, commands, sender, this.#isSilent ? 'go-silent' : undefined) ??
      {};
    const fate = own?.fate;
    if (this.#isSilent) return;
    if (fate === 'lose-command' || (fate === 'refuse' && parsed === null)) return this.break();
    if (fate === 'hold-command') this.requests.untilMs = nowMs() + forMs;
    if (fate === 'hold-answer') this.answers.untilMs = nowMs() + forMs;
    if (fate === 'go-silent') after(forMs, () => this.break());
    this.#isSilent = fate === 'go-silent' || fate === 'die';
    const { scripts } = relay;
    const known =
      scripts === null || parsed === null
        ? bytes
        : commands.map((words) => request(...scripts.translate(words))).join('');
    this.requests.pass(() => {
      this.#open.push({ request: own, missing: parsed === null ? 0 : commands.length });
      this.upstream.write(fate === 'refuse' ? refusedCommand.repeat(commands.length) : known, 'latin1');
    });
  }

  #answer(bytes: string): void {
    const isLost = this.#open.some(({ request: one }) => one?.fate === 'lose-answer');
    this.#unanswered += bytes;
    for (let next = this.#open[0]; next !== undefined && this.#unanswered !== ''; next = this.#open[0]) {
      const end = next.missing === 0 ? this.#unanswered.length : endOfReply(this.#unanswered, 0);
      if (end < 0) break;
      if (next.request !== null)
        Object.assign(next.request, {
          answers: [...next.request.answers, this.#unanswered.slice(0, end)],
          executedMs: nowMs(),
        });
      this.#unanswered = this.#unanswered.slice(end);
      if ((next.missing -= 1) <= 0) this.#open.shift();
    }
    if (this.#open.length === 0) this.#unanswered = '';
    if (isLost) this.break();
    else if (!this.#isSilent) this.answers.pass(() => this.client.write(bytes, 'latin1'));
  }
}

/** Returns null if the bytes are not in the Redis protocol. */
function parse(bytes: string): { readonly commands: Commands; readonly bytes: number } | null {
  try {
    return readRequests(bytes);
  } catch {
    return null;
  }
}

export class StoryRelay {
  readonly endpoint: NodeEndpoint;
  isUsed = false;
  /** The scripts that this process can see. Null as long as the server has not forgotten any. */
  scripts: KnownScripts | null = null;
  readonly #links = new Set<Link>();

  private constructor(
    private readonly listening: Server,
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
      const link = new Link(client, connect(upstream.port, upstream.host), this);
      this.#links.add(link);
      client.on('close', () => this.#links.delete(link));
    });
  }

  static async open(upstream: NodeEndpoint, server: number, roleIn: RoleIn): Promise<StoryRelay> {
    const listening = createServer();
    await new Promise<void>((resolve, reject) => listening.once('error', reject).listen(0, '127.0.0.1', resolve));
    return new StoryRelay(listening, upstream, server, roleIn);
  }

  holdAnswers(ms: number): void {
    for (const { answers } of this.#links) answers.untilMs = Math.max(answers.untilMs, nowMs() + ms);
  }

  forgetScripts(): void {
    this.scripts = new KnownScripts();
  }

  /** Breaks all connections, and returns their number. */
  disconnect(): number {
    const links = [...this.#links];
    for (const link of links) link.break();
    return links.length;
  }

  close(): void {
    this.disconnect();
    this.listening.close();
  }
}
