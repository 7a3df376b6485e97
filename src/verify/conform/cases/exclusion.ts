import { nowMs, yieldTurn } from '../../../base/clock.js';
import { ensureApart, ensureBusy, isGranted, release, acquireRepeatedly } from '../steps.js';
import type { CaseGroup, Client, CaseContext } from '../types.js';
import { ensure, shown } from '../verify.js';

const waitMs = 15_000;

function openMany(world: CaseContext, count: number): Promise<readonly Client[]> {
  return Promise.all(Array.from({ length: count }, () => world.open()));
}

export default {
  name: 'exclusion',
  help: 'a client can acquire a lock only if no other client holds it',
  cases: [
    {
      name: 'grants-a-free-lock',
      behaviour:
        'An uncontended acquire succeeds immediately, with a unique token and a valid lease, and the lock can be released.',
      source: 'based on tests of the library DistributedLock (BasicTest)',
      claims: [],
      async run(world) {
        const client = await world.open();
        const tokens = new Set<string>();
        for (let i = 0; i < 5; i += 1) {
          const grant = await client.hold(world.freshKey());
          ensure(grant.validUntilMs > nowMs(), 'the client acquired the lock, but the lease had already expired');
          tokens.add(grant.token);
          await release(client, grant);
        }
        ensure(tokens.size === 5, 'two of five acquires returned the same token. Each token must be unique');
      },
    },
    {
      name: 'refuses-a-held-lock',
      behaviour: 'While one client holds a lock, other clients cannot acquire it.',
      source: 'based on tests of the library DistributedLock (BasicTest)',
      claims: ['exclusion'],
      async run(world) {
        const [one, other] = await openMany(world, 2);
        const key = world.freshKey();
        const grant = await one.hold(key);
        for (let i = 0; i < 3; i += 1) await ensureBusy(other, key);
        await release(one, grant);
      },
    },
    {
      name: 'refuses-a-holder-that-asks-again',
      behaviour: 'A client cannot acquire a lock that it already holds (the lock is not re-entrant).',
      source: 'based on tests of the library DistributedLock (BasicTest)',
      claims: ['exclusion'],
      async run(world) {
        const one = await world.open();
        const key = world.freshKey();
        const grant = await one.hold(key);
        await ensureBusy(one, key, 'The same client had requested the lock twice');
        await release(one, grant);
      },
    },
    {
      name: 'locks-are-independent',
      behaviour: 'Different locks can be held at the same time.',
      source: 'based on tests of the library DistributedLock (BasicTest)',
      claims: [],
      async run(world) {
        const [one, other] = await openMany(world, 2);
        const grants = [await one.hold(world.freshKey()), await other.hold(world.freshKey())];
        grants.push(await one.hold(world.freshKey()));
        await release(one, grants[0]);
        await release(other, grants[1]);
        await release(one, grants[2]);
      },
    },
    {
      name: 'grants-again-after-release',
      behaviour:
        'After a client has released a lock, another client can acquire it, and later the first client can acquire it again.',
      source: 'based on tests of the library DistributedLock (BasicTest)',
      claims: [],
      async run(world) {
        const [one, other] = await openMany(world, 2);
        const key = world.freshKey();
        for (const client of [one, other, one, other]) {
          await release(client, await client.hold(key, { waitMs }));
        }
      },
    },
    {
      name: 'grants-at-most-one-simultaneous-request',
      behaviour: 'If up to ten clients request a lock at the same time, at most one of them acquires it.',
      source: 'based on tests of the library pottery (test_contention)',
      claims: ['exclusion'],
      async run(world) {
        const clients = await openMany(world, 2);
        for (let k = 1; k <= 10; k += 1) {
          const key = world.freshKey();
          const outcomes = await Promise.all(Array.from({ length: k }, (_, i) => clients[i % 2].acquire(key)));
          const winners = outcomes.filter(isGranted).length;
          ensure(winners <= 1, `${k} clients requested the lock at the same time, and ${winners} of them acquired it`);
        }
      },
    },
    {
      name: 'refuses-other-clients-without-an-error',
      behaviour: 'If several clients request a lock concurrently, those that lose are refused without an error.',
      source: 'based on tests of the library etcd (testMutexTryLock)',
      claims: ['exclusion'],
      async run(world) {
        const clients = await openMany(world, 3);
        const key = world.freshKey();
        const outcomes = await Promise.all([...clients, ...clients].map((client) => client.acquire(key)));
        const winners = outcomes.filter(isGranted).length;
        const isQuorum = world.masters.length > 1;
        ensure(
          isQuorum ? winners <= 1 : winners === 1,
          `6 clients requested the lock concurrently. ${isQuorum ? 'At most' : 'Exactly'} one of them must ` +
            `acquire it, but ${winners} did`,
        );
        const unexpected = outcomes.find(({ kind }) => kind !== 'granted' && kind !== 'refused');
        ensure(
          unexpected === undefined,
          `an unsuccessful acquire() returned ${shown(unexpected)} instead of "refused"`,
        );
      },
    },
    {
      name: 'never-has-two-holders',
      behaviour: 'Many clients can compete for a lock, but two of them never hold it at the same time.',
      source: 'based on tests of the libraries DistributedLock (TestParallelism) and rueidislock (MultipleLocker)',
      claims: ['exclusion'],
      async run(world) {
        const clients = await openMany(world, 4);
        const key = world.freshKey();
        let inside = 0;
        let maxInside = 0;
        const work = async (): Promise<void> => {
          inside += 1;
          maxInside = Math.max(maxInside, inside);
          await yieldTurn();
          inside -= 1;
        };
        const contenders = Array.from({ length: 12 }, (_, i) =>
          acquireRepeatedly(clients[i % 4], key, { waitMs }, 4, work),
        );
        const intervals = (await Promise.all(contenders)).flat();
        ensureApart(intervals);
        ensure(maxInside === 1, `${maxInside} clients held the lock at the same time`);
      },
    },
    {
      name: 'prevents-lost-updates',
      behaviour: 'If clients change a shared value only while they hold the lock, no change is lost.',
      source: 'based on tests of the library simple-redis-mutex',
      claims: ['exclusion'],
      async run(world) {
        let value = 0;
        const update = async (): Promise<void> => {
          const read = value;
          await yieldTurn();
          value = read + 1;
        };
        await Promise.all(Array.from({ length: 4 }, update));
        if (value === 4)
          throw new Error('this test proves nothing on this machine, because no change was lost even without a lock');
        value = 0;
        const clients = await openMany(world, 2);
        const key = world.freshKey();
        await Promise.all([0, 1, 2, 3].map((i) => acquireRepeatedly(clients[i % 2], key, { waitMs }, 8, update)));
        ensure(
          value === 32,
          `clients changed a shared value only while they held the lock, but ${32 - value} of 32 changes were lost`,
        );
      },
    },
  ],
} satisfies CaseGroup;
