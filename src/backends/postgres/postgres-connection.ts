/** Opens connections to PostgreSQL, directly or through a connection pooler such as PgBouncer. */
import { readFileSync } from 'node:fs';
import { TLSSocket, type ConnectionOptions } from 'node:tls';
import { Client, type QueryConfig } from 'pg';
import { yieldTurn } from '../../base/clock.js';
import { LockbenchError } from '../../contract/index.js';
import type { NodeEndpoint, SslMode } from '../../servers/endpoint.js';
import { connectionConfig } from './postgres-options.js';
import { errorText } from '../../base/error-text.js';

const unverified: ConnectionOptions = { rejectUnauthorized: false };
const verifiedAuthority: ConnectionOptions = { checkServerIdentity: () => undefined };

/** For each `sslmode`, the TLS options to try one after the other. `false` means a connection without TLS. */
const tlsAttempts: Readonly<Record<SslMode, readonly (ConnectionOptions | false)[]>> = {
  disable: [false],
  allow: [false, unverified],
  prefer: [unverified, false],
  require: [unverified],
  'no-verify': [unverified],
  'verify-ca': [verifiedAuthority],
  'verify-full': [{}],
};

const hints = [
  [
    /certificate|altnames/i,
    'Set PGSSLROOTCERT to the file with the CA certificate of the server, such as /path/to/ca.pem. Or use sslmode=no-verify, which does not check the certificate.',
  ],
  [/not support SSL/, 'The address or PGSSLMODE asks for TLS. To connect without it, use ?sslmode=disable.'],
  [/no encryption/, 'Add ?sslmode=require to the address, because this server expects TLS.'],
  [
    /password|no such user/i,
    'Name the user in the address, such as postgres://user@host:port/database, and set the password in PGPASSWORD. A pooler such as PgBouncer has its own list of users.',
  ],
  [
    /timeout expired/,
    'If this is the address of a pooler such as PgBouncer, check that the pooler can connect to PostgreSQL.',
  ],
] as const;

/**
 * Connects and logs in. Rejects with the error code UNREACHABLE if this fails, for example because the password is
 * wrong.
 */
export async function openConnection(endpoint: NodeEndpoint, limitMs: number, clientName: string): Promise<Client> {
  const reasons = new Set<string>();
  const authority = endpoint.sslRootCert === undefined ? {} : { ca: readFileSync(endpoint.sslRootCert) };
  for (const ssl of tlsAttempts[endpoint.sslMode ?? (endpoint.tls ? 'require' : 'disable')]) {
    const client = new Client({
      ...connectionConfig(endpoint, limitMs, clientName),
      ssl: ssl && { ...ssl, ...authority },
    });
    // Without a listener for 'error', Node would end this process when the connection fails.
    client.on('error', () => {});
    try {
      await client.connect();
      return client;
    } catch (error) {
      closeConnection(client);
      const message = errorText(error);
      const { syscall } = (error instanceof AggregateError ? error.errors[0] : error) as NodeJS.ErrnoException;
      reasons.add(message);
      // If the server cannot be reached, another TLS setting would only double the wait.
      if (syscall === 'connect' || message === 'timeout expired') break;
    }
  }
  if (reasons.size > 1) reasons.delete('The server does not support SSL connections');
  throw unreachable(endpoint, [...reasons].join('. '));
}

export function usesTls(client: Client): boolean {
  return client.connection.stream instanceof TLSSocket;
}

export function unreachable({ host, port }: NodeEndpoint, reason: string): LockbenchError {
  const [, hint] = hints.find(([pattern]) => pattern.test(reason)) ?? [];
  return new LockbenchError('UNREACHABLE', `cannot connect to PostgreSQL at ${host}:${port}: ${reason}`, hint);
}

/** Tells the server that the session ends, and closes the connection without waiting for an answer. */
export function closeConnection(client: Client): void {
  const { stream } = (client as unknown as { readonly connection: { readonly stream: { destroy(): void } } })
    .connection;
  void client.end().catch(() => {});
  void yieldTurn().then(() => stream.destroy());
}

/**
 * Returns the real PID of the client's PostgreSQL backend. A pooler reports a different PID when the client connects.
 */
export async function backendIdOf(client: Client, limitMs: number): Promise<number> {
  const { rows } = await query<readonly [number]>(client, 'SELECT pg_backend_pid()', [], limitMs);
  return rows[0]![0];
}

const setAll = `SELECT wanted.name, set_config(wanted.name, wanted.setting, false)
  FROM unnest($1::text[], $2::text[]) AS wanted (name, setting) JOIN pg_settings USING (name)`;

/**
 * Applies session settings, and returns the names of the applied ones. Skips any setting that the server does not
 * support.
 */
export async function applySettings(
  client: Client,
  settings: Readonly<Record<string, string>>,
  limitMs: number,
): Promise<readonly string[]> {
  const names = Object.keys(settings);
  try {
    const { rows } = await query<readonly [string]>(client, setAll, [names, Object.values(settings)], limitMs);
    return rows.map(([name]) => name);
  } catch (error) {
    if ((error as { severity?: string }).severity !== 'ERROR') throw error;
    if (names.length === 1) return [];
    const applied: string[] = [];
    for (const [name, value] of Object.entries(settings))
      applied.push(...(await applySettings(client, { [name]: value }, limitMs)));
    return applied;
  }
}

/** Runs a query without a prepared statement. Behind a pooler, a prepared statement may be missing on the next call. */
export function query<R extends readonly unknown[]>(
  client: Client,
  text: string,
  values: readonly unknown[],
  limitMs: number,
): Promise<{ readonly rows: readonly R[] }> {
  const config = { text, values: [...values], rowMode: 'array', query_timeout: limitMs };
  return client.query(config as QueryConfig) as unknown as Promise<{ readonly rows: readonly R[] }>;
}
