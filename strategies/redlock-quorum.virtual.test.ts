import { afterEach, expect } from 'vitest';
import { noCancel } from '../src/base/cancel.js';
import { eachCase, long } from '../src/base/cases.testing.js';
import { inVirtualTime } from '../src/judge/virtual-time/virtual-bench.testing.js';
import type { VirtualClients } from '../src/judge/virtual-time/virtual-clients.testing.js';

const mostNodes = 5;
const sizes = Array.from({ length: mostNodes }, (_, i) => i + 1);

inVirtualTime('redlock', (bench) => {
  let clients: VirtualClients | null = null;
  afterEach(async () => {
    await clients?.close();
    clients = null;
  });

  /**
   * Tries to get locks that another client already holds on some servers. The bits of `mask` select these servers: bit 0 is
   * the first server.
   */
  async function expectQuorum(nodes: number, quorum: string, needed: number, fanout: string): Promise<void> {
    clients = await bench().connect({
      strategy: `redlock@quorum=${quorum},fanout=${fanout}`,
      nodes: String(nodes),
      workers: '1',
    });
    const { session } = clients.all[0]!;
    for (let mask = 0; mask < 2 ** nodes; mask += 1) {
      const taken = clients.servers.filter((_, node) => (mask & (1 << node)) !== 0);
      for (const server of taken) server.call('SET', 'k', 'foreign');
      const outcome = await clients.settled(session.acquire('k', { ttlMs: 1000, waitMs: 0, cancel: noCancel }));
      if (outcome.kind === 'granted') await clients.settled(session.release(outcome.grant));
      await clients.settled(session.quiesce());
      const expected = nodes - taken.length >= needed ? 'granted' : 'refused';
      expect({ mask, kind: outcome.kind, keys: clients.keysLeft().length }).toEqual({
        mask,
        kind: expected,
        keys: taken.length,
      });
      for (const server of taken) server.call('DEL', 'k');
    }
    await clients.close();
    clients = null;
  }

  eachCase(
    sizes.map((nodes) => (nodes > 5 ? long(nodes) : nodes)),
    'grants the lock of %i servers if and only if enough of them are free',
    async (nodes) => {
      const quorums = new Map([
        ['majority', Math.floor(nodes / 2) + 1],
        ['all', nodes],
        ...sizes.slice(0, nodes).map((k) => [String(k), k] as const),
      ]);
      for (const [quorum, needed] of quorums)
        for (const fanout of ['parallel', 'sequential']) await expectQuorum(nodes, quorum, needed, fanout);
    },
  );
});
