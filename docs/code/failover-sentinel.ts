// A lock on Redis with Sentinel, for work that should not be done twice. It has no fencing tokens.
// Settings: REDIS_SENTINELS (HOST:PORT,…) and REDIS_MASTER_NAME. Optional: REDIS_DB, REDIS_USERNAME, REDIS_PASSWORD,
// REDIS_SENTINEL_USERNAME and REDIS_SENTINEL_PASSWORD. An ACL user needs SET, GET, DEL, PEXPIRE, EVAL, WAIT and SELECT.
// Connections: 1 to the primary for each process, from the first call until `close()`. Jobs cannot use it.
// Failover: it asks a sentinel before each new connection. A lock or a renewal counts only when a replica has it.
// Run two replicas or more: without one, nobody gets the lock. A job is aborted if the failover outlasts its lease.
// A failover can need a full resync: 5 s (repl-diskless-sync-delay) plus the copy of the data. Choose a TTL of twice
// the outage: 15 s for a planned switch with little data, and twice down-after-milliseconds more for a crash.
// Two jobs can still run at once: Sentinel can promote a replica that lacks the lock, and in a planned failover or a
// partition, the old primary can keep a replica. Eviction, or a primary that restarts empty, also loses locks.
import { PermanentError, serverAt } from './redis-server.js';

/** Use `rediss` for TLS. */
const scheme = 'redis';
/** The limit for a replica to confirm a write. Other commands wait meanwhile, so keep it well below `timeoutMs`. */
const replicaWaitMs = 500;
/** The shortest time between two searches for the primary. */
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

/** The connection is never opened again, because the primary can move and WAIT covers only its own connection. */
function connectOnce(address: string, prefix: 'REDIS' | 'REDIS_SENTINEL', db = ''): Server {
  throwIfClosed();
  const variables = [`${prefix}_USERNAME`, `${prefix}_PASSWORD`];
  const [user, password] = variables.map((name) => encodeURIComponent(process.env[name] ?? ''));
  const login = user || password ? `${user}:${password}@` : '';
  if (db) variables.push('REDIS_DB');
  return serverAt(`${scheme}://${login}${address}/${db}`, `settings: ${variables.join(', ')}`, Infinity);
}

/** Returns the address of the primary, as one sentinel knows it. */
async function askSentinel(address: string, masterName: string): Promise<string> {
  const sentinel = connectOnce(address, 'REDIS_SENTINEL');
  const reply = await sentinel.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', masterName).finally(sentinel.close);
  if (!reply) throw new PermanentError(`the sentinel at ${address} does not know ${masterName} (REDIS_MASTER_NAME)`);
  const [host, port] = reply as [string, string];
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns the first answer. The sentinels take turns, because one that is cut off keeps naming the old primary. */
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
    // A replica refuses WAIT. Unlike ROLE, this test needs no further permission.
    await server.call('WAIT', '0', '1');
    throwIfClosed();
    primary = server;
    return server;
  } catch (error) {
    server.close();
    throw error;
  }
}

/** Returns the connection to the primary. Calls that need a new one share one search. */
async function currentPrimary(): Promise<Server> {
  throwIfClosed();
  if (primary && !primary.isBroken()) return primary;
  search ??= findPrimary().finally(() => (search = undefined));
  return search;
}

/** The WAIT that each connection has sent, until its answer arrives. */
const openWaits = new WeakMap<Server, Promise<unknown>>();

/** Counts the replicas that have all earlier writes. WAIT blocks its connection, so calls share the next one. */
async function countReplicas(server: Server): Promise<number> {
  // A WAIT that is open now can be older than the caller's write. Any later one covers it.
  await openWaits.get(server);
  let wait = openWaits.get(server);
  if (!wait) {
    wait = server.call('WAIT', '1', String(replicaWaitMs)).finally(() => openWaits.delete(server));
    openWaits.set(server, wait);
  }
  return Number(await wait);
}

/** Rejects unless a replica has the last write. `undo` runs before the connection is given up. */
async function waitForReplica(server: Server, undo?: () => Promise<unknown>): Promise<void> {
  if ((await countReplicas(server)) >= 1) return;
  // After a planned failover, the old primary accepts writes for many seconds. Only its replicas have left.
  const error = new Error(`no replica confirmed the lock within ${replicaWaitMs} ms`);
  await undo?.().catch(() => {});
  server.fail(error);
  throw error;
}

export const store = {
  async take(name: string, owner: string, ttlMs: number) {
    const server = await currentPrimary();
    if (!(await server.take(name, owner, ttlMs))) return null;
    // A key that stays on an old primary would keep its other clients waiting there.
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
