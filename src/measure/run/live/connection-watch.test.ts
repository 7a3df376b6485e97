import { expect, it } from 'vitest';
import { resultOfRecords } from '../records.testing.js';
import type { RoundSpec } from '../round-spec.js';
import { planOf } from '../testing.js';
import { ConnectionWatch } from './connection-watch.js';

/** Returns the peak that a watch finds if it looks every 250 ms, and the servers have these counts at those times. */
function peakOf(counts: readonly (number | null)[], spec: Partial<RoundSpec> = {}): Promise<number | null> {
  let current: number | null = null;
  const servers = { connections: { count: () => Promise.resolve(current) } } as RoundSpec['servers'];
  const watch = new ConnectionWatch({ servers, phase: 'hot', ...spec });
  for (const [at, count] of counts.entries()) {
    current = count;
    watch.look(at * 250e6);
  }
  return watch.end();
}

it.each<[string, (number | null)[], number | null]>([
  ['is the highest sample', [2, 2, 5, 5, 3], 5],
  ['includes the last sample', [2, 2, 4], 4],
  ['is sampled only every 500 ms', [2, 9, 3], 3],
  ['outlasts a server that stops replying', [4, 4, null], 4],
  ['is unknown if no sample has a connection', [0, 0, 0], null],
])('the peak of the connections %s', async (_, counts, peak) => {
  expect(await peakOf(counts)).toBe(peak);
});

it.each<Partial<RoundSpec>>([{ phase: 'free' }, { isComparison: true }])(
  'connections are not listed for %j, where that would cost throughput',
  async (spec) => {
    expect(await peakOf([2], spec)).toBeNull();
  },
);

it.each<[(number | null)[], number | null]>([
  [[3, 8, null, 4], 8],
  [[null, null], null],
])('a run whose rounds have the peaks %j reports %s', async (peaks, peak) => {
  const plan = await planOf({ strategy: 'single', workers: '1', contenders: '1', keys: '1', workload: 'hold' });
  const requests = [{ worker: 0, at: 0, wait: 1 }];
  const rounds = peaks.map((peakConnections) => ({ ms: 1000, requests, measured: { peakConnections } }));
  const { runs } = await resultOfRecords(plan, rounds);
  expect(runs[0].serverLoad?.peakConnections).toBe(peak);
});
