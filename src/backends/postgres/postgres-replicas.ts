/** Streaming replication of PostgreSQL. Source: PostgreSQL documentation, "Log-Shipping Standby Servers". */
import { delay, nowMs } from '../../base/clock.js';
import { LockbenchError, type Endpoint, type FaultServer, type Reply } from '../../contract/index.js';

type Server = Pick<FaultServer, 'call'>;

const limitMs = 10_000;
const pollMs = 5;

/** Returns the connection string with which a replica connects to its primary (setting `primary_conninfo`). */
export function connectionTo({ host, port }: Pick<Endpoint, 'host' | 'port'>): string {
  return `host=${host} port=${port} user=lockbench application_name=replica-via-${port}`;
}

async function valueOf(server: Server, query: string): Promise<Reply> {
  return ((await server.call(query)) as unknown as readonly [readonly [Reply]])[0][0];
}

async function until(server: Server, query: string, what: string): Promise<void> {
  const untilMs = nowMs() + limitMs;
  while ((await valueOf(server, query)) !== 1) {
    if (nowMs() > untilMs) throw new LockbenchError('SERVER_FAILED', `${what} within ${limitMs / 1000} s`);
    await delay(pollMs);
  }
}

async function change(server: Server, setting: string, value: string): Promise<void> {
  await server.call(`ALTER SYSTEM SET ${setting} = '${value}'`);
  await server.call('SELECT pg_reload_conf()');
}

export function followPostgres(replica: Server, primary: Pick<Endpoint, 'host' | 'port'>): Promise<void> {
  return change(replica, 'primary_conninfo', connectionTo(primary));
}

/**
 * Waits until all replicas stream changes from the primary.
 * @param through For each replica, the address at which it connects to the primary.
 */
export function waitForReplicas(primary: Server, through: readonly Pick<Endpoint, 'port'>[]): Promise<void> {
  const names = through.map(({ port }) => `'replica-via-${port}'`).join(', ');
  const query = `SELECT count(*) = ${through.length} FROM pg_stat_replication WHERE state = 'streaming' AND application_name IN (${names})`;
  return until(primary, query, 'the replicas did not connect to the primary');
}

/** Turns on synchronous replication: each commit waits until `replicas` replicas have stored it. 0 turns it off. */
export async function waitAtCommitsFor(primary: Server, replicas: number): Promise<void> {
  await change(primary, 'synchronous_standby_names', replicas === 0 ? '' : `ANY ${replicas} (*)`);
  const query = `SELECT count(*) = ${replicas} FROM pg_stat_replication WHERE sync_state <> 'async'`;
  await until(primary, query, 'the replication did not become synchronous');
}

/** Returns whether a commit on the primary is blocked, waiting for a synchronous replica. */
export async function isCommitWaiting(primary: Server): Promise<boolean> {
  return (await valueOf(primary, "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'SyncRep'")) === 1;
}

export async function promotePostgres(replica: Server): Promise<void> {
  await replica.call('SELECT pg_promote(false)');
  await until(replica, 'SELECT NOT pg_is_in_recovery()', 'the replica did not become the primary');
}
