/**
 * A minimal Redis lock, used as the baseline in speed comparisons. Do not use it in production: it does not clean up
 * after a failed acquire.
 */
import type {
  AcquireOutcome,
  AcquireRequest,
  Backlog,
  Grant,
  LibraryServers,
  LockSession,
  ReleaseOutcome,
  StrategyEnv,
} from '../../src/contract/index.js';
import { Lease, letGo } from '../../strategies/shared/lease.js';
import { compareAndDelete } from '../../strategies/shared/scripts.js';
import { clientOptionsFor, type PeerOptions } from '../../strategies/libraries/profiles.js';

interface RawClient {
  /** Creates the key if it does not exist. Resolves with 'OK' if the key was created. */
  set(key: string, token: string, ttlMs: number): Promise<unknown>;
  /** Deletes the key if it contains this token. Resolves with 1 if the key was deleted. */
  release(key: string, token: string): Promise<unknown>;
}

interface Ioredis {
  script(subcommand: 'LOAD', lua: string): Promise<unknown>;
  set(key: string, token: string, px: 'PX', ttlMs: number, nx: 'NX'): Promise<unknown>;
  evalsha(sha: string, keys: number, key: string, token: string): Promise<unknown>;
}

interface NodeRedis {
  scriptLoad(lua: string): Promise<unknown>;
  set(key: string, token: string, options: { readonly PX: number; readonly NX: true }): Promise<unknown>;
  evalSha(
    sha: string,
    options: { readonly keys: readonly string[]; readonly arguments: readonly string[] },
  ): Promise<unknown>;
}

const { lua, sha } = compareAndDelete;

async function onIoredis(client: Ioredis): Promise<RawClient> {
  await client.script('LOAD', lua);
  return {
    set: (key, token, ttlMs) => client.set(key, token, 'PX', ttlMs, 'NX'),
    release: (key, token) => client.evalsha(sha, 1, key, token),
  };
}

async function onNodeRedis(client: NodeRedis): Promise<RawClient> {
  await client.scriptLoad(lua);
  return {
    set: (key, token, ttlMs) => client.set(key, token, { PX: ttlMs, NX: true }),
    release: (key, token) => client.evalSha(sha, { keys: [key], arguments: [token] }),
  };
}

class RawSession implements LockSession {
  constructor(
    private readonly servers: LibraryServers,
    private readonly env: StrategyEnv,
    private readonly clients: readonly RawClient[],
  ) {}

  async acquire(key: string, { ttlMs }: AcquireRequest): Promise<AcquireOutcome> {
    const token = this.env.token();
    const startMs = this.env.nowMs();
    const granted = await this.#majorityAnswers((client) => client.set(key, token, ttlMs), 'OK');
    const decidedMs = this.env.nowMs();
    if (!granted) return { kind: 'refused', why: 'busy', tries: 1 };
    const grant = new Lease(key, token, startMs + ttlMs, startMs);
    return { kind: 'granted', grant, tries: 1, roundMs: decidedMs - startMs, decidedMs };
  }

  async release(grant: Grant): Promise<ReleaseOutcome> {
    letGo(grant);
    return {
      kind: (await this.#majorityAnswers((client) => client.release(grant.key, grant.token), 1)) ? 'released' : 'lost',
    };
  }

  /** Sends a command to all servers. Resolves with whether a majority answered `expected`, as soon as this is known. */
  async #majorityAnswers(send: (client: RawClient) => Promise<unknown>, expected: unknown): Promise<boolean> {
    const { clients } = this;
    if (clients.length === 1) return (await send(clients[0]!)) === expected;
    const quorum = Math.floor(clients.length / 2) + 1;
    return new Promise((resolve) => {
      let matches = 0;
      let others = 0;
      const countOther = (): void => {
        others += 1;
        if (others > clients.length - quorum) resolve(false);
      };
      const answered = (reply: unknown): void => {
        if (reply !== expected) countOther();
        else if ((matches += 1) === quorum) resolve(true);
      };
      for (const client of clients) send(client).then(answered, countOther);
    });
  }

  quiesce = (): Promise<void> => this.servers.answered();
  backlog = (): Backlog => ({ pending: 0, peak: 0, dropped: 0 });
  close = (): Promise<void> => Promise.resolve();
}

export async function openRaw(servers: LibraryServers, env: StrategyEnv, options: PeerOptions): Promise<LockSession> {
  const clients = await servers.connect(clientOptionsFor(options));
  const adapted =
    servers.client === 'ioredis' ? (clients as Ioredis[]).map(onIoredis) : (clients as NodeRedis[]).map(onNodeRedis);
  return new RawSession(servers, env, await Promise.all(adapted));
}
