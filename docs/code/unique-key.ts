// Work that must never be done twice, such as a payment. This needs no lock: PostgreSQL refuses the second row with the same key.
import type { PoolClient } from 'pg';
import { pool } from './pg.js';

/** Creates the table. Copy the statement into a migration. */
export async function setup(): Promise<void> {
  await pool.query(
    'CREATE TABLE IF NOT EXISTS done (key text PRIMARY KEY, done_at timestamptz NOT NULL DEFAULT now())',
  );
}

/**
 * Commits the key and everything that `work` writes with `client` together, or none of it. Returns false if the key was there.
 * A call to another service is not rolled back. Send the key along as its idempotency key, so that it refuses the repetition.
 */
export async function once(key: string, work: (client: PoolClient) => Promise<unknown>): Promise<boolean> {
  const client = await pool.connect();
  const ignore = () => {};
  let isCommitted = false;
  client.on('error', ignore);
  try {
    await client.query('BEGIN');
    // Waits for another transaction with the same key, and goes on if that one fails.
    const { rowCount } = await client.query('INSERT INTO done (key) VALUES ($1) ON CONFLICT DO NOTHING', [key]);
    if (rowCount === 1) await work(client);
    const { command } = await client.query('COMMIT');
    if (command !== 'COMMIT') throw new Error(`a statement of ${key} has failed`);
    isCommitted = true;
    return rowCount === 1;
  } finally {
    // Closing the connection rolls the transaction back.
    client.off('error', ignore).release(!isCommitted);
  }
}

export const close = () => pool.end();
