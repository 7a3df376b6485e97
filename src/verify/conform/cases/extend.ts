import { delay, nowMs } from '../../../base/clock.js';
import { delayUntil, ensureBusy, ensureNothingLeft, release } from '../steps.js';
import { limits } from '../limits.js';
import type { CaseGroup } from '../types.js';
import { ensure, shown, ensureKind } from '../verify.js';

/** Time in ms that a client waits after the end of a lease. Some servers free an expired lock with a delay. */
const waitMs = 1_500;

export default {
  name: 'extend',
  help: 'a holder can renew its lease, and is notified if it loses the lock',
  cases: [
    {
      name: 'extends-the-ttl-on-every-server',
      behaviour: "Renewing a lease extends the key's TTL on every server.",
      source: 'based on tests of the library redsync (TestMutexExtend)',
      claims: ['expires'],
      needs: { masters: 1 },
      async run(world) {
        const one = await world.open();
        const key = world.freshKey();
        const grant = await one.hold(key, { ttlMs: world.ttl(2_000) });
        const beforeMs = grant.validUntilMs;
        const ttlMs = world.ttl(20_000);
        const result = await one.extend(grant, ttlMs);
        ensureKind(result, 'extended', 'extend()');
        ensure(grant.validUntilMs > beforeMs, 'extend() returned "extended", but the holder\'s lease is not longer');
        ensure(
          grant.validUntilMs === result.validUntilMs,
          'the grant and the result of extend() must have the same value of "validUntilMs", but the values differ',
        );
        await one.quiesce();
        const ttls = await world.ttlsOf(key);
        const low = ttls.find((left) => left < ttlMs / 2);
        ensure(
          low === undefined,
          `the lease was extended to ${ttlMs} ms, but the keys on the servers have a shorter TTL (in ms): ${shown(ttls)}`,
        );
        await release(one, grant);
      },
    },
    {
      name: 'stays-held-while-lease-is-extended',
      behaviour:
        'A holder keeps its lock as long as it renews the lease. When it stops, another client can acquire the lock.',
      source: 'based on tests of the libraries DistributedLock (TestCanExtendLock) and redis-semaphore (stopRefresh)',
      claims: ['exclusion', 'expires'],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const ttlMs = world.ttl(250);
        const grant = await one.hold(key, { ttlMs });
        const firstMs = grant.validUntilMs;
        for (let i = 0; i < 4; i += 1) {
          await delay(ttlMs / 3);
          if (nowMs() >= grant.validUntilMs)
            throw new Error(
              'the machine is too slow for this test: the lease expired before the client could renew it',
            );
          const result = await one.extend(grant, ttlMs);
          ensureKind(result, 'extended', 'extend()');
          ensure(
            grant.validUntilMs === result.validUntilMs,
            'the grant and the result of extend() must have the same value of "validUntilMs", but the values differ',
          );
        }
        ensure(grant.validUntilMs > firstMs, 'the lease was renewed four times, but its expiry did not move');
        await ensureBusy(other, key, 'The holder had renewed its lease');
        await other.hold(key, { waitMs: ttlMs + waitMs });
        ensure(
          nowMs() >= grant.validUntilMs,
          "another client acquired the lock before the holder's renewed lease expired",
        );
      },
    },
    {
      name: 'extend-after-expiry-returns-lost',
      behaviour: 'A holder cannot renew an expired lease, and is notified that it has lost the lock.',
      source: 'based on tests of the libraries redsync, node-redlock and redis-py',
      claims: ['exclusion', 'expires'],
      needs: { masters: 1, ttl: true },
      async run(world) {
        const one = await world.open();
        const key = world.freshKey();
        const grant = await one.hold(key, { ttlMs: world.ttl(80) });
        let losses = 0;
        grant.onLost(() => (losses += 1));
        await delayUntil(grant.validUntilMs);
        await world.remove(key);
        const result = await one.extend(grant, limits.leaseMs);
        ensureKind(result, 'lost', 'the lease had expired, but extend()');
        ensure(losses === 1, `the holder lost its lock and must be notified once, but it was notified ${losses} times`);
        ensure(grant.validUntilMs <= nowMs(), 'the lease had expired, but it became valid again after extend()');
      },
    },
    {
      name: 'previous-holder-cannot-extend-the-lease',
      behaviour: "A client whose lease has expired, or whose key was deleted, cannot renew the next holder's lease.",
      source: 'based on tests of the libraries redsync and redis-semaphore (refresh)',
      claims: ['exclusion', 'expires'],
      needs: { masters: 1, ttl: true },
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const stale = await one.hold(key, { ttlMs: world.ttl(80) });
        await delayUntil(stale.validUntilMs);
        const next = await other.hold(key, { waitMs, ttlMs: limits.leaseMs });
        await other.quiesce();
        const result = await one.extend(stale, 60_000);
        ensureKind(result, 'lost', 'the lease had expired, but extend()');
        await one.quiesce();
        const ttls = await world.ttlsOf(key);
        ensure(
          ttls.every((left) => left <= limits.leaseMs),
          `the previous holder called extend(), and this changed the TTLs of the next holder (in ms): ${shown(ttls)}`,
        );
        // A client can refuse to renew an expired lease by its own clock. Only the server knows about a deleted key.
        await world.remove(key);
        const last = await one.hold(key, { waitMs, ttlMs: limits.leaseMs });
        await one.quiesce();
        const renewal = await other.extend(next, limits.leaseMs);
        ensure(
          renewal.kind !== 'extended',
          "the lock's key was deleted and another client acquired the lock, but the previous holder's extend() succeeded",
        );
        await release(one, last);
      },
    },
    {
      name: 'reports-a-lost-lock',
      behaviour:
        "If a lock's key is deleted on the servers, the holder gets exactly one notification that it has lost the lock.",
      source: 'based on tests of the libraries DistributedLock (HandleLost) and redis-semaphore (onLockLost)',
      claims: ['exclusion', 'expires'],
      needs: { masters: 1 },
      async run(world) {
        const one = await world.open();
        const key = world.freshKey();
        const grant = await one.hold(key);
        let notices = 0;
        let removedNotices = 0;
        grant.onLost(() => (notices += 1));
        grant.onLost(() => (removedNotices += 1))();
        await one.quiesce();
        await world.remove(key);
        const { kind } = await one.extend(grant, limits.leaseMs);
        ensure(kind === 'lost', `the lock's key was deleted, but extend() returned "${kind}" instead of "lost"`);
        await one.extend(grant, limits.leaseMs);
        ensure(
          notices === 1,
          `the holder lost its lock and must be notified once, but it was notified ${notices} times`,
        );
        ensure(
          removedNotices === 0,
          'a listener was removed from onLost(), but was still called when the lock was lost',
        );
        let afterwards = 0;
        grant.onLost(() => (afterwards += 1));
        ensure(
          afterwards === 1,
          'a listener was added with onLost() after the lock had been lost, but was not called immediately',
        );
      },
    },
    {
      name: 'release-is-not-reported-as-loss',
      behaviour: 'If a holder releases its lock, it is not notified that it has lost the lock.',
      source: 'based on tests of the library DistributedLock (HandleLost)',
      claims: [],
      async run(world) {
        const one = await world.open();
        const grant = await one.hold(world.freshKey());
        let notices = 0;
        grant.onLost(() => (notices += 1));
        await release(one, grant);
        await one.quiesce();
        ensure(notices === 0, 'the holder released the lock itself, but was notified that it had lost the lock');
      },
    },
    {
      name: 'can-release-while-extending',
      behaviour:
        'A holder can release its lock during a renewal. No key is left, and the holder is not notified of a loss.',
      source: 'based on tests of the library redis-semaphore (refresh while releasing)',
      claims: ['exclusion', 'expires'],
      needs: { masters: 1 },
      async run(world) {
        const one = await world.open();
        for (let i = 0; i < 5; i += 1) {
          const grant = await one.hold(world.freshKey());
          let notices = 0;
          grant.onLost(() => (notices += 1));
          const extending = one.extend(grant, limits.leaseMs);
          const releasing = one.release(grant);
          await extending;
          const { kind } = await releasing;
          ensure(notices === 0, 'the holder released the lock itself, but was notified that it had lost the lock');
          ensure(
            kind === 'released',
            `the holder released its lock, but release() returned "${kind}" instead of "released"`,
          );
        }
        await ensureNothingLeft(world, [one], 'the holder released the lock during a renewal');
      },
    },
  ],
} satisfies CaseGroup;
