/**
 * Checks a user's PostgreSQL server before a benchmark. The main check looks for a connection pooler that shares
 * sessions between clients, such as PgBouncer in transaction mode. Advisory locks do not work behind such a pooler,
 * because they belong to a session.
 */
import { randomBytes } from 'node:crypto';
import type { Client } from 'pg';
import { LockbenchError, type StrategyPlan } from '../../contract/index.js';
import type { ServerSettings } from '../../servers/backend-servers.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { postgresAdminCommands } from './postgres-admin-commands.js';
import { closeConnection, openConnection, query, unreachable, usesTls } from './postgres-connection.js';
import { chooseLeaseTable } from './postgres-lease-table.js';
import { maxSessions } from './connection-limits.js';
import { sum } from '../../base/sum.js';

/** Timeout for connecting and for each query. Long, because PostgreSQL starts a process for each connection. */
const limitMs = 5_000;
/** Number of test connections that repeat their query. A pooler may move a repeated query to another session. */
const clientsToRepeat = 4;
const nameBytes = 8;

/**
 * Reads a session variable, and then sets it to the client's name. If a client reads another client's name, the two
 * share a session. Relies on PostgreSQL evaluating columns from left to right.
 */
const exchange = `SELECT current_setting('lockbench.client', true), set_config('lockbench.client', $1, false)`;

/** Inspects a user's PostgreSQL server. Returns the endpoint, with `sharesSessions` and `leaseTable` set if needed. */
export async function inspectPostgres(given: NodeEndpoint, settings: ServerSettings): Promise<NodeEndpoint> {
  const endpoint = await withPooling(await withState(await withTlsChosen(given), settings), settings);
  if (settings.clients?.strategies.some(({ name }) => name === 'postgres-lease') !== true) return endpoint;
  const admin = await postgresAdminCommands.openAdmin(endpoint, limitMs);
  return { ...endpoint, leaseTable: await chooseLeaseTable(admin, settings).finally(() => admin.close()) };
}

/** The share of the free connections that lockbench's own tests may take. */
const testedShare = 0.25;

/** Returns the highest ID of a table, and the fewest free connections of the server, the role and the database. */
const stateQuery = `WITH sessions AS (SELECT * FROM pg_stat_activity WHERE datid IS NOT NULL AND pid <> pg_backend_pid())
  SELECT (SELECT max(oid)::text FROM pg_class), least(
    current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int - (SELECT count(*) FROM sessions),
    (SELECT nullif(rolconnlimit, -1) FROM pg_roles WHERE rolname = session_user) - (SELECT count(*) FROM sessions WHERE usename = session_user),
    (SELECT nullif(datconnlimit, -1) FROM pg_database WHERE datname = current_database()) - (SELECT count(*) FROM sessions WHERE datname = current_database())
  )::text`;

/** Adds what the server had before the run. The adapters of a run are tested together, so they share the connections. */
async function withState(endpoint: NodeEndpoint, { clients }: ServerSettings): Promise<NodeEndpoint> {
  const adapters = clients?.strategies.filter(({ backend, env }) => backend === 'postgres' && env !== undefined) ?? [];
  const client = await openConnection(endpoint, limitMs, 'lockbench');
  try {
    const [[lastId, free]] = (await query<readonly [string, string]>(client, stateQuery, [], limitMs)).rows;
    const testConnections = Math.floor((testedShare * Number(free)) / Math.max(1, adapters.length));
    return { ...endpoint, lastRelationId: Number(lastId), testConnections };
  } catch (error) {
    throw unreachable(endpoint, (error as Error).message);
  } finally {
    closeConnection(client);
  }
}

/** Turns TLS off if the server does not offer it. Otherwise, each client of the benchmark would connect twice. */
async function withTlsChosen(endpoint: NodeEndpoint): Promise<NodeEndpoint> {
  if (endpoint.sslMode !== 'prefer') return endpoint;
  const client = await openConnection(endpoint, limitMs, 'lockbench');
  const isOffered = usesTls(client);
  closeConnection(client);
  return isOffered ? endpoint : { ...endpoint, sslMode: 'disable' };
}

/**
 * Returns the endpoint with `sharesSessions` set if a connection pooler shares sessions between clients.
 * Rejects if a selected lock cannot work with shared sessions. Also rejects if the server allows too few connections.
 */
async function withPooling(endpoint: NodeEndpoint, { clients }: ServerSettings): Promise<NodeEndpoint> {
  const { strategies = [], workers = 0, contenders = 0 } = clients ?? {};
  const locks = strategies.filter(({ backend }) => backend === 'postgres');
  // An adapter has a pool of its own, so it needs only the connections that show a pooler.
  const clientsOf = ({ env }: Lock): number =>
    Math.min(workers * Math.min(contenders, maxSessions), env === undefined ? Infinity : clientsToRepeat);
  const connections = sum(locks, clientsOf) + 1;
  // First sets a session variable on a single connection and disconnects. If later connections see the variable, a
  // pooler reuses sessions without resetting them.
  const hasOldSetting = await openTogether(endpoint, 1, locks);
  const sharesSessions = (await openTogether(endpoint, connections, locks)) || hasOldSetting;
  return sharesSessions ? { ...endpoint, sharesSessions } : endpoint;
}

type Lock = Pick<StrategyPlan, 'label' | 'claims' | 'env'>;

/** Opens `count` connections at the same time, and returns whether some of them share a session. */
async function openTogether(endpoint: NodeEndpoint, count: number, locks: readonly Lock[]): Promise<boolean> {
  const results = await Promise.allSettled(Array.from({ length: count }, () => Visitor.connect(endpoint)));
  const visitors = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  const [failure] = results.flatMap((result) => (result.status === 'rejected' ? (result.reason as Error) : []));
  using cleanUp = new DisposableStack();
  for (const visitor of visitors) cleanUp.defer(() => visitor.close());
  for (const visitor of visitors.slice(0, clientsToRepeat)) {
    await visitor.exchange();
    await visitor.exchange();
  }
  const sharesSessions = visitors.some((visitor) => visitor.sharesSession);
  if (sharesSessions) refuseLocksWithSession(endpoint, locks);
  if (failure !== undefined) throw visitors.length === 0 ? failure : tooFew(endpoint, visitors.length, count, failure);
  return sharesSessions;
}

class Visitor {
  sharesSession = false;
  readonly #name = randomBytes(nameBytes).toString('hex');
  #expected = '';

  private constructor(private readonly client: Client) {}

  static async connect(endpoint: NodeEndpoint): Promise<Visitor> {
    const visitor = new Visitor(await openConnection(endpoint, limitMs, 'lockbench'));
    try {
      await visitor.exchange();
      return visitor;
    } catch (error) {
      visitor.close();
      throw unreachable(endpoint, (error as Error).message);
    }
  }

  async exchange(): Promise<void> {
    const { rows } = await query<readonly [string | null]>(this.client, exchange, [this.#name], limitMs);
    if ((rows[0]![0] ?? '') !== this.#expected) this.sharesSession = true;
    this.#expected = this.#name;
  }

  close(): void {
    closeConnection(this.client);
  }
}

function refuseLocksWithSession({ host, port }: NodeEndpoint, locks: readonly Lock[]): void {
  const labelsOf = (needsNoSession: boolean): string =>
    locks
      // By default, a user's lock may run behind a pooler. The test itself will show whether that works.
      .filter(({ claims, env }) => (claims.needsNoSession ?? env !== undefined) === needsNoSession)
      .map(({ label }) => label)
      .join(',');
  const [refused, possible] = [labelsOf(false), labelsOf(true)];
  if (refused === '') return;
  throw new LockbenchError(
    'WRONG_ROLE',
    `${host}:${port} is a connection pooler that lets several clients use one PostgreSQL session, so ${possible === '' ? 'they' : `the clients of ${refused}`} would also share their locks`,
    `Connect to PostgreSQL directly, or use session pooling. For PgBouncer, this means pool_mode = session and server_reset_query = DISCARD ALL.${possible === '' ? '' : ` With this pooler, you can measure --strategy ${possible}.`}`,
  );
}

function tooFew({ host, port }: NodeEndpoint, opened: number, count: number, { message }: Error): LockbenchError {
  return new LockbenchError(
    'WRONG_ROLE',
    `this run needs ${count} connections to PostgreSQL at the same time, but ${host}:${port} allows only ${opened} more (${message})`,
    'Use fewer clients (--contenders), or allow more connections: max_connections in PostgreSQL, and default_pool_size and max_client_conn in PgBouncer.',
  );
}
