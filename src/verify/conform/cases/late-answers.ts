import { delay, nowMs } from '../../../base/clock.js';
import type { AcquireOutcome } from '../../../contract/index.js';
import { ensureNothingLeft, eventually, isGranted, release } from '../steps.js';
import type { CaseGroup, Client, CaseContext } from '../types.js';
import { ensure } from '../verify.js';

function ensureNotLate(outcome: AcquireOutcome): void {
  if (!isGranted(outcome)) return;
  const lateMs = nowMs() - outcome.grant.validUntilMs;
  ensure(lateMs < 0, `the client acquired the lock ${lateMs.toFixed(0)} ms after the lease had expired`);
}

/**
 * Time in ms that a client waits for the answer of a server. Longer than `shortTtlMs`, so that an answer can arrive
 * after the lease has ended.
 */
const longTimeoutMs = 1_000;
const shortTtlMs = 100;
const longTtlMs = 30_000;

async function releaseAll(client: Client, outcomes: readonly AcquireOutcome[]): Promise<void> {
  for (const outcome of outcomes) if (isGranted(outcome)) await client.release(outcome.grant);
}

const thawStepMs = 10;

/**
 * Thaws the servers after `ms`, counted in short steps so that a stall of this process uses up only one step. After a
 * stall, a single timer could thaw the servers before a client has noticed its timeout, and no reply would be late.
 */
async function thawAfter(world: CaseContext, ms: number): Promise<void> {
  for (let waitedMs = 0; waitedMs < ms; waitedMs += thawStepMs) await delay(thawStepMs);
  for (const server of world.masters) server.thaw();
}

async function openWithProxies(world: CaseContext, answerWaitMs: number) {
  const proxies = await world.proxies();
  return { proxies, client: await world.open({ through: proxies, answerWaitMs }) };
}

export default {
  name: 'late-answers',
  help: 'late and lost replies',
  cases: [
    {
      name: 'does-not-grant-after-long-hang',
      behaviour: 'If the servers hang for longer than the TTL before they reply, the client does not acquire the lock.',
      source: 'based on tests of the library DistributedLock (AcquireFailsIfItTakesTooLong)',
      claims: ['exclusion', 'expires'],
      needs: { masters: 1, control: true, ttl: true },
      async run(world) {
        const one = await world.open({ answerWaitMs: longTimeoutMs });
        for (const server of world.masters) await server.freeze();
        const trying = one.acquire(world.freshKey(), { ttlMs: shortTtlMs });
        await delay(2 * shortTtlMs);
        for (const server of world.masters) server.thaw();
        ensure((await trying).kind !== 'granted', 'the client acquired the lock, but the lease had already expired');
      },
    },
    {
      name: 'does-not-grant-after-late-answers',
      behaviour: 'If the replies arrive after the TTL has passed, the client does not acquire the lock.',
      source: 'based on the Redis documentation about distributed locks, section "The Redlock Algorithm", step 3',
      claims: ['exclusion', 'expires'],
      needs: { masters: 1, ttl: true },
      async run(world) {
        const { proxies, client } = await openWithProxies(world, longTimeoutMs);
        for (const proxy of proxies) proxy.set({ replyDelayMs: 150 });
        const outcome = await client.acquire(world.freshKey(), { ttlMs: shortTtlMs });
        ensure(!isGranted(outcome), 'the client acquired the lock, but the lease had already expired');
      },
    },
    {
      name: 'late-answer-leaves-no-key',
      behaviour: "If the servers reply after a client has given up, the lock's key is still deleted on every server.",
      source: 'based on tests of the library DistributedLock (FailedAcquireReleases)',
      claims: ['ownerRelease'],
      needs: { masters: 1, control: true },
      async run(world) {
        const clients = [await world.open({ answerWaitMs: longTimeoutMs }), await world.open({ answerWaitMs: 60 })];
        for (const server of world.masters) await server.freeze();
        const tries = clients.map((client) => client.acquire(world.freshKey(), { ttlMs: longTtlMs }));
        const [outcomes] = await Promise.all([Promise.all(tries), thawAfter(world, 120)]);
        await releaseAll(clients[0], outcomes.slice(0, 1));
        await releaseAll(clients[1], outcomes.slice(1));
        await ensureNothingLeft(world, clients, 'the servers replied only after the client had given up');
      },
    },
    {
      name: 'lost-answer-leaves-no-key',
      behaviour: "If a server sets the lock's key but its reply is lost, the client still deletes the key later.",
      source: 'based on the Redis documentation about distributed locks, section "The Redlock Algorithm", step 5',
      claims: ['ownerRelease'],
      needs: { masters: 1 },
      async run(world) {
        const { proxies, client } = await openWithProxies(world, 60);
        const lossy = proxies[0];
        lossy.set({ replies: 'drop' });
        const outcome = await client.acquire(world.freshKey(), { ttlMs: longTtlMs });
        // `acquire` can return before all servers have replied, so wait until the proxy has dropped a reply.
        await eventually(() => lossy.touched() > 0);
        lossy.set({ replies: 'pass' });
        lossy.cut();
        await releaseAll(client, [outcome]);
        await client.connected();
        await ensureNothingLeft(world, [client], "a server set the lock's key, but its reply was lost");
      },
    },
    {
      name: 'deletes-keys-stored-after-failed-acquire',
      behaviour:
        "If a server stores a lock's key after acquire() has already failed, the client deletes this key later.",
      source: 'based on tests of the library DistributedLock (FailedAcquireReleases)',
      claims: ['ownerRelease'],
      needs: { masters: 3, control: true },
      async run(world) {
        const one = await world.open();
        const key = world.freshKey();
        const occupied = world.masters.slice(0, world.claims.toleratesDown + 1);
        for (const server of occupied) await world.occupy(server, key);
        const late = world.masters[world.masters.length - 1];
        await late.freeze();
        const outcome = await one.acquire(key, { ttlMs: longTtlMs });
        ensure(outcome.kind !== 'granted', 'the client acquired the lock without a quorum of the servers');
        await delay(100);
        late.thaw();
        for (const server of occupied) await server.call('FLUSHALL');
        await ensureNothingLeft(world, [one], "acquire() failed, and one server stored the lock's key only after that");
      },
    },
    {
      name: 'answer-at-timeout-leaves-no-key',
      behaviour:
        'If the replies arrive exactly at the timeout, the client either acquires a valid lock, or fails and ' +
        'leaves no key on the servers.',
      source: 'written for lockbench',
      claims: ['ownerRelease'],
      needs: { masters: 1 },
      async run(world) {
        const answerWaitMs = 30;
        const { proxies, client } = await openWithProxies(world, answerWaitMs);
        for (const replyDelayMs of [26, 28, 29, 30, 31, 34]) {
          for (const proxy of proxies) proxy.set({ replyDelayMs });
          const outcome = await client.acquire(world.freshKey(), { ttlMs: longTtlMs });
          ensureNotLate(outcome);
          await releaseAll(client, [outcome]);
        }
        for (const proxy of proxies) proxy.set({ replyDelayMs: 0 });
        await ensureNothingLeft(world, [client], 'the replies arrived exactly at the timeout');
      },
    },
    {
      name: 'broken-connection-leaves-no-key',
      behaviour:
        'If a connection breaks during an acquire or release, the lock is available again after the client has reconnected.',
      source: 'based on tests of the library Curator (NodeDeletedCleanlyWithFaults, NoOrphanedNodes)',
      claims: ['ownerRelease'],
      needs: { masters: 1 },
      async run(world) {
        const { proxies, client } = await openWithProxies(world, 100);
        for (const proxy of proxies) proxy.set({ requestDelayMs: 2, replyDelayMs: 2 });
        for (let i = 0; i < 6; i += 1) {
          await client.connected();
          const trying = client.acquire(world.freshKey(), { ttlMs: longTtlMs });
          await delay(i);
          proxies[i % proxies.length].cut();
          const outcome = await trying;
          ensureNotLate(outcome);
          if (isGranted(outcome)) {
            const releasing = client.release(outcome.grant);
            await delay(i);
            proxies[(i + 1) % proxies.length].cut();
            await releasing;
          }
        }
        for (const proxy of proxies) proxy.set({ requestDelayMs: 0, replyDelayMs: 0 });
        await client.connected();
        await ensureNothingLeft(world, [client], 'connections broke during acquires and releases');
      },
    },
    {
      name: 'grants-even-if-answers-are-slow',
      behaviour:
        'If the servers reply slowly, but before the lease expires, the client acquires the lock and can release it.',
      source: 'written for lockbench',
      claims: [],
      needs: { masters: 1 },
      async run(world) {
        const { proxies, client } = await openWithProxies(world, longTimeoutMs);
        for (const proxy of proxies) proxy.set({ replyDelayMs: 60 });
        await release(client, await client.hold(world.freshKey()));
      },
    },
  ],
} satisfies CaseGroup;
