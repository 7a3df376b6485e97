/** Ends PostgreSQL sessions. The server then releases all locks of these sessions. */
import type { AffectedContender, FaultLab } from '../../contract/index.js';
import { sessionsOfLock } from '../../backends/postgres/postgres-locks.js';

const goneLimitMs = 1_000;
const pollMs = 2;

const sessionsOfWorker = `SELECT pid FROM pg_stat_activity WHERE application_name = $1`;

export interface EndedSessions {
  /** Time just before the sessions were ended. */
  readonly atMs: number;
  /** Error message if a session still existed after the time limit. Null if all sessions have ended. */
  readonly problem: string | null;
}

/**
 * Ends the PostgreSQL session that holds the client's lock. For a user's own lock, that session may be unknown. The
 * fallback is to end all sessions of the client's worker.
 */
export async function endSessionOf(holder: AffectedContender, lab: FaultLab): Promise<EndedSessions> {
  const name = lab.keyPrefix + holder.key;
  const isKnown = ((await lab.servers[0].call(sessionsOfLock, name)) as readonly unknown[]).length > 0;
  return isKnown ? endSessions(lab, sessionsOfLock, name) : endSessionsOfWorker(holder, lab);
}

/** Ends all PostgreSQL sessions of a worker. The name of a session contains the number of its worker. */
export function endSessionsOfWorker({ worker }: AffectedContender, lab: FaultLab): Promise<EndedSessions> {
  return endSessions(lab, sessionsOfWorker, `${lab.keyPrefix}w${worker}`);
}

const sessionsWithLock = `${sessionsOfWorker} AND (state = 'idle in transaction'
  OR pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND granted))`;
const tablesOfWorker = `SELECT DISTINCT pg_class.oid::regclass::text FROM pg_class, pg_stat_activity
  WHERE application_name = $1 AND relkind = 'r' AND pg_relation_size(pg_class.oid) < 20000000 AND strpos(query, relname) > 0`;

/**
 * Guesses whether PostgreSQL stores a user's own lock. Returns true in any of these cases:
 * - The worker holds an advisory lock.
 * - The worker has an open transaction.
 * - The worker's last query used a table that contains the key of the lock.
 */
export async function storesOwnLock({ worker, key }: AffectedContender, lab: FaultLab): Promise<boolean> {
  const rowsOf = async (sql: string, value: string): Promise<readonly (readonly [string])[]> =>
    (await lab.servers[0].call(sql, value)) as unknown as readonly (readonly [string])[];
  const name = `${lab.keyPrefix}w${worker}`;
  if ((await rowsOf(sessionsWithLock, name)).length > 0) return true;
  for (const [table] of await rowsOf(tablesOfWorker, name))
    if (
      (await rowsOf(`SELECT 1 FROM ${table} AS stored WHERE strpos(stored::text, $1) > 0`, lab.keyPrefix + key))
        .length > 0
    )
      return true;
  return false;
}

async function endSessions(lab: FaultLab, which: string, name: string): Promise<EndedSessions> {
  const { servers, nowMs, sleep } = lab;
  const [server] = servers;
  const count = async (query: string, value: string): Promise<number> =>
    ((await server.call(query, value)) as readonly unknown[]).length;
  const pids = ((await server.call(which, name)) as readonly (readonly [number])[]).map(([pid]) => pid).join(',');
  if (pids === '') throw new Error(`lockbench did not find the PostgreSQL session of ${name}`);
  const atMs = nowMs();
  const listed = `pid = ANY (string_to_array($1, ',')::int[])`;
  await server.call(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE ${listed}`, pids);
  while (nowMs() - atMs < goneLimitMs) {
    if ((await count(`SELECT 1 FROM pg_stat_activity WHERE ${listed}`, pids)) === 0) return { atMs, problem: null };
    await sleep(pollMs);
  }
  return { atMs, problem: `PostgreSQL did not end the session of the client within ${goneLimitMs} ms` };
}
