/**
 * Detects restarts, deleted keys and evictions on a shared Redis server, because they can invalidate the results.
 * Rewrites a test key regularly, and checks that it still has its value.
 */
import { witnessSuffix } from '../../base/run-keys.js';
import type { Admin, DetectedChange, ChangeDetector } from '../../servers/admin-commands.js';
import { infoOf } from './redis-facts.js';

/** Expiry of the test key in ms, in case this run is killed before it deletes the key. */
const expiryMs = 60_000;
/** Maximum number of attempts to find a key name that belongs to a given Redis Cluster node. */
const maxNames = 1_000;
const writeRefusal = /^(READONLY|OOM|MISCONF|NOREPLICAS|LOADING|MASTERDOWN)\b/;

interface State {
  /** The `run_id` from INFO, which changes when Redis restarts. Undefined if the server hides it. */
  readonly runId: string | undefined;
  readonly flushes: number;
  /** Number of keys that Redis has evicted because its memory was full. NaN if the server hides it. */
  readonly evicted: number;
  readonly hasReplicas: boolean;
  readonly isReplica: boolean;
}

const demotion: DetectedChange = {
  describe: (server) => `${server} became a replica during the run`,
  kind: 'failovers',
};
const replacement: DetectedChange = {
  describe: (server) => `${server} was restarted or replaced during the run`,
  kind: 'failovers',
};

export async function openRedisWitness(name: string, admin: () => Promise<Admin>): Promise<ChangeDetector> {
  const before = await stateOf(await admin());
  let key = name;
  let value = 0;
  let wasDemoted = false;
  const write = async (): Promise<unknown> => (await admin()).call('SET', key, (value += 1), 'PX', expiryMs);
  for (let attempt = 1; ; attempt += 1) {
    try {
      await write();
      break;
    } catch (error) {
      if (!(error as Error).message.startsWith('MOVED ') || attempt === maxNames) throw error;
      // The key belongs to another Redis Cluster node. Retries with a different hash tag (`{...}`).
      key = name.replace(witnessSuffix, `:{${attempt}}${witnessSuffix}`);
    }
  }
  return {
    async look(isLast) {
      const link = await admin();
      const isIntact = (await link.call('GET', key)) === String(value);
      // The test key has missed its writes, so it says nothing even if the server becomes the primary again.
      if (wasDemoted) return null;
      const noticed = isIntact && !isLast ? null : changeBetween(before, await stateOf(link), isIntact);
      try {
        await write();
      } catch (error) {
        const { message } = error as Error;
        if (!writeRefusal.test(message)) throw error;
        wasDemoted = before.hasReplicas && message.startsWith('READONLY');
        if (wasDemoted) return noticed ?? demotion;
        return { describe: (server) => `${server} refuses to write data: ${message}`, kind: 'changes' };
      }
      return noticed;
    },
    remove: async () => {
      await (await admin()).call('DEL', key);
    },
  };
}

async function stateOf(admin: Admin): Promise<State> {
  const [server, stats, commands, replication] = await Promise.all(
    ['server', 'stats', 'commandstats', 'replication'].map((one) => infoOf(admin, one)),
  );
  const calls = (name: string): number => Number(/calls=(\d+)/.exec(commands.get(`cmdstat_${name}`) ?? '')?.[1] ?? 0);
  return {
    runId: server.get('run_id'),
    flushes: calls('flushall') + calls('flushdb'),
    evicted: Number(stats.get('evicted_keys') ?? NaN),
    hasReplicas: Number(replication.get('connected_slaves')) > 0,
    isReplica: replication.get('role') === 'slave',
  };
}

function changeBetween(before: State, now: State, isIntact: boolean): DetectedChange | null {
  const isComparable = now.runId !== undefined && before.runId !== undefined;
  if (isComparable && now.runId !== before.runId)
    return before.hasReplicas ? replacement : { describe: (server) => `${server} was restarted`, kind: 'changes' };
  if (before.hasReplicas && now.isReplica) return demotion;
  if (isIntact) {
    // When its memory is full, Redis removes ("evicts") keys. The removed keys may have been locks.
    return now.evicted > before.evicted ? { describe: describeEviction, kind: 'doubts' } : null;
  }
  if (now.flushes > before.flushes)
    return { describe: (server) => `somebody deleted all keys on ${server} with FLUSHALL or FLUSHDB`, kind: 'changes' };
  if (now.evicted > before.evicted) return { describe: describeEviction, kind: 'changes' };
  if (!isComparable || Number.isNaN(now.evicted))
    return { describe: (server) => `keys of this run disappeared from ${server}`, kind: 'changes' };
  return { describe: (server) => `another user deleted keys of this run on ${server}`, kind: 'changes' };
}

function describeEviction(server: string): string {
  return `${server} evicted keys because its memory was full`;
}
