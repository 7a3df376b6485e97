/** Reads the Redis keys in which a lock is stored. */
import { openBackend, type BackendClient } from '../../backends/open-client.js';
import { patternFor } from '../../backends/redis/keys.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { nowMs } from '../../base/clock.js';
import type { LibraryServers, StrategyPlan } from '../../contract/index.js';
import { aged, type FoundKey, type StoredLocks } from './stored-locks.js';
import { parseInfo, versionIn } from '../../backends/redis/redis-facts.js';
import { sum } from '../../base/sum.js';

/** The part of an ioredis client that is needed here. */
interface Redis {
  scan(cursor: string, match: 'MATCH', pattern: string, count: 'COUNT', n: number): Promise<[string, string[]]>;
  dbsize(): Promise<number>;
  pttl(key: string): Promise<number>;
  dump(key: string): Promise<string | null>;
  call(name: string, ...words: string[]): Promise<unknown>;
  /** Only clients of a Redis Cluster have this method. */
  nodes?(role: 'master'): readonly Redis[];
}

/** Servers with more keys than this are not scanned. They are probably in use, and SCAN would slow them down. */
const maxKeys = 100_000;
const keysPerScan = 1000;

export class LockKeys implements StoredLocks {
  private constructor(
    private readonly backend: BackendClient,
    private readonly clients: readonly Redis[],
  ) {}

  static async open(strategy: StrategyPlan, endpoints: readonly NodeEndpoint[]): Promise<LockKeys> {
    const settings = { connectTimeoutMs: 1000, readyWaitMs: 5000, clientName: 'lockbench', scripts: [] };
    const backend = await openBackend(strategy, endpoints, settings);
    const servers = backend.client as LibraryServers;
    const clients = (await servers.connect({ ioredis: {}, nodeRedis: {}, reconnectMs: null })) as readonly Redis[];
    return new LockKeys(backend, strategy.topology.kind === 'quorum' ? clients : clients.slice(0, 1));
  }

  /** Returns the keys whose names contain `text`, for each server. A Redis Cluster counts as one server. */
  find(text: string): Promise<readonly (readonly FoundKey[])[]> {
    const findOn = async (client: Redis): Promise<readonly FoundKey[]> => {
      const names = await Promise.all((client.nodes?.('master') ?? [client]).map((server) => namesOn(server, text)));
      const found = await Promise.all(
        names.flat().map(async (name) => ({ name, ms: await client.pttl(name), atMs: nowMs() })),
      );
      return found.flatMap(({ name, ms, atMs }) =>
        ms === -2 ? [] : { name, endMs: ms === -1 ? Infinity : atMs + ms },
      );
    };
    // Ignore errors, because a user's own server may forbid commands such as SCAN.
    return Promise.all(this.clients.map((client) => findOn(client).catch(() => [])));
  }

  contentsOf(key: string): Promise<readonly { readonly value: string | null; readonly leftMs: number }[]> {
    const read = async (client: Redis): Promise<{ value: string | null; leftMs: number }> => {
      const [ms, value] = await Promise.all([client.pttl(key), client.dump(key).catch(() => '')]);
      return ms === -2 || value === null ? { value: null, leftMs: 0 } : { value, leftMs: ms === -1 ? Infinity : ms };
    };
    return Promise.all(this.clients.map(read)).catch(() => []);
  }

  /** Backdates the timestamps in the lock's keys, so that the lease looks expired. Skips keys that have a TTL. */
  async age(name: string): Promise<null> {
    for (const [server, keys] of (await this.find(name)).entries())
      for (const key of keys) if (key.endMs === Infinity) await ageKey(this.clients[server]!, key.name).catch(() => {});
    return null;
  }

  async countMoved(): Promise<number> {
    const primaries = this.clients[0]?.nodes?.('master') ?? [];
    const infos = await Promise.all(primaries.map((server) => server.call('INFO', 'errorstats').catch(() => '')));
    const counts = infos.map((info) => Number(/errorstat_MOVED:count=(\d+)/.exec(String(info))?.[1] ?? 0));
    return sum(counts);
  }

  async version(): Promise<string> {
    return versionIn(parseInfo(String(await this.clients[0].call('INFO', 'server').catch(() => ''))));
  }

  close(): Promise<void> {
    return this.backend.close();
  }
}

async function ageKey(client: Redis, key: string): Promise<void> {
  const type = await client.call('TYPE', key);
  const change = async (value: unknown, write: (older: string) => readonly [string, ...string[]]): Promise<void> => {
    const { text } = aged(String(value));
    if (text !== String(value)) await client.call(...write(text));
  };
  if (type === 'string') await change(await client.call('GET', key), (older) => ['SET', key, older, 'XX']);
  for (const field of type === 'hash' ? ((await client.call('HKEYS', key)) as string[]) : [])
    await change(await client.call('HGET', key, field), (older) => ['HSET', key, field, older]);
  for (const member of type === 'zset' ? ((await client.call('ZRANGE', key, '0', '-1')) as string[]) : [])
    await change(await client.call('ZSCORE', key, member), (older) => ['ZADD', key, 'XX', older, member]);
}

async function namesOn(server: Redis, text: string): Promise<readonly string[]> {
  if ((await server.dbsize()) > maxKeys) return [];
  const names: string[] = [];
  let cursor = '0';
  do {
    const [next, some] = await server.scan(cursor, 'MATCH', `*${patternFor(text)}`, 'COUNT', keysPerScan);
    names.push(...some);
    cursor = next;
  } while (cursor !== '0');
  return names;
}
