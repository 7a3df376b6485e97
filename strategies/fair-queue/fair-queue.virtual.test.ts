import { afterEach, describe, expect, it } from 'vitest';
import { CancelSource, noCancel } from '../../src/base/cancel.js';
import type { AcquireOutcome, Grant } from '../../src/contract/index.js';
import type { RawOptions } from '../../src/plan/options.js';
import { inVirtualTime, type VirtualBench } from '../../src/verify/virtual-time/virtual-bench.testing.js';
import { granted, type VirtualClients } from '../../src/verify/virtual-time/virtual-clients.testing.js';

const ttlMs = 2_000;
const waitMs = 60_000;
const promptMs = 10;
const hearingMs = 200;
const designs = ['single-fair', 'redlock-fair'] as const;

let bench: () => VirtualBench;
let latest: VirtualClients | null = null;

/** Connects clients after it has closed the ones before, because only one group can use virtual time. */
async function opened(strategy: string, options: RawOptions = {}, ageMs = hearingMs): Promise<VirtualClients> {
  await closeLatest();
  latest = await bench().connect({ strategy, nodes: '5', workers: '3', retry: 'full-jitter:2ms-20ms', ...options });
  await latest.passed(ageMs);
  return latest;
}

async function closeLatest(): Promise<void> {
  const before = latest;
  latest = null;
  await before?.close();
}

function acquire({ all }: VirtualClients, worker: number, ask: { cancel?: typeof noCancel; waitMs?: number } = {}) {
  return all[worker]!.session.acquire('k', { ttlMs, waitMs, cancel: noCancel, ...ask });
}

function release({ all }: VirtualClients, worker: number, grant: Grant): void {
  void all[worker]!.session.release(grant);
}

/** Sends a request for a lock, and waits until the request has arrived. The next request is then certainly later. */
async function asks(
  clients: VirtualClients,
  worker: number,
  ask = {},
): Promise<{ readonly asked: Promise<AcquireOutcome> }> {
  const asked = acquire(clients, worker, ask);
  await clients.passed(promptMs);
  return { asked };
}

async function holding(clients: VirtualClients, worker = 0): Promise<Grant> {
  return granted(await clients.settled(acquire(clients, worker)));
}

inVirtualTime('a fair queue', (open) => {
  bench = open;
  afterEach(closeLatest);

  describe.each(designs)('a waiter of %s', (design) => {
    it('gets the lock in order of arrival, with one command per hand-over and server', async () => {
      const clients = await opened(design);
      let grant = await holding(clients);
      const workers = [1, 0, 2, 1, 2, 0, 1];
      const waiting: Promise<AcquireOutcome>[] = [];
      for (const worker of workers) waiting.push((await asks(clients, worker)).asked);
      const before = clients.scripts;
      let last = 0;
      for (const [i, worker] of workers.entries()) {
        release(clients, last, grant);
        grant = granted(await clients.settled(waiting[i]!));
        last = worker;
      }
      expect(clients.scripts - before).toBeLessThanOrEqual(workers.length * clients.servers.length);
    });

    it('says that a handoff was local only if the previous holder was in its process', async () => {
      const clients = await opened(design);
      const grant = await holding(clients);
      const [near, far] = [await asks(clients, 0), await asks(clients, 1)];
      release(clients, 0, grant);
      const second = await clients.settled(near.asked);
      expect(second).toMatchObject({ kind: 'granted', isLocalHandoff: true });
      release(clients, 0, granted(second));
      const third = await clients.settled(far.asked);
      expect([third.kind, 'isLocalHandoff' in third]).toEqual(['granted', false]);
    });

    it('joins every queue at once, even if it asks while its session is still subscribing', async () => {
      for (let ageMs = 0; ageMs < 3; ageMs += 0.1) {
        const clients = await opened(design, { workers: '1' }, ageMs);
        for (const server of clients.servers) server.call('SET', 'k', 'another', 'PX', ttlMs);
        await asks(clients, 0);
        const waiters = clients.servers.map((server) => clients.ask(server, 'ZCARD', 'k:queue'));
        expect(waiters, `${ageMs} ms after the session was opened`).toEqual(clients.servers.map(() => '1'));
      }
    });

    it('is not overtaken by a new client or by the last holder', async () => {
      const clients = await opened(design);
      const grant = await holding(clients);
      const { asked } = await asks(clients, 1);
      release(clients, 0, grant);
      const again = acquire(clients, 0);
      expect(await clients.settled(acquire(clients, 2, { waitMs: 0 }))).toMatchObject({ kind: 'refused', why: 'busy' });
      const next = granted(await clients.settled(asked));
      release(clients, 1, next);
      granted(await clients.settled(again));
    });

    it('gets nearly the full TTL after a long wait, and never more than the servers grant', async () => {
      const clients = await opened(design);
      const grant = await holding(clients);
      const { asked } = await asks(clients, 1);
      for (let i = 0; i < 8; i += 1) {
        await clients.passed(ttlMs / 2);
        expect(await clients.settled(clients.all[0]!.session.extend!(grant, ttlMs))).toMatchObject({
          kind: 'extended',
        });
      }
      release(clients, 0, grant);
      const { validUntilMs } = granted(await clients.settled(asked));
      await clients.passed(promptMs);
      const leftMs = validUntilMs - clients.nowMs;
      expect(leftMs).toBeGreaterThan(ttlMs * 0.8);
      for (const server of clients.servers)
        expect(Number(clients.ask(server, 'PTTL', 'k'))).toBeGreaterThanOrEqual(leftMs);
    });

    it('gets a lock that is never released when its lease has ended', async () => {
      const clients = await opened(design);
      const { validUntilMs } = await holding(clients);
      const { asked } = await asks(clients, 1);
      granted(await clients.settled(asked));
      const lateMs = clients.nowMs - validUntilMs;
      expect(lateMs).toBeGreaterThanOrEqual(0);
      // The lock may be late by 1 % of the TTL, because this part is reserved for differences between clocks.
      expect(lateMs).toBeLessThan(ttlMs / 100 + 3 * promptMs);
    });

    it('leaves no key when it is cancelled, even at the moment of its grant', async () => {
      for (let afterMs = 0; afterMs < 5; afterMs += 0.25) {
        const clients = await opened(design);
        const grant = await holding(clients);
        const cancel = new CancelSource();
        const { asked } = await asks(clients, 1, { cancel });
        release(clients, 0, grant);
        await clients.passed(afterMs);
        cancel.cancel();
        const outcome = await clients.settled(asked);
        if (outcome.kind === 'granted') release(clients, 1, outcome.grant);
        else expect(outcome.kind).toBe('cancelled');
        for (const { session } of clients.all) await clients.settled(session.quiesce());
        expect(clients.keysLeft()).toEqual([]);
      }
    });

    it('is skipped when its session is closed', async () => {
      const clients = await opened(design);
      const grant = await holding(clients);
      const { asked: first } = await asks(clients, 1);
      const { asked: second } = await asks(clients, 2);
      const closing = clients.all[1]!.session.close();
      expect((await clients.settled(first)).kind).toBe('cancelled');
      await clients.settled(closing);
      const releasedMs = clients.nowMs;
      release(clients, 0, grant);
      granted(await clients.settled(second));
      expect(clients.nowMs - releasedMs).toBeLessThan(promptMs);
    });

    it('is skipped while it hangs, and gets its place back afterwards', async () => {
      const clients = await opened(design);
      const grant = await holding(clients);
      const { asked: first } = await asks(clients, 1);
      const { asked: second } = await asks(clients, 2);
      clients.all[1]!.pause(0.95 * ttlMs);
      await clients.passed(0.9 * ttlMs);
      const releasedMs = clients.nowMs;
      release(clients, 0, grant);
      const next = granted(await clients.settled(second));
      expect(clients.nowMs - releasedMs).toBeLessThan(promptMs);
      const { asked: third } = await asks(clients, 0);
      await clients.passed(ttlMs / 2);
      release(clients, 2, next);
      release(clients, 1, granted(await clients.settled(first)));
      granted(await clients.settled(third));
    });

    it('gets the lock even if the message about it is lost and the servers lose their queues', async () => {
      const clients = await opened(design);
      const grant = await holding(clients);
      const { asked: first } = await asks(clients, 1);
      const { asked: second } = await asks(clients, 2);
      for (const server of clients.servers) server.call('DEL', 'k:queue');
      await clients.passed(ttlMs / 4);
      for (const server of clients.servers) server.restart(0, true);
      release(clients, 0, grant);
      const next = granted(await clients.settled(first));
      release(clients, 1, next);
      expect(await clients.settled(second)).toMatchObject({ kind: 'granted' });
    });
  });

  describe.each(designs)('a waiter of %s that follows a holder of the same session', (design) => {
    async function lineUp(workers: readonly number[]) {
      const clients = await opened(design);
      const grant = await holding(clients, 2);
      const waiting: Promise<AcquireOutcome>[] = [];
      for (const worker of workers) waiting.push((await asks(clients, worker)).asked);
      release(clients, 2, grant);
      const first = granted(await clients.settled(waiting[0]!));
      return { clients, waiting, first };
    }

    it('gets the lock at once and in order, with the rest of the lease', async () => {
      const { clients, waiting, first } = await lineUp([1, 1, 1, 0, 1]);
      const sinceMs = clients.nowMs;
      let last = first;
      for (const asked of waiting.slice(1, 3)) {
        release(clients, 1, last);
        const next = granted(await clients.settled(asked));
        expect(next.validUntilMs).toBe(first.validUntilMs);
        last = next;
      }
      expect(clients.nowMs).toBe(sinceMs);
      release(clients, 1, last);
      release(clients, 0, granted(await clients.settled(waiting[3]!)));
      expect(clients.nowMs).toBeGreaterThan(sinceMs);
      granted(await clients.settled(waiting[4]!));
    });

    it('gets the lock at once if the holder did not have to wait', async () => {
      const clients = await opened(design);
      const grant = await holding(clients, 1);
      const { asked } = await asks(clients, 1);
      const sinceMs = clients.nowMs;
      release(clients, 1, grant);
      granted(await clients.settled(asked));
      expect(clients.nowMs).toBe(sinceMs);
    });

    it('does not overtake a waiter of another session', async () => {
      const clients = await opened(design);
      const grant = await holding(clients, 1);
      const others = (await asks(clients, 0)).asked;
      const { asked } = await asks(clients, 1);
      const sinceMs = clients.nowMs;
      release(clients, 1, grant);
      release(clients, 0, granted(await clients.settled(others)));
      granted(await clients.settled(asked));
      expect(clients.nowMs).toBeGreaterThan(sinceMs);
    });

    it('shares one command per server with other short holders', async () => {
      const { clients, waiting, first } = await lineUp([1, 1, 1, 1, 0]);
      const before = clients.scripts;
      const released = [clients.all[1]!.session.release(first)];
      for (const asked of waiting.slice(1, 4))
        released.push(clients.all[1]!.session.release(granted(await clients.settled(asked))));
      expect(await clients.settled(Promise.all(released))).toEqual(released.map(() => ({ kind: 'released' })));
      expect(clients.scripts - before).toBe(clients.servers.length);
      granted(await clients.settled(waiting[4]!));
    });

    it('gets the lock from the servers after 16 holders in a row', async () => {
      const { clients, waiting, first } = await lineUp(Array.from({ length: 20 }, () => 1));
      // Only a small part of the lease is left. The client therefore does not pass the lock on directly, and the server
      // chooses the next holder.
      release(clients, 1, first);
      let last = granted(await clients.settled(waiting[1]!));
      const sinceMs = clients.nowMs;
      const atOnce: boolean[] = [];
      for (const asked of waiting.slice(2, 18)) {
        release(clients, 1, last);
        last = granted(await clients.settled(asked));
        atOnce.push(clients.nowMs === sinceMs);
      }
      expect(atOnce).toEqual([...Array.from({ length: 15 }, () => true), false]);
    });

    it('is reported to the servers while it holds the lock', async () => {
      const { clients, waiting, first } = await lineUp([1, 1]);
      const released = clients.all[1]!.session.release(first);
      const { token } = granted(await clients.settled(waiting[1]!)) as Grant & { readonly token: string };
      expect(await clients.settled(released)).toEqual({ kind: 'released' });
      await clients.passed(promptMs);
      for (const server of clients.servers) expect(clients.ask(server, 'GET', 'k')).toBe(token);
    });

    it('gets a new lease from the servers if little of the old one is left', async () => {
      const { clients, waiting, first } = await lineUp([1, 1]);
      await clients.passed(ttlMs / 5);
      release(clients, 1, first);
      expect(granted(await clients.settled(waiting[1]!)).validUntilMs).toBeGreaterThan(first.validUntilMs);
    });

    it('does not get a lock that the previous holder has lost', async () => {
      const { clients, waiting, first } = await lineUp([1, 1, 0]);
      clients.all[1]!.pause(1.1 * ttlMs);
      await clients.passed(1.2 * ttlMs);
      let notified = false;
      void waiting[1]!.then(() => (notified = true));
      expect(await clients.settled(clients.all[1]!.session.release(first))).toEqual({ kind: 'lost' });
      expect(notified).toBe(false);
      release(clients, 0, granted(await clients.settled(waiting[2]!)));
      granted(await clients.settled(waiting[1]!));
    });

    it('can release the lock even if the servers have lost their data', async () => {
      const { clients, waiting, first } = await lineUp([1, 1, 0]);
      for (const server of clients.servers) server.restart(0, true);
      release(clients, 1, first);
      const successor = granted(await clients.settled(waiting[1]!));
      await clients.passed(hearingMs);
      expect(await clients.settled(clients.all[1]!.session.extend!(successor, ttlMs))).toMatchObject({
        kind: 'extended',
      });
      expect(await clients.settled(clients.all[1]!.session.release(successor))).toEqual({ kind: 'released' });
      const sinceMs = clients.nowMs;
      granted(await clients.settled(waiting[2]!));
      expect(clients.nowMs - sinceMs).toBeLessThan(promptMs);
    });

    it('keeps the lock if the previous holder releases it a second time', async () => {
      const { clients, waiting, first } = await lineUp([1, 1, 0]);
      release(clients, 1, first);
      const successor = granted(await clients.settled(waiting[1]!));
      expect(await clients.settled(clients.all[1]!.session.release(first))).toEqual({ kind: 'lost' });
      expect(await clients.settled(clients.all[1]!.session.release(successor))).toEqual({ kind: 'released' });
      granted(await clients.settled(waiting[2]!));
    });
  });

  // With this TTL, a waiter loses its place 800 ms after its last heartbeat.
  describe.each(designs)('waiters of %s whose processes are all busy', (design) => {
    const waiters = 8;
    const heldTurns = 7;

    it.each([
      { turnMs: 300, end: 'released' },
      { turnMs: 900, end: 'released' },
      { turnMs: 1_500, end: 'released' },
      { turnMs: 1_500, end: 'expired' },
    ])('get a lock that has been $end, if they run only every $turnMs ms', async ({ turnMs, end }) => {
      const clients = await opened(design, { workers: String(waiters + 1) });
      const request = { ttlMs: heldTurns * turnMs + (end === 'released' ? ttlMs : 0), waitMs, cancel: noCancel };
      const grant = granted(await clients.settled(clients.all[waiters]!.session.acquire('k', request)));
      const served = new Set<number>();
      const wait = async (worker: number): Promise<void> => {
        const outcome = await acquire(clients, worker);
        if (outcome.kind !== 'granted') return;
        served.add(worker);
        release(clients, worker, outcome.grant);
      };
      // The processes take turns, so one of them has always been heard more recently than the one that runs next.
      // A lock without a queue needs two turns for each waiter: one to acquire, and one to release.
      for (let turn = 0; turn < heldTurns + 2 * waiters; turn += 1) {
        if (turn === heldTurns - 1) expect(served.size).toBe(0);
        if (turn === heldTurns && end === 'released') release(clients, waiters, grant);
        for (let worker = 0; worker < waiters; worker += 1) {
          if (turn === 0) void wait(worker);
          await clients.passed(0.01);
          clients.all[worker]!.pause(turnMs - 0.02);
          await clients.passed(turnMs / waiters - 0.01);
        }
      }
      expect(served.size).toBe(waiters);
    });
  });

  describe('a message about an earlier place', () => {
    it('is ignored, however late it arrives', async () => {
      const clients = await opened('single-fair');
      const server = clients.servers[0]!;
      await holding(clients);
      const { asked } = await asks(clients, 1);
      const place = clients.ask(server, 'ZRANGE', 'k:queue', 0, 0);
      // Deletes the queue on the server without telling the waiting client. The client must notice this and join the
      // queue again.
      server.call('DEL', 'k:queue');
      await clients.passed(ttlMs / 4);
      const later = clients.ask(server, 'ZRANGE', 'k:queue', 0, 0);
      expect(later).not.toBe(place);
      server.call('PUBLISH', place.split(':').slice(2, -1).join(':'), place);
      let notified = false;
      void asked.then(() => (notified = true));
      await clients.passed(promptMs);
      expect(notified).toBe(false);
    });
  });

  describe('a lock that is split between several waiters', () => {
    it('goes to the lowest ticket long before the TTL is over', async () => {
      for (const nodes of [2, 4, 5]) {
        const clients = await opened('redlock-fair', { nodes: String(nodes), workers: '5' });
        const startMs = clients.nowMs;
        const waiting = clients.all.map((_, worker) => acquire(clients, worker));
        for (let left = waiting.length; left > 0; left -= 1) {
          const { worker, outcome } = await clients.settled(
            Promise.race(waiting.map((one, worker) => one.then((outcome) => ({ worker, outcome })))),
          );
          release(clients, worker, granted(outcome));
          waiting[worker] = new Promise(() => {});
        }
        expect(clients.nowMs - startMs).toBeLessThan(ttlMs / 10);
      }
    });
  });
});
