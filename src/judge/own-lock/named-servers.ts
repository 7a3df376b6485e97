import { guardConnections, type GuardSetup } from '../../backends/other-servers.js';
import { placeOfUrl, serverVariables } from '../../base/user-code/server-variables.js';
import type { LockSource } from '../real-time/protocol.js';

/** Tells the lock in this process which servers it must use, and guards all others. Returns the addresses that it uses. */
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
