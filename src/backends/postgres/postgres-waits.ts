/**
 * Asks PostgreSQL which connections wait for a lock. A client cannot see this: to it, an UPDATE that waits for a row
 * looks like a slow statement.
 */
import { every } from '../../base/clock.js';
import { shownStatement, withoutValues } from '../../base/sql/without-values.js';
import type { SessionFigures } from '../../contract/index.js';

export interface SessionWatch {
  /** Returns null if the server has never answered during the measurement. */
  stop(): SessionFigures | null;
}

/** An odd interval in ms, so that it does not keep step with a load at even intervals. */
const everyMs = 173;
const mostStatements = 200;
const question = `select query, wait_event_type = 'Lock' as blocked from pg_stat_activity
  where backend_type = 'client backend' and state <> 'idle' and pid <> pg_backend_pid()`;

export async function watchSessions(url: string, isMeasured: () => boolean): Promise<SessionWatch> {
  const { Pool } = (await import('pg')).default;
  // A pool connects again after a fault. A sample that fails is left out.
  const pool = new Pool({ connectionString: url, max: 1, allowExitOnIdle: true, application_name: 'lockbench' });
  pool.on('error', () => {});
  const statements = new Map<string, number>();
  let [samples, inUse, blocked, isAsking] = [0, 0, 0, false];
  const sample = async (): Promise<void> => {
    const { rows } = await pool.query<{ query: string; blocked: boolean | null }>(question);
    const waiting = rows.filter((row) => row.blocked === true).map(({ query }) => withoutValues(query));
    [samples, inUse, blocked] = [samples + 1, inUse + rows.length, blocked + waiting.length];
    for (const sql of waiting)
      if (statements.has(sql) || statements.size < mostStatements) statements.set(sql, (statements.get(sql) ?? 0) + 1);
  };
  const stopTimer = every(everyMs, () => {
    if (isAsking || !isMeasured()) return;
    isAsking = true;
    void sample()
      .catch(() => {})
      .finally(() => (isAsking = false));
  });
  return {
    stop() {
      stopTimer();
      void pool.end().catch(() => {});
      const [most] = [...statements].sort(([, a], [, b]) => b - a);
      return samples === 0
        ? null
        : {
            inUse: inUse / samples,
            blocked: blocked / samples,
            statement: most === undefined ? null : shownStatement(most[0]),
          };
    },
  };
}
