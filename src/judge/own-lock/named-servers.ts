import { guardConnections, type GuardSetup } from '../../backends/other-servers.js';
import { placeOfUrl, serverVariables } from '../../base/user-code/server-variables.js';
import type { LockSource } from '../real-time/protocol.js';

/**
 * Passes the server addresses to the lock through environment variables, and checks all later connections of this
 * process. Returns a live set of the addresses that the lock connects to.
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
