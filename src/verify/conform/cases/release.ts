import { nowMs } from '../../../base/clock.js';
import type { Grant } from '../../../contract/index.js';
import { delayUntil, ensureBusy, ensureNothingLeft, release } from '../steps.js';
import type { CaseGroup, Client, CaseContext } from '../types.js';
import { ensure, NotApplicable, shown, ensureKind } from '../verify.js';

const waitMs = 1_500;
/** A TTL in ms that is long enough never to expire during a test. */
const longTtlMs = 60_000;

/** Waits for the pending commands of the client `by`, and then asserts that the lock is still held. */
async function ensureStillHeld(by: Client, other: Client, key: string, situation: string): Promise<void> {
  await by.quiesce();
  await ensureBusy(other, key, situation);
}

async function holdUntilExpired(world: CaseContext, client: Client, key: string): Promise<Grant> {
  const grant = await client.hold(key, { ttlMs: world.ttl(100) });
  await delayUntil(grant.validUntilMs);
  return grant;
}

export default {
  name: 'release',
  help: 'only the holder can release a lock, and release() returns the correct result',
  cases: [
    {
      name: 'second-release-does-not-fail',
      behaviour:
        'If a client releases a lock twice, the second release() does not fail. It returns "released" or "lost".',
      source: 'based on tests of the library DistributedLock (DisposeIdempotent)',
      claims: [],
      async run(world) {
        const one = await world.open();
        const grant = await one.hold(world.freshKey());
        await release(one, grant);
        const again = await one.release(grant);
        ensure(
          again.kind !== 'unknown',
          `the client released the lock twice, and the second release() returned ${shown(again)} instead of "released" or "lost"`,
        );
        await ensureNothingLeft(world, [one], 'the client released the lock twice');
      },
    },
    {
      name: 'second-release-does-not-affect-others',
      behaviour: "If a client releases a lock twice, the second release() does not free the next holder's lock.",
      source: 'based on tests of the library DistributedLock (DisposeIdempotent)',
      claims: ['exclusion', 'ownerRelease'],
      async run(world) {
        const [one, other, third] = [await world.open(), await world.open(), await world.open()];
        const key = world.freshKey();
        const grant = await one.hold(key);
        await release(one, grant);
        const next = await other.hold(key, { waitMs });
        await one.release(grant);
        await ensureStillHeld(
          one,
          third,
          key,
          "The previous holder had released the lock twice, and the second release deleted the next holder's lock",
        );
        await release(other, next);
      },
    },
    {
      name: 'previous-holder-cannot-release-the-lock',
      behaviour:
        'A client whose lease has expired cannot release the next holder\'s lock. Its release() returns "lost".',
      source:
        'based on the Redis documentation about distributed locks, section "Correct Implementation with a Single Instance"',
      claims: ['exclusion', 'expires', 'ownerRelease'],
      needs: { ttl: true },
      async run(world) {
        const [one, other, third] = [await world.open(), await world.open(), await world.open()];
        const key = world.freshKey();
        const stale = await holdUntilExpired(world, one, key);
        const next = await other.hold(key, { waitMs });
        const result = await one.release(stale);
        await ensureStillHeld(one, third, key, 'The previous holder had called release() after its lease had expired');
        ensureKind(result, 'lost', 'the lease had expired, but release()');
        await release(other, next);
      },
    },
    {
      name: 'release-after-expiry-grants-nothing',
      behaviour:
        'If a client calls release() after its lease has expired, the next holder keeps the lock, and waiting ' +
        'clients do not acquire it.',
      source: 'written for lockbench',
      claims: ['exclusion', 'expires', 'ownerRelease'],
      needs: { ttl: true },
      async run(world) {
        const [one, other, third] = [await world.open(), await world.open(), await world.open()];
        const key = world.freshKey();
        const stale = await holdUntilExpired(world, one, key);
        const next = await other.hold(key, { waitMs });
        const waiting = third.acquire(key, { waitMs: 200 });
        await one.release(stale);
        const outcome = await waiting;
        ensure(outcome.kind !== 'granted', 'a waiting client acquired the lock while another client held it');
        ensure(nowMs() < next.validUntilMs, "the next holder's lease expired too early");
        await release(other, next);
      },
    },
    {
      name: 'release-after-expiry-returns-lost',
      behaviour: 'If a client calls release() after its lease has expired, the result is "lost".',
      source: 'based on tests of the libraries redsync (TestMutexUnlockExpired) and redis-py (LockNotOwnedError)',
      claims: ['exclusion', 'expires'],
      needs: { masters: 1, ttl: true },
      async run(world) {
        const one = await world.open();
        const key = world.freshKey();
        const grant = await holdUntilExpired(world, one, key);
        await world.remove(key);
        const result = await one.release(grant);
        ensureKind(result, 'lost', 'the lease had expired, but release()');
      },
    },
    {
      name: 'cannot-be-released-with-wrong-token',
      behaviour: 'If a client calls release() with the token of another lock, the lock stays held.',
      source: 'based on tests of the libraries etcd (TestMutexUnlock) and redis-py',
      claims: ['exclusion', 'ownerRelease'],
      async run(world) {
        if (world.hasOwnTokens)
          throw new NotApplicable(
            'this lock manages its tokens internally, so a client cannot use the token of another lock',
          );
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const past = await other.hold(world.freshKey());
        await release(other, past);
        const grant = await one.hold(key);
        const forged = { ...past, key, validUntilMs: grant.validUntilMs, onLost: () => () => {} };
        const result = await other.release(forged);
        ensure(
          result.kind !== 'released',
          'a client called release() with the token of another lock, but the result was "released"',
        );
        await ensureBusy(other, key, 'A client had called release() with the token of another lock');
        await release(one, grant);
      },
    },
    {
      name: 'release-by-others-returns-correct-result',
      behaviour:
        'If a client tries to release the lock of another client, the result says correctly whether the lock is free now.',
      source: 'based on tests of the libraries redsync (LockUnlockSplit) and redis-semaphore (acquiredExternally)',
      claims: ['exclusion'],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const result = await other.release(await one.hold(key));
        if (result.kind === 'released') await release(one, await one.hold(key, { waitMs }));
        else
          await ensureBusy(
            other,
            key,
            `Another client had called release(), but the result "${result.kind}" means that the lock was not released`,
          );
      },
    },
    {
      name: 'can-release-with-some-servers-down',
      behaviour: 'A holder can release its lock while some servers are down, as long as a quorum is up.',
      source: 'based on tests of the library DistributedLock (release while a minority of the servers is down)',
      claims: ['toleratesDown'],
      needs: { masters: 2, control: true },
      async run(world) {
        const { recoversMs = 0, toleratesDown } = world.claims;
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const grant = await one.hold(key, { ttlMs: longTtlMs });
        await one.quiesce();
        for (const server of world.masters.slice(0, toleratesDown)) await server.crash();
        if (recoversMs === 0) return release(one, grant);
        // The release may time out during a leader election. The lock must still become free afterwards.
        const { kind } = await one.release(grant);
        ensure(kind !== 'lost', 'the holder released its lock, but release() returned "lost"');
        await other.hold(key, { waitMs: recoversMs + waitMs });
      },
    },
    {
      name: 'release-without-answer-returns-unknown',
      behaviour: 'If no server replies, release() times out and returns "unknown".',
      source: 'based on tests of the library DistributedLock (release while most servers are down)',
      claims: [],
      needs: { masters: 1, control: true },
      async run(world) {
        const one = await world.open({ answerWaitMs: 60 });
        const key = world.freshKey();
        const grant = await one.hold(key);
        await one.quiesce();
        for (const server of world.masters) await server.freeze();
        const untilMs = grant.validUntilMs;
        const startMs = nowMs();
        const result = await one.release(grant);
        const tookMs = nowMs() - startMs;
        for (const server of world.masters) server.thaw();
        ensureKind(result, 'unknown', 'no server replied, but release()');
        ensure(
          tookMs <= one.boundMs,
          `no server replied, and release() took too long: ${tookMs.toFixed(0)} ms (limit: ${one.boundMs.toFixed(0)} ms)`,
        );
        ensure(grant.validUntilMs === untilMs, 'no server replied, but release() changed the end of the lease');
      },
    },
  ],
} satisfies CaseGroup;
