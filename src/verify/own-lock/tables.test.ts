/** Shows which statements are sent, without a server. own-server-sql.postgres.test.ts checks the rows of a real one. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from 'pg';
import { expect, it, onTestFinished, vi } from 'vitest';
import { newTempFolder } from '../../base/temp-folder.js';
import { createTables } from './tables.js';

type SentQuery = string | { readonly text: string; callback(): void };

/** Makes every client see a database with the table `orders`. Returns the list of all statements that are sent. */
function recordStatements(): readonly string[] {
  const sent: string[] = [];
  const query = async (given: SentQuery): Promise<unknown> => {
    sent.push(typeof given === 'string' ? given : given.text);
    if (typeof given !== 'string') return given.callback();
    if (given.includes('pg_class')) return { rows: [{ kind: 'relation', schema: 'public', name: 'orders' }] };
    return { rows: [{ user: 'app', path: 'public', server_version: '15' }] };
  };
  vi.spyOn(Client.prototype, 'connect').mockResolvedValue(undefined);
  vi.spyOn(Client.prototype, 'query').mockImplementation(query as never);
  onTestFinished(() => void vi.restoreAllMocks());
  return sent;
}

function runDrop(isExternal: boolean): Promise<void> {
  const folder = newTempFolder('lockbench-test-');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const sql = join(folder, 'schema.sql');
  writeFileSync(sql, 'DROP TABLE orders;');
  // A program as the lock has no function `setup` that would have to run.
  const lock = { label: 'lock', file: 'exec:lock', backend: 'postgres', env: [], sql } as const;
  const topology = { kind: 'single', nodes: 1, replicas: 0 } as const;
  return createTables({ ...lock, topology }, [{ host: '127.0.0.1', port: 1, tls: false }], isExternal);
}

it("refuses a file that drops a table on a user's server", async () => {
  const sent = recordStatements();
  await expect(runDrop(true)).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
  expect(sent.join()).not.toContain('DROP');
});

it('runs that file on a server that lockbench has started', async () => {
  const sent = recordStatements();
  await runDrop(false);
  expect(sent.join()).toContain('DROP TABLE orders');
});
