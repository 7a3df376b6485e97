import { nowMs } from '../../../base/clock.js';
import { ensureBusy, eventually } from '../steps.js';
import type { CaseGroup, CaseContext } from '../types.js';
import { ensure, NotApplicable, shown } from '../verify.js';

/**
 * Maximum time in ms until another client gets the lock of a crashed client. The time is long, because some servers
 * detect a lost connection only after a timeout.
 */
const waitMs = 15_000;

function ensureSession({ claims }: CaseContext): void {
  if (claims.lease !== 'session')
    throw new NotApplicable('this test is only for strategies that keep a lock until its holder disconnects');
}

export default {
  name: 'session',
  help: 'locks that are released when their holder disconnects',
  cases: [
    {
      name: 'becomes-free-when-holder-is-killed',
      behaviour: "If a holder's process is killed, another client can acquire the lock soon after that.",
      source: 'based on tests of the library DistributedLock.Postgres (TestCrossProcessAbandonmentWithKill)',
      claims: ['exclusion', 'expires'],
      needs: { masters: 1 },
      async run(world) {
        ensureSession(world);
        const [holder, other] = await Promise.all([world.process(), world.open()]);
        const key = world.freshKey();
        await holder.hold(key, world.ttl(500));
        await ensureBusy(other, key, 'The holder ran in another process');
        await holder.kill();
        await other.hold(key, { waitMs });
      },
    },
    {
      name: 'reports-loss-after-disconnection',
      behaviour: 'If a holder is disconnected for too long, it loses the lock and is notified of this.',
      source:
        'based on tests of the libraries DistributedLock (HandleLostToken) and Curator (TestInterProcessMutexBase)',
      claims: [],
      needs: { masters: 1 },
      async run(world) {
        ensureSession(world);
        const proxies = await world.proxies();
        const one = await world.open({ through: proxies });
        const key = world.freshKey();
        const grant = await one.hold(key, { ttlMs: world.ttl(500) });
        let losses = 0;
        grant.onLost(() => (losses += 1));
        // Closes the connections and blocks all new messages. The client cannot reconnect, so the server ends its
        // session after a timeout.
        for (const proxy of proxies) {
          proxy.set({ requests: 'hold', replies: 'hold' });
          proxy.reset();
        }
        ensure(
          await eventually(() => losses > 0),
          'the holder was disconnected for too long, but was not notified that it had lost the lock',
        );
        ensure(
          grant.validUntilMs <= nowMs(),
          () =>
            `the holder was notified that it had lost the lock, but its lease is valid for another ${(grant.validUntilMs - nowMs()).toFixed(0)} ms`,
        );
        const outcome = await one.release(grant);
        ensure(outcome.kind !== 'released', `the holder had lost the lock, but release() returned ${shown(outcome)}`);
        await (await world.open()).hold(key, { waitMs });
      },
    },
  ],
} satisfies CaseGroup;
