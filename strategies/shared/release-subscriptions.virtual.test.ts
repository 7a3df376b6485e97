import { afterEach, beforeEach, expect, it } from 'vitest';
import { CancelSource, noCancel } from '../../src/base/cancel.js';
import type { AcquireOutcome } from '../../src/contract/index.js';
import { inVirtualTime } from '../../src/verify/virtual-time/virtual-bench.testing.js';
import { granted, type VirtualClients } from '../../src/verify/virtual-time/virtual-clients.testing.js';

const ttlMs = 10_000;
const waitMs = 60_000;
const promptMs = 10;
const slowRetries = { strategy: 'single-notify', workers: '2', retry: 'fixed:5s' };

inVirtualTime('a waiter of single-notify', (bench) => {
  let clients: VirtualClients;
  beforeEach(async () => {
    clients = await bench().connect(slowRetries);
  });
  afterEach(() => clients.close());

  const acquire = (worker: number, cancel = noCancel): Promise<AcquireOutcome> =>
    clients.all[worker]!.session.acquire('k', { ttlMs, waitMs, cancel });

  it('is woken by the release and does not poll', async () => {
    const start = clients.scripts;
    const grant = granted(await clients.settled(acquire(0)));
    const waiting = acquire(1);
    await clients.passed(1000);
    const before = clients.scripts;
    const releasedMs = clients.nowMs;
    void clients.all[0]!.session.release(grant);
    granted(await clients.settled(waiting));
    expect(clients.nowMs - releasedMs).toBeLessThan(promptMs);
    // One attempt by the holder and two by the waiting client: at the start, and after it has subscribed to messages.
    expect(before - start).toBe(1 + 2);
    expect(clients.scripts - before).toBe(2);
  });

  it('gets a lock that is never released when its lease has ended', async () => {
    const grant = granted(await clients.settled(acquire(0)));
    granted(await clients.settled(acquire(1)));
    const lateMs = clients.nowMs - grant.validUntilMs;
    expect(lateMs).toBeGreaterThanOrEqual(0);
    expect(lateMs).toBeLessThan(2 * promptMs);
  });

  it('misses no release between its first try and its subscription', async () => {
    for (let afterMs = 0; afterMs < 20; afterMs += 0.5) {
      const grant = granted(await clients.settled(acquire(0)));
      const waiting = acquire(1);
      await clients.passed(afterMs);
      const releasedMs = clients.nowMs;
      void clients.all[0]!.session.release(grant);
      const next = granted(await clients.settled(waiting));
      expect(clients.nowMs - releasedMs).toBeLessThan(2 * promptMs);
      await clients.settled(clients.all[1]!.session.release(next));
      // Without waiters, the client gives up its subscription.
      await clients.passed(100);
    }
  });

  it('tries again when its subscription is back', async () => {
    granted(await clients.settled(acquire(0)));
    void acquire(1);
    await clients.passed(500);
    const before = clients.scripts;
    clients.servers[0]!.restart(0, true);
    await clients.passed(1000);
    // The client tries again after a reconnection, because it may have missed a release.
    expect(clients.scripts - before).toBeGreaterThan(0);
  });

  it('wakes the next waiter if it is cancelled after being woken', async () => {
    const grant = granted(await clients.settled(acquire(0)));
    const cancel = new CancelSource();
    const first = acquire(1, cancel);
    const second = acquire(1);
    await clients.passed(1000);
    const releasedMs = clients.nowMs;
    void clients.all[0]!.session.release(grant);
    cancel.cancel();
    expect((await clients.settled(first)).kind).toBe('cancelled');
    granted(await clients.settled(second));
    expect(clients.nowMs - releasedMs).toBeLessThan(promptMs);
  });

  it('shares one try per session with all other waiters', async () => {
    let grant = granted(await clients.settled(acquire(0)));
    const waiting = Array.from({ length: 20 }, (_, i) => acquire(i % 2));
    await clients.passed(1000);
    const before = clients.scripts;
    let worker = 0;
    for (let turn = 0; turn < waiting.length; turn += 1) {
      void clients.all[worker]!.session.release(grant);
      const next = await clients.settled(
        Promise.race(waiting.map((one, i) => one.then((outcome) => ({ i, grant: granted(outcome) })))),
      );
      worker = next.i % 2;
      grant = next.grant;
      waiting[next.i] = new Promise(() => {});
    }
    // Three commands for each release: the release itself, and one attempt by each of the two processes.
    expect((clients.scripts - before) / waiting.length).toBeLessThanOrEqual(3);
  });
});
