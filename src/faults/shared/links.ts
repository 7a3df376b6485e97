/** Disturbs the connections to some servers, for example with a delay. Restores the connections when the fault ends. */
import type { AffectedContender, FaultLab, FaultLink, LinkState, InjectedFault } from '../../contract/index.js';
import { keepHolderInside, names } from './held-lock.js';
import { eventTimeout } from './missed-event.js';
import { sum } from '../../base/sum.js';

export const passing: LinkState = { requests: 'pass', replies: 'pass', delayMs: 0, jitterMs: 0 };

/**
 * Applies a network fault, such as a delay, to the connections between the affected clients and servers.
 * @param describe Builds the report text from the names of the clients (such as "worker 0") and of the servers.
 */
export async function changeLinks(
  lab: FaultLab,
  state: Partial<LinkState>,
  describe: (clients: string, servers: string) => string,
): Promise<InjectedFault> {
  const ofClients = lab.links(lab.targets);
  // A link that two targets share is inside the zone.
  const ofZone = lab.zone === undefined ? [] : lab.targets.flatMap((server) => lab.peerLinks(server));
  const links = [...ofClients, ...ofZone.filter((link) => ofZone.indexOf(link) === ofZone.lastIndexOf(link))];
  await countTouchedChunks(links);
  lab.onHeal(() => Promise.all(links.map((link) => link.set(passing))));
  const atMs = lab.nowMs();
  await Promise.all(links.map((link) => link.set(state)));
  return {
    what: describe(clientsOf(ofClients), names(lab.targets)),
    atMs,
    probe: async () =>
      (await countTouchedChunks(links)) > 0 ? null : 'no data was sent over the affected connections during the fault',
  };
}

export async function countTouchedChunks(links: readonly FaultLink[]): Promise<number> {
  const counts = await Promise.all(links.map((link) => link.touched()));
  return sum(counts);
}

const workerOf = ({ name }: FaultLink): string => name.split(' to ')[0];

/**
 * Waits until a client holds a lock, and keeps it in its critical section. A fault that affects one worker then affects
 * that of this client, because no other worker may acquire the lock in time.
 */
export async function holderToCutOff(lab: FaultLab): Promise<AffectedContender> {
  const holder = await keepHolderInside(lab);
  if (holder === null) throw eventTimeout('granted', lab.eventTimeoutMs);
  lab.chooseWorker(holder.worker);
  return holder;
}

/** Returns a name for the users of the connections: "worker 0" for a single worker, or "all workers" for several. */
export function clientsOf(links: readonly FaultLink[]): string {
  const clients = new Set(links.map(workerOf));
  return clients.size === 1 ? [...clients][0]! : 'all workers';
}
