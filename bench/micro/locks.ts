import { after, nowMs, sleep } from '../../src/base/clock.js';
import { noCancel } from '../../src/base/cancel.js';
import { listPlugins } from '../../src/user-code/plugins.js';
import { seededRandom, tokenSource } from '../../src/base/random.js';
import { openNodes } from '../../src/backends/redis/client/open.js';
import type { LockStrategy, StrategyEnv, Topology } from '../../src/contract/index.js';
import { retryPolicy } from '../../src/base/retry.js';
import type { ServerHost } from '../../src/backends/open-servers.js';
import { group } from './group.js';

const ttlMs = 10_000;

const topologies: Readonly<Record<Topology['kind'], Topology>> = {
  none: { kind: 'none', nodes: 0, replicas: 0 },
  single: { kind: 'single', nodes: 1, replicas: 0 },
  quorum: { kind: 'quorum', nodes: 5, replicas: 0 },
  replicated: { kind: 'replicated', nodes: 1, replicas: 2 },
  sentinel: { kind: 'sentinel', nodes: 1, replicas: 2 },
  'redis-cluster': { kind: 'redis-cluster', nodes: 3, replicas: 3 },
  cluster: { kind: 'cluster', nodes: 3, replicas: 0 },
};

export async function locks(host: ServerHost): Promise<void> {
  for (const client of ['ioredis', 'node-redis', 'pipelined'] as const) {
    const closers: (() => Promise<void>)[] = [];
    await group(`one uncontended acquire and release, ${client}`, 1, async (bench) => {
      for (const strategy of singleFirst(
        (await listPlugins<LockStrategy>('strategy')).filter(
          ({ backend, library }) => backend === 'redis' && library === undefined,
        ),
      )) {
        const servers = await host.provision(topologies[strategy.topology]);
        const nodes = await openNodes(client, servers.endpoints, {
          connectTimeoutMs: 1000,
          readyWaitMs: 3000,
          scripts: strategy.scripts ?? [],
        });
        const options = Object.fromEntries(
          Object.entries(strategy.options).map(([key, field]) => [key, field.default]),
        );
        const session = await strategy.open(nodes.nodes, env(), options);
        bench.add(strategy.name, async () => {
          const outcome = await session.acquire('micro:key', { ttlMs, waitMs: 1000, cancel: noCancel });
          if (outcome.kind !== 'granted') throw new Error(`${strategy.name}: ${outcome.kind}`);
          await session.release(outcome.grant);
        });
        closers.push(async () => {
          await session.close();
          await nodes.close();
          await servers.stop();
        });
      }
    });
    for (const close of closers) await close();
  }
}

/** Moves the lock `single` to the front, because the printed table compares all locks with the first one. */
function singleFirst(strategies: readonly LockStrategy[]): LockStrategy[] {
  const first = (strategy: LockStrategy): boolean => strategy.name === 'single';
  return [...strategies.filter(first), ...strategies.filter((strategy) => !first(strategy))];
}

function env(): StrategyEnv {
  const retry = retryPolicy({ kind: 'fixed', minMs: 1, maxMs: 1, limit: null });
  return { nowMs, after, sleep, random: seededRandom(1), token: tokenSource(), retry };
}
