import { nowMs } from '../../../base/clock.js';
import { ensureApart, ensureNothingLeft, isGranted, release } from '../steps.js';
import { limits } from '../limits.js';
import type { CaseGroup, Client, ControlledServer, Interval, CaseContext } from '../types.js';
import { ensure, NotApplicable, shown, ensureKind } from '../verify.js';

const maxNodes = 5;
/**
 * In a split vote, each client locks some of the servers, and no client has a majority. All clients must still get the
 * lock within this time, in ms.
 */
const splitLimitMs = 5_000;
const splitTtlMs = 30_000;
/** Delay of the servers that refuse an extension. A lock may stop counting votes after their answers. */
const refusalDelayMs = 10;

async function testEveryPattern(world: CaseContext, nodes: number): Promise<void> {
  const claims = world.claimsWith(nodes);
  if (claims === null) return;
  const quorum = nodes - claims.toleratesDown;
  const servers = world.allMasters.slice(0, nodes);
  const client = await world.open({ nodes });
  for (let mask = 0; mask < 2 ** nodes; mask += 1) {
    const key = world.freshKey();
    const occupied = servers.filter((_, i) => (mask >> i) & 1);
    const pattern = patternText(occupied, nodes);
    for (const server of occupied) await world.occupy(server, key);
    if (nodes - occupied.length >= quorum) await release(client, await acquireFree(client, key, pattern));
    else {
      const outcome = await client.acquire(key);
      ensure(
        outcome.kind === 'refused',
        `acquire() returned ${shown(outcome)} instead of "refused". In this test, ${pattern}`,
      );
    }
    await client.quiesce();
    const values = await world.valuesOf(key, servers);
    const wrong = values.findIndex((value, i) => (value === null) === occupied.includes(servers[i]));
    const wrongName = servers[wrong]?.name;
    ensure(
      wrong < 0,
      values[wrong] === null
        ? `the key of another client was deleted on ${wrongName}. In this test, ${pattern}`
        : `a client left its key on ${wrongName}, although it did not hold the lock. In this test, ${pattern}`,
    );
    const own = values.find((value) => value !== null && value !== 'another holder');
    ensure(own === undefined, `the key of another client was overwritten. In this test, ${pattern}`);
  }
}

/** Returns text such as "another client held the lock on 2 of 5 servers (master 1, master 3)". */
function patternText(occupied: readonly ControlledServer[], nodes: number): string {
  if (occupied.length === 0) return 'the lock was free on all servers';
  const names = occupied.map(({ name }) => name).join(', ');
  return `another client held the lock on ${occupied.length} of ${nodes} servers (${names})`;
}

async function acquireFree(client: Client, key: string, pattern: string): ReturnType<Client['hold']> {
  const outcome = await client.acquire(key);
  if (isGranted(outcome)) return outcome.grant;
  const isBusy = outcome.kind === 'refused' && outcome.why === 'busy';
  ensure(
    !isBusy,
    `the lock was free on a quorum of the servers, but acquire() returned ${shown(outcome)}. In this test, ${pattern}`,
  );
  await client.quiesce();
  return client.hold(key);
}

/** Causes a split vote: each client locks a different server first, so no client gets a majority. */
async function splitVote(world: CaseContext, count: number): Promise<void> {
  const clients = await Promise.all(
    Array.from({ length: count }, async (_, own) => {
      const proxies = await world.proxies();
      const client = await world.open({ through: proxies });
      proxies.forEach((proxy, i) => proxy.set({ requestDelayMs: i % count === own ? 0 : 4 }));
      return client;
    }),
  );
  const key = world.freshKey();
  const startMs = nowMs();
  const intervals = await Promise.all(clients.map((client) => acquireOnce(client, key)));
  ensureApart(intervals);
  const tookMs = nowMs() - startMs;
  ensure(
    tookMs <= splitLimitMs,
    `it took too long for all ${count} clients to acquire the lock: ${tookMs.toFixed(0)} ms (limit: ${splitLimitMs} ms)`,
  );
  await ensureNothingLeft(
    world,
    clients,
    `${count} clients locked different servers at the same time, and later released the lock`,
  );
}

async function acquireOnce(client: Client, key: string): Promise<Interval> {
  const startMs = nowMs();
  const outcome = await client.acquire(key, { ttlMs: splitTtlMs, waitMs: splitLimitMs });
  const tookMs = nowMs() - startMs;
  ensure(
    isGranted(outcome),
    `a client never acquired the lock after a split vote: acquire() returned ${shown(outcome)} after ${tookMs.toFixed(0)} ms`,
  );
  const enterMs = nowMs();
  const interval = { enterMs, leaveMs: nowMs(), validUntilMs: outcome.grant.validUntilMs };
  await client.release(outcome.grant);
  return interval;
}

/** Gives the servers in `occupied` to another client during a lease, as if they had lost the key of the holder. */
async function ensureNotExtended(world: CaseContext, occupied: readonly ControlledServer[]): Promise<void> {
  const proxies = await world.proxies();
  const client = await world.open({ through: proxies });
  const key = world.freshKey();
  const grant = await client.hold(key);
  await client.answered();
  await client.quiesce();
  for (const server of occupied) {
    await world.occupy(server, key);
    proxies[world.masters.indexOf(server)].set({ requestDelayMs: refusalDelayMs });
  }
  const { kind } = await client.extend(grant, limits.leaseMs);
  ensure(kind !== 'extended', `extend() returned "extended", although ${patternText(occupied, world.masters.length)}`);
  await client.quiesce();
}

export default {
  name: 'quorum',
  help: 'a client acquires the lock only if it can lock a quorum of the servers',
  cases: [
    {
      name: 'grants-only-with-a-quorum',
      behaviour:
        'An acquire succeeds if the lock is free on a quorum of the servers. Otherwise it fails, and no keys change.',
      source: 'based on tests of the libraries redsync (TestMutexQuorum) and node-redlock (multi-instance tests)',
      claims: ['exclusion'],
      needs: { masters: 1 },
      async run(world) {
        const nodeLimit = world.topology.kind === 'quorum' ? maxNodes : 1;
        for (let nodes = 1; nodes <= nodeLimit; nodes += 1) await testEveryPattern(world, nodes);
      },
    },
    {
      name: 'refuses-if-half-the-servers-refuse',
      behaviour:
        'If exactly half of the servers refuse the lock, the client does not acquire it, and acquire() fails immediately.',
      source:
        'based on tests of the library DistributedLock (HalfFaulting) and on a known problem of the library redlock 5.0.0-beta.2 (it hangs)',
      claims: ['exclusion'],
      needs: { masters: 2 },
      async run(world) {
        for (const nodes of [2, 4]) {
          if (world.claimsWith(nodes) === null) continue;
          const client = await world.open({ nodes });
          const key = world.freshKey();
          for (const server of world.allMasters.slice(0, nodes / 2)) await world.occupy(server, key);
          const startMs = nowMs();
          const outcome = await client.acquire(key);
          const tookMs = nowMs() - startMs;
          ensureKind(outcome, 'refused', `${nodes / 2} of ${nodes} servers refused the lock, but acquire()`);
          ensure(
            tookMs <= client.boundMs,
            `half of the servers refused the lock, and acquire() took too long: ${tookMs.toFixed(0)} ms (limit: ${client.boundMs.toFixed(0)} ms)`,
          );
        }
      },
    },
    {
      name: 'recovers-when-nobody-gets-a-quorum',
      behaviour:
        'After a split vote, in which no client reaches a quorum, the clients retry and each eventually acquires the lock.',
      source: 'based on the Redis documentation about distributed locks, section "Retry on Failure"',
      claims: ['exclusion'],
      needs: { masters: 2 },
      run: (world) => splitVote(world, Math.min(maxNodes, world.masters.length)),
    },
    {
      name: 'grants-while-others-hold-a-minority',
      behaviour:
        'A client acquires the lock even if another client has its key on a minority of the servers. That key does not change.',
      source: 'based on tests of the library node-redlock (multi-instance tests)',
      claims: ['exclusion', 'toleratesDown'],
      needs: { masters: 2 },
      async run(world) {
        const client = await world.open();
        const key = world.freshKey();
        const occupied = world.masters.slice(0, world.claims.toleratesDown);
        for (const server of occupied) await world.occupy(server, key);
        await release(client, await acquireFree(client, key, patternText(occupied, world.masters.length)));
        await client.quiesce();
        const values = await world.valuesOf(key, occupied);
        ensure(
          values.every((value) => value === 'another holder'),
          'the keys of another client on a minority of the servers were changed',
        );
      },
    },
    {
      name: 'extends-only-with-a-quorum',
      behaviour: 'A holder cannot renew its lease if another client has the lock on a quorum of the servers.',
      source: 'based on the Redis documentation about distributed locks, section "Extending the lock"',
      claims: ['exclusion', 'expires'],
      needs: { masters: 2 },
      async run(world) {
        if (world.topology.kind !== 'quorum')
          throw new NotApplicable('this test needs independent servers, but the servers of this lock form a cluster');
        await ensureNotExtended(world, world.masters.slice(-world.quorum));
        await ensureNotExtended(world, world.masters.slice(0, world.quorum));
      },
    },
    {
      name: 'failed-acquire-leaves-no-key',
      behaviour: 'If a client does not acquire the lock, it leaves no key on any server, even after several tries.',
      source:
        'based on tests of the libraries node-redlock (multi-instance tests) and DistributedLock (FailedAcquireReleases)',
      claims: ['exclusion'],
      needs: { masters: 1 },
      async run(world) {
        const client = await world.open();
        const key = world.freshKey();
        const occupied = world.masters.slice(0, world.claims.toleratesDown + 1);
        for (const server of occupied) await world.occupy(server, key);
        const outcome = await client.acquire(key, { waitMs: 50, ttlMs: limits.leaseMs });
        ensure(
          outcome.kind === 'refused',
          `acquire() returned ${shown(outcome)} instead of "refused". In this test, ${patternText(occupied, world.masters.length)}`,
        );
        for (const server of occupied) await server.call('FLUSHALL');
        await ensureNothingLeft(world, [client], 'a client did not acquire the lock');
      },
    },
  ],
} satisfies CaseGroup;
