import { CancelSource } from '../../../base/cancel.js';
import { delay, nowMs } from '../../../base/clock.js';
import { ensureNothingLeft, release } from '../steps.js';
import type { CaseGroup } from '../types.js';
import { ensure, shown, ensureKind } from '../verify.js';

const promptMs = 1_000;
const longMs = 20_000;

export default {
  name: 'cancellation',
  help: 'a client can cancel its wait for a lock, and no keys are left on the servers',
  cases: [
    {
      name: 'stops-waiting-when-cancelled',
      behaviour:
        'If a client cancels its wait for a lock, the wait ends immediately, and the client does not acquire the lock later.',
      source: 'based on tests of the libraries DistributedLock (TestCancellation) and redis-semaphore (AbortSignal)',
      claims: ['exclusion', 'honoursWaitTime'],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const grant = await one.hold(key);
        const cancel = new CancelSource();
        const waiting = other.acquire(key, { waitMs: longMs, cancel });
        await delay(20);
        const startMs = nowMs();
        cancel.cancel();
        const outcome = await waiting;
        const tookMs = nowMs() - startMs;
        ensureKind(outcome, 'cancelled', 'acquire() was cancelled, but');
        ensure(
          tookMs <= promptMs,
          `acquire() returned too late: ${tookMs.toFixed(0)} ms after it was cancelled (limit: ${promptMs} ms)`,
        );
        await release(one, grant);
        await delay(30);
        await ensureNothingLeft(world, [one, other], 'a client cancelled its wait, and the holder released the lock');
      },
    },
    {
      name: 'sends-nothing-if-already-cancelled',
      behaviour: 'If acquire() is cancelled before it starts, it sends no commands and acquires nothing.',
      source: 'based on tests of the library DistributedLock (TestCancellation)',
      claims: [],
      async run(world) {
        const one = await world.open();
        const cancel = new CancelSource();
        cancel.cancel();
        const commands = one.commands();
        const outcome = await one.acquire(world.freshKey(), { waitMs: longMs, cancel });
        ensureKind(outcome, 'cancelled', 'acquire() was cancelled before it started, but');
        ensure(
          one.commands() === commands,
          `acquire() was cancelled before it started, but still sent commands (${one.commands() - commands}) to the servers`,
        );
      },
    },
    {
      name: 'cancelled-waits-leave-no-keys',
      behaviour:
        'After many clients have cancelled their wait for a lock, no keys are left, and the next client acquires the lock immediately.',
      source: 'based on tests of the libraries rueidislock (Cleanup, MissingPeers) and Curator (interrupted clients)',
      claims: ['exclusion', 'honoursWaitTime'],
      async run(world) {
        const [one, other] = [await world.open(), await world.open()];
        const key = world.freshKey();
        const grant = await one.hold(key);
        const cancels = Array.from({ length: 20 }, () => new CancelSource());
        const waiting = cancels.map((cancel) => other.acquire(key, { waitMs: longMs, cancel }));
        for (const cancel of cancels) {
          await delay(1);
          cancel.cancel();
        }
        for (const outcome of await Promise.all(waiting)) {
          ensureKind(outcome, 'cancelled', 'acquire() was cancelled, but');
        }
        await other.quiesce();
        const { pending } = other.backlog();
        ensure(
          pending === 0,
          `the client no longer waits for any lock, but ${pending} of its releases have not finished`,
        );
        await release(one, grant);
        await ensureNothingLeft(world, [one, other], 'all waiting clients gave up, and the holder released the lock');
        const startMs = nowMs();
        await release(other, await other.hold(key));
        const tookMs = nowMs() - startMs;
        ensure(
          tookMs <= promptMs,
          `an uncontended acquire and release took too long: ${tookMs.toFixed(0)} ms (limit: ${promptMs} ms)`,
        );
      },
    },
    {
      name: 'late-cancel-leaves-no-key',
      behaviour:
        'If a client cancels acquire() just before the server replies, no orphaned key is left on the servers.',
      source: 'written for lockbench',
      claims: [],
      needs: { masters: 1 },
      async run(world) {
        const proxies = await world.proxies();
        const one = await world.open({ through: proxies });
        for (const proxy of proxies) proxy.set({ replyDelayMs: 8 });
        for (let i = 0; i < 6; i += 1) {
          const cancel = new CancelSource();
          const trying = one.acquire(world.freshKey(), { waitMs: 500, cancel });
          await delay(5 + i);
          cancel.cancel();
          const outcome = await trying;
          const fine = outcome.kind === 'granted' || outcome.kind === 'cancelled';
          ensure(fine, `acquire() was cancelled, but returned ${shown(outcome)} instead of "granted" or "cancelled"`);
          if (outcome.kind === 'granted') await release(one, outcome.grant);
        }
        await ensureNothingLeft(world, [one], 'acquire() was cancelled just before the server replied');
      },
    },
  ],
} satisfies CaseGroup;
