// A lock on Redis with Sentinel, for avoiding duplicate work. It has no fencing tokens.
//
// Settings: REDIS_SENTINELS (HOST:PORT,…) and REDIS_MASTER_NAME. Optional: REDIS_DB, REDIS_USERNAME, REDIS_PASSWORD,
// REDIS_SENTINEL_USERNAME and REDIS_SENTINEL_PASSWORD. An ACL user needs SET, GET, DEL, PEXPIRE, EVAL, WAIT and SELECT.
//
// Connections: 1 to the primary per process, from the first call until `close()`. Jobs cannot use it.
//
// Replicas: run at least two. An acquire or renewal succeeds only once a replica has acknowledged it, so nobody can
// acquire the lock while no replica is available.
//
// Failover: the lock asks a sentinel for the primary before each new connection. A job is aborted if the failover
// outlasts its lease. A failover can require a full resync, which takes 5 s (repl-diskless-sync-delay) plus the time to
// copy the data.
//
// TTL: choose twice the expected outage. That is 15 s for a planned failover with little data. To survive a crash, add
// twice down-after-milliseconds.
//
// Safety: two jobs can still run concurrently if
// - Sentinel promotes a replica that lacks the lock,
// - the old primary keeps a replica during a planned failover or a network partition, or
// - the lock is evicted, or the primary restarts empty.
import { PermanentError, serverAt } from './redis-server.js';

/** Use `rediss` for TLS. */
const scheme = 'redis';
/** How long to wait for a replica's acknowledgement. This blocks other commands, so keep it well below `timeoutMs`. */
const replicaWaitMs = 500;
/** Minimum interval between two lookups of the primary. */
const searchPauseMs = 100;

type Server = ReturnType<typeof serverAt>;
let primary: Server | undefined;
let search: Promise<Server> | undefined;
let nextSearchAt = 0;
let sentinelTurn = 0;
let isClosed = false;

function throwIfClosed() {
  if (isClosed) throw new PermanentError('the lock was used after close()');
}

function readSettings() {
  const sentinels: string[] = process.env['REDIS_SENTINELS']?.match(/[^,\s]+/g) ?? [];
  const masterName = process.env['REDIS_MASTER_NAME']?.trim();
  if (sentinels.length === 0 || !sentinels.every((address) => /^[^/@]+:\d+$/.test(address)))
    throw new PermanentError('REDIS_SENTINELS must be set to HOST:PORT of each sentinel, separated by commas');
  if (!masterName) throw new PermanentError('REDIS_MASTER_NAME must be set to the name that the sentinels monitor');
  const db = process.env['REDIS_DB']?.trim() ?? '';
  if (!/^\d*$/.test(db)) throw new PermanentError('REDIS_DB must be the number of a database');
  return { sentinels, masterName, db };
}

/** Connects without ever reconnecting, because the primary can move and WAIT covers only its own connection. */
function connectOnce(address: string, prefix: 'REDIS' | 'REDIS_SENTINEL', db = ''): Server {
  throwIfClosed();
  const variables = [`${prefix}_USERNAME`, `${prefix}_PASSWORD`];
  const [user, password] = variables.map((name) => encodeURIComponent(process.env[name] ?? ''));
  const login = user || password ? `${user}:${password}@` : '';
  if (db) variables.push('REDIS_DB');
  return serverAt(`${scheme}://${login}${address}/${db}`, `settings: ${variables.join(', ')}`, Infinity);
}

/** Returns the primary's address according to one sentinel. */
async function askSentinel(address: string, masterName: string): Promise<string> {
  const sentinel = connectOnce(address, 'REDIS_SENTINEL');
  const reply = await sentinel.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', masterName).finally(sentinel.close);
  if (!reply) throw new PermanentError(`the sentinel at ${address} does not know ${masterName} (REDIS_MASTER_NAME)`);
  const [host, port] = reply as [string, string];
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns the first address found. Rotates the sentinels, because a partitioned one still reports the old primary. */
async function askSentinels(): Promise<string> {
  const { sentinels, masterName } = readSettings();
  const first = sentinelTurn % sentinels.length;
  const errors: Error[] = [];
  for (const address of [...sentinels.slice(first), ...sentinels.slice(0, first)]) {
    sentinelTurn += 1;
    try {
      return await askSentinel(address, masterName);
    } catch (error) {
      errors.push(error as Error);
    }
  }
  const Failure = errors.every(store.isPermanent) ? PermanentError : Error;
  throw new Failure(`no sentinel named a primary: ${errors.map(({ message }) => message).join('; ')}`);
}

async function findPrimary(): Promise<Server> {
  const pauseMs = nextSearchAt - performance.now();
  if (pauseMs > 0) await new Promise((resolve) => setTimeout(resolve, pauseMs));
  nextSearchAt = performance.now() + searchPauseMs;
  const server = connectOnce(await askSentinels(), 'REDIS', readSettings().db);
  try {
    // Verify that this is a primary: a replica rejects WAIT. Unlike ROLE, this needs no extra ACL permission.
    await server.call('WAIT', '0', '1');
    throwIfClosed();
    primary = server;
    return server;
  } catch (error) {
    server.close();
    throw error;
  }
}

/** Returns the connection to the primary. Concurrent calls that need a new one share a single lookup. */
async function currentPrimary(): Promise<Server> {
  throwIfClosed();
  if (primary && !primary.isBroken()) return primary;
  search ??= findPrimary().finally(() => (search = undefined));
  return search;
}

/** The in-flight WAIT of each connection. */
const openWaits = new WeakMap<Server, Promise<unknown>>();

/** Counts the replicas that have all earlier writes. WAIT blocks its connection, so calls share the next one. */
async function countReplicas(server: Server): Promise<number> {
  // An in-flight WAIT may predate the caller's write. Only a later one is sure to cover it.
  await openWaits.get(server);
  let wait = openWaits.get(server);
  if (!wait) {
    wait = server.call('WAIT', '1', String(replicaWaitMs)).finally(() => openWaits.delete(server));
    openWaits.set(server, wait);
  }
  return Number(await wait);
}

/** Rejects unless a replica has the last write. On failure, runs `undo` and then drops the connection. */
async function waitForReplica(server: Server, undo?: () => Promise<unknown>): Promise<void> {
  if ((await countReplicas(server)) >= 1) return;
  // After a planned failover, the old primary accepts writes for many seconds. Its missing replicas give it away.
  const error = new Error(`no replica confirmed the lock within ${replicaWaitMs} ms`);
  await undo?.().catch(() => {});
  server.fail(error);
  throw error;
}

export const store = {
  async take(name: string, owner: string, ttlMs: number) {
    const server = await currentPrimary();
    if (!(await server.take(name, owner, ttlMs))) return null;
    // Release on failure, because a key left on an old primary would keep its other clients waiting there.
    await waitForReplica(server, () => server.release(name, owner));
    return {};
  },
  async extend(name: string, owner: string, ttlMs: number) {
    const server = await currentPrimary();
    if (!(await server.extend(name, owner, ttlMs))) return false;
    await waitForReplica(server);
    return true;
  },
  release: async (name: string, owner: string) => (await currentPrimary()).release(name, owner),
  isPermanent: (error: unknown) => error instanceof PermanentError,
  close() {
    isClosed = true;
    primary?.close();
  },
};
