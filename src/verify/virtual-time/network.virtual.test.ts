import { expect } from 'vitest';
import { noCancel } from '../../base/cancel.js';
import { eachCase } from '../../base/cases.testing.js';
import { inVirtualTime } from './virtual-bench.testing.js';

inVirtualTime('a power failure', (bench) => {
  eachCase([60_000, -60_000], 'keeps the expiry of a key if the clock is ahead by %i ms', async (aheadMs) => {
    const clients = await bench().connect({ strategy: 'single', workers: '1' });
    try {
      const server = clients.servers[0]!;
      server.aheadMs = aheadMs;
      await clients.settled(clients.all[0]!.session.acquire('k', { ttlMs: 1000, waitMs: 0, cancel: noCancel }));
      const leftMs = server.leftMs('k');
      expect(leftMs).toBeGreaterThan(900);
      server.loseChanges(server.time.nowMs);
      expect(server.leftMs('k')).toBe(leftMs);
    } finally {
      await clients.close();
    }
  });
});
