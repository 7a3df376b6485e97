/** Tests the parts of the earlier interface that need no server. `test-data/released` contains complete programs. */
import { beforeAll, describe, expect, it } from 'vitest';
import { listCases } from '../../verify/conform/types.js';
import { openCatalogue, resolvePlan, type Catalogue } from '../benchmark.js';
import { earlierCaseNames } from '../../verify/conform/earlier-case-names.js';
import { fromEarlierStrategy } from './strategy.js';
import type { LockSession, LockStrategy, RedisNode } from '../../index.js';

let catalogue: Catalogue;
beforeAll(async () => {
  catalogue = await openCatalogue([]);
});

describe('resolvePlan with the earlier arguments', () => {
  it('uses the given servers', () => {
    const redis = [{ host: 'a', port: 1, tls: true }];
    const etcd = [1, 2, 3].map((port) => ({ host: 'b', port, tls: false }));
    const plan = resolvePlan({ strategy: 'single,etcd' }, catalogue, redis, 42, { etcd });
    expect(plan).toMatchObject({ seed: 42, servers: 'external', external: redis, addresses: { etcd } });
    expect(plan.strategies.map(({ engine }) => engine)).toEqual(['redis', 'etcd']);
  });

  it('accepts several faults or thresholds in one text', () => {
    const raw = { fault: 'cut:2@1s+500 ms clock-jump:1@2s', threshold: 'violations==0\n jain>90%\n' };
    const { faults, thresholds } = resolvePlan(raw, catalogue, [], 42);
    expect(faults.map(({ text }) => text)).toEqual(['cut:2@1s+500 ms', 'clock-jump:1@2s']);
    expect(thresholds.map(({ text }) => text)).toEqual(['violations==0', 'jain>90%']);
  });

  it('refuses a seed that is not a number', () => {
    expect(() => resolvePlan({}, catalogue, [], undefined as unknown as number)).toThrow('needs a number as its seed');
    expect(() => resolvePlan({}, catalogue, '42' as unknown as number)).toThrow('needs a number as its seed');
  });
});

describe('an earlier strategy', () => {
  const notOpened = (): Promise<LockSession> => Promise.reject(new Error('not opened'));
  const earlier = {
    name: 'our-lock',
    help: 'uses a library',
    engine: 'library',
    topology: 'single',
    options: {},
    redisKey: (key) => `mutex:${key}`,
    standingSuffixes: [':fence'],
    judge: () => ({
      claims: {
        exclusion: true,
        expires: true,
        ownerRelease: true,
        toleratesDown: 0,
        toleratesLoss: 0,
        waitsAsAsked: false,
      },
      ttl: { minMs: 1, maxMs: 2 },
    }),
    open: notOpened,
  } satisfies LockStrategy<'library', object>;

  it('gets the fields of today', () => {
    const strategy = fromEarlierStrategy(earlier);
    expect(strategy).toMatchObject({
      name: 'our-lock',
      backend: 'redis',
      library: 'ioredis',
      redisKeys: { prefix: 'mutex:', standingSuffixes: [':fence'] },
    });
    expect(strategy.judge({}, { kind: 'single', nodes: 1, replicas: 0 })).toMatchObject({
      claims: { honoursWaitTime: false },
    });
  });

  it('and one of today have types for their methods', async () => {
    const common = { name: 'our-lock', help: 'uses Redis', topology: 'single', options: {} } as const;
    const numbers: (number | undefined)[] = [];
    const connection = { connectionNumber: 7, incarnation: 7 } as RedisNode['shared'];
    const nodes = [{ shared: connection } as RedisNode];
    const [first, second] = [
      {
        ...common,
        engine: 'redis',
        judge: (_, { kind }) => ({ refused: kind }),
        open: ([node]) => notOpened().finally(() => numbers.push(node.shared.incarnation)),
      } satisfies LockStrategy<'redis', object>,
      {
        ...common,
        backend: 'redis',
        judge: (_, { kind }) => ({ refused: kind }),
        open: ([node]) => notOpened().finally(() => numbers.push(node.shared.connectionNumber)),
      } satisfies LockStrategy<'redis', object>,
    ];
    await expect(first.open(nodes)).rejects.toThrow('not opened');
    await expect(second.open(nodes)).rejects.toThrow('not opened');
    expect(numbers).toEqual([7, 7]);
  });
});

it('every earlier name of a conformance case stands for one of today', async () => {
  const names = (await listCases()).map(({ name }) => name);
  const earlier = Object.entries(earlierCaseNames);
  expect(earlier.filter(([, name]) => !names.includes(name!))).toEqual([]);
  expect(earlier.filter(([name]) => names.includes(name))).toEqual([]);
  expect(new Set(Object.values(earlierCaseNames)).size).toBe(earlier.length);
});
