import { delay, nowMs } from '../../../base/clock.js';
import { ensureBusy, ensureNothingLeft, ensureWithin, eventually, release } from '../steps.js';
import { limits } from '../limits.js';
import type { CaseContext, CaseGroup, Client, ControlledServer } from '../types.js';
import { ensure, NotApplicable, shown } from '../verify.js';

async function freezeAll(servers: readonly ControlledServer[]): Promise<void> {
  await Promise.all(servers.map((server) => server.freeze()));
}

/** A cluster that has lost its leader serves nobody until it has elected a new one. That time is not the lock's fault. */
async function untilElected(world: CaseContext, client: Client): Promise<void> {
  if (world.topology.kind !== 'cluster') return;
  await eventually(async () => {
    const outcome = await client.acquire(world.freshKey(), {});
    if (outcome.kind === 'granted') await client.release(outcome.grant);
    return outcome.kind === 'granted';
  });
}

export default {
  name: 'silence',
  help: 'servers that are unresponsive, are down, or have lost their data',
  cases: [
    {
      name: 'works-if-one-server-hangs',
      behaviour:
        'If one server is unresponsive, a client can still acquire and release a lock in time, and no key is left on any server.',
      source: 'written for lockbench',
      claims: ['toleratesDown'],
      needs: { masters: 2, control: true },
      async run(world) {
        const one = await world.open();
        const silent = world.masters[world.masters.length - 1];
        await silent.freeze();
        await untilElected(world, one);
        const key = world.freshKey();
        const grant = await ensureWithin(one, 'acquire()', 'one server was unresponsive', () => one.hold(key));
        await ensureWithin(one, 'release()', 'one server was unresponsive', () => release(one, grant));
        silent.thaw();
        await ensureNothingLeft(world, [one], 'a server was briefly unresponsive, and the lock was released');
        const { pending, dropped } = one.backlog();
        ensure(
          pending === 0 && dropped === 0,
          `all servers are responding again, but the client has not released all locks (pending: ${pending}, abandoned: ${dropped})`,
        );
      },
    },
    {
      name: 'does-not-grant-without-enough-answers',
      behaviour:
        'If too many servers are unresponsive, acquire() fails. It must not return "busy", because no other client holds the lock.',
      source: 'based on tests of the library DistributedLock (MajorityHanging)',
      claims: [],
      needs: { masters: 1, control: true },
      async run(world) {
        const one = await world.open({ answerWaitMs: 100 });
        const silent = world.masters.slice(0, world.claims.toleratesDown + 1);
        await freezeAll(silent);
        const outcome = await ensureWithin(one, 'acquire()', 'too many servers were unresponsive', () =>
          one.acquire(world.freshKey()),
        );
        for (const server of silent) server.thaw();
        ensure(
          outcome.kind !== 'granted',
          `a client acquired the lock, although ${silent.length} of ${world.masters.length} servers did not reply`,
        );
        ensure(
          outcome.kind !== 'refused' || outcome.why !== 'busy',
          'no client held the lock, but acquire() returned "refused" (reason: busy)',
        );
      },
    },
    {
      name: 'does-not-grant-without-enough-servers',
      behaviour:
        'If too many servers are down, acquire() fails. It must not return "busy", because no other client holds the lock.',
      source: 'based on tests of the library DistributedLock (MajorityFaulting, HalfFaulting)',
      claims: [],
      needs: { masters: 1, control: true },
      async run(world) {
        const one = await world.open();
        const dead = world.masters.slice(0, world.claims.toleratesDown + 1);
        for (const server of dead) await server.crash();
        await delay(30);
        const outcome = await ensureWithin(one, 'acquire()', 'too many servers were down', () =>
          one.acquire(world.freshKey()),
        );
        ensure(
          outcome.kind !== 'granted',
          `a client acquired the lock, although ${dead.length} of ${world.masters.length} servers were down`,
        );
        ensure(
          outcome.kind !== 'refused' || outcome.why !== 'busy',
          'no client held the lock, but acquire() returned "refused" (reason: busy)',
        );
      },
    },
    {
      name: 'works-with-some-servers-down',
      behaviour: 'A client can acquire and release a lock while some servers are down, as long as a quorum is up.',
      source: 'based on the Redis documentation about distributed locks, section "Safety and Liveness Guarantees"',
      claims: ['toleratesDown'],
      needs: { masters: 2, control: true },
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        for (const server of world.masters.slice(0, world.claims.toleratesDown)) await server.crash();
        await delay(30);
        await untilElected(world, one);
        const key = world.freshKey();
        const grant = await one.hold(key);
        await ensureBusy(other, key, 'Some of the servers were down');
        await release(one, grant);
      },
    },
    {
      name: 'stays-held-after-partial-data-loss',
      behaviour: 'A lock stays held even if some servers restart without their data. Each strategy defines how many.',
      source:
        'based on the Redis documentation about distributed locks, section "Performance, Crash Recovery and fsync"',
      claims: ['toleratesLoss'],
      needs: { masters: 2, control: true },
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const grant = await one.hold(key);
        await one.quiesce();
        for (const server of world.masters.slice(0, world.claims.toleratesLoss)) {
          await server.crash('lost');
          await server.restart();
        }
        await Promise.all([one.connected(), other.connected()]);
        await ensureBusy(
          other,
          key,
          `${world.claims.toleratesLoss} of ${world.masters.length} servers had lost their data`,
        );
        await one.release(grant);
      },
    },
    {
      name: 'does-not-extend-without-enough-servers',
      behaviour:
        'If too many servers go down, a holder cannot renew its lease. After its release(), no key is left on the servers.',
      source: 'based on tests of the library redis-semaphore (Node shutdown)',
      claims: ['ownerRelease'],
      needs: { masters: 1, control: true },
      async run(world) {
        const one = await world.open();
        const key = world.freshKey();
        const grant = await one.hold(key, { waitMs: limits.leaseMs });
        await one.quiesce();
        const dead = world.masters.slice(0, world.claims.toleratesDown + 1);
        for (const server of dead) await server.crash();
        await delay(30);
        const { kind } = await one.extend(grant, 60_000);
        ensure(kind !== 'extended', 'too many servers were down, but extend() returned "extended"');
        ensure(
          grant.validUntilMs - nowMs() <= limits.leaseMs,
          'too many servers were down and extend() failed, but the lease became longer',
        );
        const result = await one.release(grant);
        ensure(result.kind !== 'released', `too many servers were down, but release() returned ${shown(result)}`);
        for (const server of dead) await server.restart();
        await one.connected();
        await ensureNothingLeft(world, [one], 'the holder released the lock while too many servers were down');
      },
    },
    {
      name: 'does-not-grant-without-enough-replicas',
      behaviour: 'If too few replicas confirm a lock, the client does not acquire it, and its key is deleted.',
      source:
        'based on the Redis documentation about distributed locks, section "Why Failover-based Implementations Are Not Enough"',
      claims: ['exclusion'],
      needs: { masters: 1, replicas: true, control: true },
      async run(world) {
        if (world.options['waitReplicas'] === undefined)
          throw new NotApplicable('this strategy does not wait until replicas confirm a lock');
        const one = await world.open({ options: { waitReplicas: 'all', waitTimeout: 100 } });
        const key = world.freshKey();
        await release(one, await one.hold(key, { waitMs: limits.leaseMs }));
        await freezeAll(world.replicas.slice(0, 1));
        const outcome = await one.acquire(key);
        ensure(
          outcome.kind === 'refused' || outcome.kind === 'unknown',
          `a replica did not confirm the lock, but acquire() returned ${shown(outcome)}`,
        );
        await ensureNothingLeft(
          world,
          [one],
          'the client did not acquire the lock, because a replica did not confirm it',
        );
      },
    },
  ],
} satisfies CaseGroup;
