import { delay, nowMs } from '../../../base/clock.js';
import { noCancel } from '../../../base/cancel.js';
import { retryPolicy } from '../../../base/retry.js';
import { ensureNothingLeft, isGranted, release, ensurePrompt } from '../steps.js';
import { limits } from '../limits.js';
import type { CaseGroup, Client } from '../types.js';
import { ensure, ensureKind } from '../verify.js';
import type { AcquireOutcome, Cancel } from '../../../contract/index.js';

/** Maximum time in ms from the release of a lock until a waiting client gets it. */
const promptMs = 1_500;
const longMs = 20_000;
const retriesMs = 1_000;

function ensureRefused(outcome: AcquireOutcome): number {
  ensureKind(outcome, 'refused', 'another client held the lock, but acquire()');
  return outcome.tries;
}

async function holdLock(one: Client, key: string): Promise<() => Promise<void>> {
  const grant = await one.hold(key, { ttlMs: longMs });
  return () => release(one, grant);
}

export default {
  name: 'waiting',
  help: 'a client waits for a held lock until it acquires the lock or times out',
  cases: [
    {
      name: 'grants-to-waiter-soon-after-release',
      behaviour:
        'When a holder releases its lock, a waiting client acquires it soon. It does not have to wait until the lease expires.',
      source: 'based on tests of the libraries simple-redis-mutex and DistributedLock (TestParallelism)',
      claims: ['exclusion'],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const releaseLock = await holdLock(one, key);
        const waiting = other.hold(key, { waitMs: limits.leaseMs });
        await delay(30);
        const releasedMs = nowMs();
        await releaseLock();
        const grant = await waiting;
        const tookMs = nowMs() - releasedMs;
        ensurePrompt('the waiting client', tookMs, 'the release', promptMs);
        await release(other, grant);
        await ensureNothingLeft(world, [one, other], 'both clients released the lock');
      },
    },
    {
      name: 'gives-up-when-waiting-time-ends',
      behaviour: 'If a lock stays held, a waiting client gives up at its wait timeout, not earlier and not much later.',
      source: 'based on tests of the libraries DistributedLock (TestTimeouts) and redis-py (blocking_timeout)',
      claims: ['exclusion', 'honoursWaitTime'],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        await holdLock(one, key);
        const startMs = nowMs();
        ensureRefused(await other.acquire(key, { waitMs: 150 }));
        const tookMs = nowMs() - startMs;
        ensure(tookMs >= 145, `the client should wait for 150 ms, but gave up after only ${tookMs.toFixed(0)} ms`);
        ensure(
          tookMs <= 150 + promptMs,
          `the client should wait for 150 ms, but gave up only after ${tookMs.toFixed(0)} ms`,
        );
      },
    },
    {
      name: 'retry-delay-never-extends-the-wait',
      behaviour: 'A waiting client gives up at its wait timeout, even if its retry delay is longer.',
      source: 'based on tests of the library redis-py (test_high_sleep_small_blocking_timeout)',
      claims: ['exclusion', 'honoursWaitTime'],
      async run(world) {
        const retry = retryPolicy({ kind: 'fixed', minMs: 60_000, maxMs: 60_000, limit: null });
        const [one, other] = [await world.open(), await world.open({ retry })];
        const key = world.freshKey();
        await holdLock(one, key);
        const startMs = nowMs();
        ensureRefused(await other.acquire(key, { waitMs: 100 }));
        const tookMs = nowMs() - startMs;
        ensure(
          tookMs <= 100 + promptMs,
          `the client should wait for 100 ms, but gave up only after ${tookMs.toFixed(0)} ms`,
        );
      },
    },
    {
      name: 'tries-only-once-without-waiting-time',
      behaviour: 'With a wait timeout of 0, a client makes one attempt on a held lock and gives up immediately.',
      source: 'based on tests of the library DistributedLock (TestTimeouts)',
      claims: ['exclusion'],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        await holdLock(one, key);
        const startMs = nowMs();
        const tries = ensureRefused(await other.acquire(key, { waitMs: 0 }));
        const tookMs = nowMs() - startMs;
        ensure(tries === 1, `the wait timeout was 0, so the client must make one attempt, but it made ${tries}`);
        ensure(tookMs <= promptMs, `the wait timeout was 0, but the client gave up only after ${tookMs.toFixed(0)} ms`);
      },
    },
    {
      name: 'respects-the-retry-limit',
      behaviour: 'A client retries up to its retry limit, unless it times out first.',
      source:
        'based on tests of the libraries redis-semaphore (acquireAttemptsLimit) and redlock-universal (retryAttempts)',
      claims: ['exclusion', 'honoursWaitTime'],
      async run(world) {
        const one = await world.open();
        const key = world.freshKey();
        await holdLock(one, key);
        for (const limit of [0, 1, 3]) {
          const other = await world.open({ retry: retryPolicy({ kind: 'fixed', minMs: 2, maxMs: 2, limit }) });
          const startMs = nowMs();
          const tries = ensureRefused(await other.acquire(key, { waitMs: retriesMs }));
          // Some locks wait for a notification from the server instead of retrying. They make fewer attempts, but still
          // wait until the timeout.
          const waited = nowMs() - startMs >= retriesMs;
          ensure(tries <= limit + 1, `the client made too many attempts: ${tries} (allowed: ${limit + 1})`);
          ensure(
            tries === limit + 1 || (waited && limit > 0),
            `the client gave up too early, after ${tries} of ${limit + 1} allowed attempts`,
          );
        }
      },
    },
    {
      name: 'removes-its-cancellation-listeners',
      behaviour: 'When acquire() returns, it removes its cancellation listeners, so that there is no memory leak.',
      source: 'based on tests of the libraries rueidislock (Cleanup) and Curator (interrupted clients)',
      claims: [],
      async run(world) {
        const one = await world.open();
        let listening = 0;
        const cancel: Cancel = {
          cancelled: false,
          onCancel: () => {
            listening += 1;
            return () => void (listening -= 1);
          },
        };
        const key = world.freshKey();
        const grant = await one.hold(key, { cancel, waitMs: 50 });
        const second = await one.acquire(key, { cancel, waitMs: 50 });
        ensure(
          listening === 0,
          `acquire() has returned, but did not remove all of its cancellation listeners (${listening} left)`,
        );
        await release(one, grant);
        if (isGranted(second)) await one.release(second.grant);
        await one.acquire(key, { cancel: noCancel });
      },
    },
    {
      name: 'keeps-waiting-while-a-server-restarts',
      behaviour: 'A waiting client acquires the lock even if a server crashes and restarts during the wait.',
      source: 'based on tests of the library Curator (testWaitingProcessKilledServer)',
      claims: ['exclusion', 'expires'],
      needs: { masters: 1, control: true },
      async run(world) {
        const [one, other] = [await world.open({ answerWaitMs: 100 }), await world.open({ answerWaitMs: 100 })];
        const key = world.freshKey();
        const grant = await one.hold(key, { ttlMs: world.ttl(600) });
        const waiting = other.acquire(key, { waitMs: longMs });
        await world.masters[0].crash('kept');
        await delay(30);
        await world.masters[0].restart();
        // Some locks never expire by themselves. Release such a lock, so that the waiting client can get it.
        if (world.claims.lease !== undefined) await one.release(grant);
        const outcome = await waiting;
        ensureKind(outcome, 'granted', 'a server restarted while a client waited for the lock, and acquire()');
      },
    },
  ],
} satisfies CaseGroup;
