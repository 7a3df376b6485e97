/** Creates the PostgreSQL tables for a user's lock before the clients start. */
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { RequestChild } from '../../user-code/child-process.js';
import { printable } from '../../base/terminal-text.js';
import { loadLimitMs } from '../../user-code/load-limit.js';
import { LockbenchError, type StrategyPlan } from '../../contract/index.js';
import type { LockSource } from '../real-time/protocol.js';

export interface SetupRequest {
  readonly kind: 'setup';
  readonly strategy: LockSource;
  readonly endpoints: readonly NodeEndpoint[];
  readonly isExternal: boolean;
}

export interface SetupAnswer {
  readonly kind: 'ready';
  readonly note?: string;
}

let onNote = (text: string): void => void process.stderr.write(`${printable(text)}\n`);
const shownNotes = new Set<string>();
/** The SQL file that has run on a server. Several locks can share a server. */
const filesRun = new WeakMap<NodeEndpoint, string>();

/** Sets the function that tells the user about skipped statements. Default: writes to standard error */
export function showSkipped(show: (text: string) => void): void {
  onNote = show;
}

/** Shows a note only once, because a command can start several servers with the same tables. */
function note(text: string): void {
  if (!shownNotes.has(text)) onNote(text);
  shownNotes.add(text);
}

/** @param isExternal True if `endpoints` are servers of the user. */
export async function createTables(
  strategy: LockSource & Pick<StrategyPlan, 'sql'>,
  endpoints: readonly NodeEndpoint[],
  isExternal = false,
): Promise<void> {
  const { backend, env, file, label, sql } = strategy;
  if (backend !== 'postgres' || env === undefined) return;
  if (sql !== undefined && filesRun.get(endpoints[0]!) !== sql) {
    const { runSqlFile, skippedText } = await import('../../backends/postgres/postgres-tables.js');
    for (const text of skippedText(sql, await runSqlFile(endpoints[0]!, sql, isExternal))) note(text);
    filesRun.set(endpoints[0]!, sql);
  }
  if (file!.startsWith('exec:')) return;
  const child = new RequestChild<SetupRequest, SetupAnswer>(label, new URL('./tables-main.js', import.meta.url), {
    env: process.env,
    extraEnv: strategy.envValues,
    quiet: true,
    lostError: (reason) =>
      new LockbenchError(
        'BAD_PLUGIN',
        `${label} failed while it was loaded, or in its function setup: ${reason}`,
        'If it needs more time, set --load-timeout.',
      ),
  });
  const answer = await child
    .ask({ kind: 'setup', strategy, endpoints, isExternal }, 2 * loadLimitMs(), 'ready')
    .finally(() => child.kill());
  if (answer.note !== undefined) note(answer.note);
}
