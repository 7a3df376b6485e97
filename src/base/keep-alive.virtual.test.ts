import { afterEach, describe, expect, it } from 'vitest';
import type { ExtendOutcome, Grant } from '../contract/index.js';
import { inVirtualTime } from '../verify/virtual-time/virtual-bench.testing.js';
import { granted, type VirtualClients } from '../verify/virtual-time/virtual-clients.testing.js';
import { noCancel } from './cancel.js';
import { after, nowMs } from './clock.js';
import { extendIntervalFor, keepAlive, minExtendIntervalMs } from './keep-alive.js';

const timerMs = 5;
const foreverMs = 1e9;

interface KeptLease {
  readonly grant: Grant;
  readonly answers: (ExtendOutcome['kind'] | 'error')[];
  readonly sentMs: number[];
  readonly lostMs: number[];
  readonly stop: () => Promise<boolean>;
}

inVirtualTime('a lease that is extended regularly', (bench) => {
  let clients: VirtualClients;
  afterEach(() => clients.close());

  async function keepLease(strategy: string, ttlMs: number, maxExtensions = Infinity): Promise<KeptLease> {
    clients = await bench().connect({ strategy, workers: '1', nodes: '5', ttl: `${Math.max(600, ttlMs)}ms` });
    const [{ session, in: run }] = clients.all as [VirtualClients['all'][number]];
    const grant = granted(await clients.settled(session.acquire('k', { ttlMs, waitMs: 0, cancel: noCancel })));
    const [answers, sentMs, lostMs]: [KeptLease['answers'], number[], number[]] = [[], [], []];
    grant.onLost(() => lostMs.push(clients.nowMs));
    const timing = { ttlMs, everyMs: extendIntervalFor(ttlMs), maxExtensions };
    const stop = run(() =>
      keepAlive(
        session,
        grant,
        timing,
        { nowMs, after },
        {
          onSent: () => sentMs.push(clients.nowMs),
          onExtendResult: (outcome) => answers.push(outcome?.kind ?? 'error'),
          onLeaseExpired: () => {},
          onError: () => {},
        },
      ),
    );
    return { grant, answers, sentMs, lostMs, stop };
  }

  const silence = (ms: number): void => {
    for (const server of clients.servers) server.silentUntilMs = clients.nowMs + ms;
  };

  describe.each(['single', 'redlock'])('%s', (strategy) => {
    const ttlMs = 600;

    it('outlives its TTL without reporting a loss', async () => {
      const { grant, answers, lostMs, stop } = await keepLease(strategy, ttlMs);
      await clients.passed(3 * ttlMs);
      expect(grant.validUntilMs).toBeGreaterThan(clients.nowMs);
      expect(new Set(answers)).toEqual(new Set(['extended']));
      expect(await clients.settled(stop())).toBe(true);
      await clients.passed(2 * ttlMs);
      expect(lostMs).toEqual([]);
    });

    it.each([
      ['the given limit', 2, 2],
      ['the limit of the design', Infinity, 10],
    ])('runs out after %s, and its holder is informed when it does', async (_, limit, extended) => {
      const { grant, answers, lostMs } = await keepLease(strategy, ttlMs, limit);
      await clients.passed(10 * ttlMs);
      expect(answers).toEqual(Array.from({ length: extended }, () => 'extended'));
      expect(lostMs.map((ms) => Math.trunc((ms - grant.validUntilMs) / timerMs))).toEqual([0]);
    });

    it('survives an extension without an answer', async () => {
      const { answers, lostMs } = await keepLease(strategy, 6000);
      await clients.passed(1900);
      silence(900);
      await clients.passed(6900);
      expect(answers.slice(0, 3)).toEqual(['unknown', 'extended', 'extended']);
      expect(lostMs).toEqual([]);
    });

    it('is reported as lost when it expires, not when the extension times out', async () => {
      const { grant, lostMs, stop } = await keepLease(strategy, ttlMs);
      silence(foreverMs);
      await clients.passed(5 * ttlMs);
      expect(lostMs.map((ms) => Math.trunc((ms - grant.validUntilMs) / timerMs))).toEqual([0]);
      expect(await clients.settled(stop())).toBe(false);
    });
  });

  it.each([6, 20, 60, 600, 60_000])('is extended once per interval at most: %i ms', async (ttlMs) => {
    const { sentMs } = await keepLease('single', ttlMs, 20);
    await clients.passed(10 * ttlMs);
    const least = Math.min(...sentMs.slice(1).map((ms, i) => ms - sentMs[i]!));
    expect(least).toBeGreaterThanOrEqual(Math.max(minExtendIntervalMs, Math.floor(ttlMs / 3)));
  });
});
