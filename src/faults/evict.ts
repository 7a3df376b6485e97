/**
 * Servers run out of memory. Depending on its settings, Redis then deletes keys that have an expiry time, such as
 * locks. Source: redis.conf, maxmemory-policy.
 */
import type { Fault, FaultServer } from '../contract/index.js';
import { waitForHeldLock, names } from './shared/held-lock.js';
import { losesLock } from './shared/predictions.js';

/** With a memory limit of 1 byte, the server deletes keys at the next write. */
const tooLittleBytes = 1;
const pollMs = 5;
const pollLimitMs = 1000;

async function evictedBy(server: FaultServer): Promise<number> {
  return Number(/^evicted_keys:(\d+)/m.exec(String(await server.call('INFO', 'stats')))?.[1] ?? 0);
}

async function evictAll(server: FaultServer): Promise<void> {
  await server.call('CONFIG', 'SET', 'maxmemory-policy', 'volatile-ttl');
  await server.call('CONFIG', 'SET', 'maxmemory', tooLittleBytes);
}

async function restoreMemory(server: FaultServer): Promise<void> {
  await server.call('CONFIG', 'SET', 'maxmemory', 0);
  await server.call('CONFIG', 'SET', 'maxmemory-policy', 'noeviction');
}

export default {
  name: 'evict',
  help: 'makes servers run out of memory, so that they evict a held lock (maxmemory-policy volatile-ttl)',
  hits: 'servers',
  defaultTarget: '1',
  instant: true,
  options: {},
  backends: ['redis'],
  scorecard: {
    predictions: [
      {
        locks: ['never-expires'],
        outcome: 'held',
        why: 'With this policy, Redis evicts only keys that have a TTL, and this lock has none.',
      },
      ...losesLock("Redis evicts the lock's key while a client holds it."),
    ],
  },
  needs: { ownServers: true },
  async strike(lab) {
    const { hitServers, when, markHit, probe } = await waitForHeldLock(lab);
    const before = await Promise.all(hitServers.map(evictedBy));
    const atMs = lab.nowMs();
    const restoreAll = (): Promise<unknown> => Promise.all(hitServers.map(restoreMemory));
    const gone = async (): Promise<boolean> =>
      (await Promise.all(hitServers.map(evictedBy))).every((count, i) => count > before[i]!);
    let evicted = false;
    try {
      lab.onHeal(restoreAll);
      await Promise.all(hitServers.map(evictAll));
      markHit();
      for (evicted = await gone(); !evicted && lab.nowMs() < atMs + pollLimitMs; evicted = await gone())
        await lab.sleep(pollMs);
    } finally {
      await restoreAll();
    }
    return {
      what: `lockbench set maxmemory of ${names(hitServers)} to ${tooLittleBytes} byte for ${Math.round(lab.nowMs() - atMs)} ms ${when}`,
      atMs,
      hit: hitServers,
      lost: evicted ? hitServers : [],
      probe: () => (evicted ? probe() : Promise.resolve('the servers did not evict any key')),
    };
  },
} satisfies Fault;
