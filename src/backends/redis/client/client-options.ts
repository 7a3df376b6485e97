/**
 * Options for the Redis client libraries. Automatic reconnects, offline queues and command retries are turned off, so
 * that all libraries behave the same in a comparison.
 */
import { createRequire } from 'node:module';
import { packageVersion } from '../../../base/packages.js';
import type { ClientName, LibraryClientName } from '../../../contract/index.js';

const keepAliveMs = 30_000;

export const ioredisOptions = {
  protocol: 2,
  family: 0,
  db: 0,
  noDelay: true,
  keepAlive: keepAliveMs,
  lazyConnect: true,
  enableReadyCheck: false,
  enableOfflineQueue: false,
  enableAutoPipelining: false,
  autoResendUnfulfilledCommands: false,
  autoResubscribe: false,
  maxRetriesPerRequest: 0,
  disconnectTimeout: 0,
  disableClientInfo: true,
  maintNotifications: 'disabled',
  stringNumbers: false,
} as const;

export const nodeRedisOptions = {
  RESP: 2,
  database: 0,
  disableOfflineQueue: true,
  disableClientInfo: true,
  maintNotifications: 'disabled',
  pingInterval: 0,
  /**
   * Turns off the command timeout of node-redis, because lockbench applies its own timeouts to all client libraries.
   */
  commandOptions: { timeout: 0 },
} as const;

export const nodeRedisSocketOptions = {
  family: 0,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: keepAliveMs,
  reconnectStrategy: false,
  /**
   * Size of the socket's write buffer in bytes. With the default size, node-redis would split a large batch of commands
   * into several writes.
   */
  writableHighWaterMark: 1_048_576,
} as const;

export const pipelinedOptions = {
  RESP: 2,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: keepAliveMs,
  readBufferBytes: 65_536,
} as const;

/** Returns the client's options for the report, without addresses and passwords. */
export function clientOptions(client: ClientName): Readonly<Record<string, unknown>> {
  if (client === 'ioredis') return { ...libraryVersion(client), ...ioredisOptions, retryStrategy: null };
  if (client === 'pipelined') return { library: client, version: packageVersion(), ...pipelinedOptions };
  return { ...libraryVersion(client), ...nodeRedisOptions, socket: nodeRedisSocketOptions };
}

export function libraryVersion(client: LibraryClientName): { readonly library: string; readonly version: string } {
  return { library: client, version: versionOf(client === 'ioredis' ? 'ioredis' : 'redis') };
}

export function versionOf(library: string): string {
  const manifest: unknown = createRequire(import.meta.url)(`${library}/package.json`);
  return (manifest as { readonly version: string }).version;
}
