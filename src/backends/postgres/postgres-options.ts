import { types, type ClientConfig } from 'pg';
import type { SqlValue } from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { versionOf } from '../redis/client/client-options.js';

const keepAliveMs = 30_000;
const defaults = { user: 'postgres', database: 'postgres' } as const;

/**
 * With these settings, the server soon notices that a client has disappeared, and releases the client's locks. With
 * PostgreSQL's default settings, this can take hours.
 */
export const serverSettings = {
  client_connection_check_interval: '100ms',
  tcp_keepalives_idle: '5s',
  tcp_keepalives_interval: '1s',
  tcp_keepalives_count: '5',
  tcp_user_timeout: '10s',
} as const;

/**
 * Behind a pooler that shares sessions, all connections use this application name. Otherwise, PgBouncer would need an
 * extra round trip to rename a session for each new client.
 */
const sharedName = 'lockbench';

/** Returns the connection options for the package `pg`. PostgreSQL truncates `clientName` to 63 bytes. */
export function connectionConfig(endpoint: NodeEndpoint, connectTimeoutMs: number, clientName: string): ClientConfig {
  const { host, port, username, password, database, sharesSessions } = endpoint;
  return {
    host,
    port,
    user: username ?? defaults.user,
    database: database ?? defaults.database,
    ...(password === undefined ? {} : { password }),
    application_name: sharesSessions === true ? sharedName : clientName,
    connectionTimeoutMillis: connectTimeoutMs,
    keepAlive: true,
    keepAliveInitialDelayMillis: keepAliveMs,
  };
}

/**
 * Returns the connection settings for the report. Never add an address or a password, because reports may be published.
 * @param applied Names of the settings that the server has accepted.
 */
export function postgresOptions(
  { sharesSessions = false }: NodeEndpoint,
  maxSessions: number,
  applied: readonly string[],
): Readonly<Record<string, unknown>> {
  return {
    library: 'pg',
    version: versionOf('pg'),
    maxSessions,
    sharesSessions,
    preparedStatements: !sharesSessions,
    keepAliveInitialDelayMillis: keepAliveMs,
    ...Object.fromEntries(Object.entries(serverSettings).filter(([name]) => applied.includes(name))),
  };
}

type Parser = (text: string) => SqlValue;

const parsers: Readonly<Record<number, Parser>> = {
  [types.builtins.INT8]: BigInt,
  [types.builtins.INT4]: Number,
  [types.builtins.INT2]: Number,
  [types.builtins.OID]: Number,
  [types.builtins.FLOAT4]: Number,
  [types.builtins.FLOAT8]: Number,
  [types.builtins.BOOL]: (text) => text === 't',
};

const asText: Parser = (text) => text;

export const valueParsers = { getTypeParser: (oid: number): Parser => parsers[oid] ?? asText };
