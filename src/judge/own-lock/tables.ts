/** Creates the PostgreSQL tables for a user's lock before the clients start. */
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { RequestChild } from '../../base/child-process.js';
import { loadLimitMs } from '../../base/user-code/load-limit.js';
import { LockbenchError, type StrategyPlan } from '../../contract/index.js';
import type { LockSource } from '../real-time/protocol.js';
import { serverUrl } from '../../backends/registry.js';

export interface SetupRequest {
  readonly kind: 'setup';
  readonly strategy: LockSource;
  readonly urls: readonly string[];
}

export async function createTables(
  strategy: LockSource & Pick<StrategyPlan, 'sql'>,
  endpoints: readonly NodeEndpoint[],
): Promise<void> {
  const { backend, env, file, label, sql } = strategy;
  if (backend !== 'postgres' || env === undefined) return;
  if (sql !== undefined)
    await (await import('../../backends/postgres/postgres-tables.js')).runSqlFile(endpoints[0]!, sql);
  if (file!.startsWith('exec:')) return;
  const child = new RequestChild<SetupRequest, { kind: 'ready' }>(label, new URL('./tables-main.js', import.meta.url), {
    env: process.env,
    quiet: true,
    lostError: (reason) =>
      new LockbenchError(
        'BAD_PLUGIN',
        `${label} failed while it was loaded, or in its function setup: ${reason}`,
        'If it needs more time, set --load-timeout.',
      ),
  });
  const urls = endpoints.map((endpoint) => serverUrl(endpoint, backend));
  await child.ask({ kind: 'setup', strategy, urls }, 2 * loadLimitMs(), 'ready').finally(() => child.kill());
}
