import { nowMs } from '../../../base/clock.js';
import { delayUntil, ensureBusy, ensurePrompt } from '../steps.js';
import { limits } from '../limits.js';
import type { CaseGroup } from '../types.js';
import { ensure, forHowLong } from '../verify.js';

/** Maximum time in ms from the end of a lease until another client gets the lock. */
const slackMs = 1_500;
/** Time in ms that a client waits after the end of a lease. It exceeds `slackMs`, so that a report can name the delay. */
const waitMs = 2_000;

/** Asserts that the next client has just acquired the lock, soon after the previous lease ended. */
function ensureOnTime(validUntilMs: number): void {
  const lateMs = nowMs() - validUntilMs;
  ensure(lateMs >= 0, `another client acquired the lock ${(-lateMs).toFixed(1)} ms before the holder's lease expired`);
  ensurePrompt('the next client', lateMs, 'the lease had expired', slackMs);
}

export default {
  name: 'expiry',
  help: 'a lease expires after its TTL, even if the holder does not release the lock',
  cases: [
    {
      name: 'expires-after-its-ttl',
      behaviour:
        'If a holder never releases its lock, another client can acquire the lock after the TTL, but not earlier.',
      source: 'based on tests of the libraries node-redlock (wait for auto-release) and redis-py',
      claims: ['exclusion', 'expires'],
      needs: { ttl: true },
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const ttlMs = world.ttl(150);
        const abandoned = await one.hold(key, { ttlMs });
        await other.hold(key, { waitMs: ttlMs + waitMs });
        ensureOnTime(abandoned.validUntilMs);
      },
    },
    {
      name: 'sets-requested-ttl-on-every-server',
      behaviour: "On every server, the lock's key has the requested TTL.",
      source: 'based on tests of the libraries node-redlock, redis-semaphore and redlock-universal',
      claims: ['expires'],
      needs: { masters: 1, ttl: true },
      async run(world) {
        const one = await world.open();
        const key = world.freshKey();
        for (const ttlMs of [world.ttl(1_500), world.ttl(30_000)]) {
          const startMs = nowMs();
          const grant = await one.hold(key, { ttlMs });
          await one.quiesce();
          const leastMs = ttlMs - (nowMs() - startMs) - 2;
          const ttls = await world.ttlsOf(key);
          const passedMs = nowMs() - startMs;
          for (const left of ttls) {
            ensure(left !== -2, "a server does not have the lock's key");
            ensure(left !== -1, "the lock's key has no TTL, so it never expires");
            const right = left <= ttlMs && left >= leastMs - passedMs;
            ensure(
              right,
              `the key has a wrong TTL on a server: ${left} ms. The client had requested ${ttlMs} ms, ${passedMs.toFixed(0)} ms earlier`,
            );
          }
          await one.release(grant);
          await one.quiesce();
        }
      },
    },
    {
      name: 'lease-ends-before-key-expires',
      behaviour:
        'A holder does not use its lock after the key has expired on the servers, even if the servers reply slowly.',
      source:
        'based on the Redis documentation about distributed locks, section "The Redlock Algorithm", steps 1 and 3',
      claims: ['exclusion', 'expires'],
      needs: { masters: 1, ttl: true },
      async run(world) {
        const proxies = await world.proxies();
        const one = await world.open({ through: proxies, answerWaitMs: 500 });
        for (const proxy of proxies) proxy.set({ replyDelayMs: 40 });
        const key = world.freshKey();
        const { validUntilMs } = await one.hold(key);
        const ttls = await world.ttlsOf(key);
        const readMs = nowMs();
        const ends = ttls.map((left) => (left < 0 ? -Infinity : readMs + left)).sort((a, b) => b - a);
        const overMs = validUntilMs - ends[world.quorum - 1];
        ensure(
          overMs <= 2,
          `the holder may use its lock ${forHowLong(overMs, 1)} after the key has expired on the servers`,
        );
      },
    },
    {
      name: 'becomes-free-after-holder-disconnects',
      behaviour:
        'If a client disconnects without releasing its lock, another client can acquire the lock when the TTL expires, or earlier.',
      source: 'based on tests of the library DistributedLock (TestLockAbandonment)',
      claims: ['exclusion', 'expires'],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const ttlMs = world.ttl(200);
        await one.hold(key, { ttlMs });
        const startMs = nowMs();
        await one.close();
        await other.hold(key, { waitMs: ttlMs + waitMs });
        const tookMs = nowMs() - startMs;
        ensure(
          tookMs <= ttlMs + slackMs,
          `the next client acquired the lock too late: ${tookMs.toFixed(0)} ms after the holder had disconnected. ` +
            `The TTL was ${ttlMs} ms`,
        );
      },
    },
    {
      name: 'expires-even-if-holder-is-killed',
      behaviour: "If a holder's process is killed, another client can acquire the lock after the TTL, but not earlier.",
      source: 'based on tests of the library DistributedLock (TestCrossProcessAbandonmentWithKill)',
      claims: ['exclusion', 'expires'],
      needs: { ttl: true },
      async run(world) {
        const [holder, other] = await Promise.all([world.process(), world.open()]);
        const key = world.freshKey();
        const ttlMs = world.ttl(500);
        const validUntilMs = await holder.hold(key, ttlMs);
        await holder.kill();
        const next = await other.hold(key, { waitMs: ttlMs + waitMs });
        ensureOnTime(validUntilMs);
        ensure(
          next.validUntilMs > nowMs(),
          'when acquire() returned the lock to the next client, its new lease had already expired',
        );
      },
    },
    {
      name: 'lease-ends-even-if-servers-hang',
      behaviour:
        "If all servers become unresponsive, the holder's lease still expires after its TTL, and cannot be renewed.",
      source: 'written for lockbench',
      claims: ['expires'],
      needs: { masters: 1, control: true, ttl: true },
      async run(world) {
        const one = await world.open({ answerWaitMs: 60 });
        const key = world.freshKey();
        const ttlMs = world.ttl(300);
        const startMs = nowMs();
        const grant = await one.hold(key, { ttlMs });
        const untilMs = grant.validUntilMs;
        ensure(
          untilMs <= nowMs() + ttlMs,
          `the client requested a TTL of ${ttlMs} ms, but the lease lasts ${forHowLong(untilMs - startMs)}`,
        );
        for (const server of world.masters) await server.freeze();
        await delayUntil(untilMs);
        const overMs = grant.validUntilMs - nowMs();
        ensure(overMs <= 0, `no server replied, but the lease became ${overMs.toFixed(0)} ms longer`);
        const { kind } = await one.extend(grant, limits.leaseMs);
        ensure(kind !== 'extended', 'no server replied and the lease had expired, but extend() returned "extended"');
        ensure(grant.validUntilMs <= nowMs(), 'no server replied, but an expired lease became valid again');
      },
    },
    {
      name: 'stays-held-until-lease-ends',
      behaviour: "While a holder's lease is valid, no other client acquires the lock.",
      source: 'based on the Redis documentation about distributed locks, section "Safety Arguments"',
      claims: ['exclusion', 'expires'],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const ttlMs = world.ttl(250);
        const grant = await one.hold(key, { ttlMs });
        const untilMs = Math.min(grant.validUntilMs, nowMs() + ttlMs);
        while (untilMs - nowMs() > 40) await ensureBusy(other, key, "The holder's lease had not expired yet");
      },
    },
  ],
} satisfies CaseGroup;
