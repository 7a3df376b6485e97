import { guardConnections } from '../../backends/other-servers.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { failRequest } from '../../user-code/child-process.js';
import { packagesIn, placeIn, stackHere } from '../../user-code/user-code.js';
import type { LockUnderTest } from './types.js';
import { guardStartup } from '../../backends/startup-writes.js';

/** Keeps a user's full strategy from every server besides these. Call it before the strategy is loaded. */
export async function guardLock(lock: LockUnderTest, endpoints: readonly NodeEndpoint[]): Promise<void> {
  if (lock.file === null) return;
  await guardStartup({ lock, endpoints, isExternal: false, refuse: failRequest });
  guardConnections({
    lock,
    topology: lock.topology,
    named: () => [...endpoints, ...(endpoints[0]?.sentinel?.sentinels ?? [])],
    // This process also stops the containers of the servers.
    isOwnConnection: () => placeIn(stackHere()) === null && packagesIn(stackHere()).includes('docker-modem'),
    refuse: failRequest,
  });
}
