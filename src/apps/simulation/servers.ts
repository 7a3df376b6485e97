/** Starts the servers that `--env` names variables for. Each server gets a gate, which controls the app's requests. */
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { once } from 'node:events';
import { ServerHosts } from '../../backends/open-servers.js';
import { MissingTable, PostgresSnapshot } from './snapshot/postgres-snapshot.js';
import { runSqlFile, skippedText } from '../../backends/postgres/postgres-tables.js';
import { serverUrl } from '../../backends/registry.js';
import { serverVariables } from '../../user-code/server-variables.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { ServerLink } from '../../verify/virtual-time/server-link.js';
import { startVirtualServers } from '../../verify/virtual-time/virtual-servers.js';
import type { Fallbacks } from './fallbacks.js';
import { Untestable, type Gate } from './gates/gate.js';
import { PostgresGate } from './gates/postgres-gate.js';
import { RedisGate } from './gates/redis-gate.js';
import { loadSqlParser } from '../../base/sql/parse-sql.js';

/** The user's file that defines the calls, and the servers that it needs. */
export interface CallsPlan {
  readonly file: string;
  readonly label: string;
  /** The names of the environment variables for each server. A server without any is not started. */
  readonly variables: Readonly<Record<'redis' | 'postgres', readonly string[]>>;
  readonly sql: string | null;
  /** Further environment variables of the app. Default: none */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** The path of the `GuardFolder` of the test. */
  readonly folder: string;
}

export class CallServers {
  redis: RedisGate | null = null;
  postgres: PostgresGate | null = null;
  /** The gates, by the addresses that the app gets. */
  readonly gates = new Map<string, Gate>();
  readonly variables: Record<string, string> = {};
  readonly versions: Record<string, string> = {};
  /** Number of times that something has reached a server without passing its gate, such as a native add-on. */
  bypasses = 0;
  readonly #closers: (() => unknown)[] = [];

  /** @param note Receives remarks for the user, such as the statements of `--sql` that were skipped. */
  constructor(
    readonly fallbacks: Fallbacks,
    private readonly note: (text: string) => void,
  ) {}

  async start({ variables, sql }: CallsPlan): Promise<void> {
    const started = await Promise.allSettled([
      variables.redis.length > 0 && this.#startRedis(variables.redis),
      variables.postgres.length > 0 && this.#startPostgres(variables.postgres, sql),
      variables.postgres.length > 0 && loadSqlParser(),
    ]);
    for (const one of started) if (one.status === 'rejected') throw one.reason;
  }

  async #startRedis(names: readonly string[]): Promise<void> {
    const running = await startVirtualServers(1, this.fallbacks.hasPreloadedClock);
    this.#closers.push(() => running.close());
    const link = await ServerLink.open(running.servers[0]!);
    this.#closers.push(() => link.close());
    this.versions['redis'] = running.redisVersion;
    this.redis = new RedisGate(link, this.fallbacks.loadsAllKeys === true);
    await this.#publish(this.redis, names, { ...running.servers[0]!, tls: false });
  }

  async #startPostgres(names: readonly string[], sql: string | null): Promise<void> {
    const hosts = new ServerHosts({
      kind: 'process',
      image: '',
      persistence: 'none',
      keyPrefix: 'calls:',
      note: () => {},
      otherKeyPrefixes: [],
      sharedKeyPrefixes: [],
    });
    this.#closers.push(() => hosts.close());
    const running = await (await hosts.hostFor('postgres')).provision({ kind: 'single', nodes: 1, replicas: 0 });
    const endpoint = running.endpoints[0]!;
    const snapshot = await PostgresSnapshot.open(endpoint, this.fallbacks);
    this.#closers.push(() => snapshot.close());
    await snapshot.installClock();
    if (sql !== null) for (const text of skippedText(sql, await runSqlFile(endpoint, sql))) this.note(text);
    this.versions['postgres'] = running.servers[0]?.version ?? 'unknown';
    this.postgres = new PostgresGate(endpoint, snapshot);
    await this.#publish(this.postgres, names, endpoint);
  }

  /**
   * Opens a port for a gate, and puts its address into the app's variables. The app's own sockets are intercepted, and
   * never connect to this port. Other programs, such as a migration tool, can connect. Their traffic is forwarded to
   * the server, and counted in `bypasses`.
   */
  async #publish(gate: Gate, names: readonly string[], endpoint: NodeEndpoint): Promise<void> {
    const door: Server = createServer((client) => {
      const server = connect(endpoint.port, endpoint.host);
      client.on('data', () => void (this.bypasses += 1));
      for (const [one, other] of [
        [client, server],
        [server, client],
      ] as const)
        one.on('error', () => other.destroy()).pipe(other);
    });
    this.#closers.push(() => door.close());
    await once(door.listen(0, '127.0.0.1'), 'listening');
    const { port } = door.address() as AddressInfo;
    const url = serverUrl({ ...endpoint, host: '127.0.0.1', port }, gate.server === 'Redis' ? 'redis' : 'postgres');
    this.gates.set(`127.0.0.1:${port}`, gate);
    Object.assign(this.variables, serverVariables(names, { kind: 'single' }, { urls: [url] }));
  }

  /** Saves the state from which each test case starts. */
  async save(): Promise<void> {
    this.redis?.snapshot.save();
    if (this.postgres !== null) this.postgres.readsClock = await this.postgres.snapshot.adaptDefinitions();
    const moved = (await this.postgres?.snapshot.save()) ?? [];
    if (moved.length > 0)
      this.note(
        `new rows get ids after the highest one in ${moved.join(', ')}, because the next value of the sequence was taken`,
      );
  }

  async restore(shiftsSequences: boolean): Promise<void> {
    await this.postgres?.snapshot.restore(shiftsSequences).catch((error: unknown) => {
      if (!(error instanceof MissingTable)) throw error;
      throw new Untestable(`a call drops or renames ${error.message}, which lockbench cannot undo`);
    });
    this.redis?.restore();
  }

  async close(): Promise<void> {
    for (const close of this.#closers.splice(0).toReversed()) await close();
  }
}
