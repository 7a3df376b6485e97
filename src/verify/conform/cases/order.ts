import { CancelSource } from '../../../base/cancel.js';
import { delay, nowMs } from '../../../base/clock.js';
import { limits } from '../limits.js';
import { apartMs, contend, enqueue, ensureNothingLeft, release, ensurePrompt } from '../steps.js';
import type { CaseGroup, Client, Interval, OtherProcess, CaseContext } from '../types.js';
import { ensure } from '../verify.js';

const promptMs = 1_500;
const longMs = 20_000;
const longTimeoutMs = 10_000;
/** A long request timeout. If a request timed out on a busy machine, the client would lose its place in the queue. */
const patient = { answerWaitMs: 3_000 };

async function useOnce(client: Client | OtherProcess, key: string, ttlMs: number = limits.leaseMs) {
  const once = { key, cycles: 1, startMs: nowMs(), ttlMs };
  return 'enqueue' in client ? client.enqueue(once) : enqueue(client, contend(client, once));
}

async function ensureOrder(key: string, holder: Client, clients: readonly (Client | OtherProcess)[]): Promise<void> {
  const grant = await holder.hold(key, { ttlMs: longMs });
  const waiting: Promise<readonly Interval[]>[] = [];
  for (const client of clients) waiting.push((await useOnce(client, key)).pending);
  await release(holder, grant);
  const entered = (await Promise.all(waiting)).map(([{ enterMs }]) => enterMs);
  const order = entered.map((_, i) => i).sort((a, b) => entered[a] - entered[b]);
  const text = order.map((i) => i + 1).join(', ');
  ensure(
    order.every((pending, i) => pending === i),
    `clients 1 to ${clients.length} requested the lock one after another, but acquired it in this order: ${text}`,
  );
}

async function timeToHandOver(holding: Promise<() => Promise<void>>, waiter: Client, key: string): Promise<number> {
  const releaseLock = await holding;
  const { pending } = await enqueue(waiter, waiter.hold(key, { waitMs: longTimeoutMs }));
  const releasedMs = nowMs();
  await releaseLock();
  const grant = await pending;
  const tookMs = nowMs() - releasedMs;
  await release(waiter, grant);
  return tookMs;
}

async function holdLock(world: CaseContext, key: string): Promise<() => Promise<void>> {
  const one = await world.open();
  const grant = await one.hold(key, { ttlMs: longMs });
  return () => release(one, grant);
}

export default {
  name: 'order',
  help: 'waiting clients acquire the lock in request order (FIFO)',
  cases: [
    {
      name: 'grants-in-order-of-requests',
      behaviour: 'Waiting clients acquire the lock in request order, even if they run in different processes.',
      source: 'based on tests of the library Redisson (FairLock)',
      claims: ['exclusion', 'fifo'],
      async run(world) {
        const other = world.process(patient);
        const [a, b, c] = [await world.open(patient), await world.open(patient), await world.open(patient)];
        await ensureOrder(world.freshKey(), a, [b, await other, c, b, a, c]);
      },
    },
    {
      name: 'keeps-order-with-some-servers-down',
      behaviour: 'Waiting clients acquire the lock in request order, even if some servers are down.',
      source: 'based on the Redis documentation about distributed locks, section "Safety and Liveness Guarantees"',
      claims: ['exclusion', 'fifo', 'toleratesDown'],
      needs: { masters: 2, control: true },
      async run(world) {
        const [a, b, c] = [await world.open(patient), await world.open(patient), await world.open(patient)];
        for (const server of world.masters.slice(0, world.claims.toleratesDown)) await server.crash();
        await delay(30);
        await ensureOrder(world.freshKey(), a, [b, c, a, b]);
      },
    },
    {
      name: 'grants-to-waiters-before-new-clients',
      behaviour:
        'When a lock is released, a waiting client acquires it before new clients and before the previous holder.',
      source: 'based on a known problem of the library live-mutex (its retries go to the front of the queue)',
      claims: ['exclusion', 'fifo'],
      async run(world) {
        const [one, other, third] = [await world.open(), await world.open(), await world.open()];
        for (let i = 0; i < 5; i += 1) {
          const key = world.freshKey();
          const grant = await one.hold(key);
          const { pending } = await useOnce(other, key);
          const releasing = release(one, grant);
          const newcomer = third.acquire(key);
          const again = contend(one, { key, cycles: 1, startMs: nowMs() });
          ensure(
            (await newcomer).kind !== 'granted',
            'a new client acquired the lock, although another client was already waiting for it',
          );
          const [[waiter], [last]] = await Promise.all([pending, again, releasing]);
          ensure(
            waiter.enterMs < last.enterMs,
            'the previous holder acquired the lock again, although another client was already waiting for it',
          );
        }
      },
    },
    {
      name: 'grants-in-order-after-expiry',
      behaviour: 'If a lock is never released, waiting clients acquire it after its TTL, in request order.',
      source: 'based on the Redis documentation about distributed locks, section "Safety and Liveness Guarantees"',
      claims: ['exclusion', 'fifo', 'expires'],
      needs: { ttl: true },
      async run(world) {
        const [one, other, third] = [await world.open(), await world.open(), await world.open()];
        const key = world.freshKey();
        const { validUntilMs } = await one.hold(key, { ttlMs: world.ttl(300) });
        const [first, second] = [(await useOnce(other, key)).pending, (await useOnce(third, key)).pending];
        const [[earlier], [later]] = await Promise.all([first, second]);
        ensure(earlier.enterMs < later.enterMs, 'two clients waited for the lock, and the later one acquired it first');
        const lateMs = earlier.enterMs - validUntilMs;
        ensure(
          lateMs >= 0,
          `a waiting client acquired the lock ${(-lateMs).toFixed(1)} ms before the holder's lease expired`,
        );
        ensurePrompt('the first waiting client', lateMs, 'the lease had expired', promptMs);
      },
    },
    {
      name: 'skips-waiters-that-were-killed',
      behaviour: 'If a waiting client is killed, the clients behind it in the queue do not have to wait longer.',
      source: 'based on a known problem of the library Redisson (FairLock waits 5 s for each dead client in the queue)',
      claims: ['exclusion', 'fifo'],
      async run(world) {
        const key = world.freshKey();
        const [releaseLock, dead, waiter] = [holdLock(world, key), await world.process(), await world.open()];
        await releaseLock;
        await useOnce(dead, key, longMs);
        await dead.kill();
        const tookMs = await timeToHandOver(releaseLock, waiter, key);
        ensurePrompt('the next waiting client', tookMs, 'the release', promptMs);
      },
    },
    {
      name: 'skips-waiters-that-hang',
      behaviour:
        'If a waiting client hangs for longer than its TTL, the clients behind it in the queue do not have to wait longer.',
      source: 'based on the parameter threadWaitTime of FairLock in the library Redisson',
      claims: ['exclusion', 'fifo'],
      needs: { ttl: true },
      async run(world) {
        const key = world.freshKey();
        const [releaseLock, frozen, waiter] = [holdLock(world, key), await world.process(), await world.open()];
        await releaseLock;
        const ttlMs = world.ttl(2 * promptMs);
        await useOnce(frozen, key, ttlMs);
        frozen.freeze();
        await delay(ttlMs);
        const tookMs = await timeToHandOver(releaseLock, waiter, key);
        ensurePrompt('the next waiting client', tookMs, 'the release', promptMs);
      },
    },
    {
      name: 'grants-to-next-if-holder-hangs',
      behaviour:
        'If a client hangs when it acquires the lock, the next client in the queue acquires the lock after the TTL expires.',
      source: 'based on the Redis documentation about distributed locks, section "Safety and Liveness Guarantees"',
      claims: ['exclusion', 'fifo', 'expires'],
      needs: { ttl: true },
      async run(world) {
        const key = world.freshKey();
        const [releaseLock, frozen, waiter] = [holdLock(world, key), await world.process(), await world.open()];
        await releaseLock;
        const ttlMs = world.ttl(500);
        await useOnce(frozen, key, ttlMs);
        frozen.freeze();
        const tookMs = await timeToHandOver(releaseLock, waiter, key);
        ensurePrompt('the next waiting client', tookMs, 'the release', ttlMs + promptMs);
      },
    },
    {
      name: 'skips-waiters-that-gave-up',
      behaviour:
        'If waiting clients give up, they leave the queue, and the next client acquires the lock as soon as it is released.',
      source:
        'based on tests of the library rueidislock (Cleanup) and on a known problem of the library live-mutex (it leaves a request in the queue)',
      claims: ['exclusion', 'fifo'],
      async run(world) {
        const [one, other, waiter] = [await world.open(), await world.open(), await world.open()];
        const key = world.freshKey();
        const grant = await one.hold(key, { ttlMs: longMs });
        const cancel = new CancelSource();
        const cancelled = (await enqueue(other, other.acquire(key, { waitMs: longMs, cancel }))).pending;
        const over = (await enqueue(other, other.acquire(key, { ttlMs: longMs, waitMs: 4 * apartMs }))).pending;
        const { pending } = await enqueue(waiter, waiter.hold(key, { waitMs: longTimeoutMs }));
        cancel.cancel();
        await Promise.all([cancelled, over]);
        const releasedMs = nowMs();
        await release(one, grant);
        const next = await pending;
        const tookMs = nowMs() - releasedMs;
        ensurePrompt('the next waiting client', tookMs, 'the release', promptMs);
        await release(waiter, next);
        await ensureNothingLeft(world, [one, other, waiter], 'two waiting clients gave up, and the lock was released');
      },
    },
  ],
} satisfies CaseGroup;
