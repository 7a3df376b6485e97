import { afterAll, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import type { Plan } from '../../contract/index.js';
import { readRounds } from '../../stored/round.js';
import { runBenchmark } from './benchmark.js';
import { planOf } from './testing.js';

afterAll(removeTempFolders);

it('measures each lock once in each turn, and draws a new order for each turn', async () => {
  const turns = 8;
  const one = await planOf({ strategy: 'none', client: 'pipelined', workers: 1, clients: 1, keys: 1, hold: '1ms' });
  const plan: Plan = {
    ...one,
    strategies: ['a', 'b'].map((label) => ({ ...one.strategies[0], label })),
    measurements: [{ ...one.measurements[0], generations: 1, windows: turns, windowMs: 10 }],
  };
  const { folder } = await runBenchmark(plan, { out: makeTempFolder(), control: false });
  const rounds = readRounds(folder!).map(({ round }) => round);
  const labels = rounds
    .toSorted((a, b) => a.history.windowNs[0] - b.history.windowNs[0])
    .map(({ strategy }) => strategy);
  const orders = labels.join('').match(/../g)!;
  expect(orders).toHaveLength(turns);
  // The seed of the plan is fixed, so the orders are too.
  expect(new Set(orders.slice(1))).toEqual(new Set(['ab', 'ba']));
});
