import type { Claims, LockStrategy, Options, Topology } from '../../contract/index.js';
import { startProxy, type TcpProxy } from '../../faults/proxy/proxy.js';
import { openClient, answerOption } from './client.js';
import type { LockUnderTest, Client, OpenOptions, OtherProcess, ControlledServer, CaseContext } from './types.js';
import type { CaseServers, CaseServer } from './case-servers.js';
import type { Layout } from './layout.js';
import { limits, within } from './limits.js';
import { startHolder } from './holder.js';
import { NotApplicable } from './verify.js';

export interface CaseWorld extends CaseContext {
  /** Returns whether a busy machine can have changed what the clients saw. */
  dependsOnTime(): boolean;
  close(): Promise<void>;
}

let keys = 0;

export function createWorld(
  lockUnderTest: LockUnderTest,
  strategy: LockStrategy,
  lab: CaseServers,
  layout: () => Promise<Layout>,
): CaseWorld {
  const { topology, options } = lockUnderTest;
  const claims = claimsWithoutFailover(lockUnderTest.claims, topology);
  const masters = lockServersOf(lab.servers, topology);
  const replicas = lab.servers.filter(({ kind }) => kind === 'replica');
  const clients: Client[] = [];
  const proxies: TcpProxy[] = [];
  const processes: OtherProcess[] = [];
  const keysBefore = keys;
  /** A client may resend old commands when it reconnects, so keys from earlier test cases must be ignored. */
  const isFromEarlierCase = (key: string): boolean => Number(/conform:[^:]*:(\d+)/.exec(key)?.[1]) <= keysBefore;

  const open = async (wanted: OpenOptions = {}): Promise<Client> => {
    const all = [...(wanted.through ?? [...masters, ...replicas])].map(({ endpoint }) => endpoint);
    const client = await openClient({
      strategy,
      lockUnderTest,
      endpoints: wanted.nodes === undefined ? all : all.slice(0, wanted.nodes),
      options: optionsFor(options, wanted),
      name: `client ${clients.length}`,
      ...(wanted.retry === undefined ? {} : { retry: wanted.retry }),
    });
    clients.push(client);
    return client;
  };
  const lockKeyOf = async (key: string): Promise<string> => {
    const found = (await layout()).lockKeyOf(key);
    if (found !== null) return found;
    throw new NotApplicable(
      'this test needs the Redis key of the lock, but found no string key whose name contains the name of the lock',
    );
  };
  return {
    topology,
    claims,
    options,
    hasOwnTokens: lockUnderTest.library !== null,
    masters: masters.slice(0, mastersOf(topology)),
    allMasters: masters,
    replicas,
    quorum: mastersOf(topology) - claims.toleratesDown,
    freshKey: (label = 'key') => `conform:${label}:${(keys += 1)}`,
    ttl: (ms) => Math.max(ms, minTtlMs(strategy, options, topology)),
    open: (wanted = {}) => open(wanted.through === undefined ? { nodes: nodesOf(topology), ...wanted } : wanted),
    async proxies(servers = [...masters.slice(0, mastersOf(topology)), ...replicas]) {
      const own = await Promise.all(servers.map((server) => startProxy((server as CaseServer).endpoint)));
      proxies.push(...own);
      return own;
    },
    async process(wanted = {}) {
      const endpoints = [...masters.slice(0, mastersOf(topology)), ...replicas].map(({ endpoint }) => endpoint);
      const other = await startHolder({
        lockUnderTest: { ...lockUnderTest, options: optionsFor(options, wanted) },
        endpoints,
        number: processes.length,
      });
      processes.push(other);
      return other;
    },
    claimsWith(nodes) {
      const guarantees = strategy.guarantees(options, { ...topology, nodes });
      return 'refused' in guarantees || masters.length < nodes
        ? null
        : claimsWithoutFailover(guarantees.claims, topology);
    },
    occupy: async (server, key) => {
      await server.call('SET', await lockKeyOf(key), 'another holder');
    },
    valuesOf: async (key, servers = masters.slice(0, mastersOf(topology))) =>
      (await callEach(servers, 'GET', await lockKeyOf(key))) as readonly (string | null)[],
    ttlsOf: async (key) =>
      (await callEach(masters.slice(0, mastersOf(topology)), 'PTTL', await lockKeyOf(key))) as readonly number[],
    async remove(key) {
      // On servers other than Redis, delete all locks. This is safe, because only one test case runs at a time.
      if (!lab.isRedis && claims.lease !== 'session') await lab.removeKeys();
      else await callEach(masters, 'DEL', await lockKeyOf(key));
    },
    async keysLeft() {
      if (!lab.isRedis) return lab.keysLeft();
      const { isBookkeeping } = await layout();
      const lists = (await callEach(masters, 'KEYS', '*')) as readonly (readonly string[])[];
      return lists.flatMap((list, i) =>
        list.filter((key) => !isBookkeeping(key) && !isFromEarlierCase(key)).map((key) => `${masters[i].name}: ${key}`),
      );
    },
    async flushScripts() {
      if (!lab.isRedis)
        throw new NotApplicable('this test deletes Lua scripts from Redis, but this strategy does not use Redis');
      await callEach([...masters, ...replicas], 'SCRIPT', 'FLUSH');
    },
    dependsOnTime: () => processes.length + proxies.length > 0 || clients.some((one) => one.dependsOnTime),
    async close() {
      const late = (): Error => new Error(`closing took longer than ${limits.closeMs} ms`);
      const closeable = [...clients, ...processes.map(({ kill }) => ({ close: kill }))];
      await Promise.allSettled(closeable.map((one) => within(one.close(), limits.closeMs, late)));
      await Promise.allSettled(proxies.map((proxy) => within(proxy.close(), limits.closeMs, late)));
    },
  };
}

/** Returns the masters that can store the lock, including spare ones for test cases that need more servers. */
function lockServersOf(servers: readonly CaseServer[], { kind }: Topology): readonly CaseServer[] {
  const masters = servers.filter((server) => server.kind === 'master');
  return kind === 'quorum' || kind === 'cluster' ? masters : masters.slice(0, 1);
}

export function mastersOf({ kind, nodes }: Topology): number {
  return kind === 'none' ? 0 : kind === 'quorum' || kind === 'cluster' ? nodes : 1;
}

/**
 * The tests turn off the automatic failover of Redis Sentinel. Without a failover, the lock does not work while the
 * primary is down.
 */
function claimsWithoutFailover(claims: Claims, { kind }: Topology): Claims {
  return kind === 'sentinel' ? { ...claims, toleratesDown: 0 } : claims;
}

function nodesOf(topology: Topology): number {
  return mastersOf(topology) + topology.replicas;
}

function optionsFor(options: Options, wanted: OpenOptions): Options {
  const name = answerOption(options);
  const timeoutOption = name === null || wanted.answerWaitMs === undefined ? {} : { [name]: wanted.answerWaitMs };
  return { ...options, ...timeoutOption, ...wanted.options };
}

function minTtlMs(strategy: LockStrategy, options: Options, topology: Topology): number {
  const guarantees = strategy.guarantees(options, topology);
  return 'refused' in guarantees ? 0 : guarantees.ttl.minMs;
}

function callEach(
  servers: readonly ControlledServer[],
  name: string,
  ...args: readonly (string | number)[]
): Promise<unknown[]> {
  return Promise.all(servers.map((server) => server.call(name, ...args)));
}
