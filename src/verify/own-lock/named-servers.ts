import { guardConnections, type GuardSetup } from '../../backends/other-servers.js';
import type { Connected } from '../../user-code/connections.js';
import { placeOfUrl, serverVariables } from '../../user-code/server-variables.js';
import type { LockServers } from '../../contract/index.js';
import type { LockSource } from '../real-time/protocol.js';
import { rememberHost } from '../../base/outside-data.js';

/**
 * Sets the environment variables with the server addresses, and starts monitoring the connections of this process.
 * Returns the set of addresses that the lock has connected to. The set grows with each new address.
 */
export function nameServers(
  lock: LockSource,
  servers: LockServers,
  refuse: GuardSetup['refuse'],
  behindProxies: readonly Connected[] = [],
): ReadonlySet<string> {
  const { env = [], topology } = lock;
  const named = [...servers.urls.map(placeOfUrl), ...(servers.sentinels ?? []), ...behindProxies];
  for (const { host } of named) rememberHost(host);
  Object.assign(process.env, serverVariables(env, topology, servers));
  // These tests measure no speed, so they can afford to search the replies of any server for announcements.
  return guardConnections({ lock, topology, named: () => named, isExternal: true, refuse });
}
