/**
 * Finds the Redis keys that hold a lock's lease, whatever their prefix, suffix and type. Faults use these keys to see
 * whether a server has stored or lost a lock.
 */
import { keysOfLock } from '../../backends/redis/keys.js';
import { sum } from '../../base/sum.js';
import type { AffectedContender, FaultLab, FaultServer } from '../../contract/index.js';

type Naming = Pick<FaultLab, 'keyPrefix' | 'keyParts'>;
type Server = Pick<FaultServer, 'call'>;

const sampleMs = 25;

/** Leaves out a lock's other keys, such as counters and queues. Returns all keys if none has the expected name. */
function leasesAmong(keys: readonly string[], { keyPrefix, keyParts: [before, after] }: Naming): readonly string[] {
  const start = before + keyPrefix;
  const leases = keys.filter(
    (key) =>
      key.startsWith(start) && key.endsWith(after) && /^\d+$/.test(key.slice(start.length, key.length - after.length)),
  );
  return leases.length > 0 ? leases : keys;
}

/** Returns the keys in which a server stores the lease of `holder`. Without a holder, returns those of all locks. */
export async function leaseKeysOn(
  lab: Naming,
  server: Server,
  holder?: Pick<AffectedContender, 'key'>,
): Promise<readonly string[]> {
  return leasesAmong(await keysOfLock(`${lab.keyPrefix}${holder?.key ?? ''}`, server), lab);
}

/** Returns whether a server has all of `keys`. Unlike EXISTS, this also works on any server of a Redis Cluster. */
export async function hasKeys(server: Server, keys: readonly string[]): Promise<boolean> {
  const found = await Promise.all(keys.map(async (key) => (await keysOfLock(key, server)).includes(key)));
  return found.every(Boolean);
}

/**
 * Returns whether a server has lost the lease that was stored in `keys`. If no key was found, because the lock hashes
 * its names for example, only an empty server proves a loss.
 */
export async function hasLostLease(server: Server, keys: readonly string[]): Promise<boolean> {
  if (keys.length > 0) return !(await hasKeys(server, keys));
  return !/^db\d+:/m.test(String(await server.call('INFO', 'keyspace')));
}

/** Returns the value of a key of any type, in a form that is only good for comparisons. Null if there is no such key. */
export async function contentOf(server: Server, key: string): Promise<string | null> {
  return (await server.call('DUMP', key)) as string | null;
}

/** Starts to count the locks that a server grants. The returned function stops the count and returns the result. */
export function watchGrants(lab: Naming & Pick<FaultLab, 'sleep'>, server: Server): () => number {
  const grants = new Map<string, number>();
  let isOver = false;
  const look = async (): Promise<Map<string, string | null>> => {
    const keys = await keysOfLock(lab.keyPrefix, server);
    return new Map(await Promise.all(keys.map(async (key) => [key, await contentOf(server, key)] as const)));
  };
  const watch = async (): Promise<void> => {
    let earlier = await look();
    while (!isOver) {
      await lab.sleep(sampleMs);
      const now = await look();
      for (const [key, content] of now)
        grants.set(key, (grants.get(key) ?? 0) + Number(content !== null && content !== earlier.get(key)));
      earlier = now;
    }
  };
  void watch().catch(() => {});
  return () => {
    isOver = true;
    return sum(leasesAmong([...grants.keys()], lab), (key) => grants.get(key) ?? 0);
  };
}
