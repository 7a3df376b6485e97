/** Combines what the workers were doing at the end of a round in which the lock had stopped making progress. */
import { patternOf } from '../../../base/message-patterns.js';
import type { LastActivity, MeasuredOutage, StuckClients } from '../../../contract/index.js';
import { lengthOf } from '../../../rules/outages.js';
import type { WorkerActivity } from '../../worker/activity-watch.js';

type Client = WorkerActivity['clients'][number];

/** Returns the shorter of two times, so that "for at least" is true of every client in a group. */
function shorter<T extends object | undefined>(one: T, other: T): T {
  const msOf = (part: T): number => (part !== undefined && 'ms' in part ? Number(part.ms) : 0);
  return msOf(other) < msOf(one) ? other : one;
}

function kindOf({ call, traffic }: Client): string {
  const message = call.kind === 'error' ? patternOf(call.message) : '';
  return [call.kind, message, traffic?.kind, traffic?.kind === 'none' && traffic.isConnected].join('\n');
}

function grouped(clients: readonly Client[]): StuckClients[] {
  const groups = new Map<string, StuckClients & { readonly count: number }>();
  for (const client of clients) {
    const known = groups.get(kindOf(client)) ?? { ...client, count: 0 };
    const traffic = shorter(known.traffic, client.traffic);
    const call = shorter(known.call, client.call);
    groups.set(kindOf(client), { count: known.count + 1, call, ...(traffic && { traffic }) });
  }
  return [...groups.values()].sort((one, other) => other.count - one.count);
}

/**
 * Returns what the stuck clients last did. Null unless an outage lasted until the end, or no client ever acquired the lock.
 * @param acquires Includes those of the warm-up and the drain.
 */
export function lastActivityOf(
  workers: readonly WorkerActivity[],
  outages: readonly MeasuredOutage[],
  acquires: number,
): LastActivity | null {
  // An outage of single keys has a known cause: a holder that crashed or stalled.
  const unended = outages.find(({ hasEnded, blockedKeys }) => !hasEnded && blockedKeys === undefined);
  if (unended === undefined && acquires > 0) return null;
  // After a failover, some workers can be stuck while the others work.
  const leastIdleMs = unended === undefined ? 0 : lengthOf(unended) / 2;
  const stuck = workers.filter(({ acquiredAgoMs }) => (acquiredAgoMs ?? Infinity) >= leastIdleMs);
  const clients = grouped(stuck.flatMap((worker) => worker.clients));
  return clients.length === 0 ? null : { clients };
}
