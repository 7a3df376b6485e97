import { guardConnections, type GuardSetup } from '../../backends/other-servers.js';
import { placeOfUrl, serverVariables } from '../../base/user-code/server-variables.js';
import type { LockSource } from '../real-time/protocol.js';

/**
 * Sets the environment variables with the server addresses, and starts monitoring the connections of this process.
 * Returns the set of addresses that the lock has connected to. The set grows with each new address.
 */
export function nameServers(
  lock: LockSource,
  urls: readonly string[],
  listener: Pick<GuardSetup, 'announce' | 'refuse'>,
): ReadonlySet<string> {
  const { env = [], topology } = lock;
  const named = urls.map(placeOfUrl);
  Object.assign(process.env, serverVariables(env, topology, urls));
  return guardConnections({ lock, topology, named: () => named, ...listener });
}
