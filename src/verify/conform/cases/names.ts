import { nowMs } from '../../../base/clock.js';
import { contend, delayUntil, ensureApart, ensureBusy, ensureNothingLeft, release } from '../steps.js';
import { limits } from '../limits.js';
import type { CaseGroup, CaseContext } from '../types.js';
import type { Grant } from '../../../contract/index.js';
import { ensure, NotApplicable, shown, ensureKind } from '../verify.js';

const long = 'x'.repeat(10_000);
export const oddNames: readonly string[] = [
  'two words',
  ' leading and trailing ',
  `quotes ' " and backslash \\`,
  'braces {a}{b} [c] *?',
  'line\r\nbreak and tab\t',
  'Schlüssel-鍵-🔒',
  '$5\r\nwrong\r\n',
  '__proto__',
  '-1',
  long,
];
/** Pairs of lock names that look similar. Each name must be a separate lock. */
const similarNames: readonly (readonly [string, string])[] = [
  ['Name', 'name'],
  ['a', 'ab'],
  ['trim', 'trim '],
  ['{tag}1', '{tag}2'],
  ['a*', 'aa'],
  [`${long}1`, `${long}2`],
];

function fenceOf({ claims }: CaseContext, { fence }: Grant): bigint {
  if (fence !== undefined) return fence;
  ensure(
    claims.fences !== true,
    'this strategy promises fencing tokens, but the client acquired a lock without a token',
  );
  throw new NotApplicable('this strategy has no fencing tokens');
}

/**
 * Delay in ms before two processes begin to compete for a lock. Without the delay, one process would begin earlier than
 * the other.
 */
const startDelayMs = 250;

export default {
  name: 'names',
  help: 'unusual lock names, deleted Lua scripts, fencing tokens, and clients in different processes',
  cases: [
    {
      name: 'accepts-unusual-lock-names',
      behaviour:
        'A lock name can be 10,000 characters long and can contain spaces, quotes, line breaks and any Unicode character.',
      source: 'based on tests of the library DistributedLock (GetSafeName)',
      claims: ['exclusion'],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        for (const name of oddNames) {
          const key = `${world.freshKey('odd')}:${name}`;
          const grant = await one.hold(key);
          await ensureBusy(other, key, `The lock name ends with ${shown(name)}`);
          await release(one, grant);
        }
        await ensureNothingLeft(world, [one, other], 'locks with unusual names were released');
      },
    },
    {
      name: 'similar-names-are-different-locks',
      behaviour: 'Locks with similar names are independent, for example "Name" and "name", or "a" and "ab".',
      source: 'based on tests of the library DistributedLock (LockNamesAreCaseSensitive, AcquireWithLockPrefix)',
      claims: [],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        for (const [a, b] of similarNames) {
          const label = world.freshKey('alike');
          const first = await one.hold(`${label}:${a}`);
          const second = await other.hold(`${label}:${b}`);
          await release(one, first);
          await release(other, second);
        }
      },
    },
    {
      name: 'works-after-script-flush',
      behaviour:
        'Clients can still acquire and release a lock after all Lua scripts were deleted from Redis (SCRIPT FLUSH).',
      source: 'based on tests of the libraries simple-redis-mutex and redis-semaphore (eval fallback)',
      claims: [],
      needs: { masters: 1 },
      async run(world) {
        const one = await world.open();
        const key = world.freshKey();
        await world.flushScripts();
        const grant = await one.hold(key);
        await world.flushScripts();
        await release(one, grant);
        await ensureNothingLeft(world, [one], 'the Lua scripts were deleted from Redis, and the lock was released');
      },
    },
    {
      name: 'extends-after-script-flush',
      behaviour: 'A holder can still renew its lease after all Lua scripts were deleted from Redis (SCRIPT FLUSH).',
      source: 'based on tests of the libraries simple-redis-mutex and redis-semaphore (eval fallback)',
      claims: ['expires'],
      needs: { masters: 1 },
      async run(world) {
        const one = await world.open();
        const grant = await one.hold(world.freshKey());
        await world.flushScripts();
        const result = await one.extend(grant, limits.leaseMs);
        ensureKind(result, 'extended', 'the Lua scripts were deleted from Redis, and extend()');
        await release(one, grant);
      },
    },
    {
      name: 'fencing-tokens-always-increase',
      behaviour: 'Each time a client acquires the lock, its fencing token is higher than that of the previous holder.',
      source: 'based on the article "How to do distributed locking" by Martin Kleppmann',
      claims: ['fences'],
      async run(world) {
        const clients = [await world.open(), await world.open()];
        const key = world.freshKey();
        let last: bigint | null = null;
        for (let i = 0; i < 10; i += 1) {
          const client = clients[i % 2];
          const grant = await client.hold(key, { waitMs: limits.leaseMs });
          const fence = fenceOf(world, grant);
          ensure(
            last === null || fence > last,
            `the fencing token did not increase: the previous holder had ${last}, and the next holder received ${fence}`,
          );
          last = fence;
          await release(client, grant);
        }
      },
    },
    {
      name: 'fencing-tokens-increase-after-expiry',
      behaviour: 'If a lease expires, the next holder still gets a higher fencing token.',
      source: 'based on a known problem of the library Redisson (its fencing counter expires with the lock)',
      claims: ['fences', 'expires'],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const stale = await one.hold(key, { ttlMs: world.ttl(80) });
        const before = fenceOf(world, stale);
        // Some locks have no fixed lease time. They become free when the client is closed.
        if (world.claims.lease !== undefined) await one.close();
        else await delayUntil(stale.validUntilMs);
        const grant = await other.hold(key, { waitMs: limits.leaseMs });
        const fence = fenceOf(world, grant);
        ensure(
          fence > before,
          `the fencing token did not increase: the previous holder had ${before}, and the next holder received ${fence}`,
        );
        await release(other, grant);
      },
    },
    {
      name: 'excludes-clients-in-other-processes',
      behaviour: 'Two clients in different processes never hold the lock at the same time.',
      source: 'based on tests of the library DistributedLock (TestCrossProcess)',
      claims: ['exclusion'],
      async run(world) {
        const [other, one] = await Promise.all([world.process(), world.open()]);
        const cycles = 20;
        const contention = { key: world.freshKey(), cycles, startMs: nowMs() + startDelayMs };
        const intervals = (await Promise.all([other.contend(contention), contend(one, contention)])).flat();
        ensure(
          intervals.length === 2 * cycles,
          `the clients must acquire the lock ${2 * cycles} times in total, but acquired it only ${intervals.length} times`,
        );
        ensureApart(intervals);
      },
    },
  ],
} satisfies CaseGroup;
