/**
 * Detects restarts, deleted keys and evictions on a shared Redis server, because they can invalidate the results.
 * Rewrites a test key regularly, and checks that it still has its value.
 */
import { witnessSuffix } from '../../base/run-keys.js';
import type { Admin } from '../../servers/admin-commands.js';
import type { DetectedChange, ChangeDetector } from '../../servers/admin-commands.js';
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
}

export async function openRedisWitness(name: string, admin: () => Promise<Admin>): Promise<ChangeDetector> {
  const before = await stateOf(await admin());
  let key = name;
  let value = 0;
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
      const noticed = isIntact && !isLast ? null : changeBetween(before, await stateOf(link), isIntact);
      try {
        await write();
      } catch (error) {
        const { message } = error as Error;
        if (!writeRefusal.test(message)) throw error;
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
  const [server, stats, commands] = await Promise.all(
    ['server', 'stats', 'commandstats'].map((one) => infoOf(admin, one)),
  );
  const calls = (name: string): number => Number(/calls=(\d+)/.exec(commands.get(`cmdstat_${name}`) ?? '')?.[1] ?? 0);
  return {
    runId: server.get('run_id'),
    flushes: calls('flushall') + calls('flushdb'),
    evicted: Number(stats.get('evicted_keys') ?? NaN),
  };
}

function changeBetween(before: State, now: State, isIntact: boolean): DetectedChange | null {
  const isComparable = now.runId !== undefined && before.runId !== undefined;
  if (isComparable && now.runId !== before.runId)
    return { describe: (server) => `${server} was restarted`, kind: 'changes' };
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
  return `${server} deleted keys because its memory was full`;
}
