/**
 * Starts temporary servers, such as Redis, to test one lock on them. Deletes all data on these servers after each test
 * case.
 */
import { every, nowMs } from '../../base/clock.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { Reply, RestartData, StrategyPlan } from '../../contract/index.js';
import { ServerHosts, type ServerSettings, type ServerControl } from '../../backends/open-servers.js';
import { followingReplicas } from '../../backends/redis/replicas.js';
import { rolesOf, type Role } from '../../servers/roles.js';
import type { ControlledServer } from './types.js';

/**
 * All lock names in the conformance tests begin with this prefix. The tests search for it to find locks that were not
 * released.
 */
export const keyPrefix = 'conform:';

export interface CaseServer extends ControlledServer {
  readonly kind: Role['kind'];
  readonly endpoint: NodeEndpoint;
  revive(): Promise<void>;
}

export interface CaseServers {
  readonly control: boolean;
  readonly servers: readonly CaseServer[];
  readonly isRedis: boolean;
  keysLeft(): Promise<readonly string[]>;
  removeKeys(): Promise<void>;
  /**
   * Starts to ping the Redis servers. The returned function stops that, and returns the longest time in ms for which
   * a server did not reply although no test case had stopped it.
   */
  watchReplies(): () => number;
  reset(): Promise<void>;
  close(): Promise<void>;
}

export type ServerChoice = 'auto' | 'process' | 'container';

export function hostsSettings(kind: ServerChoice, image: string): ServerSettings {
  return { kind, image, persistence: 'none', keyPrefix };
}

export async function startCaseServers(
  { backend, topology }: Pick<StrategyPlan, 'backend' | 'topology'>,
  kind: ServerChoice,
  image: string,
): Promise<CaseServers> {
  const hosts = new ServerHosts(hostsSettings(kind, image));
  try {
    const host = await hosts.hostFor(backend);
    const { controls, endpoints, sentinels, keysLeft, removeKeys } = await host.provision(topology);
    // Turns off automatic failover. Otherwise, a test case that kills the primary could cause a failover during the
    // next test case.
    for (const sentinel of sentinels) await disableFailover(sentinel, endpoints[0].sentinel!.masterName);
    const roles = rolesOf(topology);
    const isRedis = backend === 'redis';
    const servers = controls.map((control, i) => new Server(control, roles[i], endpoints[i], isRedis));
    return {
      control: host.kind === 'process',
      servers,
      isRedis,
      keysLeft,
      removeKeys,
      watchReplies: () => watchReplies(isRedis ? servers : []),
      async reset() {
        await Promise.all(servers.map((server) => server.revive()));
        if (!isRedis) await removeKeys();
        else await Promise.all(servers.filter((one) => one.kind === 'master').map((one) => one.call('FLUSHALL')));
        if (isRedis) await waitForReplicas(servers);
      },
      close: () => hosts.close(),
    };
  } catch (error) {
    await hosts.close();
    throw error;
  }
}

const pingMs = 10;

export function watchReplies(servers: readonly Server[]): () => number {
  let longestMs = 0;
  const look = (): number => (longestMs = Math.max(longestMs, ...servers.map((server) => server.ping())));
  const stop = every(pingMs, look);
  return () => {
    stop();
    return look();
  };
}

/** Maximum time in ms to wait until all replicas are connected to the primary again. */
const replicaTimeoutMs = 5000;

async function waitForReplicas(servers: readonly Server[]): Promise<void> {
  const replicas = servers.filter(({ kind }) => kind === 'replica').length;
  if (replicas > 0) await followingReplicas(servers[0], replicas, nowMs() + replicaTimeoutMs);
}

/** A value for Sentinel's `down-after-milliseconds` that is too long to trigger a failover during the tests. */
const neverMs = 86_400_000;

async function disableFailover(sentinel: ServerControl, masterName: string): Promise<void> {
  await sentinel.call('SENTINEL', 'SET', masterName, 'down-after-milliseconds', neverMs);
}

export class Server implements CaseServer {
  readonly name: string;
  readonly kind: Role['kind'];
  #isRunning = true;
  #isFrozen = false;
  /** The time since which the server owes the reply to a ping. Null if it owes none. */
  #pingedMs: number | null = null;
  #restartData: RestartData = 'empty';

  constructor(
    private readonly control: ServerControl,
    role: Role,
    readonly endpoint: NodeEndpoint,
    private readonly isRedis: boolean,
  ) {
    this.name = control.name;
    this.kind = role.kind;
  }

  call(name: string, ...args: readonly (string | number)[]): Promise<Reply> {
    return this.control.call(name, ...args);
  }

  /** Sends a ping, unless the last one has no reply yet. Returns for how many ms that reply is due. */
  ping(): number {
    if (this.#isFrozen || !this.#isRunning) return 0;
    if (this.#pingedMs !== null) return nowMs() - this.#pingedMs;
    this.#pingedMs = nowMs();
    void this.control.isAlive().then(() => (this.#pingedMs = null));
    return 0;
  }

  freeze(): Promise<void> {
    this.#isFrozen = true;
    this.#pingedMs = null;
    return this.control.freeze();
  }

  thaw(): void {
    this.#isFrozen = false;
    void this.control.thaw();
  }

  /**
   * Kills the server. By default, only Redis loses its data. etcd and ZooKeeper keep theirs, because they cannot
   * recover from data loss on most servers.
   */
  async crash(data: 'kept' | 'lost' = this.isRedis ? 'lost' : 'kept'): Promise<void> {
    if (data === 'kept' && this.isRedis) await this.call('SAVE');
    this.#restartData = data === 'kept' ? 'kept' : 'empty';
    this.#isRunning = false;
    await this.control.kill();
  }

  async restart(): Promise<void> {
    await this.control.start(this.#restartData);
    this.#isRunning = true;
  }

  async revive(): Promise<void> {
    this.thaw();
    if (!this.#isRunning) await this.restart();
  }
}
